/** Runs shell scripts on another host by ssh, as root there or by sudo. ssh asks for its own passwords on the terminal. */
import { spawnSync } from 'node:child_process';
import { quoted } from '../shell-word.js';
import { Failure } from './command.js';

/** Every other exit code is that of the script. */
const SSH_FAILED = 255;
const ASK_UNSEEN = `trap 'stty echo; echo >&2' EXIT INT; stty -echo; printf %s "$0" >&2; IFS= read -r word; printf '%s\\n' "$word"`;

/** Returns what the script prints. Throws Failure. */
export type Shell = (script: string, input?: string) => Buffer;

/** `ssh`: the command with its options. */
export function shellOn(host: string, { ssh, sudo }: { ssh: string; sudo: boolean }): Shell {
  const run: Shell = (script, input = '') => runThere(ssh, host, script, input);
  if (!sudo) return run;
  let passwordLine: string | null = null;
  const withPassword: Shell = (script, input = '') =>
    // With -k sudo asks each time, so the line is never left over for the script.
    run(`sudo -k -S -p '' sh -c ${quoted(script)}`, `${passwordLine}${input}`);
  return (script, input) => {
    if (passwordLine !== null) return withPassword(script, input);
    try {
      return run(`LC_ALL=C sudo -n sh -c ${quoted(script)}`, input);
    } catch (error) {
      if (!(error as Error).message.includes('a password is required') || !process.stdin.isTTY) throw error;
      const prompt = `password for sudo on ${host}: `;
      passwordLine = spawnSync('sh', ['-c', ASK_UNSEEN, prompt], {
        stdio: ['inherit', 'pipe', 'inherit'],
      }).stdout.toString();
      return withPassword(script, input);
    }
  };
}

function runThere(ssh: string, host: string, script: string, input: string): Buffer {
  const [program = '', ...options] = ssh.trim().split(/\s+/);
  const { error, status, stdout, stderr } = spawnSync(program, [...options, host, script], { input });
  if (status === 0) return stdout;
  const why =
    status === null ? `${program} cannot be run: ${error?.message ?? 'killed'}` : complaintIn(stderr.toString());
  if (status !== null && status !== SSH_FAILED) throw new Failure(`${host}: ${why}`);
  const asUser =
    why.includes('Permission denied') && !host.includes('@')
      ? `if root may not log in: baton join USER@${host} --sudo\n`
      : '';
  throw new Failure(
    `${host}: ${why}\n${asUser}without ssh, copy cluster file and key by hand, and add this host as baton discover shows it`,
  );
}

function complaintIn(said: string): string {
  const lines = said.split(/\r?\n/).filter((line) => !line.startsWith('Warning: Permanently added'));
  return [...new Set(lines)].join('\n').trim();
}
