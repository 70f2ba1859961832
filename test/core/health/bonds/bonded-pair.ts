/** Runs the pair of a bond scenario in the simulator, with the default timing. */

import type { Scenario } from '../../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../../drivers/simulator/lab.js';
import type { Frame } from '../../../../drivers/simulator/wire.js';
import { ETHERNET_HEADER_LENGTH, ETHERTYPE_MEMBER_POLL, ETHERTYPE_POLL } from '../../../../src/core/wire/ethernet.js';
import { POLL_HMAC_LENGTH } from '../../../../src/core/wire/poll.js';
import { loadScenario } from '../../../../src/simulation/load.js';
import { buildLab } from '../../../kit/simulator.js';
import { takeSteps } from '../../../render/diagnosis/outages.js';

export type Step = string | ((lab: SimulatorLab) => void);

function dropInSwitches(lab: SimulatorLab, ports: RegExp, isDropped: (frame: Frame) => boolean): void {
  for (const [name, port] of lab.network.ports) {
    const send = port.cable!.send.bind(port.cable);
    if (ports.test(name)) {
      port.cable!.send = (from, frame, hops) =>
        from === port && isDropped(frame) ? undefined : send(from, frame, hops);
    }
  }
}

export const filterPolls: Step = (lab) =>
  dropInSwitches(lab, /./, ({ etherType }) => etherType === ETHERTYPE_POLL || etherType === ETHERTYPE_MEMBER_POLL);

/** The nodes' ports reach the router and the client, but not each other. */
export const isolatePorts: Step = (lab) => {
  const macs = ['alpha', 'beta'].map((node) => lab.network.hosts.get(node)!.nics.get('bond0')!.mac);
  dropInSwitches(lab, /^(?:alpha|beta)\./, ({ source }) => macs.includes(source));
};

/** Makes the node's member polls say nothing about it, as those of version 0.8.0 do, which have no flags. */
export const sendPollsOfLastRelease =
  (node: string): Step =>
  (lab) => {
    for (const nic of ['eth0', 'eth1']) {
      const port = lab.network.ports.get(`${node}.${nic}`)!;
      const receive = port.receive.bind(port);
      port.receive = (frame, hops) =>
        receive(
          frame.etherType === ETHERTYPE_MEMBER_POLL ? { ...frame, bytes: withoutFlags(lab, frame.bytes) } : frame,
          hops,
        );
    }
  };

function withoutFlags(lab: SimulatorLab, bytes: Uint8Array): Uint8Array {
  const { ring, ids } = lab.network.daemons.get('alpha')!.keys;
  const frame = Uint8Array.from(bytes.subarray(0, -1));
  const end = frame.length - POLL_HMAC_LENGTH;
  new DataView(frame.buffer).setUint16(18, frame.length - ETHERNET_HEADER_LENGTH);
  frame.set(ring.seal(frame.subarray(0, end), ids[0]!), end);
  return frame;
}

export const SECOND_VIRTUAL_IP = '10.77.0.110';

export function addPackageOnBeta({ cluster }: Scenario): void {
  const mail = { nodes: ['beta', 'alpha'], resources: [{ address: SECOND_VIRTUAL_IP, net: 'public' }] };
  Object.assign(cluster['packages'] as object, { mail });
}

interface Options {
  net?: object;
  before?: Step[];
  /** Further settings of both bonds. */
  bond?: object;
  edit?: (scenario: Scenario) => void;
}

export async function startBondedPair(name: string, { net = {}, before = [], bond = {}, edit }: Options = {}) {
  const scenario = structuredClone(loadScenario(name));
  Object.assign((scenario.cluster['nets'] as { public: object }).public, net);
  for (const { bond0 } of Object.values(scenario.topology.lags)) Object.assign(bond0!, bond);
  edit?.(scenario);
  const lab = await buildLab(scenario);
  async function play(...steps: Step[]) {
    for (const step of steps) {
      if (typeof step === 'string') await takeSteps(lab, [step]);
      else step(lab);
    }
  }
  await play(...before);
  for (const node of ['alpha', 'beta']) await lab.startDaemon(node);
  lab.begin();
  await play('wait 4');
  const status = (node: string) => lab.network.daemons.get(node)!.status()!;
  const events = (name: string) => lab.journal().filter(({ event }) => event === name);
  return {
    lab,
    play,
    events,
    status,
    /** Returns the ports eth0 and eth1 in the form `backup failed deaf`. */
    ports: (node = 'alpha') =>
      status(node).nics[0]!.ports!.map(({ state, health, reason }) =>
        [state, health, reason].filter(Boolean).join(' '),
      ),
    /** Returns every node that has answered for the virtual IP, in the order of their first answers. */
    holders: () => [...new Set(lab.watcher.holds().map(({ node }) => node))],
    /** Returns every port that has been blamed at any time. */
    blamed: () => [
      ...new Set(events('port-health').map(({ node, evidence }) => `${node}.${String(evidence!['port'])}`)),
    ],
    /** Takes the steps, and returns the time for which the client had no answer. It pings once a millisecond. */
    outageMs: async (...steps: Step[]) => {
      const unanswered = () => lab.probes()[0]!.sent - lab.probes()[0]!.answered;
      const earlier = unanswered();
      await play(...steps);
      return unanswered() - earlier;
    },
  };
}
