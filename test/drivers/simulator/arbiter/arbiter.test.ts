/** Tests the simulated etcd, which offers compare-and-swap on one key over the network, as baton uses the real one. */

import { beforeEach, expect, test } from 'vitest';
import { SimulatedEtcdClient } from '../../../../drivers/simulator/arbiter/arbiter-calls.js';
import { Arbiter } from '../../../../drivers/simulator/arbiter/arbiter.js';
import { Host } from '../../../../drivers/simulator/host/host.js';
import { addAddress } from '../../../../drivers/simulator/kernel/addresses.js';
import { Bridge } from '../../../../drivers/simulator/network/bridge.js';
import { SimulationEnvironment } from '../../../../drivers/simulator/wire.js';
import type {
  ArbiterAnswer,
  ArbiterRecord,
  ArbiterRequest,
} from '../../../../src/core/membership/arbiter/arbiter-record.js';

const WITHIN_MS = 1000;
const RECORD: ArbiterRecord = {
  storageId: 'ab',
  term: 1,
  votedFor: null,
  document: {
    version: { term: 1, revision: 0 },
    voters: { next: [] },
    placements: {},
    orders: { clusterHalted: false, haltedNodes: [], removedNodes: [], packages: {} },
    digest: '',
  },
  beat: 0,
};

let sim: SimulationEnvironment;
let node: Host;
let arbiter: Arbiter;
let calls: SimulatedEtcdClient;

function createHost(name: string, n: number, bridge: Bridge): Host {
  const host = new Host(sim, name);
  const nic = host.plug('eth0', `02:00:00:00:00:0${n}`, bridge.port(), false);
  addAddress(host, nic, { family: 4, local: `10.77.0.${n}`, prefixLength: 24, scope: 0, flags: 0 });
  return host;
}

function ask(request: ArbiterRequest): ArbiterAnswer {
  let answer: ArbiterAnswer | undefined;
  calls.ask(request, WITHIN_MS, (given) => (answer = given));
  sim.clock.runUntil(sim.clock.now + WITHIN_MS + 1);
  return answer!;
}

beforeEach(() => {
  sim = new SimulationEnvironment(1);
  const bridge = new Bridge(sim, 'sw');
  node = createHost('alpha', 1, bridge);
  arbiter = new Arbiter(createHost('etcd', 9, bridge));
  calls = new SimulatedEtcdClient(node, '10.77.0.9', 'alpha 1');
  node.onUdp = (_, { content }) => calls.receive(content);
});

test('the simulated etcd reports a missing key to reads and writes, and creates the key only once', () => {
  expect(ask({ ask: 'read' })).toEqual({ outcome: 'missing' });
  expect(ask({ ask: 'write', expect: { created: '1', modified: '1' }, record: RECORD })).toEqual({
    outcome: 'missing',
  });
  const created = ask({ ask: 'create', record: RECORD });
  expect(created).toMatchObject({ outcome: 'done', record: RECORD });
  expect(ask({ ask: 'create', record: { ...RECORD, term: 9 } })).toEqual({ ...created, outcome: 'refused' });
});

test('the simulated etcd applies a write only at the expected revision, and then advances the revision', () => {
  const created = ask({ ask: 'create', record: RECORD });
  if (created.outcome !== 'done') throw new Error(created.outcome);
  const written = ask({ ask: 'write', expect: created.stamp, record: { ...RECORD, beat: 1 } });
  expect(written).toMatchObject({ outcome: 'done', record: { beat: 1 }, stamp: { created: created.stamp.created } });
  const again = ask({ ask: 'write', expect: created.stamp, record: { ...RECORD, beat: 2 } });
  expect(again).toEqual({ ...written, outcome: 'refused' });
});

test('a request to a frozen simulated etcd times out as unknown, and is applied after the etcd resumes', () => {
  arbiter.freeze();
  expect(ask({ ask: 'create', record: RECORD })).toMatchObject({ outcome: 'unknown' });
  expect(arbiter.record).toBeNull();
  arbiter.thaw();
  sim.clock.runUntil(sim.clock.now + 50);
  expect(arbiter.record).toEqual(RECORD);
});

test('the simulated etcd keeps its data across a restart, and loses it after `forget`', () => {
  ask({ ask: 'create', record: RECORD });
  arbiter.stop();
  expect(ask({ ask: 'read' })).toMatchObject({ outcome: 'unknown' });
  arbiter.start();
  expect(ask({ ask: 'read' })).toMatchObject({ outcome: 'done', record: RECORD });
  arbiter.forget();
  expect(ask({ ask: 'read' })).toEqual({ outcome: 'missing' });
});

test('a lost request to the simulated etcd is retransmitted and applied only once', () => {
  const { cable } = node.nics.get('eth0')!;
  ask({ ask: 'read' });
  let heal = cable!.lose(60);
  let done = 0;
  for (let i = 0; i < 20; i++) {
    const before = arbiter.record;
    const answer = before
      ? ask({ ask: 'write', expect: stampOf(), record: { ...RECORD, beat: before.beat + 1 } })
      : ask({ ask: 'create', record: RECORD });
    if (answer.outcome === 'done') done++;
    expect(['done', 'unknown', 'refused']).toContain(answer.outcome);
  }
  expect(done).toBeGreaterThan(3);

  function stampOf(): { created: string; modified: string } {
    heal();
    const read = ask({ ask: 'read' });
    heal = cable!.lose(60);
    if (read.outcome !== 'done') throw new Error(read.outcome);
    return read.stamp;
  }
});
