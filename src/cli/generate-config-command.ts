/**
 * The base class of the commands that generate a configuration file. They inspect this host, and never write a file
 * that `baton check` rejects.
 */
import { Flags } from '@oclif/core';
import { readFileSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { assertApplicable, parseClusterFile } from '../config/parse.js';
import { ClusterFileError } from '../config/problem.js';
import { makeFolder } from '../host/folder.js';
import { listDefaultGateways, listHostNics } from '../host/host.js';
import { probeLayer2Connectivity } from '../host/network/segment-probe.js';
import { draftNewConfig, type ConfigDraft } from './setup/draft.js';
import { withoutSilentGateways } from './setup/silent-gateways.js';
import { isEthernet, surveyHostNetworks, whyNicIsUnusable, type HostNetworkSurvey } from './setup/survey.js';
import { BatonCommand, CommandFailure } from './command.js';
import { replaceFileSync } from '../config/replace-file.js';

export interface GeneratedConfigResult extends ConfigDraft {
  /** The path of the file that was written. It is null if the file was only printed. */
  written: string | null;
}

export const nodeFlag = Flags.string({
  description: 'Node name to use for this host',
  default: async () => hostname().split('.')[0]!,
  defaultHelp: async () => 'the host name',
  noCacheDefault: true,
});

export abstract class GenerateConfigCommand extends BatonCommand {
  static override enableJsonFlag = true;

  /** Detects the interfaces and networks of this host without changing anything. Throws `CommandFailure` if it cannot. */
  protected async surveyHost(): Promise<HostNetworkSurvey> {
    let found: HostNetworkSurvey;
    try {
      const host = await listHostNics();
      const pairs = await probeLayer2Connectivity(
        host.filter((nic) => isEthernet(nic) && whyNicIsUnusable(nic) === null),
      );
      found = surveyHostNetworks(host, pairs, await listDefaultGateways());
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      throw new CommandFailure(
        code === 'EPERM'
          ? 'detecting the networks requires sending raw Ethernet frames; run the command as root'
          : message,
      );
    }
    if (found.nets.length === 0)
      throw new CommandFailure(
        [
          'no usable Ethernet interface on this host has an IP address; configure one and run the command again',
          ...found.notes,
        ].join('\n'),
      );
    return found;
  }

  /** Generates a configuration for this host alone, with the key file in the same directory as the configuration file. */
  protected async generateInitialConfig(config: string, node: string, cluster = node): Promise<ConfigDraft> {
    const survey = await withoutSilentGateways(await this.surveyHost());
    return draftNewConfig(cluster, join(dirname(resolve(config)), 'cluster.key'), node, survey);
  }

  /** Throws `CommandFailure` if the generated configuration is invalid. */
  protected assertValid({ text }: ConfigDraft): void {
    try {
      assertApplicable(parseClusterFile(text, 'the new file'), 'the new file');
    } catch (error) {
      if (!(error instanceof ClusterFileError)) throw error;
      const lines = error.problems.map(({ at, text: why }) => `${at}: ${why}`);
      throw new CommandFailure(
        ['nothing was written, because the generated configuration would be invalid:', ...lines].join('\n'),
      );
    }
  }

  /**
   * Writes the configuration to `path`, or prints it if `path` is null. Notes go to standard error, so that standard
   * output holds only the file.
   */
  protected writeOrPrint(draft: ConfigDraft, path: string | null): GeneratedConfigResult {
    this.assertValid(draft);
    if (path === null) this.logFile(draft.text.trimEnd());
    else
      this.log(
        `wrote ${path}${replaceFileWithBackup(path, draft.text) ? `; the previous version was saved as ${path}.before` : ''}`,
      );
    for (const note of draft.notes) this.logToStderr(`note: ${note}`);
    return { ...draft, written: path };
  }
}

/**
 * Replaces the file atomically. Returns true if a previous version existed, which is kept with the suffix `.before`.
 * Throws `CommandFailure` if the write fails.
 */
export function replaceFileWithBackup(path: string, text: string, newMode = 0o640): boolean {
  try {
    makeFolder(dirname(path), 0o755);
    const like = statSync(path, { throwIfNoEntry: false });
    if (like?.isFile()) replaceFileSync(`${path}.before`, readFileSync(path), { ignoreExisting: true, like });
    replaceFileSync(path, text, { mode: newMode });
    return like !== undefined;
  } catch (error) {
    throw new CommandFailure(`cannot write ${path}: ${(error as Error).message}`);
  }
}
