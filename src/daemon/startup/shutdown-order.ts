/**
 * Makes a system shutdown stop batond before the host's other services, so that they keep running while their
 * connections are drained.
 *
 * systemd stops units in the reverse of their start order, and batond must start early. A transient unit without a
 * process is therefore ordered after multi-user.target, and its stop command stops batond. It outlives restarts of batond.
 */
import { existsSync } from 'node:fs';
import { ownUnit } from '../../../drivers/keeper/systemd-unit.js';
import { runSystemdTool } from '../../../drivers/keeper/unit.js';

const UNIT = 'baton-shutdown-drain.service';

/** Creates the transient unit unless it exists. Throws an Error if systemd refuses or does not answer. */
export async function stopBeforeServicesAtShutdown(): Promise<void> {
  const daemon = ownUnit();
  if (daemon === '' || existsSync(`/run/systemd/transient/${UNIT}`)) return;
  // ignore-dependencies cancels batond's own ordering, so this unit keeps the network and the storage up in its place.
  const needed = await runSystemdTool('systemctl', 'show', '--property=After', '--value', '--', daemon);
  const properties = [
    'Description=Drain the connections of baton packages at shutdown',
    'DefaultDependencies=no',
    'Conflicts=shutdown.target',
    'Before=shutdown.target',
    `After=multi-user.target ${needed.trim()}`,
    'RemainAfterExit=yes',
    // Only a shutdown may stop this unit, and batond enforces its own time limit.
    'RefuseManualStop=yes',
    'IgnoreOnIsolate=yes',
    'TimeoutStopSec=infinity',
    `ExecStop=-/bin/systemctl stop --job-mode=ignore-dependencies ${daemon}`,
  ];
  const flags = properties.map((property) => `--property=${property}`);
  await runSystemdTool('systemd-run', '--quiet', '--no-block', '--collect', `--unit=${UNIT}`, ...flags, '/bin/true');
}
