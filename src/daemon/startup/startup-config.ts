/**
 * Rule F8: chooses the configuration with which batond starts. A restart must not take the node out of its cluster, so
 * the active configuration from the state directory is preferred to a file that is unusable or was never applied.
 */

import { existsSync } from 'node:fs';
import type { Cluster } from '../../base/cluster.js';
import { configTextId, rollbackOfText } from '../../base/configured/revision-record.js';
import { restartProblems, type ConfigRollback, type Draft } from '../../base/configured/revision.js';
import { describeDraft, isChangedAlone, ownAddresses } from '../../config/draft.js';
import { listHostNics, type HostNic } from '../../host/host.js';
import { StartupError } from '../../host/startup-error.js';
import { readAcceptedConfig } from '../revisions/accepted-config.js';
import { readStoredConfig, type StoredConfig } from '../revisions/stored-config.js';
import { cacheParsedConfig, readCachedConfig } from './config-cache.js';
import { checkStartup, type CheckedStartup, type DaemonOptions } from './preflight.js';
import { runConfigReaderProcess, type ParsedConfigFile } from './reader.js';

export interface PreflightResult extends CheckedStartup {
  /** See `AcceptedConfig.isUntested`. */
  isUntested: boolean;
  /** Why the file on disk is not used. It is absent if the file has no settings of its own. */
  unapplied?: 'unusable' | 'edited';
  /** The rollback because of which the edited file is ignored. */
  rollback?: ConfigRollback;
  /** The edited file, if it waits for the other nodes or has failed the checks of this host. */
  draft?: Draft;
}

/** Returns the configuration to run, once it has passed the startup checks. Throws `StartupError`. */
export async function preflight(options: DaemonOptions): Promise<PreflightResult> {
  const cached = readCachedConfig(options.runDir, options.config);
  const [written, host] = await Promise.all([
    cached ?? runConfigReaderProcess({ ask: 'file', path: options.config }).catch(asStartupError),
    listHostNics().catch((error: Error) => error),
  ]);
  const file = written instanceof Error ? written : await checkStartup(options, written, host).catch(asStartupError);
  const stored = options.shadow ? null : await readStoredConfig(options.stateDir);
  if (file instanceof Error) {
    const active = stored && (await checkStored(options, stored, host));
    if (active === null) throw file;
    const warnings = [`batond starts with the active configuration instead of its file: ${file.message}`];
    const isUntested = stored?.isUntested === true;
    return { ...active, warnings: [...warnings, ...active.warnings], isUntested, unapplied: 'unusable' };
  }
  const { cluster, text } = written as ParsedConfigFile;
  if (file.refused === null && cached === null) cacheParsedConfig(options.runDir, written as ParsedConfigFile);
  if (stored === null) return { ...file, isUntested: true };
  const isUntested = stored.isUntested === true;
  const lastRun = (await readAcceptedConfig(options.stateDir)) ?? stored;
  if ([stored, lastRun].some((known) => configTextId(known.text) === configTextId(file.text))) {
    const isEdited = cluster.digest !== file.cluster.digest && configTextId(text) !== file.record.onDisk;
    return {
      ...file,
      isUntested,
      ...(isEdited && file.refused === null && { unapplied: 'edited', ...rollbackOfText(file.record, text) }),
    };
  }
  const active = stored.isFileChosen ? null : await checkStored(options, stored, host, cluster.key);
  // A node that runs its own text of the same settings would fail the probation of the revision.
  if (active?.cluster.digest === cluster.digest) {
    return {
      ...(active.record.running.fallback !== undefined && active.cluster.key === cluster.key ? active : file),
      isUntested,
    };
  }
  // A configuration with a single node needs no peer to prove that it works.
  const isProven = active !== null && (!isUntested || active.cluster.nodes.length === 1);
  const draft = isProven && isStillMember(active, cluster, host) ? await draftOf(active, { cluster, text }) : null;
  if (active === null || draft === null) return { ...file, isUntested: true };
  return { ...active, isUntested, unapplied: 'edited', draft };
}

/** Returns null if the edited file becomes active at once, because no other node has a say and it suits this host. */
async function draftOf(
  active: CheckedStartup,
  { cluster, text }: Pick<ParsedConfigFile, 'cluster' | 'text'>,
): Promise<Draft | null> {
  const draft = describeDraft(active.cluster, cluster, configTextId(text));
  if (!isChangedAlone(active.cluster, cluster)) return draft;
  const running = { ...active.cluster, key: cluster.key };
  const problems = await runConfigReaderProcess({
    ask: 'check',
    text,
    running,
    node: active.node,
    looksAtHost: true,
  }).then(restartProblems, (error: Error) => [
    `the configuration file could not be checked: ${error.message.split('\n')[0]}`,
  ]);
  return problems.length === 0 ? null : { ...draft, problems };
}

function asStartupError(error: unknown): StartupError {
  if (error instanceof StartupError) return error;
  throw error;
}

/** Returns null if batond cannot start with the stored configuration. `otherKey` is used if its key file has moved. */
async function checkStored(
  options: DaemonOptions,
  stored: StoredConfig,
  host: HostNic[] | Error,
  otherKey?: string,
): Promise<CheckedStartup | null> {
  try {
    const reading = await runConfigReaderProcess({ ask: 'text', text: stored.text });
    const key = [stored.key, otherKey].find((path) => path !== undefined && existsSync(path)) ?? reading.cluster.key;
    return await checkStartup(options, { ...reading, cluster: { ...reading.cluster, key } }, host);
  } catch (error) {
    asStartupError(error);
    return null;
  }
}

/**
 * Returns false if the active configuration has removed this node, or if the host has been renumbered to match the
 * edited file. The other nodes may not accept its heartbeats then, so it could wait for them forever.
 */
function isStillMember({ cluster, node, record }: CheckedStartup, edited: Cluster, host: HostNic[] | Error): boolean {
  if (record.running.leftWith !== undefined) return false;
  const present = host instanceof Error ? [] : host.flatMap(({ addresses }) => addresses.map(({ address }) => address));
  const isOnHost = (address: string): boolean => present.includes(address);
  return ownAddresses(cluster, node).every(isOnHost) || !ownAddresses(edited, node).every(isOnHost);
}
