/** Cuts the power of the active node while readers and psql wait for it, and measures when each of them notices. */

import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { appendFileSync, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { monotonicMs } from '../../drivers/namespaces/prober.js';
import {
  addHostBehindFirewall,
  addressPackage,
  connectionsNetwork,
  Endpoint,
  runOn,
  VIRTUAL_IPS,
} from '../daemon/connections/site.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { waitUntil, type WaitOptions } from '../kit/wait.js';
import { advertIntervalSeconds, whyKeepalivedUnavailable, withKeepalived } from './keepalived.js';
import { activeLabs, destroyLab } from './outage.js';

export const READERS = 200;
export const WATCHED_MS = 8000;
/** The clients have been waiting for this long when the power fails. */
const BLOCKED_FOR_MS = 2000;
const NODES = ['alpha', 'beta', 'gamma'];
const POSTGRESQL = '/usr/lib/postgresql';
const AS_NOBODY = ['setpriv', '--reuid', 'nobody', '--regid', 'nogroup', '--clear-groups'];

interface WakeUpCase {
  program: 'baton' | 'keepalived';
  family: 4 | 6;
  hasFirewall: boolean;
}

export interface WakeUp extends WakeUpCase {
  /** The time from the takeover until each reader noticed, in ascending order. Those that never did are missing. */
  readersMs: number[];
  psqlMs: number | null;
}

const postgresProgram = (name: string): string => join(POSTGRESQL, readdirSync(POSTGRESQL).at(-1)!, 'bin', name);

export function whyWakeUpUnavailable(): string | null {
  const hasPostgres = existsSync(POSTGRESQL) && existsSync(postgresProgram('initdb'));
  return hasPostgres ? whyKeepalivedUnavailable() : 'PostgreSQL is not installed: apt-get install postgresql';
}

export const PATIENCE: WaitOptions = { withinMs: 30_000 };

function spawnOn(lab: NamespacesLab, host: string, command: string[]): ChildProcess {
  return spawn('ip', ['netns', 'exec', lab.namespaceOf(host), ...command], {
    stdio: ['ignore', 'ignore', 'pipe'],
    cwd: '/',
  });
}

async function startPostgres(lab: NamespacesLab, folder: string): Promise<ChildProcess> {
  execFileSync('chown', ['nobody', folder]);
  const initdb = [...AS_NOBODY, postgresProgram('initdb'), '--no-sync', '--auth=trust', '--username=bench', folder];
  await new Promise((resolve) => spawnOn(lab, 'alpha', initdb).on('close', resolve));
  appendFileSync(join(folder, 'pg_hba.conf'), 'host all all all trust\n');
  const options = ['-D', folder, '-h', '*', '-k', '', '-c', 'dynamic_shared_memory_type=mmap'];
  const server = spawnOn(lab, 'alpha', [...AS_NOBODY, postgresProgram('postgres'), ...options]);
  const isReady = `${postgresProgram('pg_isready')} -h 127.0.0.1 -U bench || true`;
  await waitUntil('PostgreSQL is ready', () => runOn(lab, 'alpha', isReady).includes('accepting'), PATIENCE);
  return server;
}

export async function measureWakeUp(which: WakeUpCase): Promise<WakeUp> {
  const address = VIRTUAL_IPS[which.family];
  const folder = createTempDirectory('bench-postgres');
  const lab = new NamespacesLab();
  let server: ChildProcess | undefined;
  activeLabs.add(lab);
  try {
    lab.watchOnly([]);
    await lab.build(connectionsNetwork(NODES, { web: addressPackage(NODES, [address]) }));
    if (which.hasFirewall) addHostBehindFirewall(lab);
    const measure = async (): Promise<WakeUp> => {
      server = await startPostgres(lab, folder);
      return cutPower(lab, which);
    };
    if (which.program === 'keepalived') {
      return await withKeepalived(lab, NODES, advertIntervalSeconds(1000), Object.values(VIRTUAL_IPS), measure);
    }
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    return await measure();
  } finally {
    server?.kill('SIGQUIT');
    await destroyLab(lab);
    removeDirectory(folder);
  }
}

async function cutPower(lab: NamespacesLab, which: WakeUpCase): Promise<WakeUp> {
  const address = VIRTUAL_IPS[which.family];
  const host = which.hasFirewall ? 'far' : 'client';
  const has = (node: string): boolean => runOn(lab, node, `ip -o address show to ${address}`) !== '';
  await waitUntil('only alpha has the address', () => NODES.filter(has).join() === 'alpha', PATIENCE);
  await Endpoint.serve(lab, 'alpha');
  const readers = await Endpoint.read(lab, host, address, READERS);
  const query = ['-X', '-h', address, '-U', 'bench', '-d', 'postgres', '-c', 'select pg_sleep(600)'];
  const psql = spawnOn(lab, host, [postgresProgram('psql'), ...query]);
  let psqlAt = null as number | null;
  psql.stderr!.once('data', () => (psqlAt = monotonicMs()));
  try {
    await sleep(BLOCKED_FOR_MS);
    if (psqlAt !== null || readers.endedAt.length > 0) throw new Error('a client failed before the power loss');
    const oldMac = runOn(lab, 'alpha', 'cat /sys/class/net/eth0/address').trim();
    const cutAt = lab.now();
    await lab.injectFault({ fault: 'power-off', node: 'alpha' });
    const takeover = () =>
      lab.announcements().find((it) => it.address === address && it.at >= cutAt && it.mac !== oldMac);
    await waitUntil('another node announces the address', () => takeover() !== undefined, PATIENCE);
    const takenAt = takeover()!.at + monotonicMs() - lab.now();
    const allNoticed = (): boolean => readers.endedAt.length === READERS && psqlAt !== null;
    await waitUntil('the clients notice', () => allNoticed() || monotonicMs() > takenAt + WATCHED_MS, PATIENCE);
    const readersMs = readers.endedAt.map((at) => at - takenAt);
    return { ...which, readersMs, psqlMs: psqlAt === null ? null : psqlAt - takenAt };
  } finally {
    psql.kill('SIGKILL');
    await readers.stop();
  }
}
