/** Runs the pair of a bond scenario in the simulator, with the default timing. */
import { onTestFinished } from 'vitest';
import type { Scenario } from '../../../../drivers/scenario/scenario.js';
import { SimulatorLab } from '../../../../drivers/simulator/lab.js';
import type { Frame } from '../../../../drivers/simulator/wire.js';
import { ETHERTYPE_MEMBER_POLL, ETHERTYPE_POLL } from '../../../../src/core/wire/ethernet.js';
import { loadScenario } from '../../../../src/simulation/load.js';
import { takeSteps } from '../../../render/diagnosis/outages.js';

export type Step = string | ((lab: SimulatorLab) => void);

function dropInSwitches(lab: SimulatorLab, ports: RegExp, isDropped: (frame: Frame) => boolean): void {
  for (const [name, port] of lab.network.ports) {
    const send = port.cable!.send.bind(port.cable);
    if (ports.test(name))
      port.cable!.send = (from, frame, hops) =>
        from === port && isDropped(frame) ? undefined : send(from, frame, hops);
  }
}

export const filterPolls: Step = (lab) =>
  dropInSwitches(lab, /./, ({ etherType }) => etherType === ETHERTYPE_POLL || etherType === ETHERTYPE_MEMBER_POLL);

/** The nodes' ports reach the router and the client, but not each other. */
export const isolatePorts: Step = (lab) => {
  const macs = ['alpha', 'beta'].map((node) => lab.network.hosts.get(node)!.nics.get('bond0')!.mac);
  dropInSwitches(lab, /^(?:alpha|beta)\./, ({ source }) => macs.includes(source));
};

interface Options {
  net?: object;
  before?: Step[];
  edit?: (scenario: Scenario) => void;
}

export async function startBondedPair(name: string, { net = {}, before = [], edit }: Options = {}) {
  const lab = new SimulatorLab();
  onTestFinished(() => lab.destroy());
  const scenario = structuredClone(loadScenario(name));
  Object.assign((scenario.cluster['nets'] as { public: object }).public, net);
  edit?.(scenario);
  await lab.build(scenario);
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
