/**
 * Runs docs/samples/patroni.yaml with Debian's Patroni, PostgreSQL and etcd, while a client keeps writing through the
 * virtual IP. `BATON_REPEAT=5 npx vitest run test/recipes/patroni` makes ten switchovers and five power losses.
 *
 * Proves: docs/recipes/patroni.md, docs/samples/patroni.yaml
 */

import { chmodSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, onTestFailed, vi } from 'vitest';
import { stringify } from 'yaml';
import { runOrThrow, type BackgroundProcess } from '../../drivers/namespaces/shell.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { repetitions } from '../repetitions.js';
import { CLIENT, ETCD, PATIENCE, readSample, reasonToSkip, SampleLab } from './sample-lab.js';

const SWITCHOVERS = repetitions(2);
const POWER_LOSSES = repetitions(1);
const ROUND_MS = 180_000;
const PROMOTION_S = 2;
const ADDRESS = '10.77.0.110';
const NODES: Record<string, string> = { alpha: '10.77.0.1', beta: '10.77.0.2' };
/**
 * Writes a row every 20 ms, and logs the time, the result and the server of each. A replica rejects it. The timeouts
 * cover a server that loses power during a query.
 */
const WRITER = `
import psycopg2, sys, time
log = open(sys.argv[1], 'w', buffering=1)
while True:
    try:
        connection = psycopg2.connect(host='${ADDRESS}', user='postgres', connect_timeout=2, tcp_user_timeout=2000, keepalives_idle=1, keepalives_interval=1)
        connection.autocommit = True
        cursor = connection.cursor()
        cursor.execute('SHOW baton.node')
        node = cursor.fetchone()[0]
        cursor.execute('CREATE TABLE IF NOT EXISTS writes (at timestamptz)')
        while True:
            cursor.execute('INSERT INTO writes VALUES (now())')
            print(time.time(), 'written', node, file=log)
            time.sleep(0.02)
    except psycopg2.errors.ReadOnlySqlTransaction: print(time.time(), 'read-only', node, file=log)
    except psycopg2.Error: pass
    time.sleep(0.02)`;
const reason = reasonToSkip('patroni', 'etcd', 'pg_ctlcluster');

function patroniConfig(node: string, folder: string): string {
  const version = Math.max(...readdirSync('/usr/lib/postgresql').map(Number));
  return stringify({
    scope: 'db',
    name: node,
    restapi: { listen: '0.0.0.0:8008', connect_address: `${NODES[node]}:8008` },
    etcd3: { hosts: '10.77.0.9:2379' },
    bootstrap: {
      // `ttl` and `retry_timeout` keep their defaults, or Patroni would demote itself after one slow request to etcd.
      dcs: { loop_wait: 1, postgresql: { use_pg_rewind: true, parameters: { wal_keep_size: '512MB' } } },
      initdb: ['no-sync'],
      pg_hba: ['host all all all trust', 'host replication all all trust'],
    },
    postgresql: {
      listen: '0.0.0.0:5432',
      connect_address: `${NODES[node]}:5432`,
      data_dir: `${folder}/${node}`,
      bin_dir: `/usr/lib/postgresql/${version}/bin`,
      pgpass: `${folder}/${node}.pgpass`,
      authentication: { superuser: { username: 'postgres' }, replication: { username: 'replicator', password: 'lab' } },
      basebackup: [{ checkpoint: 'fast' }, 'no-sync'],
      // With mmap, a killed server leaves nothing in /dev/shm.
      parameters: { 'baton.node': node, unix_socket_directories: '', dynamic_shared_memory_type: 'mmap', fsync: 'off' },
    },
    watchdog: { mode: 'off' },
  });
}

describe.skipIf(reason !== null)(`the Patroni recipe ${reason ?? ''}`, () => {
  const lab = new SampleLab();
  const patronis = new Map<string, BackgroundProcess>();
  let folder: string;
  let [leader, replica] = ['alpha', 'beta'];

  const attempts = (): { at: number; result: string; node: string }[] =>
    (existsSync(`${folder}/writes`) ? readFileSync(`${folder}/writes`, 'utf8').split('\n').slice(0, -1) : []).map(
      (line) => {
        const [at, result, node] = line.split(' ');
        return { at: Number(at), result: result!, node: node! };
      },
    );
  const writes = (): ReturnType<typeof attempts> => attempts().filter(({ result }) => result === 'written');
  /** Patroni calls a node the primary while its promotion is still ending, so that node may reject the first writes. */
  const attemptsOnReplica = (): ReturnType<typeof attempts> => {
    const accepted = writes();
    return attempts().filter(({ at, result, node }) => {
      if (result === 'written') return false;
      const next = accepted.find((write) => write.at > at);
      return next?.node !== node || next.at - at > PROMOTION_S;
    });
  };
  const query = (node: string, sql: string): Promise<string> =>
    lab.run('client', 'psql', `host=${NODES[node]} user=postgres connect_timeout=2`, '-XAtc', sql);

  function startPatroni(node: string): void {
    // A killed server leaves a System V segment behind, which ends with its IPC namespace.
    const asPostgres = ['unshare', '--ipc', 'setpriv', '--reuid=postgres', '--regid=postgres', '--init-groups'];
    patronis.set(node, lab.spawn(node, ...asPostgres, 'env', '-C', folder, `HOME=${folder}`, 'patroni', `${node}.yml`));
  }

  async function waitForWritesToLeader(): Promise<void> {
    await vi.waitFor(() => expect(writes().at(-1)?.node).toBe(leader), PATIENCE);
  }

  async function expectHealthyPair(): Promise<void> {
    await vi.waitFor(
      async () => expect(await query(leader, 'SELECT state FROM pg_stat_replication')).toBe('streaming\n'),
      PATIENCE,
    );
    await lab.waitUntilHealthy([leader, replica]);
    expect(await query(replica, 'SELECT pg_is_in_recovery()')).toBe('t\n');
    expect(lab.currentOwner(ADDRESS)).toBe(leader);
    expect(attemptsOnReplica()).toEqual([]);
    expect(lab.overlaps()).toEqual([]);
  }

  /** Checks that the address moved exactly once in each round, and prints the client's pauses. */
  async function runRounds(title: string, count: number, changeLeader: () => Promise<void>): Promise<void> {
    onTestFailed(() => patronis.forEach((patroni, node) => console.log(node, patroni.stderrTail)));
    const [firstWrite, since] = [writes().length - 1, lab.journal().length];
    const leaders: string[] = [];
    for (let round = 0; round < count; round++) {
      [leader, replica] = [replica, leader];
      leaders.push(leader);
      await changeLeader();
      await expectHealthyPair();
    }
    const starts = lab
      .journal()
      .slice(since)
      .filter(({ event, to }) => event === 'package' && to === 'running');
    expect(starts.map(({ node }) => node)).toEqual(leaders);
    const all = writes().slice(firstWrite);
    const pauses = all.flatMap(({ at, node }, i) =>
      i > 0 && node !== all[i - 1]!.node ? (at - all[i - 1]!.at).toFixed(1) : [],
    );
    console.log(`${count} ${title}: ${all.length} writes, with pauses of ${pauses.join(', ')} s`);
  }

  beforeAll(async () => {
    folder = createTempDirectory('patroni');
    chmodSync(folder, 0o755);
    for (const node of Object.keys(NODES)) writeFileSync(`${folder}/${node}.yml`, patroniConfig(node, folder));
    await runOrThrow('chown', ['-R', 'postgres:', folder]);
    await lab.buildFor(readSample('patroni.yaml'), {
      switches: ['lan'],
      nodes: { alpha: { eth0: 'lan' }, beta: { eth0: 'lan' } },
      clients: { client: CLIENT, etcd: ETCD },
      arbiter: 'etcd',
    });
    startPatroni(leader);
    await Promise.all([leader, replica].map((node) => lab.startDaemon(node)));
    lab.spawn('client', '/usr/bin/python3', '-c', WRITER, `${folder}/writes`);
    await waitForWritesToLeader();
    startPatroni(replica);
    await expectHealthyPair();
  }, ROUND_MS);
  afterAll(async () => {
    await lab.destroy();
    removeDirectory(folder);
  });

  it('the virtual IP stays on a primary whose Patroni answers slowly once', { timeout: ROUND_MS }, async () => {
    const since = lab.journal().length;
    const pid = patronis.get(leader)!.pid!;
    process.kill(pid, 'SIGSTOP');
    await sleep(2500);
    process.kill(pid, 'SIGCONT');
    await expectHealthyPair();
    const events = lab.journal().slice(since);
    const changes = events.filter(({ event }) => event === 'package');
    expect(changes, JSON.stringify(events)).toEqual([]);
    for (const patroni of patronis.values()) expect(patroni.stderrTail).not.toMatch(/BrokenPipe|ConnectionReset/);
  });

  it(
    `the virtual IP follows ${SWITCHOVERS} switchovers in a row, and never leads to a replica`,
    { tags: 'release', timeout: SWITCHOVERS * ROUND_MS },
    () =>
      runRounds('switchovers', SWITCHOVERS, async () => {
        const command = ['patronictl', '-c', `${folder}/${leader}.yml`, 'switchover', '--force', '--candidate', leader];
        await vi.waitFor(async () => expect(await lab.run('client', ...command)).toContain('Successfully'), PATIENCE);
        await waitForWritesToLeader();
      }),
  );

  it(
    `the virtual IP waits for Patroni's failover after each of ${POWER_LOSSES} power losses`,
    { tags: 'release', timeout: POWER_LOSSES * ROUND_MS },
    () =>
      runRounds('power losses', POWER_LOSSES, async () => {
        const powerOff = { fault: 'power-off', node: replica } as const;
        await lab.injectFault(powerOff);
        await waitForWritesToLeader();
        await lab.clearFault(powerOff);
        startPatroni(replica);
      }),
  );
});
