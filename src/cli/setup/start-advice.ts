/** Says how to start batond. While keepalived moves addresses, `baton cutover` must start it. */

import { statSync } from 'node:fs';
import { isContainerWithoutSystemd } from '../../host/container.js';
import { listKeepalivedProcesses, runsVrrp } from '../../host/keepalived-processes.js';

export const CUTOVER_ADVICE =
  'keepalived is running, so do not start batond yourself. Once its configuration is imported, run "baton cutover" on its backup and then on its master.';

export const isKeepalivedRunning = (): boolean => listKeepalivedProcesses().some(runsVrrp);

/** Returns how to start batond if the usual systemctl command is wrong on this host, and otherwise null. */
export function unusualStartAdvice(): string | null {
  if (isKeepalivedRunning()) return CUTOVER_ADVICE;
  if (!isContainerWithoutSystemd()) return null;
  return 'To start batond, start a container with the command "baton daemon". If one is running, run this command inside it.';
}

/** A user who may not look into the file's folder cannot tell that it is missing. */
function isKnownToBeMissing(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) === undefined;
  } catch {
    return false;
  }
}

/** Returns the first steps if baton has not been set up on this host, and otherwise null. */
export async function adviseOnSetup(config: string, stateDir: string): Promise<string | null> {
  if (!isKnownToBeMissing(config)) return null;
  // batond can start from its stored configuration.
  const { holdsClusterState } = await import('../../daemon/revisions/stored-config.js');
  if (await holdsClusterState(stateDir)) return null;
  return [
    'To create a cluster, run: baton init ADDRESS',
    'To add this host to a cluster, run: baton join HOST',
    ...(isKeepalivedRunning() ? ['To migrate from keepalived, run: baton import --help'] : []),
    'If the file is elsewhere, give its path with --config or BATON_CONFIG.',
  ].join('\n');
}

/** Returns the steps that remain when every node has the configuration file. */
export function startClusterAdvice(hasKeepalived: boolean): string[] {
  if (!hasKeepalived) {
    return ['Next, run on each node: baton check --host; baton doctor; systemctl enable --now batond'];
  }
  return [
    'keepalived is running, so do not start batond yourself.',
    'Next, run on each node: baton doctor; baton cutover --dry-run',
    'Then run "baton cutover" on keepalived\'s backup, and after that on its master.',
  ];
}
