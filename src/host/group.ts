/** The group that may use the control socket, as the host's name service knows it: its files, or LDAP and the like behind them. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import type { Cluster } from '../config/cluster.js';
import type { Ms } from '../input.js';

export interface GroupFinding {
  severity: 'error';
  text: string;
  fix: string;
}

/** A directory server that does not answer holds up its client for minutes. */
const ASK_MS: Ms = 5000;
const ASK_AGAIN_MS: Ms = 30_000;
/** Exit code of getent(1). */
const NOT_FOUND = 2;

/** The local file is asked first, and answers before the function returns its promise. */
export async function findGroup(group: string, timeoutMs = ASK_MS): Promise<number | GroupFinding> {
  const local = gidIn(readFileSync('/etc/group', 'utf8'), group);
  if (local !== null) return local;
  const trouble = (text: string, fix: string): GroupFinding => ({ severity: 'error', text: `group: ${text}`, fix });
  const ask = `getent group ${group}`;
  try {
    const { stdout } = await promisify(execFile)('getent', ['group', group], { timeout: timeoutMs });
    const gid = gidIn(stdout, group);
    if (gid !== null) return gid;
  } catch (error) {
    const { code, killed } = error as { code?: unknown; killed?: boolean };
    if (killed === true)
      return trouble(`the name service did not say within ${timeoutMs / 1000} s who ${group} is`, `try: ${ask}`);
    if (code === 'ENOENT')
      return trouble(`${group} is not in /etc/group, and getent is missing to ask further`, 'apt-get install libc-bin');
    if (code !== NOT_FOUND) return trouble(`the name service failed to say who ${group} is`, `try: ${ask}`);
  }
  return trouble(`there is no group ${group} on this host`, `do: groupadd ${group}`);
}

function gidIn(lines: string, group: string): number | null {
  const line = lines.split('\n').find((it) => it.startsWith(`${group}:`));
  const gid = Number(line?.split(':')[2]);
  return line === undefined || !Number.isInteger(gid) ? null : gid;
}

export async function groupFindings({ group }: Cluster): Promise<GroupFinding[]> {
  const found = group === undefined ? 0 : await findGroup(group);
  return typeof found === 'number' ? [] : [found];
}

/**
 * Calls back with the group's number, now or when the name service knows it: no address waits for a directory server. `refuse` is
 * told why not, each time. Returns what ends it.
 */
export function awaitGroup(
  group: string,
  found: (gid: number) => void,
  refuse: (why: string) => void,
  againMs = ASK_AGAIN_MS,
): () => void {
  let timer: NodeJS.Timeout | undefined;
  let isOver = false;
  const ask = async (): Promise<void> => {
    const answer = await findGroup(group);
    if (isOver) return;
    if (typeof answer === 'number') return found(answer);
    refuse(`${answer.text}; ${answer.fix}`);
    timer = setTimeout(() => void ask(), againMs).unref();
  };
  void ask();
  return () => {
    isOver = true;
    clearTimeout(timer);
  };
}
