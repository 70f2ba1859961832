/** Defines the environment of an OCF agent and the meaning of its exit codes (OCF Resource Agent API 1.1). */

import type { PackageProgram } from '../../base/cluster.js';
import type { ProgramRun } from '../input.js';
import { programTimeoutMs } from './programs.js';

export const OCF_EXIT_CODE = {
  wrongArguments: 2,
  notInstalled: 5,
  notConfigured: 6,
  notRunning: 7,
  promoted: 8,
} as const;
export const OCF_DEGRADED_CODES: readonly number[] = [190, 191];

export const OCF_EXIT_CODE_TEXTS: Readonly<Record<number, string>> = {
  1: 'error',
  2: 'wrong parameters for this host',
  3: 'not implemented',
  4: 'no permission',
  5: 'not installed',
  6: 'misconfigured',
  7: 'not running',
  8: 'promoted',
  9: 'failed while promoted',
  190: 'degraded',
  191: 'degraded while promoted',
};

/** An agent begins a line with this to say why it has failed. Its last line is often only a remark of its cleanup. */
const EXIT_REASON_PREFIX = 'ocf-exit-reason:';

export const isOcfExitReason = (line = ''): boolean => line.startsWith(EXIT_REASON_PREFIX);

/** Returns the last reason that an agent's output gives, or the whole output if it gives none. */
export function preferOcfExitReason(output: string): string {
  return output.split('\n').findLast(isOcfExitReason)?.slice(EXIT_REASON_PREFIX.length) ?? output;
}

/**
 * Returns the environment variables for an OCF agent, or none for other programs. `depth` is the check level of a
 * recurring monitor. Agents treat a monitor without an interval as a probe, which must not fail merely because a
 * dependency is missing.
 */
export function ocfEnvironment(
  owner: string,
  program: PackageProgram,
  action: ProgramRun['does'] = 'monitor',
  depth?: number,
): Record<string, string> {
  const { ocf, id, everyMs } = program;
  if (ocf === undefined) return {};
  return {
    ...Object.fromEntries(Object.entries(ocf.parameters).map(([name, value]) => [`OCF_RESKEY_${name}`, value])),
    OCF_ROOT: '/usr/lib/ocf',
    OCF_RA_VERSION_MAJOR: '1',
    OCF_RA_VERSION_MINOR: '1',
    // Agents name their PID files after the instance, so it must not change when the program is renamed.
    OCF_RESOURCE_INSTANCE: `${owner}-${id.replace('#', '-')}`,
    OCF_RESOURCE_PROVIDER: ocf.provider,
    OCF_RESOURCE_TYPE: ocf.type,
    OCF_CHECK_LEVEL: String(depth ?? 0),
    OCF_RESKEY_CRM_meta_timeout: String(Math.round(programTimeoutMs(program, action))),
    OCF_RESKEY_CRM_meta_interval: String(depth === undefined ? 0 : Math.round(everyMs)),
  };
}
