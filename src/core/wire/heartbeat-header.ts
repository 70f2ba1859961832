/**
 * Encodes the heartbeat header: the part in every heartbeat that gives the sender's storage ID, its election role and
 * the state of its packages.
 *
 *   storageId 16 · term 6 · role 1 · version: term + 1 (6), revision (6) · 1 if it is leaving
 *   packages: count 2, each state and flags in one byte · epochs: count 2, each package's index 2, term 6, revision 6
 *
 * If the epochs do not all fit, only those of failed packages are sent, and the receiver takes the others from the
 * cluster state.
 *
 * The flags other than `HELD` apply only to packages with programs, and the provider states only to packages with
 * provider addresses.
 */

import type { WireStateVersion } from './membership-message.js';
import { hexAt, numberAt, putHex, putNumber } from './octet.js';
import { PART_KIND, PART_MAX_BYTES, type HeartbeatPart } from './part.js';

const ROLES = ['follower', 'pre-candidate', 'candidate', 'coordinator'] as const;
const STATES = ['halted', 'starting', 'running', 'halting', 'suspended'] as const;
/** The codes after those of `STATES` mean `running`, with one of these provider states. */
const PROVIDER_STATES = ['waiting', 'unverified'] as const;
const HELD = 0x80;
const FAILURES = { here: 0x40, everywhere: 0x20 } as const;
const BUSY = 0x10;
const UNCLEAN = 0x08;
const STATE = 0x07;
const FIXED_LENGTH = 38;
const EPOCH_LENGTH = 14;

/** A shared buffer in which one part at a time is encoded and then copied out, to spare the garbage collector. */
const scratchBuffer = new Uint8Array(PART_MAX_BYTES);

export interface ReportedPackageState {
  state: (typeof STATES)[number];
  epoch: WireStateVersion | null;
  held: boolean;
  isBusy?: true;
  isUnclean?: true;
  failure?: keyof typeof FAILURES;
  provider?: (typeof PROVIDER_STATES)[number];
}

export interface HeartbeatHeader {
  storageId: string;
  term: number;
  role: (typeof ROLES)[number];
  /** The version of the cluster state that the sender has on disk. */
  version: WireStateVersion;
  /** Whether the sender is about to stop and wants its packages moved away. */
  leaving: boolean;
  /** The state of each package on the sender, by package name. */
  jobs: Record<string, ReportedPackageState>;
}

/**
 * Encodes the heartbeat header. `packages` lists all packages in configuration order, and up to 860 fit. A package
 * without local state is reported as stopped but possibly still present on this node (`held`).
 */
export function encodeHeartbeatHeader(header: HeartbeatHeader, packages: readonly string[]): HeartbeatPart {
  const bytes = scratchBuffer;
  let at = putHex(bytes, 0, header.storageId, 16);
  at = putNumber(bytes, at, header.term, 6);
  at = putNumber(bytes, at, ROLES.indexOf(header.role), 1);
  at = putNumber(bytes, at, header.version.term + 1, 6);
  at = putNumber(bytes, at, header.version.revision, 6);
  at = putNumber(bytes, at, header.leaving ? 1 : 0, 1);
  const count = Math.min(packages.length, PART_MAX_BYTES - FIXED_LENGTH - 2);
  at = putNumber(bytes, at, count, 2);
  const epochs: [number, WireStateVersion][] = [];
  for (let i = 0; i < count; i++) {
    const job = header.jobs[packages[i]!];
    const provider = job?.state === 'running' ? job.provider : undefined;
    const state = provider ? STATES.length + PROVIDER_STATES.indexOf(provider) : STATES.indexOf(job?.state ?? 'halted');
    const flags =
      ((job?.held ?? true) ? HELD : 0) |
      (job?.isBusy ? BUSY : 0) |
      (job?.isUnclean ? UNCLEAN : 0) |
      (job?.failure ? FAILURES[job.failure] : 0);
    at = putNumber(bytes, at, state | flags, 1);
    if (job?.epoch && (job.state !== 'halted' || job.failure)) epochs.push([i, job.epoch]);
  }
  const room = Math.floor((PART_MAX_BYTES - at - 2) / EPOCH_LENGTH);
  const included =
    epochs.length <= room ? epochs : epochs.filter(([i]) => header.jobs[packages[i]!]!.failure).slice(0, room);
  at = putNumber(bytes, at, included.length, 2);
  for (const [index, epoch] of included) {
    at = putNumber(bytes, at, index, 2);
    at = putNumber(bytes, at, epoch.term, 6);
    at = putNumber(bytes, at, epoch.revision, 6);
  }
  return { kind: PART_KIND.header, bytes: bytes.slice(0, at) };
}

/** Decodes the heartbeat header. Returns null if it is malformed. */
export function decodeHeartbeatHeader(
  { kind, bytes }: HeartbeatPart,
  packages: readonly string[],
): HeartbeatHeader | null {
  if (kind !== PART_KIND.header || bytes.length < FIXED_LENGTH + 2) return null;
  const role = ROLES[numberAt(bytes, 22, 1)];
  const leaving = numberAt(bytes, 35, 1);
  const count = numberAt(bytes, 36, 2);
  const jobs = jobsAt(bytes, count, packages);
  if (role === undefined || leaving > 1 || jobs === null) return null;
  return {
    storageId: hexAt(bytes, 0, 16),
    term: numberAt(bytes, 16, 6),
    role,
    version: { term: numberAt(bytes, 23, 6) - 1, revision: numberAt(bytes, 29, 6) },
    leaving: leaving === 1,
    jobs,
  };
}

function jobsAt(bytes: Uint8Array, count: number, packages: readonly string[]): HeartbeatHeader['jobs'] | null {
  let at = FIXED_LENGTH + count;
  if (count > packages.length || bytes.length < at + 2) return null;
  const jobs: HeartbeatHeader['jobs'] = {};
  for (let i = 0; i < count; i++) {
    const byte = bytes[FIXED_LENGTH + i]!;
    const code = byte & STATE;
    const provider = code < STATES.length ? undefined : PROVIDER_STATES[code - STATES.length];
    const state = provider ? 'running' : STATES[code];
    if (state === undefined) return null;
    const job: ReportedPackageState = { state, epoch: null, held: (byte & HELD) !== 0 };
    if (provider) job.provider = provider;
    if (byte & BUSY) job.isBusy = true;
    if (byte & UNCLEAN) job.isUnclean = true;
    if (byte & FAILURES.here) job.failure = 'here';
    if (byte & FAILURES.everywhere) job.failure = 'everywhere';
    jobs[packages[i]!] = job;
  }
  const epochs = numberAt(bytes, at, 2);
  at += 2;
  if (bytes.length !== at + EPOCH_LENGTH * epochs) return null;
  for (let i = 0; i < epochs; i++, at += EPOCH_LENGTH) {
    const job = jobs[packages[numberAt(bytes, at, 2)] ?? ''];
    if (job === undefined) return null;
    job.epoch = { term: numberAt(bytes, at + 2, 6), revision: numberAt(bytes, at + 8, 6) };
  }
  return jobs;
}
