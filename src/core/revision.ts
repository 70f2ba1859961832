/** The words for a cluster file that changes while the cluster runs (rules F1 to F7 of docs/membership.md). Plain data. */
import type { Ms } from './time.js';

/** 32 hex digits of a hash of a cluster file's text. */
export type TextId = string;

/** A cluster file that the cluster has committed. The same text, applied once more, is another revision. */
export interface Revision {
  /** For people. The file that ran before the first change counts as 1. */
  number: number;
  /** Version of the document that brought it. It tells two revisions of one number apart, which `quorum: none` can make. */
  since: { term: number; revision: number };
  id: TextId;
}

export interface Origin {
  /** The node where it was applied, or whose own file it is. */
  by: string;
  cause: 'applied' | 'went-back' | 'own-file';
  /** Of one that went back: what was wrong with the one before. */
  why?: string;
}

/** The cluster file that a node runs. It is kept in the state directory. */
export interface RunningFile {
  id: TextId;
  /** The newest revision that this node has taken; null: none was ever applied. */
  revision: Revision | null;
  /** Why it runs another text than that revision: it was started with a file edited by hand, or has gone back by itself (F7). */
  departs?: 'edited' | 'went-back';
  /** While the revision is on trial: the text that ran before. */
  fallback?: TextId;
  /** How that revision came, if this node had its document. */
  origin?: Origin;
  /** This revision has taken the node out of the cluster. */
  leftWith?: Revision;
}

/** What it means for the cluster to go from the file in force to another one. */
export interface FileChange {
  /** Digests of the two files. */
  from: string;
  digest: string;
  /** When a lease of the other file is surely over. */
  overMs: Ms;
  nodes: string[];
  /** The packages that are enabled in it. */
  packages: string[];
  /** NICs that leave a net which stays, as `alpha/eth1`. */
  goneNics: string[];
  /** Floating addresses that have another owner in it (F4). */
  barred: string[];
  /** Exclusive packages that have to be halted first. */
  halts: string[];
  /** Keys that a running daemon cannot follow: clients may notice while all daemons restart. */
  cold: string[];
  /** The daemon restarts to take it. */
  restarts: boolean;
  hasOtherArbiter: boolean;
  hasOtherAgents: boolean;
}

/** What one node says of a cluster file, in sentences. With a problem it is not applied. */
export interface FileVerdict {
  problems: string[];
  warnings: string[];
}

export interface FileReading extends FileVerdict {
  /** The text, packed and sealed for other nodes. One character is one byte. */
  parcel: string;
  /** Null: it is no cluster file that this version of baton can run. */
  change: FileChange | null;
}

/** What came of asking all nodes about a cluster file. */
export interface FileSurvey {
  verdicts: Record<string, FileVerdict>;
  /** Nodes that are not heard. */
  away: string[];
}

/** What a node has that has never taken a revision, where nobody asks for its text. */
export const FIRST_FILE: RunningFile = { id: '0'.repeat(32), revision: null };

export function numberOf(revision: Revision | null | undefined): number {
  return revision?.number ?? 1;
}

/** Negative: `a` is older. None is older than all. */
export function compareRevisions(a: Revision | null | undefined, b: Revision | null | undefined): number {
  if (!a || !b) return Number(Boolean(a)) - Number(Boolean(b));
  return a.number - b.number || a.since.term - b.since.term || a.since.revision - b.since.revision;
}

/** Does the node run exactly that revision? */
export function runs(file: RunningFile, revision: Revision | null): boolean {
  return file.departs === undefined && compareRevisions(file.revision, revision) === 0;
}
