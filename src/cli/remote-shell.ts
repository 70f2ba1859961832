/**
 * Runs shell scripts on another host, either as root or through sudo. All scripts share one SSH connection, because
 * each login may ask for a password, and firewalls limit their rate. ssh prompts for its own passwords on the terminal.
 */

import { spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { runToolSync } from '../../drivers/host-tool.js';
import { shellQuote, splitShellWords } from '../config/shell-quote.js';
import { CommandFailure } from './command.js';
import { waitUntilClear } from './cutover/system.js';

const OUTPUT_MAX_BYTES = 2 << 20;
const UNATTENDED_LIMITS = { timeoutMs: 30_000, killSignal: 'SIGKILL' } as const;
/** On a terminal, ssh may be waiting for a password, and must be able to turn the echo back on. */
const INTERACTIVE_LIMITS = { timeoutMs: 120_000, killSignal: 'SIGTERM' } as const;
const READ_PASSWORD_SCRIPT = `trap 'stty echo; echo >&2' EXIT INT; trap 'exit 1' TERM; stty -echo; printf %s "$0" >&2; IFS= read -r word; printf '%s\\n' "$word"`;
/** Follows each command's output on both streams, with its exit code. */
const MARK = randomUUID();
const END = `end="${MARK} $?"; echo "$end"; echo "$end" >&2`;
const END_PATTERN = new RegExp(`${MARK} (\\d+)\\n`);
/** How long a new connection waits for the script of a broken one. It is below the time limit of a script. */
const ORPHAN_WAIT_S = 25;

interface RemoteShellOptions {
  /** The SSH command, including its options. */
  ssh: string;
  sudo: boolean;
  /** The advice to print if ssh cannot log in. */
  withoutSsh: string;
}

export class RemoteShell {
  #ssh: ChildProcess | null = null;
  /** Each character is one byte. */
  #output = { stdout: '', stderr: '' };
  /** Whether no script has run yet. Later output may be the cluster key, and must never appear in an error. */
  #isLoggingIn = false;
  /** The process ID of the remote shell. */
  #pid = '';
  /** The shell that was running a script when its connection broke. That script goes on. */
  #orphanPid: string | null = null;
  #passwordLine: string | undefined;
  readonly #limits = process.stdin.isTTY ? INTERACTIVE_LIMITS : UNATTENDED_LIMITS;

  constructor(
    readonly host: string,
    readonly options: RemoteShellOptions,
  ) {}

  /** Returns the script's standard output. Throws `CommandFailure` if the script or ssh fails. */
  async run(script: string, input = ''): Promise<Buffer> {
    // Ctrl-C also ends ssh, and the command then needs another connection to undo its steps.
    if (this.#ssh === null) await this.#connect();
    if (this.#orphanPid !== null) await this.#waitForOrphan(this.#orphanPid);
    this.#orphanPid = this.#pid;
    const code = await this.#send(`printf %s ${shellQuote(input)} | sh -c ${shellQuote(script)}; ${END}`);
    this.#orphanPid = null;
    if (code !== 0) throw this.#failure();
    return this.#read('stdout');
  }

  close(): void {
    this.#ssh?.kill(this.#limits.killSignal);
    for (const pipe of this.#ssh?.stdio ?? []) pipe?.destroy();
    this.#ssh = null;
  }

  async #connect(): Promise<void> {
    const words = splitShellWords(this.options.ssh);
    if (words === null) throw new CommandFailure('the value of --ssh has an unclosed quote, or ends with a backslash');
    const [program, ...options] = words;
    const ssh = (this.#ssh = spawn(program || 'ssh', [...options, this.host, 'sh']));
    for (const name of ['stdout', 'stderr'] as const) {
      ssh[name].on('data', (bytes: Buffer) => {
        if (this.#output[name].length <= OUTPUT_MAX_BYTES) this.#output[name] += bytes.toString('latin1');
      });
    }
    ssh.stdin.on('error', () => undefined);
    ssh.on(
      'error',
      ({ code }: NodeJS.ErrnoException) => (this.#output.stderr = `${program} cannot be started (${code})`),
    );
    ssh.on('close', () => this.#ssh === ssh && this.close());
    // This discards whatever a login script prints.
    this.#isLoggingIn = true;
    await this.#send(END);
    this.#isLoggingIn = false;
    if (this.options.sudo) await this.#becomeRoot();
    await this.#send(`echo $$; ${END}`);
    this.#pid = this.#read('stdout').toString().trim();
  }

  /** A step can only be undone when it has ended. A process that has ended has no `exe`, even while it is a zombie. */
  async #waitForOrphan(pid: string): Promise<void> {
    const hasEnded = `[ ! -e ${shellQuote(`/proc/${pid}/exe`)} ]`;
    const wait = `n=0; until ${hasEnded} || [ $n = ${ORPHAN_WAIT_S} ]; do sleep 1; n=$((n + 1)); done`;
    if ((await this.#send(`${wait}; ${hasEnded}; ${END}`)) !== 0) {
      throw new CommandFailure(
        `the interrupted step is still running on ${this.host}, so its change may still become active\nTo see the result, run there: baton status`,
      );
    }
  }

  /** Only exit codes count, because sudo's messages differ between its implementations and languages. */
  async #becomeRoot(): Promise<void> {
    const rootShell = `sh -c ${shellQuote(`export SSH_CONNECTION="$0"; ${END}; exec sh`)} "$SSH_CONNECTION"`;
    const code = await this.#send(`sudo -k -n sh -c : </dev/null; ${END}`);
    if (code === 0) return void (await this.#send(`exec sudo -n ${rootShell}`));
    if (code !== 1) throw this.#failure();
    const user = /^(?:ssh:\/\/)?(.+)@/.exec(this.host)?.[1] ?? 'USER';
    const withoutTty = `If sudo requires a tty, run visudo on that host, and add the line: Defaults:${user} !requiretty`;
    if (!process.stdin.isTTY) {
      throw this.#failure('If sudo needs a password, run this command in a terminal.', withoutTty);
    }
    const password = `printf %s ${shellQuote((this.#passwordLine ??= askForPassword(this.host)))}`;
    // With `-k`, sudo always reads the password, which therefore never reaches the shell. It is tested first, because
    // sudo would wait for another attempt.
    const sudo = "sudo -k -S -p ''";
    if ((await this.#send(`${password} | ${sudo} sh -c :; ${END}`)) !== 0) throw this.#failure(withoutTty);
    await this.#send(`{ ${password}; cat; } | ${sudo} ${rootShell}; exit`);
  }

  /** Sends a command that prints the end marks, and returns its exit code. */
  async #send(command: string): Promise<number> {
    const { host } = this;
    const { timeoutMs } = this.#limits;
    this.#output = { stdout: '', stderr: '' };
    this.#ssh?.stdin?.write(`${command}\n`);
    const obstacle = (): string | null => {
      const texts = Object.values(this.#output);
      if (texts.some(({ length }) => length > OUTPUT_MAX_BYTES)) {
        throw new CommandFailure(`${host}: the answer is larger than the limit of 2 MiB`);
      }
      if (texts.every((text) => END_PATTERN.test(text))) return null;
      if (this.#ssh !== null) {
        return `${host}: ssh did not finish within ${timeoutMs / 1000} s\nCheck that you can log in to that host, then retry.`;
      }
      throw this.#connectionFailure();
    };
    await waitUntilClear(obstacle, { withinMs: timeoutMs }).catch((error: unknown) => {
      this.close();
      throw error;
    });
    return Number(END_PATTERN.exec(this.#output.stdout)![1]);
  }

  /** On cloud images, root's key has a forced command that names another user on standard output, and then exits. */
  #connectionFailure(): CommandFailure {
    const { stdout, stderr } = this.#output;
    const isRefused = this.#isLoggingIn && (stdout.trim() !== '' || stderr.includes('Permission denied'));
    if (isRefused) this.#output.stderr = `${stderr}\n${stdout}`;
    const [, user = 'root', name] = /^(?:(.*)@)?(.*)$/s.exec(this.host)!;
    const asUser = `If root cannot log in there, repeat the command with USER@${name} as the host, and add --sudo.`;
    return this.#failure(...(isRefused && user === 'root' ? [asUser] : []), this.options.withoutSsh);
  }

  #read(name: 'stdout' | 'stderr'): Buffer {
    return Buffer.from(this.#output[name].split(MARK)[0]!, 'latin1');
  }

  #failure(...advice: string[]): CommandFailure {
    const lines = new Set(this.#read('stderr').toString().split(/\r?\n/));
    const why = [...lines].filter((line) => line !== '' && !line.startsWith('Warning: Permanently added')).join('\n');
    return new CommandFailure([`${this.host}: ${why || 'the command ended without a message'}`, ...advice].join('\n'));
  }
}

function askForPassword(host: string): string {
  const { failure, stdout } = runToolSync('sh', ['-c', READ_PASSWORD_SCRIPT, `password for sudo on ${host}: `], {
    ...INTERACTIVE_LIMITS,
    stdio: ['inherit', 'pipe', 'inherit'],
  });
  if (failure !== null) throw new CommandFailure(`the password prompt ${failure}`);
  return stdout;
}
