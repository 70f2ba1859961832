import { Flags } from '@oclif/core';
import { Control, isOnlyTieBreaker, NoDaemon, Unresponsive } from '../../client/control.js';
import { checkWorldReadableSecrets } from '../../config/redaction/secrets.js';
import { shellWord } from '../../config/shell-quote.js';
import type { DaemonStatus } from '../../core/reporting/daemon-status.js';
import { readFileOrStoredCluster } from '../../daemon/revisions/active-cluster.js';
import { DEFAULT_PATHS } from '../../host/default-paths.js';
import { findOwnNode } from '../../host/own-node.js';
import { checkFilePermissions } from '../../host/trust/unsafe-files.js';
import { serviceStates, servicesSummary } from '../../render/alarm/service-state.js';
import { colorizerFor } from '../../render/text/colors.js';
import { BatonCommand, EXIT } from '../command.js';
import { diagnoseHost } from '../doctor/diagnose.js';
import type { Diagnosis } from '../doctor/diagnosis.js';
import { diagnoseHiddenProcesses } from '../doctor/hidden-processes.js';
import { collectHostFacts } from '../doctor/host-facts.js';
import { diagnoseRenewal } from '../doctor/lease-renewal.js';
import { GENEROUS_TIMEOUT } from '../doctor/node-timeout.js';
import { diagnoseNodeVersion } from '../doctor/node-version.js';
import { diagnoseSwap } from '../doctor/swap.js';
import { diagnoseTieBreakerHost } from '../doctor/tie-breaker-host.js';
import { ProgressLine } from '../progress-line.js';
import { unusualStartAdvice } from '../setup/start-advice.js';

export default class Doctor extends BatonCommand {
  static override summary = 'Diagnose problems on this host and suggest fixes';
  static override description = `Checks the required tools, the kernel, the cluster key, the interfaces and their settings, and programs that conflict with baton, such as network managers. If batond is running, the problems that "baton status" shows are listed too, and a critical one is an error. On a tie-breaker, the command checks the credentials and the service instead. Nothing is changed. Each finding is an error, a warning or an informational note, and the exit code is ${EXIT.refused} if there is an error.`;
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --node alpha --json',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    node: Flags.string({ description: 'Name of this node in the configuration file (default: the host name)' }),
  };

  async run(): Promise<Diagnosis[]> {
    const { flags } = await this.parse(Doctor);
    if (flags.config === DEFAULT_PATHS.config.preset && isOnlyTieBreaker()) {
      return this.report(await diagnoseTieBreakerHost());
    }
    const { cluster, problem } = await readFileOrStoredCluster(flags.config, flags['state-dir']);
    const daemon = await statusIfAny(flags['run-dir']);
    const self = findOwnNode(cluster, flags.node ?? daemon?.status.node, flags['state-dir']);
    const progress = new ProgressLine();
    progress.show('Checking this host and probing unreachable nodes (up to 20 s)');
    const directories = { run: flags['run-dir'], state: flags['state-dir'] };
    const { findings, testable } = await checkFilePermissions(flags.config, cluster, self.name);
    const found = diagnoseHost(
      await collectHostFacts(testable, self, daemon, directories).finally(() => progress.end()),
    );
    found.push(...findings.map((finding) => ({ what: 'file-unsafe', ...finding })));
    found.push(...checkWorldReadableSecrets(flags.config, cluster).map((finding) => ({ what: 'secret', ...finding })));
    found.push(...diagnoseNodeVersion());
    if (daemon !== null) {
      found.push(...diagnoseHiddenProcesses(daemon), ...diagnoseSwap(daemon.pid), ...(await diagnoseRenewal(daemon)));
    }
    const fix = `correct the file or, to restore the active configuration, run: baton file show > ${shellWord(flags.config)}`;
    if (problem !== null) {
      found.unshift({ what: 'file-not-applied', severity: 'error', text: problem, fix });
    } else if (daemon?.status.alarms.some(({ what }) => what === 'file-not-applied')) {
      const text = `batond started without ${flags.config}, and runs the active configuration instead`;
      found.unshift({ what: 'file-not-applied', severity: 'warning', text, fix: `run "baton apply", or ${fix}` });
    }
    this.report(found);
    const paint = colorizerFor(process.stdout);
    const isSound = found.every(({ what }) => what === 'not-verified' || what === GENEROUS_TIMEOUT);
    if (isSound) this.log(paint.good('No problems were found on this host.'));
    const served = daemon === null ? [] : serviceStates(daemon.status).filter(({ state }) => state === 'up');
    if (served.length > 0) this.log(servicesSummary(served));
    if (daemon === null) {
      const start = unusualStartAdvice() ?? 'To start it now and at every boot, run: systemctl enable --now batond';
      this.log(paint.dim(`batond is not running on this host. ${start}`));
    }
    return found;
  }

  /** Prints the diagnoses and sets the exit code. */
  private report(found: Diagnosis[]): Diagnosis[] {
    const paint = colorizerFor(process.stdout);
    const colors = { error: paint.bad, warning: paint.warn, note: paint.dim };
    for (const { severity, text, fix } of found) {
      this.log(`${colors[severity](severity.padEnd(7))} ${text}`);
      this.log(`        ${paint.dim('fix:')} ${fix}`);
    }
    if (found.some(({ severity }) => severity === 'error')) process.exitCode = EXIT.refused;
    return found;
  }
}

/**
 * Returns the daemon's status, or null if it is not running. `baton doctor` must also work before the daemon is
 * started.
 */
async function statusIfAny(runDir: string): Promise<DaemonStatus | null> {
  try {
    const control = await Control.connect(runDir);
    try {
      return await control.status();
    } finally {
      control.close();
    }
  } catch (error) {
    if (error instanceof NoDaemon && !(error instanceof Unresponsive)) return null;
    throw error;
  }
}
