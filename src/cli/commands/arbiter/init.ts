import { Flags } from '@oclif/core';
import { configuredArbiter } from '../../../base/model/arbiter.js';
import { readClusterKeys } from '../../../config/key.js';
import { readClusterFile } from '../../../config/parse.js';
import { JOIN_COMMAND } from '../../../config/tie-breaker-credentials.js';
import {
  configuredArbiterDisks,
  initializeConfiguredDisks,
  type DiskInitResult,
} from '../../../host/quorum/disk-readiness.js';
import { BatonCommand, EXIT, CommandFailure } from '../../command.js';

export default class ArbiterInit extends BatonCommand {
  static override summary = 'Initialize shared disks as the arbiter (tie-breaker)';
  static override description = [
    'Run this command on one node only, because all nodes share the disks. It initializes blank disks and creates missing files. On disks that already belong to this cluster, it adds slots for new nodes. Disks that hold other data are not changed.',
    'With --force, the disks are overwritten and become a new arbiter, which the cluster adds as a new voter. Everything that the old arbiter stored is lost.',
  ].join('\n\n');
  static override examples = ['<%= config.bin %> <%= command.id %>', '<%= config.bin %> <%= command.id %> --dry-run'];
  static override enableJsonFlag = true;
  static override flags = {
    force: Flags.boolean({ description: 'Overwrite the disks, destroying any data on them', default: false }),
    'dry-run': Flags.boolean({ description: 'Show what would be done, without doing it', default: false }),
  };

  async run(): Promise<DiskInitResult[]> {
    const { flags } = await this.parse(ArbiterInit);
    const { cluster } = readClusterFile(flags.config);
    const paths = configuredArbiterDisks(cluster);
    if (configuredArbiter(cluster)?.kind === 'baton') {
      throw new CommandFailure(
        `${flags.config} configures a tie-breaker, which needs no initialization. To set it up, run on its host: ${JOIN_COMMAND}`,
        EXIT.usage,
      );
    }
    if (paths.length === 0) {
      throw new CommandFailure(
        `${flags.config} does not configure a disk arbiter. Add: quorum: { arbiter: { disk: PATH } }`,
        EXIT.usage,
      );
    }
    const dryRun = flags['dry-run'];
    const prepared = initializeConfiguredDisks(cluster, readClusterKeys(cluster.key), { force: flags.force, dryRun });
    if (typeof prepared === 'string') throw new CommandFailure(prepared);
    const nodes = cluster.nodes.map(({ name }) => name).join(', ');
    for (const { path, did, bytes, storageId } of prepared) {
      if (did === 'kept') {
        this.log(`${path} is already the arbiter of cluster ${cluster.name}, and was not changed.`);
      } else if (did === 'extended') {
        this.log(`${path} ${dryRun ? 'would get' : 'now has'} slots for the nodes ${nodes}.`);
      } else if (dryRun) {
        this.log(`${path} would become the arbiter of cluster ${cluster.name}, using ${bytes} bytes.`);
      } else {
        this.log(
          `${path} is now the arbiter of cluster ${cluster.name}, using ${bytes} bytes (ID ${storageId.slice(0, 8)}).`,
        );
      }
    }
    return prepared;
  }
}
