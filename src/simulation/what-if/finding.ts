/** What an audit names: single points of failure, each with what would cure it. */
import type { Cluster } from '../../config/cluster.js';
import { storageAgents } from '../../membership/exclusive.js';
import { cardOf, type Part } from './part.js';
import type { Situation } from './situation.js';
import { lostIn, type Trial } from './trial.js';

export interface Finding {
  /** `quorum` and `heartbeat` are of the cluster as a whole. */
  kind: Part['kind'] | 'quorum' | 'heartbeat';
  /** The part; the nets of a heartbeat. */
  name: string;
  text: string;
  /** Each of these shows it. */
  faults: string[];
  /** Packages, or stationary addresses, that it takes down. */
  subjects: string[];
  cure: string;
}

export function findingsOf(situation: Situation, singles: readonly Trial[]): Finding[] {
  return [...servicesLost(situation, singles), ...heartbeats(situation, singles), ...undecided(situation.cluster)];
}

/** Is what this trial shows a single point of failure? */
export function isHarmful(trial: Trial): boolean {
  return lostIn(trial).length > 0 || trial.twoHolders.length > 0;
}

function servicesLost(situation: Situation, singles: readonly Trial[]): Finding[] {
  const byPart = new Map<string, Trial[]>();
  for (const trial of singles) {
    if (!isHarmful(trial)) continue;
    const [{ kind, name }] = trial.parts as [Trial['parts'][number]];
    byPart.set(`${kind} ${name}`, [...(byPart.get(`${kind} ${name}`) ?? []), trial]);
  }
  return [...byPart.values()].map((trials) => {
    const [part] = trials[0]!.parts as [Trial['parts'][number]];
    const subjects = [...new Set(trials.flatMap(lostIn))];
    const twice = trials.flatMap(({ twoHolders }) => twoHolders);
    const [first] = twice;
    const lost = subjects.length > 0 ? `${subjects.join(', ')} stays out` : '';
    const both = first ? `${first.nodes.join(' and ')} both answer for ${first.address}` : '';
    return {
      kind: part.kind,
      name: part.name,
      text: `${nameOf(part)}: ${[lost, both].filter(Boolean).join(', and ')}`,
      faults: trials.map(({ faults }) => faults.join(', ')),
      subjects,
      cure: both && !lost ? deciderCure(situation.cluster) : cureOf(situation, part, trials),
    };
  });
}

export function nameOf({ kind, name }: { kind: Part['kind']; name: string }): string {
  return kind === 'serial line' ? name : `${kind} ${name}`;
}

const ARBITER_CURE = 'an arbiter (etcd on a third machine, or a shared disk): quorum: { arbiter: ... }';

/** Two serve: nobody decides between them, or nothing closes the one that was not asked. */
function deciderCure({ quorum, fence }: Cluster): string {
  if (quorum === 'none') return ARBITER_CURE;
  return fence === 'gate'
    ? 'fenceAgents, which shut a lost node'
    : 'fence: gate, or fenceAgents, which shut a lost node';
}

/** By what has no second of its kind, the nearest first. */
function cureOf(situation: Situation, part: Trial['parts'][number], trials: readonly Trial[]): string {
  const { cluster, wiring } = situation;
  switch (part.kind) {
    case 'switch': {
      const { nets, nics } = wiring.switches[part.name]!;
      const needy = nodesWithout(cluster, nets, nics);
      if (needy.length === 0) return targetsCure(cluster, nets) ?? `a further backup node, and a second target`;
      const hint =
        cluster.switches?.[part.name] === undefined ? '; if they hang elsewhere already, say so in switches:' : '';
      return `a standby for ${needy.join(', ')} on another switch than ${part.name}${hint}`;
    }
    case 'trunk':
    case 'NIC': {
      const nets = netsOfPart(situation, part);
      const bare =
        part.node === undefined ? [] : nodesWithout(cluster, nets, [part.name]).filter((name) => name === part.node);
      if (bare.length > 0) return `a standby NIC for ${part.node!} on net ${nets.join(', ')}, on another switch`;
      const otherwise =
        part.kind === 'trunk' ? `a second uplink beside ${part.name}` : `a further backup node, and a second target`;
      return targetsCure(cluster, nets) ?? otherwise;
    }
    case 'card':
      return `NICs on another card for ${part.node!}, on net ${netsOfPart(situation, part).join(' or ')}`;
    case 'node':
    case 'daemon': {
      if (cluster.nodes.length === 1)
        return 'a second server, and a package with a floating address for what is served';
      return packagesCure(cluster, new Set(trials.flatMap(lostIn)));
    }
    case 'arbiter':
      return 'quorum: { onArbiterLoss: keep }, or a further node, so that nodes are a majority without it';
    case 'target':
      return 'a second target on that net';
    case 'net':
    case 'serial line':
      return SECOND_NET_CURE;
  }
}

/** Packages that found no other node. */
function packagesCure(cluster: Cluster, lost: ReadonlySet<string>): string {
  const names = (which: (one: Cluster['packages'][number]) => boolean): string =>
    cluster.packages
      .filter((one) => lost.has(one.name) && which(one))
      .map(({ name }) => name)
      .join(', ');
  const lone = names((one) => one.nodes.length < 2);
  if (lone) return `a further backup node for ${lone}`;
  const bound = names(({ failover }) => failover === 'never' || failover === 'manual');
  if (bound) return `failover: configured-node for ${bound}, which by the file leaves its node only by hand`;
  if (needsArbiter(cluster)) return ARBITER_CURE;
  const unguarded = names(
    ({ exclusive, onLeaseLoss, nodes }) =>
      exclusive === true && onLeaseLoss !== 'reboot' && nodes.some((node) => storageAgents(cluster, node).length === 0),
  );
  if (unguarded) return `a fence agent that cuts power or storage, or onLeaseLoss: reboot, for ${unguarded}`;
  const heavy = names(({ nodes }) =>
    cluster.nodes.some(({ name, capacity }) => nodes.includes(name) && capacity !== undefined),
  );
  return heavy ? `more capacity on the backup nodes of ${heavy}, or a further one` : 'a further backup node';
}

/** Null: all these nets have targets. */
function targetsCure({ nets: all }: Cluster, nets: readonly string[]): string | null {
  const blind = all.filter(({ name, targets }) => nets.includes(name) && targets.length === 0);
  if (blind.length === 0) return null;
  return `targets on net ${blind.map(({ name }) => name).join(', ')}, such as its router: they show the better side`;
}

const SECOND_NET_CURE = 'a second private net, of other NICs and on another switch';

/** Nodes that have on one of these nets, those of heartbeats alone aside, no other NICs than `nics`. */
function nodesWithout({ nodes, nets: all }: Cluster, nets: readonly string[], nics: readonly string[]): string[] {
  const serving = all.filter(({ name, heartbeat }) => nets.includes(name) && heartbeat !== 'private');
  return nodes
    .filter((node) =>
      node.nets.some(
        ({ net, primary, standby }) =>
          serving.some(({ name }) => name === net) &&
          [primary, ...standby].every((nic) => nics.includes(`${node.name}.${nic}`)),
      ),
    )
    .map(({ name }) => name);
}

function netsOfPart({ cluster, wiring }: Situation, { kind, name, node }: Trial['parts'][number]): string[] {
  if (kind === 'trunk')
    return wiring.segments
      .filter(({ bridges, hub }) => bridges.some(({ bridge }) => wiring.trunks[name]!.includes(`${bridge}-${hub}`)))
      .flatMap(({ nets }) => nets);
  const nets = cluster.nodes.find((one) => one.name === node)?.nets ?? [];
  return nets
    .filter(({ primary, standby }) =>
      [primary, ...standby].some((nic) => `${node}.${kind === 'card' ? cardOf(nic) : nic}` === name),
    )
    .map(({ net }) => net);
}

function needsArbiter({ nodes, quorum }: Cluster): boolean {
  return nodes.length % 2 === 0 && quorum !== 'none' && quorum?.arbiter === undefined;
}

/** After one fault nothing but the public net carries heartbeats: the next one parts nodes that are well. */
function heartbeats({ cluster, standing }: Situation, singles: readonly Trial[]): Finding[] {
  const hasLine = cluster.nodes.every(({ serial }) => serial);
  if (cluster.nodes.length < 2 || cluster.packages.length === 0 || hasLine) return [];
  const paths = (kind: 'private' | 'public'): string[] =>
    cluster.nets.filter(({ heartbeat }) => heartbeat === kind).map(({ name }) => name);
  const privates = paths('private');
  const finding = (text: string, cure: string, trials: readonly Trial[] = [], nets = privates): Finding[] => [
    {
      kind: 'heartbeat',
      name: nets.join(', '),
      text,
      faults: trials.map(({ faults }) => faults.join(', ')),
      subjects: [],
      cure,
    },
  ];
  if (privates.length === 0) {
    const nets = paths('public');
    const text = `heartbeats have no private net: they go over ${nets.join(', ') || 'no net'} alone`;
    return finding(text, 'a private net: heartbeat: private, of NICs of its own', [], nets);
  }
  const ill = cluster.nodes.flatMap(({ name, nets }) =>
    nets
      .filter(({ net }) => privates.includes(net))
      .flatMap(({ primary, standby }) => [primary, ...standby].map((nic) => `${name}.${nic}`))
      .filter((nic) => nic in standing.nics),
  );
  const isBroken = (net: string): boolean =>
    cluster.nodes.some(({ name, nets }) =>
      nets.some(
        (one) => one.net === net && [one.primary, ...one.standby].every((nic) => ill.includes(`${name}.${nic}`)),
      ),
    );
  const isDown = `${ill.join(', ')} is down now`;
  const repair = `repair ${ill.join(', ')}`;
  if (privates.every(isBroken)) return finding(`${isDown}: some heartbeats have the public net alone`, repair);
  const showing = singles.filter(
    ({ rerouted, parts }) => rerouted.length > 0 && parts[0]!.kind !== 'daemon' && parts[0]!.kind !== 'node',
  );
  if (showing.length === 0) return [];
  if (ill.length > 0)
    return finding(`${isDown}: the next fault leaves the heartbeats to the public net alone`, repair, showing);
  const alone = 'without it the public net alone carries them';
  if (privates.length === 1)
    return finding(`heartbeats have one private net, ${privates[0]!}: ${alone}`, SECOND_NET_CURE, showing);
  const all = privates.join(', ');
  const shared = showing.every(({ parts }) => parts[0]!.kind === 'card') ? 'card' : 'switch';
  return finding(`private nets ${all} fail together: ${alone}`, `another ${shared} for one of ${all}`, showing);
}

function undecided(cluster: Cluster): Finding[] {
  if (cluster.quorum !== 'none' || cluster.nodes.length < 2 || cluster.packages.length === 0) return [];
  const names = cluster.nodes.map(({ name }) => name).join(' and ');
  return [
    {
      kind: 'quorum',
      name: 'none',
      text: `there is no arbiter: ${names} both serve once they do not hear each other, though both live`,
      faults: [],
      subjects: cluster.packages.map(({ name }) => name),
      cure: ARBITER_CURE,
    },
  ];
}
