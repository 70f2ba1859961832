import { Flags } from '@oclif/core';
import { NotRunning } from '../../client/control.js';
import { diagnose } from '../../render/diagnosis/diagnose.js';
import { buildStatusDocument, type StatusDocument } from '../../render/status-document.js';
import { colorizerFor } from '../../render/text/colors.js';
import { BatonCommand, EXIT } from '../command.js';
import { checkAsPlugin, formatPluginResult } from '../monitoring-plugin.js';
import { checkText } from '../output/problem-text.js';
import { statusText } from '../output/status-text.js';
import { terminalSize } from '../terminal.js';
import { watchScreen } from '../watch.js';

export default class Status extends BatonCommand {
  static override summary = "Show alarms and the state of the nodes, the packages and this node's interfaces";
  static override description = [
    'Problems are listed first, each with its cause, its effect on clients and what to do. CRITICAL means that clients cannot reach a service, or that split brain is possible. WARNING means that baton has absorbed a fault, or that redundancy is reduced.',
    'Without packages, one table shows the interfaces of all hosts, with the round-trip times from this node.',
    'The SINCE column counts from the moment when batond on this node saw the change, so it never exceeds the uptime of batond. For the history of a package, use "baton report".',
  ].join('\n\n');
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --watch',
    '<%= config.bin %> <%= command.id %> --check && echo healthy',
    '<%= config.bin %> <%= command.id %> --json',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    watch: Flags.boolean({ char: 'w', description: 'Refresh every second until interrupted', default: false }),
    verbose: Flags.boolean({
      char: 'v',
      description:
        'Show the details that do not fit the terminal, and the internals: the scheduling delay, the configuration revision, the term, the lease and the gate',
      default: false,
    }),
    check: Flags.boolean({
      description: `List the problems in full, on standard error instead of standard output, and exit with code ${EXIT.degraded} if there is any (${EXIT.noQuorum} if this node has no quorum)`,
      default: false,
    }),
    nagios: Flags.boolean({
      description:
        'Act as a plugin for Nagios, Icinga or NRPE: print the verdict and performance data, and exit with code 0 (OK), 1 (WARNING), 2 (CRITICAL, also if batond is dead or hung) or 3 (UNKNOWN)',
      exclusive: ['watch', 'verbose', 'check', 'json'],
    }),
  };

  async run(): Promise<StatusDocument | undefined> {
    const { flags } = await this.parse(Status);
    const runDir = flags['run-dir'];
    if (flags.nagios) {
      const { lines, exitCode } = formatPluginResult(await checkAsPlugin(runDir), this.withPathFlags);
      this.logFile(lines.join('\n'));
      process.exitCode = exitCode;
      return undefined;
    }
    const paint = colorizerFor(process.stdout);
    if (flags.watch && !this.jsonEnabled()) {
      await watchScreen(async () => {
        const latest = await this.withDaemon(runDir, (control) => control.status());
        return statusText(latest, paint, { ...terminalSize(), isVerbose: flags.verbose });
      }, this.withPathFlags);
    }
    const daemon = await this.withDaemon(runDir, (control) => control.status()).catch(async (error: unknown) => {
      throw error instanceof NotRunning ? await withGateAdvice(error, flags.config, flags['state-dir']) : error;
    });
    const options = { ...terminalSize(), isVerbose: flags.verbose, omitsProblems: flags.check };
    if (flags.check) {
      const problems = diagnose(daemon.status);
      for (const line of checkText(problems)) this.logToStderr(line);
      if (problems.length > 0) {
        process.exitCode = daemon.status.membership?.quorum === false ? EXIT.noQuorum : EXIT.degraded;
      }
    }
    for (const line of statusText(daemon, paint, options)) this.log(line);
    return buildStatusDocument(daemon, Date.now());
  }
}

async function withGateAdvice({ problem }: NotRunning, config: string, stateDir: string): Promise<NotRunning> {
  const { findLeftoverGate } = await import('../doctor/leftover-gate.js');
  // An unreadable configuration must not hide that batond is not running.
  const found = await findLeftoverGate(config, stateDir).catch(() => []);
  return new NotRunning([problem, ...found.flatMap(({ text, fix }) => [text, fix])].join('\n'));
}
