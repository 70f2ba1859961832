/**
 * Runs shell scripts on another host over SSH, either as root or through sudo. ssh prompts for its own passwords on the
 * terminal.
 */
import { shellQuote } from '../config/shell-quote.js';
import { CommandFailure } from './command.js';
import { runToolSync } from '../../drivers/host-tool.js';

/** The exit code of ssh when ssh itself fails. Any other exit code comes from the script. */
const SSH_FAILED = 255;
const OUTPUT_MAX_BYTES = 2 << 20;
const UNATTENDED_LIMITS = { timeoutMs: 30_000, killSignal: 'SIGKILL' } as const;
/** On a terminal, ssh may be waiting for a password, and must be able to turn the echo back on. */
const INTERACTIVE_LIMITS = { timeoutMs: 120_000, killSignal: 'SIGTERM' } as const;
const READ_PASSWORD_SCRIPT = `trap 'stty echo; echo >&2' EXIT INT; trap 'exit 1' TERM; stty -echo; printf %s "$0" >&2; IFS= read -r word; printf '%s\\n' "$word"`;

/** Runs a script on the remote host and returns its standard output. Throws `CommandFailure` if the script or ssh fails. */
export type RemoteShell = (script: string, input?: string) => Buffer;

interface RemoteShellOptions {
  /** The SSH command, including its options. */
  ssh: string;
  sudo: boolean;
  /** The advice to print if ssh cannot log in. */
  withoutSsh: string;
}

/** Returns a function that runs scripts on `host`. */
export function createRemoteShell(host: string, options: RemoteShellOptions): RemoteShell {
  const run: RemoteShell = (script, input = '') => runOverSsh(options, host, script, input);
  if (!options.sudo) return run;
  let passwordLine: string | null = null;
  const withPassword: RemoteShell = (script, input = '') =>
    // With `-k`, sudo always reads the password, so the password line never reaches the script's input.
    run(`sudo -k -S -p '' sh -c ${shellQuote(script)}`, `${passwordLine}${input}`);
  return (script, input) => {
    if (passwordLine !== null) return withPassword(script, input);
    try {
      return run(`LC_ALL=C sudo -n sh -c ${shellQuote(script)}`, input);
    } catch (error) {
      if (!(error as Error).message.includes('a password is required') || !process.stdin.isTTY) throw error;
      const prompt = `password for sudo on ${host}: `;
      const { failure, stdout } = runToolSync('sh', ['-c', READ_PASSWORD_SCRIPT, prompt], {
        ...INTERACTIVE_LIMITS,
        stdio: ['inherit', 'pipe', 'inherit'],
      });
      if (failure !== null) throw new CommandFailure(`the password prompt ${failure}`);
      passwordLine = stdout;
      return withPassword(script, input);
    }
  };
}

function runOverSsh({ ssh, withoutSsh }: RemoteShellOptions, host: string, script: string, input: string): Buffer {
  const [program = '', ...options] = ssh.trim().split(/\s+/);
  const limits = process.stdin.isTTY ? INTERACTIVE_LIMITS : UNATTENDED_LIMITS;
  const { code, failure, bytes, stderr } = runToolSync(program, [...options, host, script], {
    input,
    outputMaxBytes: OUTPUT_MAX_BYTES,
    ...limits,
  });
  if (code === 'ENOBUFS') throw new CommandFailure(`${host}: the answer is larger than the limit of 2 MiB`);
  if (code === 0) return bytes;
  if (code === 'ETIMEDOUT')
    throw new CommandFailure(
      `${host}: ${program} did not finish within ${limits.timeoutMs / 1000} s\nCheck that you can log in to that host, then retry.`,
    );
  const why = typeof code === 'number' ? errorTextFromStderr(stderr) : `${program} ${failure}`;
  if (typeof code === 'number' && code !== SSH_FAILED) throw new CommandFailure(`${host}: ${why}`);
  const asUser =
    why.includes('Permission denied') && !host.includes('@')
      ? `If root cannot log in there, repeat the command with USER@${host} as the host, and add --sudo.\n`
      : '';
  throw new CommandFailure(`${host}: ${why}\n${asUser}${withoutSsh}`);
}

function errorTextFromStderr(stderrText: string): string {
  const lines = stderrText.split(/\r?\n/).filter((line) => !line.startsWith('Warning: Permanently added'));
  return [...new Set(lines)].join('\n').trim();
}
