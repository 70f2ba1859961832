import { Flags } from '@oclif/core';
import type { Cluster } from '../../config/cluster.js';
import type { HeartbeatPathStatus } from '../../core/status.js';
import { BatonCommand, EXIT } from '../command.js';
import { readConfigOrAskDaemon } from '../readable-config.js';
import { measureConnectivity } from '../../render/text/full-polling.js';
import { heartbeatPathTable } from '../../render/text/cluster-text.js';
import { linksText, connectivityMatrixText, type NetworkConnectivity } from '../../render/text/links-text.js';
import { nicsToJson, type NicJson } from '../output/status-document.js';
import { colorizerFor } from '../../render/text/colors.js';

export default class Links extends BatonCommand {
  static override summary = "Show details of this node's interfaces and heartbeat paths";
  static override description = `With --matrix, every interface in the cluster briefly sends poll frames, and the command shows which interfaces receive from which. If frames are lost, it names the likely cause (an interface, one direction of a link, a switch or a trunk) and exits with code ${EXIT.degraded}.`;
  static override examples = ['<%= config.bin %> <%= command.id %>', '<%= config.bin %> <%= command.id %> --matrix'];
  static override enableJsonFlag = true;
  static override flags = {
    matrix: Flags.boolean({ description: 'Test each network and show its connectivity matrix', default: false }),
  };

  async run(): Promise<{
    node: string;
    nics: NicJson[];
    paths: HeartbeatPathStatus[];
    matrix?: NetworkConnectivity[];
  }> {
    const { flags } = await this.parse(Links);
    const paint = colorizerFor(process.stdout);
    return this.withDaemon(flags['run-dir'], async (control) => {
      if (!flags.matrix) {
        const daemon = await control.status();
        for (const line of linksText(daemon, paint)) this.log(line);
        const { paths } = daemon.status;
        if (paths.length > 0)
          for (const line of ['', ...heartbeatPathTable(paths, daemon.status.alarms, paint)]) this.log(line);
        return { node: daemon.status.node, nics: nicsToJson(daemon, Date.now()), paths };
      }
      const cluster = await this.clusterFile(flags.config, flags['run-dir']);
      const { daemon, matrices: matrix } = await measureConnectivity(control, cluster);
      for (const [i, one] of matrix.entries()) {
        if (i > 0) this.log('');
        for (const line of connectivityMatrixText(one, paint)) this.log(line);
      }
      if (matrix.some(({ suspicions }) => suspicions.length > 0)) process.exitCode = EXIT.degraded;
      return { node: daemon.status.node, nics: nicsToJson(daemon, Date.now()), paths: daemon.status.paths, matrix };
    });
  }

  /**
   * Reads the configuration, or returns null if it cannot. The configuration is needed only to list NICs from which no
   * frame has arrived yet.
   */
  private async clusterFile(path: string, runDir: string): Promise<Cluster | null> {
    try {
      return (await readConfigOrAskDaemon(path, runDir)).cluster;
    } catch {
      return null;
    }
  }
}
