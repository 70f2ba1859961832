/** What is known of each package, for status and alarms. */
import type { AlarmName } from '../cause.js';
import { clear, raise, record } from '../journal.js';
import { showVersion } from '../membership/document.js';
import * as membership from '../membership/member.js';
import type { NodeStatus, PackageStatus } from '../status.js';
import type { Job } from '../world.js';
import { placedOn } from './candidate.js';
import { checksStatus } from './checked.js';
import { unreadiness } from './equipment.js';
import { failureWherePlaced, isBarred, isDisabledByFailure, uncleanWherePlaced } from './failed-programs.js';
import { lockText } from './locks.js';
import { packagesWithPrograms, programsMs } from './programs.js';
import { secondPlaces } from './second-place.js';
import type { Decided } from './placement.js';
import type { Picture, Seen, Context } from './state.js';

function stateOf(job: Job['state']): PackageStatus['state'] {
  return job === 'suspended' ? 'halted' : job;
}

/** As the node says that has it, else as the document places it. */
export function seenOf({ nodes, document }: Picture, name: string): Omit<Seen, 'since'> {
  const placement = document.placements[name];
  const node = placement?.node ?? null;
  const epoch = placement === undefined ? null : showVersion(placement.epoch);
  const giver = placement?.giver;
  // Until a prepared move comes to its end the old node serves it.
  if (
    giver !== undefined &&
    nodes[giver.node]?.health === 'alive' &&
    nodes[giver.node]!.jobs[name]?.state === 'running'
  )
    return { state: 'running', node: giver.node, epoch: showVersion(giver.epoch) };
  if (uncleanWherePlaced({ nodes, document }, name) !== null) return { state: 'unclean', node, epoch };
  if (isDisabledByFailure({ document }, name)) return { state: 'failed', node, epoch };
  const there = node === null ? undefined : nodes[node];
  const answers = there?.health === 'alive' || there?.health === 'suspect';
  if (node === null || !answers) return { state: 'halted', node, epoch };
  const job = there.jobs[name];
  if (job?.held === false && failureWherePlaced({ nodes, document }, name)) return { state: 'failed', node, epoch };
  if (placement!.state === 'halt') return { state: job?.held === true ? 'halting' : 'halted', node, epoch };
  if (job === undefined || job.state === 'halted') return { state: 'starting', node, epoch };
  return { state: stateOf(job.state), node, epoch };
}

/** Notes what changed since the last look, for `since` and for `why`. */
export function observe(context: Context, picture: Picture): void {
  const { state, now } = context;
  for (const { name } of picture.packages) {
    const seen = seenOf(picture, name);
    const before = state.seen[name];
    if (before !== undefined && before.state === seen.state && before.node === seen.node) {
      before.epoch = seen.epoch;
      continue;
    }
    state.seen[name] = { ...seen, since: now };
    if (before?.node === seen.node || seen.node === null) continue;
    const coordinator = membership.coordinator(context.membership);
    if (coordinator === context.world.self.name) continue;
    const [reason] = membership.reasonsOf(picture.document, name);
    // Found so by a daemon that has just started: when that was decided it cannot tell, and why stands in the document.
    if (before === undefined && reason !== undefined) continue;
    const evidence = { epoch: seen.epoch, coordinator, before: before?.node ?? null };
    const why = reason === undefined ? `${coordinator ?? 'nobody'} coordinates` : reason.text || reason.cause;
    record(context, name, `${name} is placed on ${seen.node}: ${why}`, reason?.cause ?? 'document', evidence);
  }
}

interface DueAlarm {
  what: AlarmName;
  package: string;
  text: string;
}

/** Raises those that are new, clears those that are over. */
export function reviewAlarms(context: Context, picture: Picture, decided: Decided): void {
  const keys = new Set<string>();
  for (const { what, package: name, text } of [...dueAlarms(picture, decided), ...unreadyAlarms(context, picture)]) {
    const key = `${what} ${name}`;
    keys.add(key);
    raise(context, key, what, text, { package: name });
  }
  for (const [key, { what }] of Object.entries(context.state.alarms))
    if (!keys.has(key)) clear(context, key, { package: key.slice(what.length + 1) });
}

/** Alarms that hold now. A planned move is none. */
function dueAlarms(picture: Picture, { verdicts }: Decided): DueAlarm[] {
  const { orders } = picture.document;
  return picture.packages.flatMap((one): DueAlarm[] => {
    const { name, enabled } = one;
    const verdict = verdicts[name];
    if (
      verdict === undefined ||
      verdict.cause === 'kept' ||
      orders.clusterHalted ||
      orders.packages[name]?.halted === true
    )
      return [];
    const due: DueAlarm[] = [];
    const { why, alarm } = verdict;
    const node = picture.document.placements[name]?.node ?? null;
    if (alarm !== undefined)
      due.push({ what: alarm, package: name, text: `${name} stays on ${node}: ${why.join(', ')}` });
    const isEnabled = orders.packages[name]?.enabled ?? enabled;
    const { state } = seenOf(picture, name);
    const isBusy = state !== 'halted' && state !== 'unclean' && picture.nodes[node ?? '']?.jobs[name]?.isBusy === true;
    const isDown = state !== 'running' && (!isBusy || picture.lasts(`busy ${name}`, programsMs(one)));
    if ((isEnabled || state === 'failed') && isDown && picture.lasts(`down ${name}`, 2 * picture.nodeTimeoutMs)) {
      const awaited = picture.awaited?.[name] ?? null;
      const reasons = awaited === null ? why : [...why, awaited];
      const reason = reasons.length > 0 ? reasons.join(', ') : `it does not run on ${node ?? 'any node'} yet`;
      due.push({ what: 'package-down', package: name, text: `${name} is down: ${reason}` });
    }
    return due;
  });
}

function unreadyAlarms(context: Context, picture: Picture): DueAlarm[] {
  return packagesWithPrograms(context.world.cluster).flatMap((one): DueAlarm[] => {
    const lacks = Object.values(unreadiness(context, picture, one) ?? {}).flatMap((texts) => texts ?? []);
    const text = `not every node is ready for ${one.name}: ${lacks.join('; ')}`;
    return lacks.length === 0 ? [] : [{ what: 'adoptive-not-ready', package: one.name, text }];
  });
}

/** Classic roles: what a node runs of its own, and of others'. */
export function rolesOf(picture: Picture): NodeStatus['roles'] {
  const role = (node: string): NodeStatus['roles'][string] => {
    const names = placedOn(picture.document.placements, node);
    const own = picture.packages.filter((one) => names.includes(one.name) && one.nodes[0] === node).length;
    if (names.length === 0) return 'idle';
    if (own === names.length) return 'primary';
    return own === 0 ? 'takeover' : 'dual';
  };
  return Object.fromEntries(Object.keys(picture.nodes).map((node) => [node, role(node)]));
}

export function packageStatus(context: Context, picture: Picture): PackageStatus[] {
  const { orders } = picture.document;
  const elsewhere = secondPlaces(picture, (node) =>
    membership.isIndispensable(context.world, context.membership, node),
  );
  return picture.packages.map((one) => {
    const { name, enabled, resources } = one;
    const checks = checksStatus(picture, one);
    const { state, node, epoch } = seenOf(picture, name);
    const lacks = unreadiness(context, picture, one);
    const barred = one.nodes.filter((other) => isBarred(picture, name, other));
    const addresses = resources.flatMap((it) => (it.kind === 'address' ? [it.address.address] : []));
    return {
      name,
      state,
      since: context.state.seen[name]?.since ?? context.state.startedAt,
      node,
      epoch,
      enabled: orders.packages[name]?.enabled ?? enabled,
      locked: lockText(orders, `package ${name}`) !== null,
      addresses,
      ...(elsewhere[name] !== undefined && { ready: elsewhere[name] }),
      ...(checks !== undefined && { checks }),
      ...(barred.length > 0 && { barred }),
      ...(lacks && { lacks }),
      reasons: membership.reasonsOf(picture.document, name),
    };
  });
}
