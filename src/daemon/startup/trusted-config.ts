/** Keeps a restart from activating commands that other users could have written. */

import { newPrivilegedSettings } from '../../config/privileged-settings.js';
import { checkFilePermissions, whyNewSettingsAreRefused } from '../../host/trust/unsafe-files.js';
import { readAcceptedConfig } from '../revisions/accepted-config.js';
import { readPreviouslyCachedConfig } from './config-cache.js';
import { runConfigReaderProcess, type ParsedConfigFile } from './reader.js';

/**
 * Returns the file on disk or, if its new commands are refused, the configuration that this node last ran. A node that
 * has no record of one accepts the file, because an upgrade must not stop its packages.
 */
export async function selectTrustedConfig(
  { config, runDir, stateDir }: { config: string; runDir: string; stateDir: string },
  onDisk: ParsedConfigFile,
  node: string,
): Promise<{ reading: ParsedConfigFile; refusal: string | null }> {
  const unchanged = { reading: onDisk, refusal: null };
  const accepted = (await readAcceptedConfig(stateDir)) ?? readPreviouslyCachedConfig(runDir);
  if (accepted === null || accepted.text === onDisk.text) return unchanged;
  if ((await checkFilePermissions(config, onDisk.cluster, node)).findings.length === 0) return unchanged;
  const { text, key } = accepted;
  const running = { ...onDisk.cluster, key };
  const { read } = await runConfigReaderProcess({ ask: 'check', text, running, node, looksAtHost: false });
  if (read === null) return unchanged;
  const refusal = await whyNewSettingsAreRefused(config, newPrivilegedSettings(onDisk.cluster, [read.cluster], node));
  return refusal === null
    ? unchanged
    : { reading: { cluster: read.cluster, text, shown: read.shown, tolerated: read.tolerated }, refusal };
}
