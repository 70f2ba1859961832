/** Tests which outages invariant S25 excuses. The outage is made by hand, so no daemon runs. */

import { describe, expect, it } from 'vitest';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import { FenceDevice } from '../../../drivers/simulator/fencing/fence-device.js';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { macvlanName } from '../../../src/base/macvlan.js';
import type { OperatorRequest } from '../../../src/core/request.js';
import { buildClusterFromSpec, type StrategyClusterSpec } from '../../../src/simulation/explorer/aim/fixture.js';
import type { ClientExperience } from '../../../src/simulation/invariant/client-experience.js';
import { NoNeedlessOutageInvariant } from '../../../src/simulation/invariant/no-needless-outage.js';
import { eventFrom, fakeAddress, FakeFacts, FakeHost } from './fake-facts.js';

const FLOATING = '10.77.0.100';
const SETTLED_MS = 5000;

/** Builds a calm cluster in which alpha serves. */
async function fixture(spec: StrategyClusterSpec, nic = 'eth0') {
  const { scenario, nodes } = buildClusterFromSpec('test', spec);
  const lab = new SimulatorLab({ seed: 1 });
  await lab.build(scenario);
  const device = new FenceDevice(lab.network, { shuts: 'ports', takes: 0, switches: [] });
  lab.network.fences.set('switch', device);
  const facts = Object.assign(new FakeFacts(), { cluster: lab.clusterOf('alpha'), nodes });
  for (const node of nodes) facts.hosts[node] = new FakeHost();
  const alpha = facts.host('alpha');
  alpha.on[nic] = [fakeAddress(FLOATING)];
  alpha.open.add(FLOATING);
  let sample = (): void => {};
  const clients = {
    packages: facts.cluster.packages,
    onSample: (listener: () => void) => void (sample = listener),
    wasServedThroughout: () => true,
  };
  const rule = new NoNeedlessOutageInvariant(facts, lab, clients as unknown as ClientExperience);
  lab.onFault = (fault, change) => rule.faulted(fault, change === 'injected');
  const wait = (ms: number): void => {
    facts.pass(ms);
    sample();
  };
  const ask = (request: OperatorRequest, ok = true): void => {
    const input = { kind: 'operator-asked', id: 1, request } as const;
    rule.stepping('alpha', input);
    rule.stepped('alpha', input, [
      { kind: 'answer-operator', id: 1, answer: ok ? { ok, text: '' } : { ok, code: 'failed', text: '' } },
    ]);
  };
  /** Runs steps such as `stop beta`, `heal stop beta`, `halt beta` and `wait 5000`. */
  const run = async (steps: readonly string[]): Promise<void> => {
    for (const step of steps) {
      const [verb, node = ''] = step.split(' ');
      if (verb === 'wait') {
        wait(Number(node));
      } else if (verb === 'halt' || verb === 'refused-halt') {
        ask({ ask: 'node-halt', node }, verb === 'halt');
      } else if (verb === 'run') {
        ask({ ask: 'node-run', node });
      } else if (verb === 'transfer') {
        rule.journalled(eventFrom(facts, node, { event: 'role', to: 'coordinator', cause: 'role-transferred' }));
      } else if (verb === 'remove') {
        ask({ ask: 'node-remove', node });
      } else if (verb === 'fence' || verb === 'unfence') {
        device.act(verb === 'fence' ? 'off' : 'on', node);
      } else if (verb === 'heal') {
        await lab.clearFault(parseFault(step.slice('heal '.length)));
      } else {
        await lab.injectFault(parseFault(step));
      }
    }
  };
  const isOutageReported = (forMs = 1): boolean => {
    alpha.open.clear();
    rule.changed();
    facts.pass(forMs);
    alpha.open.add(FLOATING);
    rule.changed();
    return facts.violations.length > 0;
  };
  wait(SETTLED_MS);
  return { facts, rule, run, isOutageReported };
}

describe('S25: the orderly stop of a standby whose vote is needed', () => {
  it.each([
    [['arbiter-off', 'wait 5000', 'halt beta', 'stop beta'], true],
    [['halt beta', 'arbiter-off', 'wait 5000', 'stop beta'], true],
    [['arbiter-off', 'wait 5000', 'restart beta'], true],
    [['arbiter-off', 'wait 605000', 'stop beta'], true],
    [['arbiter-off', 'wait 590000', 'stop beta'], false],
    [['arbiter-off', 'wait 5000', 'refused-halt beta', 'stop beta'], false],
    [['halt beta', 'run beta', 'wait 5000', 'arbiter-off', 'wait 5000', 'stop beta'], false],
    [['arbiter-off', 'wait 5000', 'halt beta', 'power-off beta'], false],
  ])('after %j, an outage is a violation: %s', async (steps, isViolation) => {
    const { run, isOutageReported } = await fixture({ nodes: 2, arbiter: 'etcd' });
    await run(steps);
    expect(isOutageReported()).toBe(isViolation);
  });
});

describe('S25: the quorum is a majority of the configured voters', () => {
  it.each<[StrategyClusterSpec, string[], boolean]>([
    [{ nodes: 2, arbiter: 'etcd' }, ['power-off beta'], true],
    [{ nodes: 2, arbiter: 'etcd' }, ['fence beta', 'wait 100'], true],
    [{ nodes: 2, arbiter: 'etcd' }, ['fence beta', 'arbiter-off'], false],
    [{ nodes: 2, arbiter: 'etcd' }, ['fence beta', 'wait 100', 'unfence beta', 'wait 5000', 'arbiter-off'], true],
    [{ nodes: 3 }, ['power-off beta'], true],
    [{ nodes: 3 }, ['power-off beta', 'power-off gamma'], false],
    [{ nodes: 3 }, ['remove gamma', 'wait 5000', 'power-off beta'], false],
    [{ nodes: 3, arbiter: 'etcd' }, ['arbiter-off', 'power-off beta'], true],
    [{ nodes: 4 }, ['power-off beta', 'power-off gamma'], false],
    [{ nodes: 4, arbiter: 'etcd' }, ['power-off beta', 'power-off gamma'], true],
  ])('with %j after %j, an outage is a violation: %s', async (spec, steps, isViolation) => {
    const { run, isOutageReported } = await fixture(spec);
    await run(steps);
    expect(isOutageReported()).toBe(isViolation);
  });
});

describe("S25: only injected faults explain why the active node lacks the coordinator's role", () => {
  const blip = (fault: string): string[] => [fault, `heal ${fault}`];
  const thrice = [1, 2, 3].flatMap(() => blip('freeze gamma'));
  /** A command ends the protection, which then begins again with what is known by that time. */
  const after = (ms: number): string[] => ['run beta', `wait ${ms}`, 'disk-frozen beta'];

  it.each([
    [after(5000), true],
    [[...blip('freeze gamma'), ...after(5000)], true],
    [[...thrice, ...after(5000)], false],
    [[...thrice, ...after(15_000)], true],
    [[...blip('cut alpha.eth0'), ...after(15_000)], true],
    [['transfer alpha', ...after(15_000)], true],
    [['transfer alpha', ...blip('cut alpha.eth0'), ...after(200_000)], false],
    [['transfer alpha', ...blip('cut alpha.eth0'), ...after(700_000)], true],
  ])('after %j, an outage is a violation: %s', async (steps, isViolation) => {
    const { run, isOutageReported } = await fixture({ nodes: 3 });
    await run(steps);
    expect(isOutageReported()).toBe(isViolation);
  });

  it.each([
    [[], true],
    [[...thrice, 'wait 5000'], false],
  ])('after %j, a move for lost leases is a violation: %s', async (steps, isViolation) => {
    const { facts, rule, run, isOutageReported } = await fixture({ nodes: 3 });
    await run(steps);
    rule.journalled(eventFrom(facts, 'beta', { event: 'placed', from: 'alpha', to: 'beta', cause: 'loses-lease' }));
    expect(isOutageReported()).toBe(isViolation);
  });
});

describe('S25: a switch back to the primary interface', () => {
  const mac = '02:00:5e:00:01:10';

  it.each([
    ['a virtual MAC on the standby', FLOATING, macvlanName('eth1', mac), 1, false],
    ['a virtual MAC on the standby', FLOATING, macvlanName('eth1', mac), 301, true],
    ['a virtual MAC on the primary', FLOATING, macvlanName('eth0', mac), 1, true],
    ["another address's virtual MAC", '10.77.0.101', 'eth1', 1, true],
  ])('with %s (%s, %s), an outage of %i ms is a violation: %s', async (_, address, nic, forMs, isViolation) => {
    const packages = { web: { addresses: [...(address === FLOATING ? [] : [FLOATING]), { address, mac }] } };
    const { facts, rule, isOutageReported } = await fixture({ nodes: 3, standby: true, packages }, nic);
    rule.journalled(eventFrom(facts, 'alpha', { event: 'switch-started', net: 'public', cause: 'switch-back' }));
    expect(isOutageReported(forMs)).toBe(isViolation);
  });
});
