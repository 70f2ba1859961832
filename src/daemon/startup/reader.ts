/** batond's client for the short-lived process that parses files for it (reader-process.ts). */

import { fork } from 'node:child_process';
import type { Cluster, ClusterNode } from '../../base/cluster.js';
import type { ConfigChangeImpact, ConfigReadResult } from '../../base/configured/revision.js';
import type { FenceAgentCheckResult } from '../../host/quorum/fence-readiness.js';
import { StartupError } from '../../host/startup-error.js';
import { BUNDLE_LOADER_PATH } from '../bundled.js';

export interface ParsedConfigFile {
  cluster: Cluster;
  /** `text` is the configuration file as it was read, and `shown` is the same without its secrets. */
  text: string;
  shown: string;
  /** The errors that `baton check` reports for the text, although batond can run it. */
  tolerated?: string[];
}

/**
 * A request to validate a configuration text. `looksAtHost` is false if the text was already applied and only needs to
 * be parsed.
 */
export type ConfigCheckRequest = {
  ask: 'check';
  text: string;
  running: Cluster;
  node: string;
  looksAtHost: boolean;
  /** This node's own file, and the text that a rollback would restore. It is absent if the text was already applied. */
  local?: { path: string; text: string | null; fallback: string | null };
};

/** The result of validating a configuration text. `read` is null if the text is invalid, or if this node must not load it. */
export type ConfigCheckResult = Pick<ConfigReadResult, 'problems' | 'warnings' | 'liveOnly'> & {
  read: { cluster: Cluster; shown: string; tolerated: string[]; change: ConfigChangeImpact } | null;
};

/** `earlier` is the text of the configuration that the node last ran, or null at its first start. */
export type NewDisksRequest = { ask: 'disks'; cluster: Cluster; self: ClusterNode; earlier: string | null };

export type ConfigReaderRequest =
  | { ask: 'file'; path: string }
  | { ask: 'text'; text: string }
  | { ask: 'agents'; cluster: Cluster }
  | NewDisksRequest
  | ConfigCheckRequest;

export interface ConfigReaderResults {
  file: ParsedConfigFile;
  text: ParsedConfigFile;
  agents: FenceAgentCheckResult;
  disks: string[];
  check: ConfigCheckResult;
}

/**
 * The reader process's reply. `refused` describes a problem with the configuration file, and `failed` describes an
 * internal error.
 */
export type ConfigReaderReply =
  | { answer: ConfigReaderResults[ConfigReaderRequest['ask']] }
  | { refused: string }
  | { failed: string };

/** Starts the reader process, sends it one request, and returns the result. Throws `StartupError`. */
export function runConfigReaderProcess<Q extends ConfigReaderRequest>(
  request: Q,
): Promise<ConfigReaderResults[Q['ask']]> {
  return new Promise((resolve, reject) => {
    const child = fork(BUNDLE_LOADER_PATH, ['reader']);
    child.on('message', (reply: ConfigReaderReply) => {
      if ('answer' in reply) resolve(reply.answer as ConfigReaderResults[Q['ask']]);
      else reject('refused' in reply ? new StartupError(reply.refused, 2) : new Error(reply.failed));
    });
    child.on('error', reject);
    child.on('close', (code, signal) =>
      reject(
        new StartupError(
          `the process that reads the configuration file exited unexpectedly (${signal ?? `exit code ${code}`})`,
          1,
        ),
      ),
    );
    child.send(request);
  });
}
