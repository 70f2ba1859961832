/**
 * Lists the properties of each kind of health check. A kind does not compile without a row here, and code that selects a
 * class of checks reads a trait instead of listing kinds.
 */

import type { CheckTarget, CommandLine } from '../cluster.js';
import type { Ms } from '../time.js';

export type CheckDestination = { protocol: 'tcp' | 'udp' } & ({ host: string; port: number } | { url: string });

export interface CheckCommand {
  command: CommandLine;
  /** If it is absent, the command runs as root. */
  user?: string;
}

export interface CheckTraits<Target = CheckTarget> {
  /** The keys that select the kind in the configuration file and in `baton init --check`. */
  keys: readonly string[];
  defaults: { every: Ms; fall: number; rise: number };
  /**
   * Whether its author could gain rights on a host, because root runs a command, opens a path or sends a request that
   * the author has chosen. `commandsFrom` restricts such checks.
   */
  isPrivileged: boolean;
  /** Whether it needs root's normal rights, which batond's sandbox lacks. */
  needsLauncher: boolean;
  /**
   * What a result says about the service.
   * - `nothing`: the check tests the host.
   * - `presence`: a process or a listener exists.
   * - `answer`: the service answers a request.
   * - `state`: the service can also be asked for its role, for example whether it is a replica.
   */
  shows: 'nothing' | 'presence' | 'answer' | 'state';
  /** Whether an operator can make it fail while the service works, as with a maintenance file (rule M9). */
  mayFailOnPurpose: boolean;
  /** Whether its failure can explain the silence of a service port that has no check of its own. */
  mayExplainSilentPorts: boolean;
  /** Returns the command that the check runs. Its path and permissions are verified, and its secrets are masked. */
  command: ((target: Target) => CheckCommand) | null;
  /** Returns where the check connects to. If that is this host, the end of the listener is detected as a crash. */
  destination: ((target: Target) => CheckDestination) | null;
  /** Returns the name of the process that the check looks for, whose end is detected as a crash. */
  processName: ((target: Target) => string) | null;
}

const USUAL_TIMING = { every: 2000, fall: 3, rise: 2 };

/** Messages list the keys in this order. */
const CHECK_KINDS = {
  tcp: {
    keys: ['tcp'],
    defaults: USUAL_TIMING,
    isPrivileged: false,
    needsLauncher: false,
    shows: 'presence',
    mayFailOnPurpose: false,
    mayExplainSilentPorts: true,
    command: null,
    destination: ({ host, port }) => ({ protocol: 'tcp', host, port }),
    processName: null,
  },
  http: {
    keys: ['http'],
    defaults: USUAL_TIMING,
    isPrivileged: true,
    needsLauncher: false,
    shows: 'state',
    mayFailOnPurpose: true,
    mayExplainSilentPorts: true,
    command: null,
    destination: ({ url }) => ({ protocol: 'tcp', url }),
    processName: null,
  },
  command: {
    keys: ['command'],
    defaults: USUAL_TIMING,
    isPrivileged: true,
    needsLauncher: true,
    shows: 'state',
    mayFailOnPurpose: true,
    mayExplainSilentPorts: true,
    command: (target) => target,
    destination: null,
    processName: null,
  },
  process: {
    keys: ['process'],
    defaults: USUAL_TIMING,
    isPrivileged: false,
    needsLauncher: false,
    shows: 'presence',
    mayFailOnPurpose: false,
    mayExplainSilentPorts: true,
    command: null,
    destination: null,
    processName: ({ name }) => name,
  },
  file: {
    keys: ['file', 'noFile'],
    defaults: USUAL_TIMING,
    isPrivileged: true,
    needsLauncher: true,
    shows: 'nothing',
    mayFailOnPurpose: true,
    mayExplainSilentPorts: true,
    command: null,
    destination: null,
    processName: null,
  },
  interface: {
    keys: ['interface'],
    // Reading the state of a link costs almost nothing and has no random failures, so one result is enough.
    defaults: { every: 250, fall: 1, rise: 1 },
    isPrivileged: false,
    needsLauncher: false,
    shows: 'nothing',
    mayFailOnPurpose: false,
    mayExplainSilentPorts: false,
    command: null,
    destination: null,
    processName: null,
  },
  dns: {
    keys: ['dns'],
    defaults: USUAL_TIMING,
    isPrivileged: false,
    needsLauncher: false,
    shows: 'answer',
    mayFailOnPurpose: false,
    mayExplainSilentPorts: true,
    command: null,
    destination: ({ host, port }) => ({ protocol: 'udp', host, port }),
    processName: null,
  },
} as const satisfies { [Target in CheckTarget as Target['kind']]: CheckTraits<Target> };

export type CheckKey = (typeof CHECK_KINDS)[CheckTarget['kind']]['keys'][number];

export const CHECK_KEYS: readonly CheckKey[] = Object.values(CHECK_KINDS).flatMap(({ keys }) => keys);

export function traitsOfCheck({ kind }: CheckTarget): CheckTraits {
  // The compiler cannot see that the row of a target's kind accepts that target.
  return CHECK_KINDS[kind] as CheckTraits;
}

export function commandOfCheck(target: CheckTarget): CheckCommand | null {
  return traitsOfCheck(target).command?.(target) ?? null;
}

export function destinationOfCheck(target: CheckTarget): CheckDestination | null {
  return traitsOfCheck(target).destination?.(target) ?? null;
}

export function processNameOfCheck(target: CheckTarget): string | null {
  return traitsOfCheck(target).processName?.(target) ?? null;
}
