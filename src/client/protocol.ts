/**
 * The control socket's language: one JSON object a line, both ways. Each request carries an `id`; answers carry it back.
 * `moves`, and `events` with `follow`, answer with lines until the client hangs up; every other request has one answer.
 */
import type { OperatorAnswer, OperatorRequest, WarningNews } from '../request.js';
import type { ClusterFileText, DaemonStatus, JournalLine, Note } from './document.js';

export type ControlRequest =
  | { id: number; ask: 'status' }
  /** The cluster file under which the daemon runs, without passwords. */
  | { id: number; ask: 'cluster-file' }
  | ({ id: number; ask: 'events' } & EventsWanted)
  /** Warn of each planned move of the package, and hold it back until `ready`, but no longer than this. */
  | { id: number; ask: 'moves'; package: string; readyWithinMs: number }
  /** The number of a warning. Answered by `end`. */
  | { id: number; ask: 'ready'; warning: number }
  | { id: number; ask: 'operator'; request: OperatorRequest }
  /** A line for this node's journal. Answered by `end`. */
  | { id: number; ask: 'note'; note: Note }
  /** Has the answer of `operator`. `pass`: what stands in the file PASS_NAME of the run directory. */
  | ({ id: number; ask: 'file'; pass: string } & FileOrder);

export interface EventsWanted {
  follow: boolean;
  /** Begin with so many of the newest lines. Absent: with all that are kept. */
  last?: number;
  /** Of those, only the ones that were written after this line. */
  after?: JournalLine;
}

/** The answers to `moves`: first `listening`, then two for each planned move. */
export type MoveNews = { is: 'listening' } | WarningNews;

/** `text`: of a cluster file. `rewrite` replaces an old file on this node's disk by the one in force. */
export type FileOrder =
  | { does: 'plan'; text: string }
  | { does: 'apply'; text: string; cold?: boolean; confirmMs?: number }
  | { does: 'keep' | 'rewrite' };

export type ControlAnswer =
  | { id: number; status: DaemonStatus }
  | { id: number; clusterFile: ClusterFileText }
  | { id: number; event: JournalLine }
  | { id: number; move: MoveNews }
  | { id: number; end: true }
  | { id: number; operator: OperatorAnswer }
  | { id: number; error: string };

/** Longest line either side accepts, bytes: a status with a thousand NICs fits. */
export const LINE_MAX = 16 * 1024 * 1024;

export const SOCKET_NAME = 'control.sock';
/** Only root can read it. A group may use the socket, but a cluster file names programs that run as root. */
export const PASS_NAME = 'root.pass';
