/** Creates bonds and teams in a node's namespace, and checks whether this kernel supports them. */

import { runToolSync } from '../host-tool.js';
import type { LabUnavailableReason } from '../lab.js';
import type { Scenario } from '../scenario/scenario.js';
import { runIpBatch, runOrThrow } from './shell.js';

type Lags = Scenario['topology']['lags'][string];

/**
 * Tests whether the kernel can create this kind of link. The test runs in a temporary namespace, so its only possible
 * side effect is a loaded module.
 */
function supportsLinkKind(kind: string): boolean {
  return runToolSync('unshare', ['-n', 'ip', 'link', 'add', 'asked', 'type', kind]).code === 0;
}

/** Returns the reason why this topology's bonds and teams cannot be built on this host, or null if they can. */
export function lagUnavailableReason({ lags }: Scenario['topology']): LabUnavailableReason {
  const kinds = new Set(Object.values(lags).flatMap((own) => Object.values(own).map(({ kind }) => kind)));
  if (kinds.has('lacp')) {
    return 'the switches of the kernel lab do not speak LACP, so only the simulator runs this scenario';
  }
  if (kinds.has('bond') && !supportsLinkKind('bond')) return 'this kernel has no bonding driver';
  if (!kinds.has('team')) return null;
  if (!supportsLinkKind('team')) return 'this kernel has no team driver';
  const { code } = runToolSync('teamd', ['--version']);
  return typeof code === 'number' ? null : 'team interfaces need teamd. Run: apt-get install libteam-utils';
}

/** Creates the bonds and teams. Ports must be down to be enslaved, and the kernel sets them up again. */
export async function createLags(namespace: string, lags: Lags = {}): Promise<void> {
  for (const [lag, { kind, ports, primary }] of Object.entries(lags)) {
    if (kind === 'team') {
      await startTeam(namespace, lag, ports);
    } else {
      await runIpBatch(namespace, [
        `link add name ${lag} type bond mode active-backup miimon 100`,
        ...ports.map((port) => `link set ${port} down`),
        ...ports.map((port) => `link set ${port} master ${lag}`),
        ...(primary === undefined ? [] : [`link set ${lag} type bond primary ${primary}`]),
      ]);
    }
  }
}

/**
 * Starts teamd, which selects the active port because the kernel's team driver does not. teamd is killed when the
 * namespace is removed.
 */
async function startTeam(namespace: string, team: string, ports: readonly string[]): Promise<void> {
  const config = {
    device: team,
    runner: { name: 'activebackup' },
    link_watch: { name: 'ethtool' },
    ports: Object.fromEntries(ports.map((port) => [port, {}])),
  };
  const args = ['-d', '-t', team, '-p', `/run/teamd-${namespace}-${team}.pid`, '-c', JSON.stringify(config)];
  await runIpBatch(
    namespace,
    ports.map((port) => `link set ${port} down`),
  );
  await runOrThrow('ip', ['netns', 'exec', namespace, 'teamd', ...args]);
}
