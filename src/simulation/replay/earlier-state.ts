/**
 * A recording that begins in the middle of a run holds the state of the version that wrote it. What was added to the state since
 * begins as at the start of a daemon; what has another form by now is rewritten.
 */
import { newSession } from '../../health/session.js';
import { unheard } from '../../membership/words.js';
import { Node, type NodeOptions, type NodeState } from '../../node.js';
import type { SettingRecord } from '../../takeover/settings.js';
import type { Asker, Cleaning } from '../../takeover/state.js';

/** Changes `state`, and returns it. */
export function upgrade(state: NodeState, options: NodeOptions): NodeState {
  if (!('pending' in state.takeover)) {
    rename(state);
    gatherPending(state.takeover);
  }
  complete(state, new Node(options, state.takeover.startedAt).state, LEVELS);
  for (const session of Object.values(state.health.sessions)) complete(session, newSession());
  for (const peer of Object.values(state.membership.peers)) complete(peer, unheard());
  if (state.membership.post.role === 'coordinator')
    complete(state.membership.post, { prepared: [], given: [], withheld: [] });
  return state;
}

/** Stage, its tables, and what they have of each NIC, net or node. Below that, what is absent is absent on purpose. */
const LEVELS = 3;

/** What `stored` lacks it gets from `fresh`. */
function complete(stored: object, fresh: object, levels = 0): void {
  const known = stored as Record<string, unknown>;
  for (const [key, value] of Object.entries(fresh)) {
    const old = known[key];
    if (old === undefined) known[key] = value;
    else if (levels > 0 && isRecord(old) && isRecord(value)) complete(old, value, levels - 1);
  }
}

function isRecord(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !ArrayBuffer.isView(value);
}

/** Names that meant two things. */
function rename({ takeover, packages, membership }: NodeState): void {
  for (const net of Object.values(takeover.nets)) move(net, 'carrier', 'active');
  move(takeover.floating, 'trials', 'macTests');
  move(takeover.floating, 'stand', 'lastMandate');
  move(takeover.floating, 'posted', 'ordered');
  if ((takeover.stopping?.phase as string) === 'departing') takeover.stopping!.phase = 'leaving';
  if (packages.leaving) move(packages.leaving, 'departed', 'mayGo');
  move(membership.post, 'beatAt', 'roundAt');
  move(membership.post, 'beatWanted', 'roundWanted');
}

function move(record: object, from: string, to: string): void {
  const known = record as Record<string, unknown>;
  if (!(from in known)) return;
  known[to] = known[from];
  delete known[from];
}

/** Each of those who waited for the kernel kept the id of the change itself, before there was one table of them. */
interface Scattered {
  settings: Record<number, SettingRecord[]>;
  nets: Record<string, { change: { id: number } | null; following: Waiting | null }>;
  floating: { changes: number[]; clearing?: number[]; macvlans: Record<string, Waiting> };
  stopping: { id: number | null; cleaned: Cleaning | null } | null;
}

interface Waiting {
  change: number | null;
}

function gatherPending(takeover: object): void {
  const { settings, nets, floating, stopping } = takeover as Scattered;
  const pending: Record<number, Asker> = {};
  const wait = (id: number | null | undefined, asker: Asker): void => {
    if (id != null) pending[id] = asker;
  };
  for (const [id, records] of Object.entries(settings)) wait(Number(id), { for: 'settings', records });
  for (const [net, { change, following }] of Object.entries(nets)) {
    wait(change?.id, { for: 'net', net });
    wait(following?.change, { for: 'mac', net });
    if (following) Object.assign(following, { isMoving: following.change !== null });
  }
  const { changes, clearing = [], macvlans } = floating;
  for (const id of changes) wait(id, { for: 'floating' });
  for (const id of clearing) wait(id, { for: 'leftovers', of: 'former-file' });
  for (const [name, known] of Object.entries(macvlans)) {
    // Those that a former file left had no name.
    wait(known.change, name === '' ? { for: 'leftovers', of: 'macvlans' } : { for: 'macvlan', name });
    Object.assign(known, { isChanging: known.change !== null });
  }
  delete macvlans[''];
  if (stopping?.cleaned) wait(stopping.id, { for: 'stop', ...stopping.cleaned });
  Object.assign(takeover, { pending });
}
