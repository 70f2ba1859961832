import { Flags } from '@oclif/core';
import { readClusterKeys } from '../../../config/key.js';
import { deriveTransportKey, serializeCredentials } from '../../../config/tie-breaker-credentials.js';
import { BatonCommand } from '../../command.js';
import { configWithTieBreaker } from '../../setup/tie-breaker-config.js';

export default class ArbiterCredentials extends BatonCommand {
  static override summary = 'Print the credentials that a tie-breaker needs';
  static override description = [
    '"baton join --tie-breaker" runs this command on a node over SSH. Run it yourself if the tie-breaker cannot log in to a node, and pass its output to "baton join - --tie-breaker" there. The command changes nothing.',
    'The credentials contain the name of the cluster, the address of the tie-breaker and a key that is derived from the cluster key. They do not reveal the cluster key, but keep them secret, because whoever has them can act as the tie-breaker.',
  ].join('\n\n');
  static override examples = [
    '<%= config.bin %> <%= command.id %> --address 192.0.2.9 | ssh root@192.0.2.9 baton join - --tie-breaker',
  ];
  static override flags = {
    address: Flags.string({
      description: 'HOST[:PORT] at which the nodes reach the tie-breaker (default: the configured address)',
    }),
    'default-address': Flags.string({
      description: 'Address to use if the configuration file does not name a tie-breaker',
      exclusive: ['address'],
    }),
  };

  async run(): Promise<void> {
    const { flags } = await this.parse(ArbiterCredentials);
    const { address, cluster } = configWithTieBreaker(flags.config, flags.address, flags['default-address']);
    const keys = readClusterKeys(cluster.key).map((key) => deriveTransportKey(key).toString('hex'));
    this.log(serializeCredentials({ cluster: cluster.name, ...address, keys }).trimEnd());
  }
}
