/** Base of the commands that write a cluster file: they look at this host, and nothing is written that `check` refuses. */
import { Flags } from '@oclif/core';
import { chmodSync, copyFileSync, existsSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { parseCluster } from '../config/parse.js';
import { ClusterFileError } from '../config/problem.js';
import { makeFolder } from '../daemon/folder.js';
import { observeGateways, observeHost } from '../daemon/host.js';
import { probeWires } from '../daemon/wire-probe.js';
import { newFile, type Draft } from '../first-file/draft.js';
import { isEthernet, survey, unfitness, type Survey } from '../first-file/survey.js';
import { BatonCommand, Failure } from './command.js';

export interface Drafted extends Draft {
  /** Null: it was only shown. */
  written: string | null;
}

export const nodeFlag = Flags.string({
  description: "this host's name as a node",
  default: async () => hostname().split('.')[0]!,
  defaultHelp: async () => "the host's name",
  noCacheDefault: true,
});

export abstract class DraftingCommand extends BatonCommand {
  static override enableJsonFlag = true;

  /** Changes nothing on the host. Throws Failure. */
  protected async surveyHost(): Promise<Survey> {
    let found: Survey;
    try {
      const host = await observeHost();
      const pairs = await probeWires(host.filter((nic) => isEthernet(nic) && unfitness(nic) === null));
      found = survey(host, pairs, await observeGateways());
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      throw new Failure(code === 'EPERM' ? 'the NICs have to send frames; run this as root' : message);
    }
    if (found.nets.length === 0) throw new Failure(['no NIC of this host has an address', ...found.notes].join('\n'));
    return found;
  }

  /** For this host alone, with the key beside the file. */
  protected async firstDraft(config: string, node: string, cluster = node): Promise<Draft> {
    return newFile(cluster, join(dirname(resolve(config)), 'cluster.key'), node, await this.surveyHost());
  }

  /** Throws Failure. */
  protected demandValid({ text }: Draft): void {
    try {
      parseCluster(text, 'the new file');
    } catch (error) {
      if (!(error instanceof ClusterFileError)) throw error;
      const lines = error.problems.map(({ at, text: why }) => `${at}: ${why}`);
      throw new Failure(['nothing is written, since the cluster file would be wrong:', ...lines].join('\n'));
    }
  }

  /** `path` null: the file is printed. Notes go to standard error, so that the output is the file alone. */
  protected deliver(draft: Draft, path: string | null): Drafted {
    this.demandValid(draft);
    if (path === null) this.log(draft.text.trimEnd());
    else this.log(`wrote ${path}${replaceFile(path, draft.text) ? `; the former one is ${path}.before` : ''}`);
    for (const note of draft.notes) this.logToStderr(`note: ${note}`);
    return { ...draft, written: path };
  }
}

/** Whole or not at all. True: there was one, which is kept beside it. Throws Failure. */
export function replaceFile(path: string, text: string, newMode = 0o640): boolean {
  const [fresh, isThere] = [`${path}.new`, existsSync(path)];
  try {
    makeFolder(dirname(path), 0o755);
    rmSync(fresh, { force: true });
    writeFileSync(fresh, text, { mode: 0o600, flag: 'wx', flush: true });
    chmodSync(fresh, isThere ? statSync(path).mode : newMode);
    if (isThere) copyFileSync(path, `${path}.before`);
    renameSync(fresh, path);
    return isThere;
  } catch (error) {
    if (existsSync(fresh)) rmSync(fresh);
    throw new Failure(`cannot write ${path}: ${(error as Error).message}`);
  }
}
