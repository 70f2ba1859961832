/** batond's side of the process that reads for it (reader-process.ts). */
import { fork } from 'node:child_process';
import type { Cluster } from '../config/cluster.js';
import type { FileChange, FileVerdict } from '../revision.js';
import { LOADER } from './bundled.js';
import type { FenceReadiness } from './fence-readiness.js';
import { Unready } from './unready.js';

export interface Reading {
  cluster: Cluster;
  /** The cluster file as it was read, and without its secrets. */
  text: string;
  shown: string;
}

/** `looksAtHost` false: it was applied already, and has only to be read. */
export type CheckQuestion = { ask: 'check'; text: string; running: Cluster; node: string; looksAtHost: boolean };

/** `read` null: it is no cluster file. */
export type CheckedText = FileVerdict & { read: { cluster: Cluster; shown: string; change: FileChange } | null };

export type Question = { ask: 'file'; path: string } | { ask: 'agents'; cluster: Cluster } | CheckQuestion;

export interface Answers {
  file: Reading;
  agents: FenceReadiness;
  check: CheckedText;
}

/** `refused`: what is wrong with the cluster file. `failed`: an error of baton. */
export type Reply = { answer: Answers[Question['ask']] } | { refused: string } | { failed: string };

/** Throws Unready. */
export function askReader<Q extends Question>(question: Q): Promise<Answers[Q['ask']]> {
  return new Promise((resolve, reject) => {
    const child = fork(LOADER, ['reader']);
    child.on('message', (reply: Reply) => {
      if ('answer' in reply) resolve(reply.answer as Answers[Q['ask']]);
      else reject('refused' in reply ? new Unready(reply.refused, 2) : new Error(reply.failed));
    });
    child.on('error', reject);
    child.on('close', (code, signal) => reject(new Unready(`the reader of files ended with ${signal ?? code}`, 1)));
    child.send(question);
  });
}
