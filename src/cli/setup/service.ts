/** Starts the service of a host that joins a cluster. */

import { runToolSync } from '../../../drivers/host-tool.js';
import { CommandFailure } from '../command.js';

/** Enables the systemd unit and starts or restarts it. Throws `CommandFailure` if systemd fails. */
export function enableService(unit: string, start: 'start' | 'restart'): void {
  for (const verb of ['enable', start]) {
    const { failure, stderr } = runToolSync('systemctl', [verb, unit], { timeoutMs: 60_000 });
    if (failure !== null) {
      throw new CommandFailure(
        `systemctl ${verb} ${unit} failed: ${stderr.trim() || `systemctl ${failure}`}\nIf baton was not installed from a package, copy docs/${unit} to /etc/systemd/system. Then run this command again.`,
      );
    }
  }
}
