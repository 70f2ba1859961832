/**
 * Parses a configuration that is to be applied, and compares it with the active one and with this host. It runs in the
 * reader process.
 */

import type { Cluster } from '../../base/cluster.js';
import type { NodeConfigValidation } from '../../base/configured/revision.js';
import { computeConfigChange, whyChangeIsRefused } from '../../config/change.js';
import { parseClusterFile } from '../../config/parse.js';
import { ClusterFileError, describeCheckErrors } from '../../config/problem.js';
import { textWithoutSecrets } from '../../config/redaction/redacted-config.js';
import { findNewUnguardedDisks, unguardedDiskFinding } from '../../config/rules/shared-disk.js';
import { allHostFindings } from '../../host/host-check-result.js';
import { checkHost } from '../../host/host-check.js';
import { whyConfigIsNotAdmitted } from '../revisions/admission.js';
import type { ConfigCheckResult, ConfigCheckRequest } from './reader.js';

/** Messages use this generic name, because no node has the text under the operator's file name. */
const NAME = 'the file';

export async function checkConfigText(request: ConfigCheckRequest): Promise<ConfigCheckResult> {
  const { text, running, node, looksAtHost } = request;
  try {
    const { cluster: parsed, warnings: fileWarnings } = parseClusterFile(text, NAME);

    // The key file's path is taken from the running configuration and not from the new text, because each node keeps
    // its own path.
    const cluster = { ...parsed, key: running.key };
    // This precedes the host checks, because they run agents with the parameters from the text.
    const refusals = await whyConfigIsNotAdmitted(request, cluster);
    if (refusals.length > 0) return { problems: refusals, warnings: [], read: null };
    const isHere = looksAtHost && cluster.nodes.some(({ name }) => name === node);
    const { problems, warnings }: NodeConfigValidation = isHere
      ? await newHostFindings(running, cluster, node)
      : { problems: [], warnings: [] };
    // An automatic rollback must always be possible.
    if (isHere && text !== request.local?.fallback) {
      problems.push(...findNewUnguardedDisks(cluster, running).map((disk) => unguardedDiskFinding(disk).text));
    }
    const tolerated = describeCheckErrors(NAME, fileWarnings);
    const read = { cluster, shown: textWithoutSecrets(text), tolerated, change: computeConfigChange(running, cluster) };
    const liveOnly = whyChangeIsRefused(running, cluster);
    // A node of an older version may propose such a file, and must be able to.
    warnings.push(
      ...describeCheckErrors(
        NAME,
        fileWarnings.filter(({ failsApply }) => failsApply),
      ),
    );
    return { problems: [...liveOnly, ...problems], warnings, read, ...(liveOnly.length > 0 && { liveOnly }) };
  } catch (error) {
    if (!(error instanceof ClusterFileError)) throw error;
    return { problems: error.message.split('\n'), warnings: [], read: null };
  }
}

/**
 * Returns only the findings that the new configuration introduces. A NIC that is already broken must not block a
 * change, which may be meant to fix exactly that.
 */
async function newHostFindings(running: Cluster, cluster: Cluster, node: string): Promise<NodeConfigValidation> {
  const found = allHostFindings(await checkHost(cluster, node));
  const known = found.length === 0 ? [] : allHostFindings(await checkHost(running, node)).map(({ text }) => text);
  const fresh = found.filter(({ text }) => !known.includes(text));
  const messages = (severity: string): string[] =>
    fresh
      .filter((it) => (it.isErrorIfNew ? 'error' : it.severity) === severity)
      .map(({ text, fix }) => `${text}; ${fix}`);
  return { problems: messages('error'), warnings: messages('warning') };
}
