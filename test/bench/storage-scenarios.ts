/** Debian's PostgreSQL on a shared disk, under a client that writes all the time. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { namesIn } from '../../src/daemon/host-files.js';
import { parseFault } from '../../src/drill/fault.js';
import { storageRefusal, type SharedDisk } from './shared-disk.js';
import { SITE, type Parts } from './web-site.js';

const POSTGRESQL = `/usr/lib/postgresql/${namesIn('/usr/lib/postgresql').at(-1)}/bin`;
const PSQL = [`${POSTGRESQL}/psql`, '-XAtq', '-v', 'ON_ERROR_STOP=1', '-h', SITE.address, '-U', 'postgres'];

export const noPostgresql = (): string | null => storageRefusal({ [`${POSTGRESQL}/pg_ctl`]: 'postgresql' });

export const BLOWS = ['power off', 'moved', 'cut off'] as const;

/** Inserts one number after the other, and notes each that the server has confirmed. A silent connection is given up. */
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

export interface DatabaseStory {
  outages: Record<string, Parts[]>;
  confirmed: number;
  lost: number;
}

export async function databaseStory(
  disk: SharedDisk,
  blows: readonly (typeof BLOWS)[number][],
  say: (line: string) => void = () => {},
): Promise<DatabaseStory> {
  const asOwner = `runuser -u postgres -- ${POSTGRESQL}`;
  const pgdata = `${disk.mountPoint}/main`;
  disk.write(
    'settings',
    `listen_addresses = '${SITE.address}'\nunix_socket_directories = '${pgdata}'\nshared_buffers = 4MB\ndynamic_shared_memory_type = mmap\n`,
  );
  disk.format(`install -d -o postgres -g postgres -m 700 seed/main
    ${asOwner}/initdb --no-sync --no-locale --wal-segsize=1 -A trust seed/main
    echo 'create table numbers (n int)' | ${asOwner}/postgres --single -F -D seed/main
    echo 'host all all 10.77.0.0/24 trust' >> seed/main/pg_hba.conf
    cat settings >> seed/main/postgresql.conf`);
  disk.client = writer(join(disk.folder, 'confirmed'));
  const parameters = { pgctl: `${POSTGRESQL}/pg_ctl`, psql: PSQL[0], pgdata, socketdir: pgdata };
  await disk.raise({ resources: [disk.filesystem(), SITE, { ocf: { agent: 'ocf:heartbeat:pgsql', parameters } }] });
  const outages: Record<string, Parts[]> = {};
  for (const [i, blow] of blows.entries()) {
    const [from, to] = i % 2 === 0 ? ['alpha', 'beta'] : ['beta', 'alpha'];
    const split = parseFault(`split ${from}|${to},gamma`);
    const deal = {
      'power off': () => disk.powerOff(from),
      moved: () => disk.move(to),
      'cut off': () => disk.lab.inflict(split),
    };
    await sleep(500);
    (outages[blow] ??= []).push(await disk.measure(to, deal[blow]));
    say(`${blow}: ${i + 1} of ${blows.length}`);
    if (blow === 'cut off') await disk.lab.heal(split);
    if (blow !== 'moved' && i < blows.length - 1) await disk.boot(from);
  }
  const confirmed = readFileSync(join(disk.folder, 'confirmed'), 'utf8').trim().split('\n');
  const stored = new Set(
    (await text(disk.spawn('client', ...PSQL, '-c', 'select n from numbers').stdout!)).split('\n'),
  );
  // A server that is killed leaves its shared memory behind.
  await disk.lab.operate('gamma', ['package', 'halt', 'web']);
  return { outages, confirmed: confirmed.length, lost: confirmed.filter((n) => !stored.has(n)).length };
}
