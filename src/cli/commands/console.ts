import { Flags } from '@oclif/core';
import { readKeys } from '../../config/key.js';
import { readClusterFile } from '../../config/parse.js';
import { hostAndPort } from '../../config/web-page.js';
import { isLoopback, pageAddresses } from '../../console/address.js';
import { tokenOf } from '../../console/token.js';
import type { Right } from '../../console/wire.js';
import { BatonCommand, Failure } from '../command.js';

interface Access {
  token: string;
  urls: string[];
}

export default class Console extends BatonCommand {
  static override summary = 'print the address of the live page, with its token';
  static override description =
    'The tokens follow from the cluster key, so they work on every node, and end when the key is replaced. One only watches, and reads the metrics; with control: true a second one steers.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --token > /etc/prometheus/baton.token',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    token: Flags.boolean({ description: 'nothing but the token that watches, as Prometheus wants it', default: false }),
  };

  async run(): Promise<{ watch: Access; steer?: Access }> {
    const { flags } = await this.parse(Console);
    const { cluster } = readClusterFile(flags.config);
    const page = cluster.console;
    if (page === undefined)
      throw new Failure(
        `${flags.config} asks for no page\nadd this line, and run baton apply: console: { listen: '127.0.0.1:7780' }`,
      );
    const key = readKeys(cluster.key).at(-1)!;
    const accessOf = (right: Right): Access => {
      const token = tokenOf(key, cluster.name, right);
      return { token, urls: pageAddresses(cluster, page).map((address) => `${address}#${token}`) };
    };
    const watch = accessOf('watch');
    if (flags.token) {
      this.log(watch.token);
      return { watch };
    }
    const access = { watch, ...(page.control && { steer: accessOf('steer') }) };
    for (const [right, { urls }] of Object.entries(access)) for (const url of urls) this.log(`${right}  ${url}`);
    const { host, port } = hostAndPort(page.listen);
    if (isLoopback(page))
      this.log(`\nfrom another machine: ssh -L ${port}:${host === '::1' ? '[::1]' : host}:${port} NODE`);
    else if (page.cert === undefined)
      this.logToStderr('baton: whoever listens on the net can read the token; give console a cert and a key');
    return access;
  }
}
