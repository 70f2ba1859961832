/** Runs Debian's BIRD and FRR in a network namespace, with all of their files in one folder. */

import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BackgroundProcess, runOrThrow } from '../../drivers/namespaces/shell.js';
import { isProgramInPath } from '../../drivers/program.js';
import { waitUntil, type WaitOptions } from '../kit/wait.js';

export type RoutingDaemon = 'bird' | 'frr';

export function whyRoutingDaemonsUnavailable(): string | null {
  return ['bird', 'vtysh', 'etcd'].every((program) => isProgramInPath(program))
    ? null
    : 'it needs BIRD, FRR and etcd: apt-get install bird2 frr etcd-server';
}

export const PATIENCE: WaitOptions = { withinMs: 30_000 };

/** Returns the words that run a program of this host, or that of the Debian release whose files are under `root`. */
function programIn(root: string | undefined, path: string): string[] {
  if (root === undefined) return [path];
  const libraries = join(
    root,
    'usr/lib',
    readdirSync(join(root, 'usr/lib')).find((it) => it.endsWith('-linux-gnu'))!,
  );
  const loader = readdirSync(libraries).find((it) => it.startsWith('ld-linux'))!;
  return [join(libraries, loader), '--library-path', `${libraries}:${libraries}/frr`, join(root, path)];
}

/** Starts the daemon with this configuration text. It ends with its namespace. */
export async function startRoutingDaemon(
  daemon: RoutingDaemon,
  namespace: string,
  folder: string,
  config: string,
  root?: string,
): Promise<void> {
  mkdirSync(folder, { recursive: true });
  const at = (name: string): string => join(folder, name);
  writeFileSync(at('config'), config);
  const start = async (socket: string, ...command: string[]): Promise<void> => {
    const started = new BackgroundProcess('ip', ['netns', 'exec', namespace, ...command]);
    await waitUntil(
      `${socket} exists`,
      () => {
        if (!started.isRunning) throw new Error(`${daemon} exited: ${started.stderrTail}`);
        return existsSync(at(socket));
      },
      PATIENCE,
    );
  };
  if (daemon === 'bird') {
    return start('bird.ctl', ...programIn(root, '/usr/sbin/bird'), '-f', '-c', at('config'), '-s', at('bird.ctl'));
  }
  await runOrThrow('chown', ['frr:frr', folder]);
  // A killed FRR daemon would leave files in these folders, so each gets its own.
  const withOwnTmp = [
    'sh',
    '-c',
    'for at in /var/tmp /var/lib /run; do mount -nt tmpfs tmpfs $at || exit; done; exec "$@"',
    'sh',
  ];
  const options = ['-f', '/dev/null', '-P', '0', '--vty_socket', folder, '-z', at('zserv.api')];
  for (const name of ['zebra', 'bgpd']) {
    await start(
      `${name}.vty`,
      ...withOwnTmp,
      ...programIn(root, `/usr/lib/frr/${name}`),
      ...options,
      '-i',
      at(`${name}.pid`),
    );
  }
  await runOrThrow('ip', [
    'netns',
    'exec',
    namespace,
    ...programIn(root, '/usr/bin/vtysh'),
    '--vty_socket',
    folder,
    '-f',
    at('config'),
  ]);
}

/** Returns the words that begin a query of the daemon whose files are in `folder`. */
export function routingClient(daemon: RoutingDaemon, folder: string, root?: string): string[] {
  return daemon === 'bird'
    ? [...programIn(root, '/usr/sbin/birdc'), '-s', join(folder, 'bird.ctl')]
    : [...programIn(root, '/usr/bin/vtysh'), '--vty_socket', folder];
}

/** Returns the number of established BGP sessions of a running daemon. */
export async function establishedSessions(daemon: RoutingDaemon, folder: string, root?: string): Promise<number> {
  const [program, ...args] = routingClient(daemon, folder, root);
  const query = daemon === 'bird' ? ['show', 'protocols'] : ['-c', 'show bgp neighbors'];
  const text = await runOrThrow(program!, [...args, ...query]);
  return text.match(daemon === 'bird' ? /Established/g : /BGP state = Established/g)?.length ?? 0;
}
