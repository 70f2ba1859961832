import { Flags } from '@oclif/core';
import { splitHostAndPort } from '../../base/model/web-console.js';
import { listensOnLoopback, consoleUrls } from '../../companion/console/address.js';
import type { AccessLevel } from '../../companion/console/protocol.js';
import { deriveConsoleToken } from '../../companion/console/token.js';
import { readClusterKeys } from '../../config/key.js';
import { readClusterFile } from '../../config/parse.js';
import { BatonCommand, CommandFailure } from '../command.js';

interface Access {
  token: string;
  urls: string[];
}

export default class Console extends BatonCommand {
  static override summary = 'Print the URL of the web console, including its access token';
  static override description =
    'The read-only token allows viewing the console and reading the metrics. If the console is configured with "control: true", there is also an admin token, which allows commands. Both tokens are derived from the cluster key, so they work on every node and change when the key is rotated.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --token > /etc/prometheus/baton.token',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    token: Flags.boolean({ description: 'Print only the read-only token, for example for Prometheus', default: false }),
  };

  async run(): Promise<{ watch: Access; steer?: Access }> {
    const { flags } = await this.parse(Console);
    const { cluster } = readClusterFile(flags.config);
    const page = cluster.console;
    if (page === undefined) {
      throw new CommandFailure(
        `${flags.config} does not enable the web console\nAdd the following line to the file, then run "baton apply":\nconsole: { listen: '127.0.0.1:7780' }`,
      );
    }
    const key = readClusterKeys(cluster.key).at(-1)!;
    const accessFor = (right: AccessLevel): Access => {
      const token = deriveConsoleToken(key, cluster.name, right);
      return { token, urls: consoleUrls(cluster, page).map((address) => `${address}#${token}`) };
    };
    const watch = accessFor('watch');
    if (flags.token) {
      this.log(watch.token);
      return { watch };
    }
    const access = { watch, ...(page.control && { steer: accessFor('steer') }) };
    for (const [right, { urls }] of Object.entries(access)) {
      for (const url of urls) this.log(`${right === 'watch' ? 'read-only' : 'admin    '}  ${url}`);
    }
    const { host, port } = splitHostAndPort(page.listen);
    if (listensOnLoopback(page)) {
      this.logLines(
        `\nTo open the console from another machine, forward the port first: ssh -L ${port}:${host === '::1' ? '[::1]' : host}:${port} NODE`,
      );
    } else if (page.cert === undefined) {
      this.logToStderr(
        'baton: the console uses plain HTTP, so anyone who can capture network traffic can read the token. To use HTTPS, set console.cert and console.key.',
      );
    }
    return access;
  }
}
