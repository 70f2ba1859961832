import { Args, Flags } from '@oclif/core';
import { readClusterFile } from '../../config/parse.js';
import { showProblem } from '../../config/problem.js';
import { openSecrets } from '../../daemon/secrets.js';
import { checkCluster } from '../cluster-check.js';
import { BatonCommand, EXIT } from '../command.js';
import { findingsIn, type HostChecked } from '../../daemon/host-checked.js';
import { setupText } from '../output/fence-text.js';
import { paintFor } from '../output/paint.js';
import { plural } from '../output/words.js';

export interface Checked extends HostChecked {
  file: string;
  digest: string;
  warnings: string[];
}

export default class Check extends BatonCommand {
  static override summary = 'validate a cluster file, and it against this host';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> ./cluster.yaml',
    '<%= config.bin %> <%= command.id %> --host --node alpha',
    '<%= config.bin %> <%= command.id %> --cluster',
  ];
  static override enableJsonFlag = true;
  static override args = { file: Args.string({ description: 'cluster file (default: --config)' }) };
  static override flags = {
    host: Flags.boolean({
      description: "also against this host's NICs, key and serial line, the arbiter, programs, fence agents and DNS",
      default: false,
    }),
    cluster: Flags.boolean({
      description:
        'also ask the running cluster whether all nodes have the same scripts, units, agents, users and mount points',
      default: false,
    }),
    node: Flags.string({ description: "this host's node in the file (default: the host's name)", dependsOn: ['host'] }),
  };

  async run(): Promise<Checked> {
    const { args, flags } = await this.parse(Check);
    const file = args.file ?? flags.config;
    const { cluster, warnings } = readClusterFile(file);
    const paint = paintFor(process.stdout);
    const told = [
      ...warnings.map((it) => ({ text: showProblem(file, it), hasNoEffect: it.hasNoEffect === true })),
      ...openSecrets(file, cluster).map(({ text, fix }) => ({ text: `${text}; ${fix}`, hasNoEffect: false })),
    ];
    const result: Checked = {
      file,
      digest: cluster.digest,
      warnings: told.map(({ text }) => text),
      arbiter: [],
      disks: [],
      line: [],
      group: [],
      privileges: [],
      port: [],
      host: [],
      networkFiles: [],
      macs: [],
      names: [],
      programs: [],
      fencing: { findings: [], setups: [], traits: [] },
    };
    // Loaded when it is asked for: half of the time that a short file takes.
    if (flags.host)
      Object.assign(result, await (await import('../../daemon/host-check.js')).checkHost(cluster, flags.node));
    if (flags.cluster) {
      const { status } = await this.withDaemon(flags['run-dir'], (control) => control.status());
      result.programs.push(...checkCluster(status));
    }
    for (const setup of result.fencing.setups) for (const line of setupText(setup, paint)) this.log(line);
    const idle = told.filter(({ hasNoEffect }) => hasNoEffect);
    for (const it of told) if (!it.hasNoEffect) this.log(`${paint.warn('warning')} ${it.text}`);
    for (const { text } of idle) this.logToStderr(`baton: ${text}`);
    const findings = findingsIn(result);
    for (const { severity, text, fix } of findings) {
      if (severity === 'warning') this.log(`${paint.warn('warning')} ${text}; ${fix}`);
      else this.logToStderr(`baton: ${text}; ${fix}`);
    }
    const wrong = idle.length + findings.filter(({ severity }) => severity === 'error').length;
    if (wrong > 0) process.exitCode = EXIT.usage;
    else {
      const packages = cluster.packages.length;
      const size = [plural(cluster.nets.length, 'net'), plural(cluster.nodes.length, 'node')];
      if (packages > 0) size.push(plural(packages, 'package'));
      this.log(
        `${paint.good('valid')} ${file}: cluster ${cluster.name}, ${size.join(', ')}, digest ${cluster.digest.slice(0, 12)}`,
      );
    }
    return result;
  }
}
