/**
 * Follows the MariaDB recipe on three Debian servers, and injects faults while clients write. Each test begins with a
 * primary and a ready replica. `BATON_REPEAT` multiplies the number of random histories.
 *
 * Proves: docs/recipes/mariadb.md, docs/samples/mariadb.yaml, docs/samples/mariadb/baton-mariadb
 * Proves: docs/samples/mariadb/90-baton.cnf, docs/samples/mariadb/batond.conf
 */

import { afterAll, afterEach, beforeAll, describe, expect, onTestFailed, test } from 'vitest';
import type { DebianMachine } from '../../deb/machine.js';
import { waitUntil } from '../../kit/wait.js';
import { repetitions } from '../../repetitions.js';
import { SEED } from '../../seed.js';
import { whyDatabaseSiteUnavailable } from '../database-site.js';
import { MariadbPair, SCRIPT, type Fault } from './pair.js';
import { playRandomHistory } from './random-history.js';

const LONG = 600_000;
const RELEASE = { tags: 'release' };
/** The advice of the status while the primary is offline and the replica is locked. */
const ADVICE = /First try to bring \w+ back online\..*its MariaDB may lack acknowledged writes.*no longer applies/;
const SEEDS = Array.from({ length: repetitions(30) }, (_, i) => SEED + i);
const reason = whyDatabaseSiteUnavailable();

describe.skipIf(reason !== null)(`the MariaDB recipe ${reason ?? ''}`, { timeout: LONG }, () => {
  let pair: MariadbPair;

  /** Starts the clients, and returns the primary and the replica. */
  async function begin(): Promise<[DebianMachine, DebianMachine]> {
    await pair.startClients();
    await pair.restoreReplica();
    return [pair.primary, pair.peerOf(pair.primary)];
  }

  /** Repairs every fault, and expects the service to return with every write. Returns whether a server was rebuilt. */
  async function expectRecovery(): Promise<boolean> {
    await pair.repairAll();
    await pair.waitForWrites();
    expect(await pair.lostWrites()).toEqual([]);
    const wasRebuilt = await pair.restoreReplica();
    await pair.clients.stop();
    await expect.poll(() => pair.lostWrites(pair.peerOf(pair.primary)), { timeout: 60_000 }).toEqual([]);
    return wasRebuilt;
  }

  const waitForOutput = (server: DebianMachine, line: string, pattern: RegExp): Promise<void> =>
    waitUntil(`${line} prints ${pattern}`, async () => pattern.test((await server.tryAsync(line)).text), {
      everyMs: 300,
    });
  const waitForSession = (server: DebianMachine, state: RegExp): Promise<void> =>
    waitForOutput(server, 'mariadb -e "SHOW PROCESSLIST"', state);

  /** Lets the primary acknowledge writes that the replica lacks, and then cuts its power. */
  async function losePrimaryWhileAlone(primary: DebianMachine): Promise<Fault> {
    await pair.inject('block-replication', primary);
    await pair.waitForWrites(primary);
    return pair.inject('power-off', primary);
  }

  /** Leaves a write waiting on a primary that can neither reach its replica nor lock it. It resolves to the result. */
  async function startWaitingWrite(
    primary: DebianMachine,
    name: string,
  ): Promise<{ result: Promise<{ ok: boolean }> }> {
    await pair.clients.stop();
    await pair.inject('isolate', primary);
    const result = primary.tryAsync(`mariadb -e "INSERT INTO app.writes VALUES ('${name}')"`);
    await waitForSession(primary, /Waiting for semi-sync ACK/);
    return { result };
  }

  beforeAll(async () => {
    pair = new MariadbPair();
    await pair.setUp();
  }, LONG);
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') console.log(pair.logs('mariadb'));
    await pair.clients.stop();
    await pair.repairAll();
  }, LONG);
  afterAll(() => pair.remove());

  test('the failover of the page loses nothing, and a replica that has missed writes is not promoted', async () => {
    const [alpha, beta] = await begin();
    await pair.followFailover();
    await expectRecovery();

    await pair.startClients();
    await losePrimaryWhileAlone(beta);
    await waitForOutput(alpha, 'baton status', ADVICE);
    expect(await pair.lostWrites(alpha)).not.toEqual([]);
    expect(await pair.sql(alpha, 'SELECT @@read_only')).toMatch(/^(?:1|ON)$/);
    await expectRecovery();
    expect(pair.primary).toBe(beta);
  });

  test('a lagging replica applies what it has received before it is promoted', RELEASE, async () => {
    const [primary, replica] = await begin();
    const lag = await pair.inject('lag', replica);
    await waitForSession(replica, /Waiting for table metadata lock/);
    await pair.waitForWrites(primary);
    await pair.inject('power-off', primary);
    await waitForSession(replica, /MASTER_GTID_WAIT/);
    expect(await pair.lostWrites(replica)).not.toEqual([]);
    await pair.repair(lag);
    await pair.waitForWrites(replica);
    await expectRecovery();
  });

  test('a replica that has discarded its relay log is not promoted', RELEASE, async () => {
    const [primary, replica] = await begin();
    await pair.sql(replica, 'STOP SLAVE SQL_THREAD');
    await pair.waitForWrites(primary);
    await pair.inject('power-off', primary);
    await pair.sql(replica, 'STOP SLAVE; START SLAVE');
    await waitForOutput(replica, 'baton status', /is DOWN[^]*This server has not caught up/);
    expect(await pair.lostWrites(replica)).not.toEqual([]);
    await expectRecovery();
    expect(pair.primary).toBe(primary);
  });

  test('a replica whose saved position names a missing relay log replicates again', RELEASE, async () => {
    const [, replica] = await begin();
    await replica.runAsync('systemctl stop mariadb');
    await replica.runAsync("sed -i 's/relay\\.[0-9]*$/relay.999999/' /var/lib/mysql/relay-log.info");
    expect(await replica.runAsync('cat /var/lib/mysql/relay-log.info')).toContain('relay.999999');
    await replica.runAsync('systemctl start mariadb');
    expect(await expectRecovery()).toBe(false);
  });

  test('a clean shutdown does not acknowledge a waiting write', RELEASE, async () => {
    const [primary, replica] = await begin();
    const { result } = await startWaitingWrite(primary, 'shutdown');
    await pair.inject('shutdown', primary);
    expect(await result).toMatchObject({ ok: false });
    await pair.startClients();
    expect(pair.primary).toBe(replica);
    expect((await primary.tryAsync('systemctl is-active mariadb')).text).toBe('inactive');
    // MariaDB commits the write while it shuts down.
    expect(await expectRecovery()).toBe(true);
  });

  test('a primary that crashes while DDL waits behind another write starts again', RELEASE, async () => {
    const [primary, replica] = await begin();
    // The DDL reaches the binary log only if exactly one write waits before it.
    await pair.clients.stop();
    await pair.inject('shutdown', replica);
    await waitForOutput(replica, 'systemctl is-active mariadb', /^inactive/);
    const { result } = await startWaitingWrite(primary, 'before-ddl');
    const ddl = primary.tryAsync('mariadb -e "CREATE TABLE app.waiting (id int)"');
    await waitForSession(primary, /Writing to binlog/);
    await pair.inject('crash', primary);
    expect(await Promise.all([result, ddl])).toMatchObject([{ ok: false }, { ok: false }]);
    await waitForOutput(primary, 'journalctl --unit mariadb', /Cannot truncate the binary log/);
    await pair.repairAll();
    await pair.startClients('ddl');
    await pair.waitForWrites(primary, 'ddl');
    await expectRecovery();
    expect(await primary.runAsync('ls /etc/mysql/mariadb.conf.d')).not.toContain('recovery');
  });

  test('KILL QUERY makes MariaDB acknowledge a write that the replica lacks, as the page warns', RELEASE, async () => {
    const [primary, replica] = await begin();
    const { result } = await startWaitingWrite(primary, 'killed');
    const id = await pair.sql(
      primary,
      "SELECT id FROM information_schema.processlist WHERE state LIKE '%semi-sync ACK%'",
    );
    await pair.sql(primary, `KILL QUERY ${id}`);
    expect(await result).toMatchObject({ ok: true });
    await pair.startClients();
    expect(await pair.sql(replica, "SELECT COUNT(*) FROM app.writes WHERE name = 'killed'")).toBe('0');
    await expectRecovery();
  });

  test("the script replaces an operator's lock, and restores its own", RELEASE, async () => {
    const [primary, replica] = await begin();
    await primary.runAsync(`baton node lock ${replica.name} --owner ann --for 1h`);
    await pair.inject('block-replication', replica);
    await waitForOutput(primary, 'baton status', /its MariaDB may lack acknowledged writes/);
    await primary.runAsync(`baton node unlock ${replica.name}`);
    await waitForOutput(primary, 'baton status', /its MariaDB may lack acknowledged writes/);
    await pair.waitForWrites(primary);
    expect(await expectRecovery()).toBe(false);
  });

  test.for(SEEDS)('random history %i loses no acknowledged write', RELEASE, async (seed) => {
    const played: string[] = [];
    const before = pair.clients.acknowledged.length;
    onTestFailed(() => console.log(played.join(', ')));
    await playRandomHistory(pair, seed, played);
    const wasRebuilt = await expectRecovery();
    const count = pair.clients.acknowledged.length - before;
    console.log(`history ${seed}: ${count} writes${wasRebuilt ? ', one rebuild' : ''}: ${played.join(', ')}`);
  });

  test('accept-loss promotes a stale replica, and the former primary then needs a rebuild', RELEASE, async () => {
    const [primary, replica] = await begin();
    await losePrimaryWhileAlone(primary);
    await waitForOutput(replica, 'baton status', ADVICE);
    await replica.runAsync(`${SCRIPT} accept-loss`);
    await pair.waitForWrites(replica);
    expect(await pair.lostWrites()).not.toEqual([]);
    await pair.forgetLostWrites();
    expect(await expectRecovery()).toBe(true);
  });

  test('without the lock, the history of the first test loses acknowledged writes', RELEASE, async () => {
    const [primary, replica] = await begin();
    const edit = `sed -i '/^  baton node lock /d; /^  is_locked_as_stale "$peer" || return$/d' ${SCRIPT}`;
    for (const server of [primary, replica]) await server.runAsync(edit);
    await losePrimaryWhileAlone(primary);
    await pair.waitForWrites(replica);
    expect(await pair.lostWrites()).not.toEqual([]);
  });
});
