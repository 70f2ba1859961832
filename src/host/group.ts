/**
 * Looks up the groups that may use the control socket in the host's name service: local files, or LDAP and similar
 * sources.
 */

import { readFileSync } from 'node:fs';
import { runTool } from '../../drivers/host-tool.js';
import type { Cluster } from '../base/cluster.js';
import type { Ms } from '../base/time.js';
import type { HostFinding } from './finding.js';

/** The configuration keys that name a group. */
const GROUP_KEYS = ['group', 'readGroup', 'agentGroup'] as const;
export type GroupKey = (typeof GROUP_KEYS)[number];

export type UnixGroupProblem = HostFinding<'error'>;

/** The lookup has a timeout because an unresponsive directory server can block its client for minutes. */
const LOOKUP_TIMEOUT_MS: Ms = 5000;
const RETRY_INTERVAL_MS: Ms = 30_000;
/** The exit code of getent(1) for an unknown key. */
const NOT_FOUND = 2;

/** Returns a group's ID, or a finding that explains the failure. /etc/group is read first, synchronously. */
export async function lookUpGroupId(group: string, timeoutMs = LOOKUP_TIMEOUT_MS): Promise<number | UnixGroupProblem> {
  const local = parseGid(readFileSync('/etc/group', 'utf8'), group);
  if (local !== null) return local;
  const problem = (text: string, fix: string): UnixGroupProblem => ({ severity: 'error', text, fix });
  const { code, failure, stdout } = await runTool('getent', ['group', group], { timeoutMs });
  if (code === 0 || code === NOT_FOUND) {
    return parseGid(stdout, group) ?? problem(`there is no group ${group} on this host`, `run: groupadd ${group}`);
  }
  if (code === 'ENOENT') {
    return problem(
      `${group} is not in /etc/group, and getent, which baton needs for other name services, is not installed`,
      'run: apt-get install libc-bin',
    );
  }
  const how = code === 'ETIMEDOUT' ? failure : 'failed';
  return problem(`the lookup of group ${group} ${how}`, `to test the name service, run: getent group ${group}`);
}

function parseGid(lines: string, group: string): number | null {
  const line = lines.split('\n').find((it) => it.startsWith(`${group}:`));
  const gid = Number(line?.split(':')[2]);
  return line === undefined || !Number.isInteger(gid) ? null : gid;
}

export async function checkSocketGroup(cluster: Cluster): Promise<UnixGroupProblem[]> {
  const check = async (key: GroupKey): Promise<UnixGroupProblem[]> => {
    const group = cluster[key];
    const found = group === undefined ? 0 : await lookUpGroupId(group);
    return typeof found === 'number' ? [] : [{ ...found, text: `${key}: ${found.text}` }];
  };
  return (await Promise.all(GROUP_KEYS.map(check))).flat();
}

/**
 * Looks up the group in the background and calls `found` with its ID as soon as the name service knows it, so that a
 * slow directory server does not delay serving addresses. `refuse` receives the reason for each failed attempt. Returns
 * a function that stops the retries.
 */
export function retryGroupLookupUntilFound(
  group: string,
  found: (gid: number) => void,
  refuse: (why: string) => void,
  againMs = RETRY_INTERVAL_MS,
): () => void {
  let timer: NodeJS.Timeout | undefined;
  let isStopped = false;
  const ask = async (): Promise<void> => {
    const answer = await lookUpGroupId(group);
    if (isStopped) return;
    if (typeof answer === 'number') return found(answer);
    refuse(`${answer.text}; ${answer.fix}`);
    timer = setTimeout(() => void ask(), againMs).unref();
  };
  void ask();
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
}
