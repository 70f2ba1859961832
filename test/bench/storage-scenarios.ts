/** Runs Debian's PostgreSQL on a shared disk while a client writes continuously. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseFault } from '../../drivers/scenario/fault.js';
import { listDirectoryOrEmpty } from '../../src/host/host-files.js';
import { whySharedDiskUnavailable, type SharedDiskFixture } from './shared-disk.js';
import { SITE_RESOURCE, type OutagePhases } from './web-site.js';

const POSTGRESQL = `/usr/lib/postgresql/${listDirectoryOrEmpty('/usr/lib/postgresql').at(-1)}/bin`;
const PSQL = [`${POSTGRESQL}/psql`, '-XAtq', '-v', 'ON_ERROR_STOP=1', '-h', SITE_RESOURCE.address, '-U', 'postgres'];

export const whyPostgresqlUnavailable = (): string | null =>
  whySharedDiskUnavailable({ [`${POSTGRESQL}/pg_ctl`]: 'postgresql' });

export const DATABASE_FAULTS = ['power off', 'moved', 'cut off'] as const;

/**
 * The client program, which inserts consecutive numbers and records each one that the server confirms. It abandons a
 * connection that stops responding.
 */
const writer = (confirmed: string): string => `
const [program, ...words] = ${JSON.stringify(PSQL)};
let n = 0;
(function connect() {
  const psql = require('child_process').spawn(program, words, { stdio: ['pipe', 'pipe', 'ignore'] });
  const patience = setTimeout(() => psql.kill('SIGKILL'), 300);
  const insert = () => psql.stdin.write('insert into numbers values (' + ++n + ') returning n;\\n');
  psql.stdin.on('error', () => {});
  psql.stdout.on('data', (row) => {
    require('fs').appendFileSync('${confirmed}', row);
    console.log(Number(process.hrtime.bigint()) / 1e6);
    patience.refresh();
    setTimeout(insert, 5);
  });
  psql.on('close', () => setTimeout(connect, 20));
  insert();
})();
setTimeout(process.exit, 1_800_000);`;

export interface DatabaseScenarioResult {
  outages: Record<string, OutagePhases[]>;
  confirmed: number;
  lost: number;
}

export async function runDatabaseScenario(
  disk: SharedDiskFixture,
  faults: readonly (typeof DATABASE_FAULTS)[number][],
  say: (line: string) => void = () => {},
): Promise<DatabaseScenarioResult> {
  const asOwner = `runuser -u postgres -- ${POSTGRESQL}`;
  const pgdata = `${disk.mountPoint}/main`;
  disk.write(
    'settings',
    `listen_addresses = '${SITE_RESOURCE.address}'\nunix_socket_directories = '${pgdata}'\nshared_buffers = 4MB\ndynamic_shared_memory_type = mmap\n`,
  );
  disk.format(`install -d -o postgres -g postgres -m 700 seed/main
    ${asOwner}/initdb --no-sync --no-locale --wal-segsize=1 -A trust seed/main
    echo 'create table numbers (n int)' | ${asOwner}/postgres --single -F -D seed/main
    echo 'host all all 10.77.0.0/24 trust' >> seed/main/pg_hba.conf
    cat settings >> seed/main/postgresql.conf`);
  disk.client = writer(join(disk.folder, 'confirmed'));
  const parameters = { pgctl: `${POSTGRESQL}/pg_ctl`, psql: PSQL[0], pgdata, socketdir: pgdata };
  await disk.startCluster({
    resources: [disk.filesystem(), SITE_RESOURCE, { ocf: { agent: 'ocf:heartbeat:pgsql', parameters } }],
  });
  const outages: Record<string, OutagePhases[]> = {};
  for (const [i, fault] of faults.entries()) {
    const [from, to] = i % 2 === 0 ? ['alpha', 'beta'] : ['beta', 'alpha'];
    const split = parseFault(`split ${from}|${to},gamma`);
    const inject = {
      'power off': () => disk.powerOff(from),
      moved: () => disk.move(to),
      'cut off': () => disk.lab.injectFault(split),
    };
    await sleep(500);
    (outages[fault] ??= []).push(await disk.measure(to, inject[fault]));
    say(`${fault}: ${i + 1} of ${faults.length}`);
    if (fault === 'cut off') await disk.lab.clearFault(split);
    if (fault !== 'moved' && i < faults.length - 1) await disk.boot(from);
  }
  const confirmed = readFileSync(join(disk.folder, 'confirmed'), 'utf8').trim().split('\n');
  const stored = new Set(
    (await text(disk.spawn('client', ...PSQL, '-c', 'select n from numbers').stdout!)).split('\n'),
  );
  // The package is stopped cleanly, because a killed server leaves its shared memory behind.
  await disk.lab.runCommand('gamma', ['package', 'halt', 'web']);
  return { outages, confirmed: confirmed.length, lost: confirmed.filter((n) => !stored.has(n)).length };
}
