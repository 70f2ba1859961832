import { Flags } from '@oclif/core';
import { configuredArbiter } from '../../../base/model/arbiter.js';
import { readClusterFile } from '../../../config/parse.js';
import { clearArbiter, ArbiterNotClearedError, type ClearArbiterResult } from '../../../daemon/arbiter-clearing.js';
import { formatTimeSpan } from '../../../render/text/words.js';
import { BatonCommand, EXIT, CommandFailure } from '../../command.js';

export default class ArbiterClear extends BatonCommand {
  static override summary = "Erase the arbiter's record of a cluster that no longer exists";
  static override description = [
    'If you reinstall the servers and reuse the cluster name, the new nodes find the old cluster on the arbiter and wait for it. This command deletes the record from the tie-breaker or from etcd, or erases the arbiter disks. After erasing disks, run "baton arbiter init". It is also the last step when you remove baton from all hosts.',
    'The command is refused if a cluster may still be using the arbiter. To find out, it watches a disk for writes for several seconds, or checks the time of the last write to the tie-breaker or etcd.',
  ].join('\n\n');
  static override examples = [
    '<%= config.bin %> <%= command.id %> --dry-run',
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --force',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    force: Flags.boolean({
      description: 'Erase the record even if it may be in use. Stop batond on all nodes first',
      default: false,
    }),
    'dry-run': Flags.boolean({
      description: 'Show what the arbiter holds and whether it would be erased',
      default: false,
    }),
  };

  async run(): Promise<ClearArbiterResult> {
    const { flags } = await this.parse(ArbiterClear);
    const { cluster } = readClusterFile(flags.config);
    const arbiter = configuredArbiter(cluster);
    if (arbiter === undefined) {
      throw new CommandFailure(
        `${flags.config} does not configure an arbiter under "quorum", so there is nothing to clear`,
        EXIT.usage,
      );
    }
    const cleared = await this.#clear(() =>
      clearArbiter(cluster, arbiter, {
        force: flags.force,
        dryRun: flags['dry-run'],
        watching: (path, forMs) =>
          this.log(`Watching ${path} for ${formatTimeSpan(forMs)} to see whether any node still writes to it.`),
      }),
    );
    for (const { place, nodes, writtenAt } of cleared.found) {
      const unknown =
        arbiter.kind === 'baton'
          ? 'a record that was written with another cluster key'
          : 'data that baton did not write';
      const of = nodes.length === 0 ? unknown : `the record of a cluster with the nodes ${nodes.join(', ')}`;
      const when = writtenAt === null ? '' : `, last written at ${writtenAt}`;
      this.log(`${place} ${cleared.did === 'cleared' ? 'held' : 'holds'} ${of}${when}`);
    }
    if (cleared.found.length === 0) {
      this.log(`The arbiter has no record of cluster ${cluster.name}, so there is nothing to clear.`);
    } else if (flags['dry-run']) {
      this.log('The arbiter would be cleared.');
    } else if (arbiter.kind === 'disk') {
      this.log('The arbiter was cleared. To use it for a new cluster, run: baton arbiter init');
    } else if (arbiter.kind === 'baton') {
      this.log(
        'The arbiter was cleared. As soon as all nodes are online, they add it as a new voter or form a new cluster.',
      );
    } else {
      this.log(`The arbiter was cleared. A new cluster ${cluster.name} will form as soon as all its nodes are online.`);
    }
    return cleared;
  }

  async #clear(act: () => Promise<ClearArbiterResult>): Promise<ClearArbiterResult> {
    try {
      return await act();
    } catch (error) {
      if (error instanceof ArbiterNotClearedError) throw new CommandFailure(error.message);
      throw error;
    }
  }
}
