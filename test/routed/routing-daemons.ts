/** Runs Debian's BIRD and FRR in a network namespace, with all of their files in one folder. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { BackgroundProcess, runOrThrow } from '../../drivers/namespaces/shell.js';
import { isProgramInPath } from '../../drivers/program.js';

export type RoutingDaemon = 'bird' | 'frr';

export function whyRoutingDaemonsUnavailable(): string | null {
  return ['bird', 'vtysh', 'etcd'].every((program) => isProgramInPath(program))
    ? null
    : 'it needs BIRD, FRR and etcd: apt-get install bird2 frr etcd-server';
}

export async function waitUntil(
  what: string,
  isTrue: () => boolean | Promise<boolean>,
  withinMs = 30_000,
): Promise<void> {
  const deadline = performance.now() + withinMs;
  while (!(await isTrue())) {
    if (performance.now() > deadline) throw new Error(`timed out after ${withinMs / 1000} s waiting until ${what}`);
    await sleep(50);
  }
}

/** Starts the daemon with this configuration text. It ends with its namespace. */
export async function startRoutingDaemon(
  daemon: RoutingDaemon,
  namespace: string,
  folder: string,
  config: string,
): Promise<void> {
  mkdirSync(folder, { recursive: true });
  const at = (name: string): string => join(folder, name);
  writeFileSync(at('config'), config);
  const start = async (socket: string, ...command: string[]): Promise<void> => {
    const started = new BackgroundProcess('ip', ['netns', 'exec', namespace, ...command]);
    await waitUntil(`${socket} exists`, () => {
      if (!started.isRunning) throw new Error(`${daemon} exited: ${started.stderrTail}`);
      return existsSync(at(socket));
    });
  };
  if (daemon === 'bird') return start('bird.ctl', 'bird', '-f', '-c', at('config'), '-s', at('bird.ctl'));
  await runOrThrow('chown', ['frr:frr', folder]);
  // A killed FRR daemon would leave a folder in /var/tmp, so each gets its own.
  const withOwnTmp = ['sh', '-c', 'mount -t tmpfs tmpfs /var/tmp && exec "$@"', 'sh'];
  const options = ['-f', '/dev/null', '-P', '0', '--vty_socket', folder, '-z', at('zserv.api')];
  for (const name of ['zebra', 'bgpd'])
    await start(`${name}.vty`, ...withOwnTmp, `/usr/lib/frr/${name}`, ...options, '-i', at(`${name}.pid`));
  await runOrThrow('ip', ['netns', 'exec', namespace, 'vtysh', '--vty_socket', folder, '-f', at('config')]);
}

/** Returns the number of established BGP sessions of a running daemon. */
export async function establishedSessions(daemon: RoutingDaemon, folder: string): Promise<number> {
  const text = await (daemon === 'bird'
    ? runOrThrow('birdc', ['-s', join(folder, 'bird.ctl'), 'show', 'protocols'])
    : runOrThrow('vtysh', ['--vty_socket', folder, '-c', 'show bgp neighbors']));
  return text.match(daemon === 'bird' ? /Established/g : /BGP state = Established/g)?.length ?? 0;
}
