/** The main thread's side of the engine thread: numbered questions out, answers and news in. */
import type bunyan from 'bunyan';
import type { Worker } from 'node:worker_threads';
import type { AgentAction } from '../../drivers/agent/agent-port.js';
import type { ArbiterAction } from '../../drivers/arbiter/arbiter-port.js';
import { monotonicMs } from '../../drivers/linux/wake.js';
import type { FileAction } from '../action.js';
import type { DaemonStatus } from '../client/document.js';
import type { OperatorAnswer, OperatorRequest, WarningNews } from '../request.js';
import type { JournalEntry } from '../status.js';
import type { EngineSettings, FromEngine, ToEngine } from './engine-port.js';
import { tellService } from './service.js';
import type { Threads } from './threads.js';

export class EngineHandle {
  readonly exited: Promise<number>;
  wasReady = false;
  onReady: () => void = () => {};
  beforeAnswer: () => void = () => {};
  onRecording: (start: string) => void = () => {};
  onRecorded: (lines: string) => void = () => {};
  onAgent: (action: AgentAction) => void = () => {};
  onArbiter: (action: ArbiterAction) => void = () => {};
  onFile: (action: FileAction) => void = () => {};
  onListeners: (name: string, news: WarningNews) => void = () => {};
  onPortTaken: (addresses: string[]) => void = () => {};
  readonly #worker: Worker;
  readonly #settings: EngineSettings;
  readonly #waiting = new Map<number, (message: FromEngine) => void>();
  readonly #startedAt = monotonicMs();
  #nextId = 1;
  #end: (code: number) => void = () => {};

  constructor(threads: Threads, settings: EngineSettings, tell: (entry: JournalEntry) => void, log: () => bunyan) {
    this.#settings = settings;
    this.#worker = threads.engine;
    this.#worker.postMessage(settings);
    this.exited = new Promise((resolve) => (this.#end = resolve));
    this.#worker.on('message', (message: FromEngine) => this.#hear(message, tell, log()));
    // The whole daemon ends: the next start adopts what is there.
    void threads.failure.then(({ thread, error }) => {
      log().fatal({ err: error }, `the ${thread} failed`);
      this.#end(1);
    });
    this.#worker.on('exit', (code) => this.#end(code));
  }

  send(message: ToEngine): void {
    this.#worker.postMessage(message);
  }

  end(code: number): void {
    this.#end(code);
  }

  async status(shadow: boolean): Promise<DaemonStatus> {
    const answer = await this.#question((id) => ({ ask: 'status', id }));
    if (answer.say !== 'status') throw new Error('the engine is ending');
    return {
      version: this.#settings.version,
      pid: process.pid,
      uptimeMs: Math.round(monotonicMs() - this.#startedAt),
      lateness: answer.lateness,
      shadow,
      inputs: answer.inputs,
      status: answer.status,
    };
  }

  async ask(request: OperatorRequest): Promise<OperatorAnswer> {
    const answer = await this.#question((id) => ({ ask: 'operator', id, request }));
    return answer.say === 'operator' ? answer.answer : { ok: false, text: 'the daemon is ending' };
  }

  #question(make: (id: number) => ToEngine): Promise<FromEngine> {
    const id = this.#nextId++;
    return new Promise((resolve) => {
      this.#waiting.set(id, resolve);
      this.send(make(id));
    });
  }

  #hear(message: FromEngine, tell: (entry: JournalEntry) => void, log: bunyan): void {
    switch (message.say) {
      case 'journal':
        for (const entry of message.entries) tell(entry);
        break;
      case 'status':
      case 'operator':
        this.beforeAnswer();
        this.#waiting.get(message.id)?.(message);
        this.#waiting.delete(message.id);
        break;
      case 'recording':
        this.onRecording(message.start);
        break;
      case 'recorded':
        this.onRecorded(message.lines);
        break;
      case 'port-taken':
        this.onPortTaken(message.addresses);
        break;
      case 'note':
        log.warn(message.text);
        break;
      case 'ready':
        log.info('ready');
        this.wasReady = true;
        tellService('READY=1');
        this.onReady();
        break;
      case 'agent':
        this.onAgent(message.action);
        break;
      case 'arbiter':
        this.onArbiter(message.action);
        break;
      case 'file':
        this.onFile(message.action);
        break;
      case 'listeners':
        this.onListeners(message.package, message.news);
        break;
      case 'exit':
        this.#end(message.code);
        break;
    }
  }
}
