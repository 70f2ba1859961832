/** Tests interface failovers that also move virtual IPs, with whole nodes on the simulator and all invariants. */

import { describe, expect, it } from 'vitest';
import { SimulatorLab } from '../../../../drivers/simulator/lab.js';
import type { Ms } from '../../../../src/base/time.js';
import { parseScenario } from '../../../../src/simulation/load.js';
import type { ScenarioReport } from '../../../../src/simulation/report.js';
import { runScenario } from '../../../../src/simulation/scenario-run.js';

const OWN = ['10.77.0.1', 'fd77::1'];
const FLOATING = ['10.77.0.100', 'fd77::100'];
const CUT_AT: Ms = 4000;
const CUT = { at: `${CUT_AT}ms`, fault: 'cut alpha.eth0' };

async function play(floating: readonly string[], steps: object[], settings: object = {}): Promise<ScenarioReport> {
  const wiring = { eth0: 'left', eth1: 'left', hb0: 'heart' };
  const heartbeatNet = (n: number) => ({ private1: { primary: 'hb0', address: `10.78.0.${n}/24` } });
  const node = (n: number) => ({
    public: { primary: 'eth0', standby: ['eth1'], address: [`10.77.0.${n}/16`, `fd77::${n}/64`] },
    ...heartbeatNet(n),
  });
  const scenario = {
    title: 'the active node loses carrier',
    topology: {
      switches: ['left', 'heart'],
      nodes: { alpha: wiring, beta: wiring, gamma: { hb0: 'heart' } },
      clients: { client: { switch: 'left', addresses: ['10.77.0.254/16', 'fd77::fe/64'], probes: FLOATING } },
    },
    cluster: {
      nets: { public: { heartbeat: 'public', targets: ['10.77.0.254'] }, private1: { heartbeat: 'private' } },
      nodes: { alpha: node(1), beta: node(2), gamma: heartbeatNet(3) },
      packages: {
        web: { nodes: ['alpha', 'beta'], resources: floating.map((address) => ({ address, net: 'public' })) },
      },
      ...settings,
    },
    steps: [{ at: '0s', expect: { within: '3500ms', holder: { web: 'alpha' } } }, ...steps],
    until: '8s',
  };
  const report = await runScenario(parseScenario(JSON.stringify(scenario), 'x.yaml'), new SimulatorLab());
  expect(report.failures).toEqual([]);
  return report;
}

/** Returns the time at which alpha first announced each address on its standby interface, or undefined if it did not. */
function announcedAt({ timeline }: ScenarioReport, addresses: readonly string[]): (Ms | undefined)[] {
  const announcements = timeline.filter(
    ({ entry }) => entry?.event === 'announced' && entry.node === 'alpha' && entry.nic === 'eth1',
  );
  return addresses.map((address) => announcements.find(({ entry }) => entry?.address === address)?.at);
}

const moreAddresses = (count: number): string[] => Array.from({ length: count }, (_, i) => `10.77.1.${i}`);
const ON_STANDBY = { carried: Object.fromEntries(FLOATING.map((one) => [one, 'alpha.eth1'])), answers: FLOATING };

describe('an interface failover with floating addresses', () => {
  it.each([
    ['two floating addresses', FLOATING, {}],
    ['eight floating addresses', [...FLOATING, ...moreAddresses(6)], {}],
    [
      'floating addresses with fence: lifetime',
      FLOATING,
      { fence: 'lifetime', timing: { margin: '1100ms', nodeTimeout: '3s' } },
    ],
  ])("%s are announced together with the node's own addresses", async (_, floating, settings) => {
    const report = await play(floating, [{ ...CUT, expect: { within: '1s', ...ON_STANDBY } }], settings);
    const times = announcedAt(report, [...OWN, ...floating]);
    expect(times[0]).toBeGreaterThan(CUT_AT);
    expect(new Set(times).size).toBe(1);
  });

  it("the node's own addresses do not wait for more than eight floating addresses", async () => {
    const report = await play(
      [...FLOATING, ...moreAddresses(7)],
      [{ ...CUT, expect: { within: '1s', ...ON_STANDBY } }],
    );
    const [own, floating] = announcedAt(report, [OWN[0]!, FLOATING[0]!]);
    expect(own).toBeLessThan(floating!);
  });

  it.each([2, 7, 8, 9, 10])('a daemon that is killed before kernel change %i completes the move', async (step) => {
    const fault = `kill-at alpha ${step}`;
    const carried = Object.fromEntries(OWN.map((one) => [one, 'alpha.eth1']));
    const healed = { at: '4200ms', heal: fault, expect: { within: '3s', carried, answers: FLOATING } };
    await play(FLOATING, [{ at: '3990ms', fault }, CUT, healed]);
  });

  it('S9: floating addresses are not announced if the lease ends during the failover', async () => {
    const report = await play(FLOATING, [
      { at: '3990ms', fault: 'kernel-slow alpha 150ms' },
      CUT,
      { at: '4050ms', fault: 'split alpha|beta,gamma', expect: { within: '3s', holder: { web: 'beta' } } },
    ]);
    expect(announcedAt(report, OWN)[0]).toBeGreaterThan(5000);
    expect(announcedAt(report, FLOATING)).toEqual([undefined, undefined]);
  });
});
