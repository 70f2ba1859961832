/**
 * Lists the places that could explain faulty paths. A place is a suspect only if no working path crosses it. baton knows
 * which switch a NIC is on, but not how the switches are connected, so a trunk is any cut between two groups of NICs.
 */

import type { Ms } from '../../../base/time.js';
import type { Attachment, FaultPlace } from '../../reporting/link-status.js';
import { nodeOf } from '../state.js';

/** `to` is a NIC or a ping target. */
export interface Path {
  from: string;
  to: string;
  /** When a dead path last delivered a frame. */
  heardAt?: Ms;
}

/** The paths that have one kind of fault, and those that are known not to have it. All others are unknown. */
export interface Evidence {
  faulty: readonly Path[];
  working: readonly Path[];
  /** Set if nothing shows that the paths failed together, so that several faults are as likely as one. */
  isUndated?: true;
  /** The NICs without a link. Only they or their switch explain their paths. */
  unplugged?: readonly string[];
  /** When the last heartbeat or frame came from each node that sends no heartbeats. */
  silentSince?: Readonly<Record<string, Ms>>;
  /** The nodes that cannot witness a loss or a delay, because they are stopped or cannot be reached. */
  absentNodes?: readonly string[];
  /** The ping targets that answer other nodes, whose paths to them are not in this node's table. */
  answering?: readonly string[];
}

export interface Layout {
  nics: readonly string[];
  attachments: Readonly<Record<string, Attachment[]>>;
  /** Nodes that fall silent further apart than this have no common cause. */
  togetherMs: Ms;
}

export interface Suspect {
  place: FaultPlace;
  explains: Path[];
}

export const isToTarget = ({ to }: Path): boolean => !to.includes('/');
const keyOf = ({ from, to }: Path): string => `${from} ${to}`;
const unique = <Item>(items: readonly Item[]): Item[] => [...new Set(items)];

/** Returns whether the path certainly passes through the NIC, switch or trunk, in a direction that is faulty. */
export function crosses(place: FaultPlace, { from, to }: Path): boolean {
  if (place.kind === 'interface') {
    return (from === place.nic && place.direction !== 'receives') || (to === place.nic && place.direction !== 'sends');
  }
  if (place.kind === 'switch') return place.nics.includes(from) || place.nics.includes(to);
  if (place.kind !== 'trunk') return false;
  const leaves = (side: 0 | 1): boolean => place.sides[side].includes(from) && place.sides[1 - side]!.includes(to);
  return place.failsFrom === undefined ? leaves(0) || leaves(1) : leaves(place.failsFrom);
}

/** A bond whose ports are on several switches depends on none of them. */
export function switchOf({ attachments }: Layout, nic: string): string | undefined {
  const names = unique((attachments[nic] ?? []).map((it) => it.switch));
  return names.length === 1 ? names[0] : undefined;
}

/** Returns the suspects that explain at least one path. Of two that explain the same, the likelier one comes first. */
export function listSuspects(evidence: Evidence, layout: Layout): Suspect[] {
  const network = suspectNetwork(evidence, layout);
  const isEveryNodeHeard = Object.keys(evidence.silentSince ?? {}).length === 0;
  return [
    ...Object.keys(evidence.silentSince ?? {}).flatMap((node) => suspectNodes(evidence, layout, [node]) ?? []),
    ...(isEveryNodeHeard ? network : []),
    ...suspectTargets(evidence),
    ...suspectInterfaces(evidence, layout),
    ...suspectTrunks(evidence, layout),
    ...suspectSwitches(evidence, layout),
    ...(isEveryNodeHeard ? [] : network),
  ].filter(({ explains }) => explains.length > 0);
}

/** Returns the faulty paths whose ends both have a link. */
function pluggedPaths({ faulty, unplugged = [] }: Evidence): Path[] {
  return faulty.filter(({ from, to }) => !unplugged.includes(from) && !unplugged.includes(to));
}

/** Returns the explanation that these silent nodes have failed, or null if a path of theirs works. */
export function suspectNodes(evidence: Evidence, layout: Layout, nodes: string[]): Suspect | null {
  const nics = layout.nics.filter((nic) => nodes.includes(nodeOf(nic)));
  const touches = ({ from, to }: Path): boolean => nics.includes(from) || nics.includes(to);
  if (evidence.working.some(touches)) return null;
  return { place: { kind: 'node', nodes, nics }, explains: pluggedPaths(evidence).filter(touches) };
}

function suspectNetwork(evidence: Evidence, layout: Layout): Suspect[] {
  const explains = withCommonOnset(pluggedPaths(evidence), evidence, layout);
  return evidence.working.every(isToTarget) && !explains.every(isToTarget)
    ? [{ place: { kind: 'network' }, explains }]
    : [];
}

function suspectTargets(evidence: Evidence): Suspect[] {
  const paths = pluggedPaths(evidence).filter(isToTarget);
  return unique(paths.map(({ to }) => to))
    .filter((target) => !evidence.answering?.includes(target) && !evidence.working.some(({ to }) => to === target))
    .map((target) => ({ place: { kind: 'target', target }, explains: paths.filter(({ to }) => to === target) }));
}

function suspectInterfaces(evidence: Evidence, layout: Layout): Suspect[] {
  const { nics, attachments } = layout;
  const { faulty, working, unplugged = [] } = evidence;
  const senders = new Set(working.map(({ from }) => from));
  const receivers = new Set(working.map((path) => (isToTarget(path) ? path.from : path.to)));
  const plugged = pluggedPaths(evidence);
  return nics.flatMap((nic): Suspect[] => {
    const isUnplugged = unplugged.includes(nic);
    const [failsOut, failsIn] = [isUnplugged || !senders.has(nic), isUnplugged || !receivers.has(nic)];
    if (!failsOut && !failsIn) return [];
    const affected = (isUnplugged ? faulty : plugged).filter((path) =>
      path.from === nic ? failsOut || isToTarget(path) : path.to === nic && failsIn,
    );
    const explains = isUnplugged ? affected : withCommonOnset(affected, evidence, layout);
    const between = explains.filter((path) => !isToTarget(path));
    const [sends, receives] = [between.some(({ from }) => from === nic), between.some(({ to }) => to === nic)];
    const direction = sends === receives || isUnplugged ? 'both' : sends ? 'sends' : 'receives';
    const known = attachments[nic];
    return [{ place: { kind: 'interface', nic, direction, ...(known && { attachments: known }) }, explains }];
  });
}

/** Groups the NICs that are on one switch, or that reach each other. */
function groupNics({ faulty, working }: Evidence, layout: Layout): string[][] {
  const groups = new Map(layout.nics.map((nic) => [nic, [nic]]));
  const join = (a: string, b: string): void => {
    const [first, second] = [groups.get(a), groups.get(b)];
    if (first === undefined || second === undefined || first === second) return;
    first.push(...second);
    for (const nic of second) groups.set(nic, first);
  };
  const failing = new Set(faulty.map(keyOf));
  for (const { from, to } of working) if (!failing.has(keyOf({ from: to, to: from }))) join(from, to);
  for (const [first, ...others] of nicsBySwitch(layout).values()) for (const nic of others) join(first!, nic);
  return unique([...groups.values()]);
}

function nicsBySwitch(layout: Layout): Map<string, string[]> {
  const switches = new Map<string, string[]>();
  for (const nic of layout.nics) {
    const name = switchOf(layout, nic);
    if (name !== undefined) switches.getOrInsert(name, []).push(nic);
  }
  return switches;
}

/** Leaves out the nodes that were already silent when the last one fell silent, and the targets that still answered then. */
function withCommonOnset(paths: Path[], { silentSince = {} }: Evidence, { togetherMs }: Layout): Path[] {
  const onsets = paths.map(({ from }) => silentSince[nodeOf(from)]);
  const latest = onsets.reduce<Ms>((most, at) => Math.max(most, at ?? -Infinity), -Infinity);
  if (latest === -Infinity) return paths;
  return paths.filter(
    (path, i) => (isToTarget(path) ? path.heardAt! - latest : latest - (onsets[i] ?? latest)) <= togetherMs,
  );
}

/** Names a trunk by its sides, in an order that is the same on every node. */
export function trunkPlace(layout: Layout, near: string[], far: string[], failsFrom?: 0 | 1): FaultPlace {
  const sides = [near.toSorted(), far.toSorted()] as [string[], string[]];
  if (sides[1][0]! < sides[0][0]!) {
    return trunkPlace(layout, far, near, failsFrom === undefined ? undefined : failsFrom ? 0 : 1);
  }
  const switches = sides.map((nics) => unique(nics.flatMap((nic) => switchOf(layout, nic) ?? [])).sort());
  return {
    kind: 'trunk',
    sides,
    ...(switches.flat().length > 0 && { switches: switches as [string[], string[]] }),
    ...(failsFrom !== undefined && { failsFrom }),
  };
}

function suspectTrunks(evidence: Evidence, layout: Layout): Suspect[] {
  const groups = groupNics(evidence, layout);
  const plugged = pluggedPaths(evidence);
  const working = evidence.working.filter((path) => !isToTarget(path));
  // Without a known switch, one NIC or one silent node is not enough to suppose that there is a trunk.
  const isSide = (nics: string[]): boolean =>
    nics.some((nic) => switchOf(layout, nic) !== undefined) ||
    unique(nics.map(nodeOf)).length > 1 ||
    evidence.working.some((path) => nics.includes(path.from) && (isToTarget(path) || nics.includes(path.to)));
  const suspects = groups.filter(isSide).flatMap((near): Suspect[] => {
    const members = new Set(near);
    const leaves = ({ from, to }: Path): boolean => members.has(from) && !members.has(to);
    const enters = ({ from, to }: Path): boolean => !members.has(from) && members.has(to);
    const [worksOut, worksIn] = [working.some(leaves), working.some(enters)];
    const isAffected = (path: Path): boolean => (!worksOut && leaves(path)) || (!worksIn && enters(path));
    const crossing = withCommonOnset(
      plugged.filter((path) => !isToTarget(path) && isAffected(path)),
      evidence,
      layout,
    );
    const ends = new Set(crossing.flatMap(({ from, to }) => [from, to]));
    const far = groups.filter((group) => group !== near && group.some((nic) => ends.has(nic))).flat();
    if (!isSide(far) && !failsWithTarget(evidence, layout, near, crossing)) return [];
    const place = trunkPlace(layout, near, far, worksIn ? 0 : worksOut ? 1 : undefined);
    const affected = [...crossing, ...targetsBehind(evidence, near), ...targetsBehind(evidence, far)];
    return [{ place, explains: withCommonOnset(affected, evidence, layout) }];
  });
  // Both sides of a cut suspect the same trunk.
  const sidesOf = ({ place }: Suspect): string => (place.kind === 'trunk' ? place.sides.join(' ') : '');
  return suspects.filter((it, i) => suspects.findIndex((other) => sidesOf(other) === sidesOf(it)) === i);
}

/** Returns the faulty paths from these NICs to the targets that none of them reaches, and that may thus be anywhere else. */
function targetsBehind(evidence: Evidence, nics: readonly string[]): Path[] {
  const isReached = (target: string): boolean =>
    evidence.working.some(({ from, to }) => to === target && nics.includes(from));
  return pluggedPaths(evidence).filter((path) => isToTarget(path) && nics.includes(path.from) && !isReached(path.to));
}

/** Returns whether a ping target has failed together with these paths, which puts it behind the same trunk. */
function failsWithTarget(evidence: Evidence, { togetherMs }: Layout, near: string[], paths: Path[]): boolean {
  return targetsBehind(evidence, near).some((target) =>
    paths.some(({ heardAt }) => heardAt === undefined || Math.abs(target.heardAt! - heardAt) <= togetherMs),
  );
}

function suspectSwitches(evidence: Evidence, layout: Layout): Suspect[] {
  const { faulty, working } = evidence;
  const switches = nicsBySwitch(layout);
  const names = new Map([...switches].flatMap(([name, nics]) => nics.map((nic) => [nic, name] as const)));
  const switchesOf = ({ from, to }: Path): string => `${names.get(from)}\n${names.get(to)}`;
  const connected = new Set(working.map(switchesOf));
  // Any switch may lie between two others that have lost contact.
  const isTransit = (path: Path): boolean =>
    names.has(path.from) &&
    names.has(path.to) &&
    names.get(path.from) !== names.get(path.to) &&
    !connected.has(switchesOf(path));
  const plugged = new Set(pluggedPaths(evidence));
  return [...switches].flatMap(([name, nics]): Suspect[] => {
    const failsOut = !working.some(({ from }) => names.get(from) === name);
    const failsIn = !working.some((path) => names.get(isToTarget(path) ? path.from : path.to) === name);
    const touches = (path: Path): boolean =>
      !isToTarget(path) && ((failsOut && names.get(path.from) === name) || (failsIn && names.get(path.to) === name));
    const mayCross = (path: Path): boolean =>
      isToTarget(path)
        ? names.get(path.from) === name || (failsOut && failsIn)
        : failsOut && failsIn && isTransit(path);
    const isItsLink = ({ from, to }: Path): boolean =>
      [from, to].some((nic) => nics.includes(nic) && evidence.unplugged?.includes(nic));
    const isExplained = (path: Path): boolean =>
      plugged.has(path) ? touches(path) || mayCross(path) : failsOut && failsIn && isItsLink(path);
    const explains = withCommonOnset(faulty.filter(isExplained), evidence, layout);
    return explains.some(touches) ? [{ place: { kind: 'switch', switch: name, nics }, explains }] : [];
  });
}
