import { isIP } from 'node:net';
import { Flags } from '@oclif/core';
import { DEFAULT_CREDENTIALS_PATH, readCredentials } from '../../../config/tie-breaker-credentials.js';
import { serveUntilStopped } from '../../../daemon/tie-breaker/main.js';
import { TieBreakerStartError } from '../../../daemon/tie-breaker/server.js';
import { BatonCommand, CommandFailure, EXIT } from '../../command.js';

export default class ArbiterServe extends BatonCommand {
  static override summary = 'Run the tie-breaker in the foreground';
  static override description =
    'baton-tie-breaker.service runs this command. It needs no privileges, only the credentials that "baton join --tie-breaker" has written and a state directory for its record. It runs until it receives SIGTERM or SIGINT.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> --credentials ./tie-breaker.key --state-dir ./state',
    '<%= config.bin %> <%= command.id %> --listen 192.0.2.9',
  ];
  static override flags = {
    credentials: Flags.string({ description: 'Path of the credentials', default: DEFAULT_CREDENTIALS_PATH }),
    listen: Flags.string({ description: 'Local IP address to listen on (default: all IPv4 and IPv6 addresses)' }),
  };

  async run(): Promise<void> {
    const { flags } = await this.parse(ArbiterServe);
    const { listen } = flags;
    if (listen !== undefined && isIP(listen) === 0) {
      throw new CommandFailure(`--listen needs an IP address without a port, but got "${listen}"`, EXIT.usage);
    }
    const credentials = readCredentials(flags.credentials);
    await serveUntilStopped({ credentials, stateDir: flags['state-dir'], listen, log: (line) => this.log(line) }).catch(
      (error: unknown) => {
        throw error instanceof TieBreakerStartError ? new CommandFailure(error.message) : error;
      },
    );
  }
}
