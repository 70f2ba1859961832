/**
 * The process that reads the cluster file for batond, checks one that is to be applied, or asks fence agents for their metadata. It
 * answers one question and ends, so that the libraries for YAML, schemas and XML do not stay in the daemon's memory.
 */
import { readClusterFile } from '../config/parse.js';
import { ClusterFileError } from '../config/problem.js';
import type { Answers, Question, Reply } from './reader.js';
import { textWithoutSecrets } from './shown-file.js';

async function answerTo(question: Question): Promise<Answers[Question['ask']]> {
  if (question.ask === 'agents') return (await import('./fence-readiness.js')).fenceReadiness(question.cluster);
  if (question.ask === 'check') return (await import('./text-check.js')).checkText(question);
  const { cluster, text } = readClusterFile(question.path);
  return { cluster, text, shown: textWithoutSecrets(text) };
}

function replyTo(error: unknown): Reply {
  return error instanceof ClusterFileError
    ? { refused: error.message }
    : { failed: (error as Error).stack ?? String(error) };
}

process.once('message', (question: Question) => {
  void answerTo(question)
    .then((answer): Reply => ({ answer }), replyTo)
    .then((reply) => process.send!(reply, undefined, undefined, () => process.exit()));
});
