/** The whole state of this stage, plain data. Each room declares the type of its own part; they are put together here. */
import type { TakeoverDrop } from '../cause.js';
import type { Step } from '../action.js';
import type { Ms } from '../input.js';
import { packagesWithPrograms } from '../package/programs.js';
import type { Alarm, Decision } from '../status.js';
import type { World } from '../world.js';
import { type AnnouncerState, startAnnouncer } from './announce/state.js';
import type { FloatingRecord, RunSwitch } from './earlier-run.js';
import { type FloatingState, startFloating } from './floating/state.js';
import { emptyLedger, type Ledger } from './ledger.js';
import { courseIn, type Courses, type WatchdogState } from './program/state.js';
import type { SettingRecord } from './settings.js';
import { type NetState, startNet } from './switch/state.js';

export interface Lock {
  owner: string;
  reason: string;
  until?: Ms;
}

export interface TakeoverState {
  startedAt: Ms;
  /** What an earlier run left, until the first look at all NICs. */
  run: RunSwitch | null;
  /** Floating addresses of that run, whatever its cluster file was. */
  former: FloatingRecord;
  /** All NICs of the cluster file were looked at once. */
  ready: boolean;
  /** Until the first look under a file that was taken live: the nets that are new in it. Absent: the daemon began with its file. */
  newNets?: string[];
  /** The daemon restarts then, if it is not given time before (rule U1). */
  restartBy?: Ms;
  /** NIC → when it was last looked at. */
  seenAt: Record<string, Ms>;
  nets: Record<string, NetState>;
  ledger: Ledger;
  locks: Record<string, Lock>;
  /** NIC that failed as target → when, not again before, and how often in a row. */
  unfit: Record<string, { since: Ms; until: Ms; times: number }>;
  /** `change-host` id → who waits for its answer. */
  pending: Record<number, Asker>;
  /** `nic ifindex name` that could not be set, as /proc/sys may be read-only: not asked for again by this run. */
  settingsRefused?: string[];
  /** `nic ifindex` whose settings were cared for. */
  settingsDone: string[];
  /** NICs whose MAC is being changed, until they were looked at. */
  remade: string[];
  stopping: Stopping | null;
  floating: FloatingState;
  programs: Courses;
  watchdog: WatchdogState;
  /** When this daemon stalled; null: its NICs were all looked at since. */
  stalledAt: Ms | null;
  /** The earliest `lookAt` of all nets; null: none. */
  lookAt: Ms | null;
  /** When time alone makes something due, as of the last turn; null: never. */
  dueAt: Ms | null;
  alarms: Record<string, Alarm>;
  decisions: Decision[];
  announcer: AnnouncerState;
  nextId: number;
  dropped: Record<string, number>;
}

export interface Stopping {
  since: Ms;
  phase: 'leaving' | 'surrendering' | 'homeward' | 'cleaning' | 'announcing' | 'done';
  /** Nets that were asked home once. */
  asked: string[];
  exitAt: Ms;
}

/** Who waits for the kernel, with what it has to know when the answer comes. */
export type Asker =
  /** The addresses of a net go to another NIC, or are mended on theirs. */
  | { for: 'net'; net: string }
  /** `mac: follow`: the MAC of a net goes to a standby, or back. */
  | { for: 'mac'; net: string }
  | { for: 'settings'; records: SettingRecord[] }
  | { for: 'macvlan'; name: string }
  /** Floating addresses come, go, or are prolonged. */
  | { for: 'floating' }
  /** An earlier run had put something where this one has nothing. */
  | { for: 'leftovers'; of: 'former-file' | 'macvlans' | 'unnamed-nics' }
  /** The last cleaning before a clean stop. */
  | ({ for: 'stop' } & Cleaning);

export interface Cleaning {
  steps: Step[];
  /** NICs that have nothing of baton's any more. */
  free: string[];
  settings: SettingRecord[];
}

export function startState(world: World, now: Ms): TakeoverState {
  const nets: Record<string, NetState> = {};
  for (const { net, primary } of world.self.nets) nets[net] = startNet(net, primary, now);
  const programs: Courses = {};
  for (const { name } of packagesWithPrograms(world.cluster)) courseIn(programs, name);
  return {
    startedAt: now,
    run: null,
    former: { places: [], addresses: [] },
    ready: false,
    seenAt: {},
    nets,
    ledger: emptyLedger(),
    locks: {},
    unfit: {},
    pending: {},
    settingsDone: [],
    remade: [],
    stopping: null,
    floating: startFloating(now),
    programs,
    watchdog: { isArmed: false, feedAt: now },
    stalledAt: null,
    lookAt: null,
    dueAt: null,
    alarms: {},
    decisions: [],
    announcer: startAnnouncer(),
    nextId: 1,
    dropped: {},
  };
}

export function drop(state: TakeoverState, reason: TakeoverDrop): void {
  state.dropped[reason] = (state.dropped[reason] ?? 0) + 1;
}
