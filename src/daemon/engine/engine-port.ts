/** What main and engine thread say to each other. Bytes and plain data only. */
import type { AgentAction, AgentNews } from '../../drivers/agent/agent-port.js';
import type { ArbiterAction, ArbiterInput } from '../../drivers/arbiter/arbiter-port.js';
import type { FileAction } from '../action.js';
import type { Cluster } from '../config/cluster.js';
import type { Lateness } from '../client/document.js';
import type { KeyId } from '../frame/seal.js';
import type { Input, ListenersInput, ProgramRun } from '../input.js';
import type { JournalEntry, NodeStatus } from '../status.js';
import type { OperatorAnswer, OperatorRequest, WarningNews } from '../request.js';
import type { RunningFile } from '../revision.js';

/** The keys in the key file by their ids, the newest last. */
export type NamedKeys = ReadonlyMap<KeyId, Uint8Array>;

/** The first message to the engine. */
export interface EngineSettings {
  cluster: Cluster;
  file: RunningFile;
  node: string;
  keys: NamedKeys;
  incarnation: string;
  seed: number;
  runDir: string;
  stateDir: string;
  /** Watch, and say what it would do; change and send nothing. */
  shadow: boolean;
  /** What the keeper has of earlier runs of the daemon. */
  runs: ProgramRun[];
  version: string;
  /** The id of the kernel's boot, for recordings. */
  boot?: string;
}

export type ToEngine =
  | { ask: 'status'; id: number }
  | { ask: 'operator'; id: number; request: OperatorRequest }
  /** The key file has changed. */
  | { ask: 'keys'; keys: NamedKeys; trouble?: string }
  | { ask: 'stop'; how: 'stop' | 'restart'; asksForTime?: true }
  /** What came of `read-file` and `take-file`. */
  | { ask: 'file'; input: Input & { kind: 'file-read' | 'file-taken' } }
  | { ask: 'listeners'; input: ListenersInput }
  | { ask: 'take'; input: AgentNews }
  | { ask: 'take-answer'; input: ArbiterInput }
  /** A recording goes on in a new file. */
  | { ask: 'snapshot' };

export type FromEngine =
  | { say: 'ready' }
  | { say: 'status'; id: number; status: NodeStatus; lateness: Lateness; inputs: number }
  | { say: 'operator'; id: number; answer: OperatorAnswer }
  | { say: 'listeners'; package: string; news: WarningNews }
  | { say: 'agent'; action: AgentAction }
  | { say: 'arbiter'; action: ArbiterAction }
  | { say: 'file'; action: FileAction }
  | { say: 'journal'; entries: JournalEntry[] }
  /** First line of a recording file. */
  | { say: 'recording'; start: string }
  | { say: 'recorded'; lines: string }
  /** Another program has the heartbeat's port of these addresses; none any more: it is in use. */
  | { say: 'port-taken'; addresses: string[] }
  /** Something that the operator should read in the log, once. */
  | { say: 'note'; text: string }
  | { say: 'exit'; code: number };
