/**
 * Crosses the places of a link monitor's network with the faults that they can have.
 *
 *   router   h1  h2      h3  h4      h5  h6
 *      └───── left ══════ middle ═════ right
 */

import { scenarioSchema, type Scenario } from '../../drivers/scenario/scenario.js';
import type { FaultyPathState, LinkFaultStatus } from '../../src/core/reporting/link-status.js';
import { blamedParts, type NetworkPart } from '../../src/simulation/invariant/network-parts.js';

export const ROUTER = '10.77.0.254';
export const HOSTS_BY_SWITCH = { left: ['h1', 'h2'], middle: ['h3', 'h4'], right: ['h5', 'h6'] };
export const HOSTS = Object.values(HOSTS_BY_SWITCH).flat();
/** The operator works on this node. */
export const OBSERVER = 'h1';
export const NAMED_WITHIN_MS = 30_000;

export function monitorScenario(cluster: object): Scenario {
  const wiring = Object.entries(HOSTS_BY_SWITCH).flatMap(([eth0, hosts]) =>
    hosts.map((host) => [host, { eth0 }] as const),
  );
  const nodes = HOSTS.map(
    (host, i) => [host, { public: { primary: 'eth0', address: `10.77.0.${i + 1}/24` } }] as const,
  );
  const parsed = scenarioSchema.parse({
    title: 'six hosts on three switches',
    topology: {
      switches: Object.keys(HOSTS_BY_SWITCH),
      trunks: ['left-middle', 'middle-right'],
      nodes: Object.fromEntries(wiring),
      clients: { router: { switch: 'left', addresses: [`${ROUTER}/24`] } },
    },
    cluster: {
      nets: { public: { heartbeat: 'public', targets: [ROUTER] } },
      nodes: Object.fromEntries(nodes),
      ...cluster,
    },
    steps: [],
    until: '1s',
  });
  return { ...parsed, name: 'paths' };
}

export const { topology: TOPOLOGY } = monitorScenario({});

const STATES = { dead: 'dead', 'one-way': 'dead', lossy: 'lossy', slow: 'slow' } as const;

interface Place {
  part: NetworkPart;
  /** What a text must contain to lead the operator there. */
  mention: RegExp;
  faults: Record<keyof typeof STATES, string[]>;
}

/** The ports of the middle switch. `out` is the direction into that switch. */
const MIDDLE_PORTS = ['h3.eth0', 'h4.eth0', 'left-middle', 'right-middle'];

const PLACES: Record<string, Place> = {
  'host cable': {
    part: 'cable h3/eth0',
    mention: /h3\/eth0|eth0 on h3|h3 and the cable of eth0 \(switch middle/,
    faults: {
      dead: ['cut h3.eth0'],
      'one-way': ['drop in h3.eth0'],
      lossy: ['loss 5% h3.eth0'],
      slow: ['delay 40ms h3.eth0'],
    },
  },
  trunk: {
    part: 'trunk middle-right',
    mention: /trunk.*right|right.*trunk/s,
    faults: {
      dead: ['trunk middle-right'],
      'one-way': ['loss 100% middle-right out'],
      lossy: ['loss 5% middle-right'],
      slow: ['delay 40ms middle-right'],
    },
  },
  switch: {
    part: 'switch middle',
    mention: /switch middle/,
    faults: {
      dead: ['switch-off middle'],
      'one-way': ['drop out h3.eth0', 'drop out h4.eth0'],
      lossy: MIDDLE_PORTS.map((port) => `loss 5% ${port} out`),
      slow: MIDDLE_PORTS.map((port) => `delay 20ms ${port}`),
    },
  },
  'router link': {
    part: 'cable router/eth0',
    mention: /10\.77\.0\.254/,
    faults: {
      dead: ['cut router.eth0'],
      'one-way': ['drop out router.eth0'],
      lossy: ['loss 5% router.eth0'],
      slow: ['delay 40ms router.eth0'],
    },
  },
};

export interface Cell extends Omit<Place, 'faults'> {
  title: string;
  /** What the console says below its drawing. A host whose only cable is dead is reported as offline. */
  culprit: RegExp;
  state: FaultyPathState;
  faults: string[];
}

export const CELLS = Object.entries(PLACES).flatMap(([name, { part, mention, faults }]) =>
  (Object.keys(STATES) as (keyof typeof STATES)[]).map((kind): Cell => ({
    title: `a ${kind} ${name}`,
    part,
    mention,
    culprit: name === 'host cable' && kind === 'dead' ? /h3 is offline\. Check its power, its cables/ : mention,
    state: STATES[kind],
    faults: faults[kind],
  })),
);

/** Returns the parts that each fault names, or null for a fault that is not located. */
export function partsNamed(faults: readonly LinkFaultStatus[]): (NetworkPart[] | null)[] {
  const nics = HOSTS.map((host) => `${host}/eth0`);
  return faults.map((fault) => blamedParts(TOPOLOGY, nics, fault));
}

/** Returns whether there is one fault, of the right kind, whose places include the faulty part. */
export function isNamed({ part, state }: Cell, faults: readonly LinkFaultStatus[]): boolean {
  return faults.length === 1 && faults[0]!.state === state && partsNamed(faults)[0]?.includes(part) === true;
}
