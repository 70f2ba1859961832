/** Reads a cluster file that is to be applied, and compares it with the one in force and with this host. Runs in the reader's process. */
import { changeBetween, refusalsBetween } from '../config/change.js';
import type { Cluster } from '../config/cluster.js';
import { parseClusterFile } from '../config/parse.js';
import { ClusterFileError } from '../config/problem.js';
import type { FileVerdict } from '../revision.js';
import { checkHost } from './host-check.js';
import { findingsIn } from './host-checked.js';
import type { CheckedText, CheckQuestion } from './reader.js';
import { textWithoutSecrets } from './shown-file.js';

/** In messages: no node has the text under the name that the operator gave. */
const NAME = 'the file';

export async function checkText({ text, running, node, looksAtHost }: CheckQuestion): Promise<CheckedText> {
  try {
    const { cluster: parsed } = parseClusterFile(text, NAME);

    // Where its key is stays each node's own affair.
    const cluster = { ...parsed, key: running.key };
    const isHere = looksAtHost && cluster.nodes.some(({ name }) => name === node);
    const { problems, warnings } = isHere ? await hostVerdict(running, cluster, node) : { problems: [], warnings: [] };
    const read = { cluster, shown: textWithoutSecrets(text), change: changeBetween(running, cluster) };
    return { problems: [...refusalsBetween(running, cluster), ...problems], warnings, read };
  } catch (error) {
    if (!(error instanceof ClusterFileError)) throw error;
    return { problems: error.message.split('\n'), warnings: [], read: null };
  }
}

/** Only what is new counts: a card that is dead today must not keep the cluster from being changed, perhaps to mend just that. */
async function hostVerdict(running: Cluster, cluster: Cluster, node: string): Promise<FileVerdict> {
  const found = findingsIn(await checkHost(cluster, node));
  const known = found.length === 0 ? [] : findingsIn(await checkHost(running, node)).map(({ text }) => text);
  const fresh = found.filter(({ text }) => !known.includes(text));
  const told = (severity: string): string[] =>
    fresh.filter((it) => it.severity === severity).map(({ text, fix }) => `${text}; ${fix}`);
  return { problems: told('error'), warnings: told('warning') };
}
