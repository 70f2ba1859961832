import { describe, expect, test } from 'vitest';
import {
  judgeSoakRun,
  outageLimitMs,
  type FaultClass,
  type SoakHistory,
  type InjectedFault,
  type Outage,
  type Service,
} from './judge.js';
import { SoakRecorder } from './recorder.js';
import { formatSoakReport } from './report.js';

const HEALTHY: SoakHistory = {
  faults: [],
  outages: [],
  fences: [],
  writers: [{ at: 0, nodes: ['alpha'] }],
  acknowledged: [1, 2].map((id) => ({ id, node: 'alpha' })),
  stored: [1, 2],
};

function fault(atSeconds: number, faultClass: FaultClass, service?: Service): InjectedFault {
  return { at: atSeconds * 1000, name: 'fault', class: faultClass, node: 'alpha', ...(service && { service }) };
}

/** Builds an outage whose last successful probe comes shortly before the fault. */
function outage({ at }: InjectedFault, service: Service, seconds: number, nodeAfter: string | null = 'beta'): Outage {
  return { service, from: at - 100, to: at - 100 + seconds * 1000, nodeBefore: 'alpha', nodeAfter };
}

const violations = (history: Partial<SoakHistory>): string[] => judgeSoakRun({ ...HEALTHY, ...history }).violations;

/** Returns the back-off, in seconds, that is allowed for outages of 1 s at these times. */
function backOffs(service: Service, faultClass: FaultClass, times: number[]): number[] {
  const faults = times.map((at) => fault(at, faultClass));
  const { outages } = judgeSoakRun({ ...HEALTHY, faults, outages: faults.map((it) => outage(it, service, 1)) });
  return outages.map(({ bound }) => bound.backOffMs / 1000);
}

describe('outage limits', () => {
  test.each([
    ['service', 'haproxy', 10],
    ['service', 'redis', 14],
    ['service', 'postgresql', 20],
    ['node', 'haproxy', 7],
    ['node', 'postgresql', 14],
    ['handover', 'postgresql', 10],
  ] as const)(
    'after a first %s fault, the soak test allows %s to be down for %d s and no longer',
    (faultClass, service, limit) => {
      const faults = [fault(10, faultClass)];
      expect(violations({ faults, outages: [outage(faults[0]!, service, limit)] })).toEqual([]);
      expect(violations({ faults, outages: [outage(faults[0]!, service, limit + 0.1)] })).toEqual([
        `${service} was down for ${limit}.1 s after fault on alpha at 10.0 s; the limit is ${limit}.0 s`,
      ]);
    },
  );

  test('the failover delay that the soak test allows doubles up to 60 s, and resets after a stable period', () => {
    expect(backOffs('redis', 'service', [1, 2, 3, 4, 5, 6, 7, 8, 9, 200, 201])).toEqual([
      0, 1, 2, 4, 8, 16, 32, 60, 60, 0, 1,
    ]);
  });

  test('the soak test deducts the time since the previous failover from the failover delay that it allows', () => {
    expect(backOffs('redis', 'node', [1, 2, 3, 4, 10])).toEqual([0, 1, 2, 4, 3]);
  });

  test('the soak test allows no failover delay for an address-only package when its nodes fail', () => {
    expect(backOffs('haproxy', 'node', [1, 2, 3])).toEqual([0, 0, 0]);
  });

  test('the soak test rejects an outage of ten minutes, however many failures preceded it', () => {
    const faults = Array.from({ length: 20 }, (_, index) => fault(index + 1, 'service'));
    const outages = faults.map((it, index) => outage(it, 'redis', index < 19 ? 1 : 600));
    const verdict = judgeSoakRun({ ...HEALTHY, faults, outages });
    expect(outageLimitMs(verdict.outages.at(-1)!.bound)).toBe(74_000);
    expect(verdict.violations).toHaveLength(1);
  });

  test('a service that never comes back counts as a violation', () => {
    const faults = [fault(10, 'node')];
    expect(violations({ faults, outages: [outage(faults[0]!, 'redis', 1, null)] })).toEqual([
      'redis did not come back after fault on alpha at 10.0 s',
    ]);
  });
});

describe('unnecessary reactions', () => {
  test('the soak test allows a restart to interrupt a service, but not to move it', () => {
    const faults = [fault(10, 'routine', 'redis')];
    expect(violations({ faults, outages: [outage(faults[0]!, 'redis', 1, 'alpha')] })).toEqual([]);
    expect(violations({ faults, outages: [outage(faults[0]!, 'redis', 1)] }).join()).toMatch('redis moved to beta');
  });

  test('the soak test reports a violation if the failure of one service moves another', () => {
    const faults = [fault(10, 'service', 'redis')];
    expect(violations({ faults, outages: [outage(faults[0]!, 'haproxy', 1)] }).join()).toMatch('haproxy moved');
  });

  test('fencing a node counts as a violation unless that node has failed', () => {
    const fenced = (faultClass: FaultClass, node: string) =>
      violations({ faults: [fault(10, faultClass)], fences: [{ at: 11_000, node }] }).join();
    expect(fenced('node', 'alpha')).toBe('');
    expect(fenced('node', 'beta')).toMatch('beta was fenced');
    expect(fenced('handover', 'alpha')).toMatch('alpha was fenced');
  });
});

describe('the exclusive package', () => {
  test('two nodes writing to the shared storage in a single sample count as a violation', () => {
    const writers = [['alpha'], ['alpha', 'beta'], ['beta']].map((nodes, index) => ({ at: 5000 + index * 20, nodes }));
    expect(violations({ writers })).toEqual(['alpha and beta were both writers at 5.0 s']);
  });

  test('the soak test reports a lost acknowledged database row as a violation, but not a stored unacknowledged row', () => {
    expect(violations({ stored: [1, 2, 3] })).toEqual([]);
    expect(violations({ stored: [1, 3] })).toEqual(['acknowledged rows are lost: 1, beginning with row 2']);
  });

  test('a soak run fails if it recorded no writers, no acknowledged rows or no final table', () => {
    expect(violations({ writers: [] }).join()).toMatch('the observer is broken');
    expect(violations({ acknowledged: [] })).toEqual(['PostgreSQL never acknowledged a row']);
    expect(violations({ stored: null })).toEqual(['the table could not be read at the end']);
  });
});

test('the soak test derives outages and acknowledged database rows from its client probes, and shows them in the report', () => {
  const recorder = new SoakRecorder();
  const { history } = recorder;
  history.faults.push(fault(2.5, 'node'));
  for (const [id, node] of [null, 'alpha', 'alpha', null, null, 'beta', 'alpha', null].entries()) {
    recorder.addProbe({ service: 'postgresql', id, at: id * 1000, node });
  }
  expect(recorder.unavailable(0)).toContain('postgresql');
  recorder.finish(9000);
  expect(history.acknowledged.map(({ id }) => id)).toEqual([1, 2, 5, 6]);
  const text = formatSoakReport(history, judgeSoakRun(history));
  expect(text).toMatch('3.0 (14.0), to beta; 1.0 (15.0), to alpha; 3.0 (16.0), still down');
  expect(text).toMatch(/FAILED$/);
});
