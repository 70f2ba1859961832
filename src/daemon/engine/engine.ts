/**
 * The engine thread: the only loop that decides. It takes inputs from the driver, steps the machine, hands the actions back,
 * and sets one wake-up. Nothing here may block: calls that can are left to the driver threads or to main.
 */
import { parentPort, workerData, type MessagePort } from 'node:worker_threads';
import type { AgentNews } from '../../drivers/agent/agent-port.js';
import type { ArbiterInput } from '../../drivers/arbiter/arbiter-port.js';
import { heartbeatAddresses } from '../../drivers/linux/datagrams.js';
import { LinuxDriver, type LocalAction, type OfFile } from '../../drivers/linux/driver.js';
import { setThreadName } from '../../drivers/linux/socket.js';
import { cipherWith } from '../../drivers/cipher.js';
import { Keyring } from '../../drivers/keyring.js';
import { sealWith } from '../../drivers/seal.js';
import type { Action } from '../action.js';
import type { Cluster } from '../config/cluster.js';
import type { Input, Ms } from '../input.js';
import { Node, selfIn } from '../node.js';
import { ServiceWatch } from '../report/watch.js';
import type { JournalEntry } from '../status.js';
import { heardArp } from '../takeover/concern.js';
import type { KeyId } from '../frame/seal.js';
import type { EngineSettings, FromEngine, NamedKeys, ToEngine } from './engine-port.js';
import { followThreads, startThreads, type DriverThreads, type Place } from './driver-threads.js';
import { KeyedCalls, RECORDING_FORMAT, writeRecorded } from './recording.js';
import { withoutSecrets } from './secrets.js';
import { feedWatchdog } from './service.js';
import { shadowed, type ShadowAnswer } from './shadow.js';

class Engine {
  readonly #settings: EngineSettings;
  readonly #say: (message: FromEngine) => void;
  readonly #driver: LinuxDriver;
  readonly #node: Node;
  /** Null in a shadow, which serves nothing. */
  readonly #watch: ServiceWatch | null;
  #journal: JournalEntry[] = [];
  #agentExited: (input: AgentNews) => void = () => undefined;
  #arbiterAnswered: (input: ArbiterInput) => void = () => undefined;
  readonly #keyring = new Keyring();
  readonly #calls = new KeyedCalls();
  #inputs = 0;
  readonly #threads: DriverThreads;
  #place: Place;
  #recording: boolean;
  readonly #startedAt: Ms;

  constructor(settings: EngineSettings, hands: MessagePort, say: (message: FromEngine) => void) {
    this.#settings = settings;
    this.#say = say;
    const { cluster, file, version, node, incarnation, seed } = settings;
    this.#recording = cluster.record;
    this.#place = this.#placeIn(cluster);
    const note = (text: string): void => say({ say: 'note', text });
    this.#threads = startThreads(settings, this.#place.self, hands, note, (text) => this.#fail(text));
    this.#driver = new LinuxDriver({
      ...this.#ofFile(),
      ...this.#threads,
      // A shadow leaves the record to the daemon whose node it is.
      ...(!settings.shadow && cluster.packages.length > 0 && { stateDir: settings.stateDir }),
      agents: {
        post: (action) => say({ say: 'agent', action }),
        onInput: (take) => (this.#agentExited = take),
      },
      arbiter: {
        post: (action) => say({ say: 'arbiter', action }),
        onInput: (take) => (this.#arbiterAnswered = take),
      },
      local: (action) => this.#local(action),
      portTaken: (addresses) => say({ say: 'port-taken', addresses }),
    });
    this.#startedAt = this.#driver.now();
    const keys = this.#hold(settings.keys);
    const { seal, cipher } = this.#calls.whileRecording(this.#keyring, () => this.#recording);
    this.#node = new Node({ cluster, file, version, node, incarnation, seed, seal, cipher, keys }, this.#startedAt);
    this.#watch = settings.shadow ? null : new ServiceWatch(this.#node);
  }

  #placeIn(cluster: Cluster): Place {
    return { cluster, self: selfIn(cluster, this.#settings.node) };
  }

  #ofFile(): OfFile {
    const { cluster, self } = this.#place;
    const heartbeat = { port: cluster.port, addresses: heartbeatAddresses(cluster, self) };
    // A shadow takes no datagram from the daemon whose node it is.
    return { self, timing: cluster.timing, arp: heardArp(cluster), ...(!this.#settings.shadow && { heartbeat }) };
  }

  #follow(taken: Input & { kind: 'file-taken' }): void {
    const next = this.#placeIn(taken.cluster);
    followThreads(this.#threads, this.#place, next, () => {
      this.#place = next;
      this.#driver.follow(this.#ofFile(), taken);
      const begins = !this.#recording && next.cluster.record;
      this.#recording = next.cluster.record;
      if (begins) this.#startRecording(true);
    });
  }

  /** Returns their ids. */
  #hold(keys: NamedKeys): KeyId[] {
    for (const [id, key] of keys) this.#keyring.hold(id, () => ({ seal: sealWith(key), cipher: cipherWith(key) }));
    return [...keys.keys()];
  }

  async run(): Promise<void> {
    if (this.#recording) this.#startRecording(false);
    const { runs } = this.#settings;
    await this.#driver.open((input) =>
      this.#take(input.kind === 'started' && runs.length > 0 ? { ...input, runs } : input),
    );
    this.#say({ say: 'ready' });
    // Here, where the decisions are made: the main thread may stall and no harm is done.
    feedWatchdog();
  }

  hear(message: ToEngine): void {
    switch (message.ask) {
      case 'status': {
        const status = this.#node.status(this.#driver.now());
        const dropped = { ...status.dropped, ...this.#driver.dropped() };
        this.#say({
          say: 'status',
          id: message.id,
          status: { ...status, dropped },
          lateness: this.#driver.lateness(),
          inputs: this.#inputs,
        });
        break;
      }
      case 'operator':
        this.#take({ kind: 'operator-asked', id: message.id, request: message.request });
        break;
      case 'keys': {
        const { keys, trouble } = message;
        const told = trouble === undefined ? {} : { trouble };
        this.#take({ kind: 'keys-read', keys: this.#hold(keys), ...told });
        this.#keyring.keepOnly(this.#node.keys);
        break;
      }
      case 'stop':
        this.#take({ kind: 'stop-asked', how: message.how, ...(message.asksForTime && { asksForTime: true }) });
        break;
      case 'file':
        if (message.input.kind === 'file-taken') this.#follow(message.input);
        else this.#take(message.input);
        break;
      case 'listeners':
        this.#take(message.input);
        break;
      case 'take':
        this.#agentExited(message.input);
        break;
      case 'take-answer':
        this.#arbiterAnswered(message.input);
        break;
      case 'snapshot':
        if (this.#recording) this.#startRecording(true);
        break;
    }
  }

  #take(input: Input): void {
    this.#inputs++;
    const now = this.#driver.now();
    this.#perform(now, input, this.#node.step(now, input));
    this.#driver.wakeAt(this.#node.deadline());
  }

  #perform(now: Ms, input: Input, actions: Action[]): void {
    const answers: ShadowAnswer[] = [];
    const allowed = this.#settings.shadow ? shadowed(now, actions, answers) : actions;
    this.#driver.perform(allowed);
    if (this.#recording) {
      const journal = actions.flatMap((action) => (action.kind === 'journal' ? [action.entry] : []));
      this.#say({
        say: 'recorded',
        lines: writeRecorded({
          at: now,
          input: input.kind === 'file-taken' ? { ...input, cluster: withoutSecrets(input.cluster) } : input,
          ...this.#calls.take(),
          ...(journal.length > 0 ? { journal } : {}),
        }),
      });
    }
    if (this.#watch) this.#journal.push(...this.#watch.look(now, input, actions));
    if (this.#journal.length > 0) this.#say({ say: 'journal', entries: this.#journal.splice(0) });
    for (const { input: answer, afterMs } of answers) setTimeout(() => this.#take(answer), afterMs);
  }

  #local(action: LocalAction): void {
    switch (action.kind) {
      case 'journal':
        this.#journal.push(action.entry);
        break;
      case 'answer-operator':
        // After the journal's entries of this step.
        queueMicrotask(() => this.#say({ say: 'operator', id: action.id, answer: action.answer }));
        break;
      case 'tell-listeners':
        this.#say({ say: 'listeners', package: action.package, news: action.news });
        break;
      case 'read-file':
      case 'take-file':
      case 'note-file':
        this.#say({ say: 'file', action });
        break;
      case 'exit':
        void this.#driver.close().then(() => this.#say({ say: 'exit', code: action.code }));
        break;
    }
  }

  #fail(text: string): void {
    this.#say({ say: 'note', text });
    this.#say({ say: 'exit', code: 1 });
  }

  #startRecording(snapshot: boolean): void {
    const { node, incarnation, seed, version, boot, file } = this.#settings;
    const cluster = withoutSecrets(this.#node.cluster);
    const keys = [...this.#settings.keys.keys()];
    const from = snapshot ? { at: this.#driver.now(), state: this.#node.state } : { at: this.#startedAt, state: null };
    this.#say({
      say: 'recording',
      start: writeRecorded({
        recording: RECORDING_FORMAT,
        version,
        ...(boot !== undefined && { boot }),
        ...from,
        cluster,
        file,
        node,
        incarnation,
        seed,
        keys,
      }),
    });
  }
}

if (parentPort) {
  const port = parentPort;
  setThreadName('baton-engine');
  port.once('message', (settings: EngineSettings) => {
    const engine = new Engine(settings, workerData as MessagePort, (message) => port.postMessage(message));
    // Main's messages wait until the node has started: whoever has a status from it finds `node-started` in the journal.
    void engine.run().then(() => port.on('message', (message: ToEngine) => engine.hear(message)));
  });
}
