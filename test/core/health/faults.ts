/**
 * Generates every combination of faults in the common topologies, and defines wrong and missed interface failovers. A
 * failover is wrong if a node leaves a NIC that reaches the clients for one that does not. It is missed if the standby
 * reaches the clients, the primary does not, and no failover happens. The clients are connected to one switch, and so
 * is the ping target if there is one.
 */

import {
  diagnoseNic,
  summarizeReachability,
  type NicEvidence,
} from '../../../src/core/health/interfaces/nic-diagnosis.js';
import { verdictLabel as describeVerdict } from '../../../src/core/health/interfaces/verdict.js';
import type { ConnectivityMatrix } from '../../../src/core/health/poller/matrix.js';
import type { PingTargetEvidence } from '../../../src/core/health/targets/target.js';

export type Fault =
  | { kind: 'in' | 'out' | 'both'; at: string }
  | { kind: 'trunk' }
  | { kind: 'target' }
  | { kind: 'switch'; at: string };

export interface FaultCase {
  wiring: string;
  nodes: Record<string, Record<string, string>>;
  faults: Fault[];
  side: string;
  target: boolean;
}

export type VerdictsByNic = Record<string, string>;

const NODES = ['alpha', 'beta', 'gamma'];

export function commonTopologies(): Pick<FaultCase, 'wiring' | 'nodes'>[] {
  return [1, 2, 3].flatMap((count) =>
    ['AB', 'AA', 'mixed', 'single'].map((wiring) => ({
      wiring: `${count} ${wiring}`,
      nodes: Object.fromEntries(
        NODES.slice(0, count).map((node, i): [string, Record<string, string>] => {
          if (wiring === 'single') return [node, { eth0: 'A' }];
          if (wiring === 'mixed') return [node, i % 2 === 0 ? { eth0: 'A', eth1: 'B' } : { eth0: 'B', eth1: 'A' }];
          return [node, { eth0: 'A', eth1: wiring === 'AB' ? 'B' : 'A' }];
        }),
      ),
    })),
  );
}

export function listTopologyNics(nodes: FaultCase['nodes']): { key: string; node: string; place: string }[] {
  return Object.entries(nodes).flatMap(([node, nics]) =>
    Object.entries(nics).map(([nic, place]) => ({ key: `${node}/${nic}`, node, place })),
  );
}

function* combinations<T>(items: T[], size: number, from = 0): Generator<T[]> {
  if (size === 0) {
    yield [];
  } else {
    for (let i = from; i <= items.length - size; i++) {
      for (const rest of combinations(items, size - 1, i + 1)) yield [items[i]!, ...rest];
    }
  }
}

/** Generates all combinations of up to `most` faults, with at most one fault per NIC. */
export function* generateFaultCases(target: boolean, most: number): Generator<FaultCase> {
  for (const { wiring, nodes } of commonTopologies()) {
    const nics = listTopologyNics(nodes);
    const events: Fault[] = nics.flatMap(({ key }) =>
      (['in', 'out', 'both'] as const).map((kind) => ({ kind, at: key })),
    );
    events.push({ kind: 'trunk' }, { kind: 'switch', at: 'A' }, { kind: 'switch', at: 'B' });
    if (target) events.push({ kind: 'target' });
    for (let size = 0; size <= most; size++) {
      for (const faults of combinations(events, size)) {
        const at = faults.flatMap((fault) => ('at' in fault ? [fault.at] : []));
        if (new Set(at).size < at.length) continue;
        for (const side of ['A', 'B']) yield { wiring, nodes, faults, side, target };
      }
    }
  }
}

/** Computes the connectivity that remains after the faults. */
export function actualConnectivity({ nodes, faults, side, target }: FaultCase) {
  const has = (kind: string, at?: string): boolean =>
    faults.some((fault) => fault.kind === kind && (at === undefined || ('at' in fault && fault.at === at)));
  const nics = listTopologyNics(nodes);
  const joined = (a: string, b: string): boolean =>
    !has('switch', a) && !has('switch', b) && (a === b || !has('trunk'));
  const deaf = (key: string): boolean => has('in', key) || has('both', key);
  const mute = (key: string): boolean => has('out', key) || has('both', key);
  const hears: Record<string, string[]> = {};
  const clients: Record<string, boolean> = {};
  for (const x of nics) {
    hears[x.key] = nics
      .filter((y) => y !== x && !mute(y.key) && !deaf(x.key) && joined(x.place, y.place))
      .map((y) => y.key);
    clients[x.key] = !deaf(x.key) && !mute(x.key) && joined(x.place, side);
  }
  const reach = Object.fromEntries(nics.map(({ key }) => [key, target && !has('target') && clients[key]!]));
  return { nics, hears, clients, reach };
}

/** Classifies each NIC using the evidence that remains in the steady state. Link reports travel only in poll frames. */
export function steadyStateVerdicts(it: FaultCase): VerdictsByNic {
  const { nics, hears, reach } = actualConnectivity(it);
  const conclusion: VerdictsByNic = {};
  for (const node of Object.keys(it.nodes)) {
    const own = nics.filter((x) => x.node === node).map((x) => x.key);
    const heardNodes = new Set(own.flatMap((key) => hears[key]!).map((key) => key.split('/')[0]));
    const known = nics.filter((x) => x.node === node || heardNodes.has(x.node)).map((x) => x.key);
    const hearing: ConnectivityMatrix = {
      known,
      relation: (by, of) => (!known.includes(by) ? 'unknown' : hears[by]!.includes(of) ? 'hears' : 'not'),
      heardOf: (by) => (known.includes(by) ? hears[by]! : []),
      hasLaterFrame: () => true,
    };
    for (const nic of own) {
      const elsewhere = known.some((key) => key !== nic && reach[key]);
      const target: PingTargetEvidence = reach[nic] ? 'answers' : it.target && elsewhere ? 'unreachable' : 'none';
      const evidence: NicEvidence = { nic, hearing, target, proven: true, wholeWindow: true };
      const finding = diagnoseNic(evidence, summarizeReachability(evidence));
      const down = ['silent', 'deaf', 'mute', 'unreachable'].includes(finding);
      if (finding === 'up' || finding === 'undecided') conclusion[nic] = finding;
      else conclusion[nic] = describeVerdict({ health: down ? 'down' : 'up', reason: finding });
    }
  }
  return conclusion;
}

export interface FailoverScore {
  cases: number;
  wrong: FaultCase[];
  missed: FaultCase[];
  /** The cases in which a healthy NIC was marked down as `silent`, `deaf` or `mute`. */
  wronglyMarkedDown: FaultCase[];
}

export function scoreFailovers(all: Iterable<FaultCase>, conclude: (it: FaultCase) => VerdictsByNic): FailoverScore {
  const total: FailoverScore = { cases: 0, wrong: [], missed: [], wronglyMarkedDown: [] };
  for (const it of all) {
    total.cases++;
    const verdicts = conclude(it);
    const { nics, clients } = actualConnectivity(it);
    const down = (key: string): boolean => verdicts[key]!.startsWith('down');
    for (const node of Object.keys(it.nodes)) {
      const [primary, standby] = nics.filter((x) => x.node === node).map((x) => x.key);
      if (primary === undefined || standby === undefined) continue;
      const switched = down(primary) && !down(standby);
      if (switched && clients[primary]! && !clients[standby]!) total.wrong.push(it);
      const targetDied = it.faults.some((fault) => fault.kind === 'target');
      if (!switched && clients[standby]! && !clients[primary]! && !targetDied) total.missed.push(it);
    }
    const blamed = (key: string): boolean => it.faults.some((fault) => 'at' in fault && fault.at === key);
    const innocent = nics.filter(({ key, place }) => !blamed(key) && !blamed(place));
    if (innocent.some(({ key }) => /silent|deaf|mute/.test(verdicts[key]!))) total.wronglyMarkedDown.push(it);
  }
  return total;
}

export function describeFaultCase(it: FaultCase): string {
  const faults = it.faults.map((fault) => ('at' in fault ? `${fault.kind} ${fault.at}` : fault.kind)).join(', ');
  return `${it.wiring}, clients on ${it.side}: ${faults}`;
}
