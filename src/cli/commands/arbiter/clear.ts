import { Flags } from '@oclif/core';
import { arbiterOf } from '../../../config/arbiter.js';
import { readClusterFile } from '../../../config/parse.js';
import { clearArbiter, Uncleared, type Cleared } from '../../../daemon/arbiter-clearing.js';
import { BatonCommand, EXIT, Failure } from '../../command.js';
import { span } from '../../output/words.js';

export default class ArbiterClear extends BatonCommand {
  static override summary = 'let the arbiter forget a cluster that is gone';
  static override description =
    'Servers that were set up anew under an old name find the former cluster at their arbiter, and wait. This deletes its key from the etcd of the cluster file, or makes its disks blank (then: baton arbiter init). It refuses while a cluster may still use it: a disk is watched for some seconds, of an etcd the time of the last write tells. Also the last step when baton is removed from all hosts.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> --dry-run',
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --force',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    force: Flags.boolean({
      description: 'whoever may still use it: batond is stopped on all its nodes',
      default: false,
    }),
    'dry-run': Flags.boolean({ description: 'say what is there, and whether it would be cleared', default: false }),
  };

  async run(): Promise<Cleared> {
    const { flags } = await this.parse(ArbiterClear);
    const { cluster } = readClusterFile(flags.config);
    const arbiter = arbiterOf(cluster);
    if (arbiter === undefined) throw new Failure(`${flags.config}: quorum names no arbiter`, EXIT.usage);
    const cleared = await this.#clear(() =>
      clearArbiter(cluster, arbiter, {
        force: flags.force,
        dryRun: flags['dry-run'],
        watching: (path, forMs) => this.log(`watching ${path} for ${span(forMs)}: does anybody write to it?`),
      }),
    );
    for (const { place, nodes, writtenAt } of cleared.found) {
      const of = nodes.length === 0 ? 'something that is not of baton' : `the cluster of ${nodes.join(', ')}`;
      const when = writtenAt === null ? '' : `, last written at ${writtenAt}`;
      this.log(`${place} ${cleared.did === 'cleared' ? 'held' : 'holds'} ${of}${when}`);
    }
    if (cleared.found.length === 0) this.log(`the arbiter knows no cluster ${cluster.name}, nothing is to be done`);
    else if (flags['dry-run']) this.log('it would be cleared');
    else if (arbiter.kind === 'disk') this.log('cleared; for a new cluster do: baton arbiter init');
    else this.log(`cleared; a new cluster ${cluster.name} is formed as soon as all its nodes are there`);
    return cleared;
  }

  async #clear(act: () => Promise<Cleared>): Promise<Cleared> {
    try {
      return await act();
    } catch (error) {
      if (error instanceof Uncleared) throw new Failure(error.message);
      throw error;
    }
  }
}
