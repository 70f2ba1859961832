import { chownSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { Args, Flags } from '@oclif/core';
import type { Cluster } from '../../../base/cluster.js';
import type { Ms } from '../../../base/time.js';
import { readClusterKeys } from '../../../config/key.js';
import { formatTieBreakerAddress } from '../../../config/values/tie-breaker-address.js';
import type { ArbiterFinding } from '../../../host/quorum/arbiter-finding.js';
import { checkColdStartNames } from '../../../host/quorum/cold-start-names.js';
import { checkTieBreaker } from '../../../host/quorum/tie-breaker-readiness.js';
import { BatonCommand, CommandFailure } from '../../command.js';
import { readStatus } from '../../cutover/context.js';
import { replaceFileWithBackup } from '../../generate-config-command.js';
import { isKeepalivedRunning, startClusterAdvice } from '../../setup/start-advice.js';
import { APPLY_ADVICE, configWithTieBreaker } from '../../setup/tie-breaker-config.js';

/** The time that a tie-breaker may need to open its port after it was started. */
const START_WAIT_MS: Ms = 8000;

interface ArbiterSetResult {
  address: string;
  changed: boolean;
}

export default class ArbiterSet extends BatonCommand {
  static override summary = 'Make a tie-breaker the arbiter in the configuration file';
  static override description =
    'Checks that this node reaches the tie-breaker, and writes its address to the configuration file in place of any other arbiter or "quorum: none". The running cluster is not changed, and the command prints how to activate the file. "baton join --tie-breaker" runs this command on a node over SSH.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> 192.0.2.9',
    '<%= config.bin %> <%= command.id %> gamma.example.com:7788 --dry-run',
  ];
  static override enableJsonFlag = true;
  static override args = {
    address: Args.string({ description: 'HOST[:PORT] at which the nodes reach the tie-breaker', required: true }),
  };
  static override flags = {
    'no-check': Flags.boolean({ description: 'Do not check that the tie-breaker answers', default: false }),
    'dry-run': Flags.boolean({ description: 'Show what would be done, without doing it', default: false }),
  };

  async run(): Promise<ArbiterSetResult> {
    const { args, flags } = await this.parse(ArbiterSet);
    const config = configWithTieBreaker(flags.config, args.address);
    const address = formatTieBreakerAddress(config.address);
    for (const { text, fix } of checkColdStartNames(config.cluster)) this.log(`warning: ${text}; ${fix}`);
    if (!flags['no-check']) await this.#check(config.cluster, address);
    if (config.text === null || flags['dry-run']) {
      this.log(
        `${flags.config} ${config.text === null ? 'already names' : 'would name'} this tie-breaker as the arbiter.`,
      );
      return { address, changed: false };
    }
    const isRunning = (await readStatus({ runDir: flags['run-dir'] })) !== null;
    const { uid, gid } = statSync(flags.config);
    replaceFileWithBackup(flags.config, config.text);
    if (process.geteuid?.() === 0) chownSync(flags.config, uid, gid);
    this.log(`Added the tie-breaker to ${flags.config}. The previous version was saved as ${flags.config}.before.`);
    this.logLines(nextSteps(isRunning));
    return { address, changed: true };
  }

  async #check(cluster: Cluster, address: string): Promise<void> {
    // An unusable cluster key must fail this command, but the check would skip it.
    readClusterKeys(cluster.key);
    const isError = ({ severity }: ArbiterFinding): boolean => severity === 'error';
    const end = performance.now() + START_WAIT_MS;
    // An old record is only a warning, because it can be cleared only after the file names the tie-breaker.
    const check = (): Promise<ArbiterFinding[]> => checkTieBreaker(cluster, 'warning');
    let findings = await check();
    while (findings.some(isError) && performance.now() < end) {
      await sleep(200);
      findings = await check();
    }
    const error = findings.find(isError);
    if (error !== undefined) {
      throw new CommandFailure(`${error.text}; ${error.fix}\nThe configuration file was not changed.`);
    }
    this.log(`The tie-breaker ${address} answers.`);
    for (const { text, fix } of findings) this.log(`warning: ${text}; ${fix}`);
  }
}

function nextSteps(isRunning: boolean): string {
  if (isRunning) return APPLY_ADVICE;
  const copy = `To copy the file, run on each other node: baton join ${hostname()}`;
  return [copy, ...startClusterAdvice(isKeepalivedRunning())].join('\n');
}
