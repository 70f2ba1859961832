/** What an OCF agent is told, and what its exit codes mean (OCF Resource Agent API 1.1). */
import type { Program } from '../config/cluster.js';

export const OCF = { wrongArguments: 2, notInstalled: 5, notConfigured: 6, notRunning: 7, promoted: 8 } as const;
export const OCF_DEGRADED: readonly number[] = [190, 191];

export const OCF_MEANINGS: Readonly<Record<number, string>> = {
  1: 'error',
  2: 'wrong parameters for this host',
  3: 'not implemented',
  4: 'no permission',
  5: 'not installed',
  6: 'wrongly configured',
  7: 'not running',
  8: 'promoted',
  9: 'failed while promoted',
  190: 'degraded',
  191: 'degraded while promoted',
};

/**
 * Empty for other programs. `depth`: of a recurring monitor. Agents take a monitor without an interval for a probe, which must not
 * fail because what they depend on is not there.
 */
export function ocfEnvironment(owner: string, program: Program, depth?: number): Record<string, string> {
  const { ocf, id, timeoutMs, everyMs } = program;
  if (ocf === undefined) return {};
  return {
    ...Object.fromEntries(Object.entries(ocf.parameters).map(([name, value]) => [`OCF_RESKEY_${name}`, value])),
    OCF_ROOT: '/usr/lib/ocf',
    OCF_RA_VERSION_MAJOR: '1',
    OCF_RA_VERSION_MINOR: '1',
    // Agents name their pid files after it, so it must not change with the program's name.
    OCF_RESOURCE_INSTANCE: `${owner}-${id.replace('#', '-')}`,
    OCF_RESOURCE_PROVIDER: ocf.provider,
    OCF_RESOURCE_TYPE: ocf.type,
    OCF_CHECK_LEVEL: String(depth ?? 0),
    OCF_RESKEY_CRM_meta_timeout: String(Math.round(timeoutMs)),
    OCF_RESKEY_CRM_meta_interval: String(depth === undefined ? 0 : Math.round(everyMs)),
  };
}
