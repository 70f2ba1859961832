/** The control socket's client: for the commands, the console and other people's programs. */
import { statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import type { OperatorAnswer, OperatorRequest } from '../request.js';
import type { ClusterFileText, DaemonStatus, JournalLine, Note } from './document.js';
import { Lines } from './lines.js';
import {
  PASS_NAME,
  SOCKET_NAME,
  type ControlAnswer,
  type ControlRequest,
  type EventsWanted,
  type FileOrder,
  type MoveNews,
} from './protocol.js';

/** Nobody answers on the control socket; the message says where it was looked for and what to do. */
export class NoDaemon extends Error {
  override readonly name = 'NoDaemon';
}

/** A daemon is there, but does not answer in time. */
export class Unresponsive extends NoDaemon {}

/** The daemon answered that it cannot or will not. */
export class Refused extends Error {
  override readonly name = 'Refused';
}

type Shown = <T>(answer: T) => T;

type Unnumbered<T> = T extends { id: number } ? Omit<T, 'id'> : never;

const ANSWER_TIMEOUT_MS = 5000;
const LOCAL_ASKS: readonly OperatorRequest['ask'][] = [
  'link-switch',
  'link-lock',
  'link-unlock',
  'poll-now',
  'package-clear',
  'agent-report',
];

export class Control {
  readonly #socket: Socket;
  readonly #waiting = new Map<number, (answer: ControlAnswer | null) => void>();
  readonly #shown: Shown;
  #nextId = 1;

  private constructor(socket: Socket, shown: Shown) {
    this.#socket = socket;
    this.#shown = shown;
    const lines = new Lines();
    socket.setEncoding('utf8').on('data', (piece: string) => {
      for (const line of lines.add(piece)) {
        const answer = JSON.parse(line) as ControlAnswer;
        this.#waiting.get(answer.id)?.(answer);
      }
    });
    socket.on('close', () => {
      for (const answered of [...this.#waiting.values()]) answered(null);
      this.#waiting.clear();
    });
    socket.on('error', () => socket.destroy());
  }

  /**
   * Throws NoDaemon when nobody listens there, or when the socket's owner is neither root nor this user. `shown`: what status
   * and journal go through, for texts that people wrote anywhere in the cluster stand in them.
   */
  static async connect(runDir: string, shown: Shown = (answer) => answer): Promise<Control> {
    const path = join(runDir, SOCKET_NAME);
    try {
      const { uid } = statSync(path);
      if (uid !== 0 && uid !== process.getuid?.())
        throw new NoDaemon(`${path} belongs to user ${uid}, not to root: not trusted`);
    } catch (error) {
      if (error instanceof NoDaemon) throw error;
      throw new NoDaemon(unreached(`no batond answers: ${path}`, error));
    }
    const socket = connect(path);
    await new Promise<void>((resolve, reject) => {
      socket.once('connect', resolve);
      socket.once('error', (error) => reject(new NoDaemon(unreached(`no batond answers on ${path}:`, error))));
    });
    socket.removeAllListeners('error');
    return new Control(socket, shown);
  }

  async status(): Promise<DaemonStatus> {
    const answer = await this.#one({ ask: 'status' });
    if (!('status' in answer)) throw new Refused(`unexpected answer: ${Object.keys(answer).join(', ')}`);
    return this.#shown(answer.status);
  }

  async clusterFile(): Promise<ClusterFileText> {
    const answer = await this.#one({ ask: 'cluster-file' });
    if (!('clusterFile' in answer)) throw new Refused(`unexpected answer: ${Object.keys(answer).join(', ')}`);
    return answer.clusterFile;
  }

  async ask(request: OperatorRequest): Promise<OperatorAnswer> {
    const answer = await this.#one({ ask: 'operator', request }, !LOCAL_ASKS.includes(request.ask));
    if (!('operator' in answer)) throw new Refused(`unexpected answer: ${Object.keys(answer).join(', ')}`);
    return answer.operator;
  }

  /** Adds a line to the journal of this node. */
  async note(note: Note): Promise<void> {
    await this.#one({ ask: 'note', note });
  }

  /** For root alone. Throws Refused for anybody else. */
  async file(runDir: string, order: FileOrder): Promise<OperatorAnswer> {
    const pass = await readFile(join(runDir, PASS_NAME), 'utf8').catch((error: NodeJS.ErrnoException) => {
      throw new Refused(
        error.code === 'ENOENT'
          ? 'this batond takes no cluster file while it runs: it is a shadow, or has to be restarted with this version of baton'
          : 'a cluster file names programs that run as root, so only root may plan or apply one',
      );
    });
    const answer = await this.#one({ ask: 'file', pass, ...order }, true);
    if (!('operator' in answer)) throw new Refused(`unexpected answer: ${Object.keys(answer).join(', ')}`);
    return this.#shown(answer.operator);
  }

  /** The last entries of the journal (all that are kept, without `last`), then, with `follow`, each new one until the daemon ends. */
  async *events(options: EventsWanted): AsyncIterable<JournalLine> {
    for await (const answer of this.#many({ ask: 'events', ...options }))
      if ('event' in answer) yield this.#shown(answer.event);
  }

  /** The `last` entries of the journal as one list; without it, all that are kept. */
  async journal(last?: number): Promise<JournalLine[]> {
    const lines: JournalLine[] = [];
    for await (const line of this.events({ follow: false, ...(last !== undefined && { last }) })) lines.push(line);
    return lines;
  }

  /** Warnings of the package's planned moves, until the daemon ends. Each move waits for `ready`, at most for that time. */
  async *moves(name: string, readyWithinMs: number): AsyncIterable<MoveNews> {
    for await (const answer of this.#many({ ask: 'moves', package: name, readyWithinMs }))
      if ('move' in answer) yield answer.move;
  }

  async ready(warning: number): Promise<void> {
    await this.#one({ ask: 'ready', warning });
  }

  close(): void {
    this.#socket.destroy();
  }

  async *#many(request: Unnumbered<ControlRequest>): AsyncIterable<ControlAnswer> {
    const queue: (ControlAnswer | null)[] = [];
    let wake = (): void => {};
    const id = this.#nextId++;
    this.#waiting.set(id, (answer) => {
      queue.push(answer);
      wake();
    });
    this.#send({ id, ...request });
    try {
      for (;;) {
        const answer = queue.shift();
        if (answer === undefined) await new Promise<void>((resolve) => (wake = resolve));
        else if (answer === null || 'end' in answer) return;
        else if ('error' in answer) throw new Refused(answer.error);
        else yield answer;
      }
    } finally {
      this.#waiting.delete(id);
    }
  }

  /** `mayLast`: it is answered when it is done, which takes as long as programs do; it is waited for while the daemon lives. */
  async #one(request: Unnumbered<ControlRequest>, mayLast = false): Promise<ControlAnswer> {
    const id = this.#nextId++;
    const answer = await new Promise<ControlAnswer | null>((resolve, reject) => {
      const giveUp = (): void => {
        clearInterval(timer);
        this.#waiting.delete(id);
        reject(
          new Unresponsive(
            `batond did not answer within ${ANSWER_TIMEOUT_MS / 1000} s: is it stopped?\nsee its STAT, where T is stopped: ps ax -o pid,stat,args | grep baton`,
          ),
        );
      };
      const timer = setInterval(mayLast ? () => void this.status().catch(giveUp) : giveUp, ANSWER_TIMEOUT_MS);
      this.#waiting.set(id, (got) => {
        clearInterval(timer);
        this.#waiting.delete(id);
        resolve(got);
      });
      this.#send({ id, ...request });
    });
    if (answer === null) throw new NoDaemon('batond hung up');
    if ('error' in answer) throw new Refused(answer.error);
    return answer;
  }

  #send(request: ControlRequest): void {
    if (this.#socket.destroyed) for (const answered of [...this.#waiting.values()]) answered(null);
    else this.#socket.write(JSON.stringify(request) + '\n');
  }
}

/** Two lines: what was tried and why it failed, and what to do. */
function unreached(tried: string, error: unknown): string {
  const code = (error as NodeJS.ErrnoException).code;
  if (code === 'EACCES' || code === 'EPERM')
    return `${tried} may not be opened by this user\nrun this as root, or name a group of yours in the cluster file: group: NAME`;
  return `${tried} ${reasonOf(error)}\nstart it with: baton daemon, or as a service: systemctl start batond`;
}

function reasonOf(error: unknown): string {
  const code = (error as NodeJS.ErrnoException).code;
  if (code === 'ENOENT') return 'does not exist';
  if (code === 'ECONNREFUSED') return 'has no listener';
  return code ?? String(error);
}
