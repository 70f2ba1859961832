import { Flags } from '@oclif/core';
import { BatonCommand } from '../command.js';

export default class Daemon extends BatonCommand {
  static override summary = 'Run the daemon, batond, in the foreground';
  static override description =
    'On SIGTERM, batond hands its packages over to other nodes, returns the addresses of this node to their primary interfaces, restores the kernel settings and exits. On SIGHUP, it exits and leaves everything in place for the next start, which is how systemd restarts it.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --node alpha --config ./cluster.yaml --run-dir /tmp/run --state-dir /tmp/state',
    '<%= config.bin %> <%= command.id %> --shadow',
  ];
  static override flags = {
    node: Flags.string({ description: 'Name of this node in the configuration file (default: the host name)' }),
    shadow: Flags.boolean({
      description: 'Run in shadow mode: monitor and log what baton would do, without changing anything',
      default: false,
    }),
    'gate-only': Flags.boolean({
      description:
        'Install the nftables rules that block the virtual IPs (the gate), then exit. Used at boot, before the network is configured',
      default: false,
      exclusive: ['shadow'],
    }),
    'clean-up': Flags.boolean({
      description:
        'Delete the virtual IPs and the gate that a stopped batond has left, then exit. Used when baton is removed',
      exclusive: ['shadow', 'gate-only'],
    }),
  };

  async run(): Promise<void> {
    const { flags } = await this.parse(Daemon);
    if (flags['gate-only']) {
      const { createClosedGate: makeGate } = await import('../../daemon/startup/gate-only.js');
      this.log(await makeGate(flags.config, flags.node, flags['state-dir']));
      return;
    }
    if (flags['clean-up']) {
      const { cleanUpHost } = await import('../setup/removal.js');
      const paths = { config: flags.config, runDir: flags['run-dir'], stateDir: flags['state-dir'] };
      return cleanUpHost(paths, (line) => this.log(line));
    }
    // Import the daemon lazily, so that the other commands start without loading it.
    const { runDaemon } = await import('../../daemon/batond.js');
    const code = await runDaemon({
      config: flags.config,
      runDir: flags['run-dir'],
      stateDir: flags['state-dir'],
      ...(flags.node === undefined ? {} : { node: flags.node }),
      shadow: flags.shadow,
    });
    // Exit explicitly, so that a slow reader of the log output cannot keep the process alive.
    process.exit(code);
  }
}
