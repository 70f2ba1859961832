import { expect, test } from 'vitest';
import { findServiceFault } from '../../../src/core/reporting/availability.js';
import type { NodeStatus, PackageStatus } from '../../../src/core/status.js';
import { isOutageOver, serviceStates } from '../../../src/render/alarm/service-state.js';
import { diagnose } from '../../../src/render/diagnosis/diagnose.js';
import { statusOf } from '../../companion/notify/observation.js';

const NOW = 200_000;

function statusWith(web: object, lost: string[] = []): NodeStatus {
  const status = statusOf('alpha', NOW, 0, { coordinator: 'alpha', lost });
  return { ...status, packages: [{ ...status.packages[0], enabled: true, since: NOW, ...web } as PackageStatus] };
}

const starting = (cause: string) => ({ state: 'starting', reasons: [{ cause, text: '' }] });
const FAILING = { checks: { beta: { passes: false, fails: 'tcp 8404' } } };
const ANSWERING = { ...FAILING, ports: [{ state: 'serving', answered: 20 }] };

test.each([
  ['a planned move', statusWith(starting('operator')), 'down', null],
  ['a planned move that hangs', statusWith({ ...starting('operator'), since: 0 }), 'down', 'critical'],
  ['a failover', statusWith(starting('node-lost')), 'down', 'critical'],
  ['a silent node', statusWith({ state: 'halted' }, ['beta']), 'down', 'critical'],
  [
    'a silent node without a fence',
    statusWith({ state: 'halted', mayServe: 'unfenced' }, ['beta']),
    'unknown',
    'critical',
  ],
  ['a failed check', statusWith(FAILING), 'down', 'critical'],
  ['a failed check while clients are answered', statusWith(ANSWERING), 'degraded', 'critical'],
])('%s has its verdict, and does not end an outage', (_, status, state, severity) => {
  expect(serviceStates(status)).toMatchObject([{ state, severity }]);
  expect(isOutageOver(status, status.packages[0]!)).toBe(false);
});

test('clients are said to be cut off by a failed check only if none is answered', () => {
  expect(diagnose(statusWith(FAILING))[0]!.effect).toContain('cannot reach');
  expect(JSON.stringify(diagnose(statusWith(ANSWERING)))).not.toMatch(/cannot reach|DOWN/);
});

test.each([
  [443, true],
  [22, false],
  [9100, false],
])('answers on port %d cast doubt on a failed check: %s', (port, isAnswering) => {
  const ports = [{ port, origin: 'observed', state: 'serving', answered: 5 }];
  const facts = { node: 'alpha', netsDown: [], checks: { alpha: { passes: false } }, ports, hasAlarm: () => false };
  expect(findServiceFault(facts as never)).toMatchObject({ cause: 'check', isAnswering });
});
