/**
 * A short-lived process that reads the configuration file for batond, validates one that is to be applied, or reads
 * fence agents' metadata. It handles one request and exits, so that the YAML, schema and XML libraries do not stay in
 * the daemon's memory.
 */

import { parseClusterFile, readClusterFile } from '../../config/parse.js';
import { ClusterFileError, describeCheckErrors } from '../../config/problem.js';
import { textWithoutSecrets } from '../../config/redaction/redacted-config.js';
import type { ConfigReaderResults, ConfigReaderRequest, ConfigReaderReply } from './reader.js';

async function handleRequest(request: ConfigReaderRequest): Promise<ConfigReaderResults[ConfigReaderRequest['ask']]> {
  if (request.ask === 'agents') {
    return (await import('../../host/quorum/fence-readiness.js')).checkFenceAgents(request.cluster);
  }
  if (request.ask === 'disks') return (await import('./new-disks.js')).describeNewUnguardedDisks(request);
  if (request.ask === 'check') return (await import('./config-text-check.js')).checkConfigText(request);
  const name = request.ask === 'file' ? request.path : 'the stored configuration';
  const { cluster, text, warnings } =
    request.ask === 'file' ? readClusterFile(name) : parseClusterFile(request.text, name);
  return { cluster, text, shown: textWithoutSecrets(text), tolerated: describeCheckErrors(name, warnings) };
}

function errorReply(error: unknown): ConfigReaderReply {
  return error instanceof ClusterFileError
    ? { refused: error.message }
    : { failed: (error as Error).stack ?? String(error) };
}

process.once('message', (request: ConfigReaderRequest) => {
  void handleRequest(request)
    .then((answer): ConfigReaderReply => ({ answer }), errorReply)
    .then((reply) => process.send!(reply, undefined, undefined, () => process.exit()));
});
