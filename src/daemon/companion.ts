/** batond's side of the companion (src/companion): it runs while the cluster file has a duty for it, and is started again if it dies. */
import { fork, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { DUTIES } from '../cause.js';
import { dutiesOf, MAKES_WAY_WITHIN_MS, type Assignment, type Trouble } from '../companion/assignment.js';
import { packageRoot } from '../version.js';
import type { Alarms } from './alarms.js';

const PROGRAM = fileURLToPath(new URL('dist/src/companion/main.js', packageRoot()));
const AGAIN_MS = 2000;
/** One that has lived so long is well again. */
const WELL_AFTER_MS = 10_000;
/** A restart of batond waits for it, and may have only its lease. */
const ENDS_WITHIN_MS = 300;

export class Companion {
  readonly #alarms: Alarms;
  #assignment: Assignment | null = null;
  #child: ChildProcess | null = null;
  #timer: NodeJS.Timeout | undefined;

  constructor(alarms: Alarms) {
    this.#alarms = alarms;
  }

  /** The former one has ended before the next begins, since both want the same port and files. */
  assign(assignment: Assignment): void {
    if (assignment.cluster.digest === this.#assignment?.cluster.digest) return;
    const duties = dutiesOf(assignment);
    this.#assignment = duties.length > 0 ? assignment : null;
    for (const duty of DUTIES) if (!duties.includes(duty)) this.#alarms.clear(duty);
    if (duties.length === 0) this.#alarms.clear('companion');
    if (this.#child === null) this.#start();
    else this.#dismiss(this.#child, MAKES_WAY_WITHIN_MS);
  }

  async close(): Promise<void> {
    this.#assignment = null;
    clearTimeout(this.#timer);
    const child = this.#child;
    if (child === null) return;
    this.#dismiss(child, ENDS_WITHIN_MS);
    await new Promise((resolve) => child.once('exit', resolve).once('error', resolve));
  }

  #dismiss(child: ChildProcess, withinMs: number): void {
    if (child.connected) child.disconnect();
    const timer = setTimeout(() => child.kill('SIGKILL'), withinMs);
    child.once('exit', () => clearTimeout(timer));
  }

  #start(): void {
    clearTimeout(this.#timer);
    const assignment = this.#assignment;
    if (assignment === null) return;
    // Without NOTIFY_SOCKET nothing that it starts can speak to systemd in batond's name.
    const child = fork(PROGRAM, [], { env: { ...process.env, NOTIFY_SOCKET: undefined }, execArgv: [] });
    this.#child = child;
    const ended = (how: string): void => {
      if (this.#child !== child) return;
      this.#child = null;
      clearTimeout(this.#timer);
      if (this.#assignment !== assignment) return this.#start();
      this.#alarms.raise('companion', `the process for ${dutiesOf(assignment).join(', ')} ${how}; the log may say why`);
      this.#timer = setTimeout(() => this.#start(), AGAIN_MS);
    };
    child.on('exit', (code, signal) => ended(`ended with ${signal ?? code}`));
    child.on('error', (error) => child.pid === undefined && ended(`cannot be started: ${error.message}`));
    if (child.pid === undefined) return;
    child.on('message', ({ duty, text }: Trouble) =>
      text === null ? this.#alarms.clear(duty) : this.#alarms.raise(duty, text),
    );
    child.send(assignment);
    this.#timer = setTimeout(() => this.#alarms.clear('companion'), WELL_AFTER_MS);
  }
}
