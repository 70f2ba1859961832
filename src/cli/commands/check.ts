import { Args, Flags } from '@oclif/core';
import { readClusterFile } from '../../config/parse.js';
import { formatConfigProblem, isErrorForCheck } from '../../config/problem.js';
import { checkWorldReadableSecrets } from '../../config/redaction/secrets.js';
import { allHostFindings, type HostCheckResult } from '../../host/host-check-result.js';
import { findOwnNode } from '../../host/own-node.js';
import { checkRouteSyntax } from '../../host/programs/route-syntax.js';
import { colorizerFor } from '../../render/text/colors.js';
import { pluralize } from '../../render/text/words.js';
import { checkClusterPrerequisites } from '../cluster-check.js';
import { BatonCommand, EXIT } from '../command.js';
import { fenceSetupText } from '../output/fence-text.js';

export interface CheckCommandResult extends HostCheckResult {
  file: string;
  digest: string;
  warnings: string[];
}

export default class Check extends BatonCommand {
  static override summary = 'Validate a configuration file, and optionally check this host against it';
  static override description =
    'Reports every error and warning in the file with its line and column. batond does not need to be running, except for --cluster. The exit code is 2 if there are errors, and 0 if there are only warnings.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> ./cluster.yaml',
    '<%= config.bin %> <%= command.id %> --host --node alpha',
    '<%= config.bin %> <%= command.id %> --cluster',
  ];
  static override enableJsonFlag = true;
  static override args = {
    file: Args.string({ description: 'Configuration file to validate (default: the value of --config)' }),
  };
  static override flags = {
    host: Flags.boolean({
      description:
        'Also check this host: its interfaces, cluster key, serial line, programs and fence agents, the arbiter, and DNS names',
      default: false,
    }),
    cluster: Flags.boolean({
      description:
        'Also check that all nodes of the running cluster have the same scripts, systemd units, agents, users and mount points',
      default: false,
    }),
    node: Flags.string({
      description: "Name of this host's node in the configuration file (default: the host name)",
      dependsOn: ['host'],
    }),
  };

  async run(): Promise<CheckCommandResult> {
    const { args, flags } = await this.parse(Check);
    const file = args.file ?? flags.config;
    const { cluster, warnings } = readClusterFile(file);
    const paint = colorizerFor(process.stdout);
    const fileProblems = [
      ...warnings.map((it) => ({
        text: formatConfigProblem(file, it),
        isError: isErrorForCheck(it),
      })),
      ...checkWorldReadableSecrets(file, cluster).map(({ text, fix }) => ({ text: `${text}; ${fix}`, isError: false })),
    ];
    const result: CheckCommandResult = {
      file,
      digest: cluster.digest,
      warnings: fileProblems.map(({ text }) => text),
      platform: [],
      arbiter: [],
      disks: [],
      line: [],
      group: [],
      privileges: [],
      port: [],
      host: [],
      gate: [],
      networkFiles: [],
      macs: [],
      names: [],
      dnsServer: [],
      programs: [],
      commands: [],
      fencing: { findings: [], setups: [], traits: [] },
    };
    // Import the host checks only on demand, because loading them accounts for half the time of checking a short file.
    if (flags.host) {
      Object.assign(
        result,
        await (
          await import('../../host/host-check.js')
        ).checkHostAndFiles(file, cluster, findOwnNode(cluster, flags.node, flags['state-dir']).name),
      );
    }
    for (const pkg of cluster.packages) {
      const found = await checkRouteSyntax(pkg, 'any-host');
      result.programs.push(...found.filter(({ text }) => !result.programs.some((known) => known.text === text)));
    }
    if (flags.cluster) {
      const { status } = await this.withDaemon(flags['run-dir'], (control) => control.status());
      result.programs.push(...checkClusterPrerequisites(status));
    }
    for (const setup of result.fencing.setups) for (const line of fenceSetupText(setup, paint)) this.log(line);
    const fileErrors = fileProblems.filter(({ isError }) => isError);
    for (const it of fileProblems) if (!it.isError) this.log(`${paint.warn('warning')} ${it.text}`);
    for (const { text } of fileErrors) this.logToStderr(`baton: ${text}`);
    const findings = allHostFindings(result);
    for (const { severity, text, fix } of findings) {
      if (severity === 'warning') this.log(`${paint.warn('warning')} ${text}; ${fix}`);
      else if (severity === 'note') this.log(`note ${text}; ${fix}`);
      else this.logToStderr(`baton: ${text}; ${fix}`);
    }
    const errorCount = fileErrors.length + findings.filter(({ severity }) => severity === 'error').length;
    if (errorCount > 0) {
      process.exitCode = EXIT.usage;
    } else {
      const packages = cluster.packages.length;
      const size = [pluralize(cluster.nets.length, 'network'), pluralize(cluster.nodes.length, 'node')];
      if (packages > 0) size.push(pluralize(packages, 'package'));
      this.log(
        `${paint.good('valid')} ${file}: cluster ${cluster.name}, ${size.join(', ')}, digest ${cluster.digest.slice(0, 12)}`,
      );
    }
    return result;
  }
}
