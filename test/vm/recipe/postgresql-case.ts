/**
 * Follows the PostgreSQL recipe from an empty disk, and then moves the database and cuts its power under a writing client.
 *
 * Proves: docs/recipes/postgresql.md, docs/samples/postgresql.yaml
 */

import assert from 'node:assert/strict';
import { waitUntil } from '../../kit/wait.js';
import { repetitions } from '../../repetitions.js';
import type { RecipeCase } from '../case.js';
import { guestFile } from '../image.js';
import { GUEST_PATIENCE, type Guest, type LabHost } from './host.js';
import type { RecipeLab } from './lab.js';
import { readDoc, replaced, stepsOf } from './page.js';

const LOGIN = 'export PGHOST=10.77.0.100 PGUSER=shop PGPASSWORD=change-me';
const LOG = '/run/commits.log';
const ROUNDS = repetitions(5);

/** Runs guest/postgresql-writer, and judges the database only by what that client was told. */
class Writer {
  readonly #host: LabHost;
  #measuredTo = 0;

  constructor(host: LabHost) {
    this.#host = host;
  }

  async start(): Promise<void> {
    await this.#host.write('/usr/local/bin/postgresql-writer', guestFile('postgresql-writer'), '755');
    await this.#query('CREATE TABLE commits (key uuid PRIMARY KEY DEFAULT gen_random_uuid())');
    await this.#host.run(`${LOGIN}; postgresql-writer > ${LOG} 2> /dev/null &`);
    await this.settle();
  }

  #query(sql: string): Promise<string> {
    return this.#host.run(`${LOGIN}; psql -XAtc '${sql}'`);
  }

  async acknowledged(): Promise<{ time: number; key: string }[]> {
    const lines = (await this.#host.run(`cat ${LOG}`)).matchAll(/^([\d.]+) ([\w-]{36})$/gm);
    return [...lines].map(([, time, key]) => ({ time: Number(time), key: key! }));
  }

  /** Waits for 20 more commits, and returns the longest pause since the last call, in seconds. */
  async settle(): Promise<number> {
    const count = async (): Promise<number> => Number(await this.#host.run(`wc -l < ${LOG}`));
    const goal = (await count()) + 20;
    await waitUntil('the client commits again', async () => (await count()) >= goal, GUEST_PATIENCE);
    const times = (await this.acknowledged()).slice(this.#measuredTo).map(({ time }) => time);
    this.#measuredTo += times.length - 1;
    return Math.max(...times.slice(1).map((time, i) => time - times[i]!));
  }

  /** Returns the number of acknowledged commits whose rows are missing. */
  async countLost(): Promise<number> {
    const acknowledged = await this.acknowledged();
    const stored = new Set((await this.#query('TABLE commits')).split('\n'));
    return acknowledged.filter(({ key }) => !stored.has(key)).length;
  }
}

/** Leaves the database running on beta. */
async function followRecipe(lab: RecipeLab, report: (what: string) => void): Promise<void> {
  const page = replaced(readDoc('docs/recipes/postgresql.md'), '/dev/sdb', '/dev/vdc');
  const follow = async (heading: string): Promise<string> => {
    const outputs: string[] = [];
    for (const { hosts, script } of stepsOf(page, heading)) {
      outputs.push(...(await Promise.all(hosts.map((name) => lab.host(name).run(script)))));
    }
    report(heading);
    return outputs.join('\n');
  };
  await lab.installCluster(readDoc('docs/samples/postgresql.yaml'));
  const { text: unprepared } = await lab.host('beta').try('baton check --host');
  assert.match(unprepared, /LVM has no system ID/);
  assert.match(unprepared, /postgresql@15-main.service starts at boot/);
  await follow('2. Prepare the servers');
  await follow('3. Put the database on the disk');
  assert.doesNotMatch(await follow('4. Start the cluster'), /^warning .*package db/m);
  await lab.waitUntilHealthy();
  await follow('5. Create a database');
  assert.match(await follow('6. Test a failover'), /written on alpha/);
  await Promise.all(lab.servers.map((server) => server.run('sync')));
}

async function failOverUnderLoad(lab: RecipeLab, report: (what: string) => void): Promise<void> {
  const writer = new Writer(lab.gamma);
  await writer.start();
  let [standby, active] = lab.servers;
  /** Returns the number of commits that are lost after `cause` has taken the database away from the active node. */
  const failOver = async (what: string, cause: (from: Guest, to: Guest) => Promise<unknown>): Promise<number> => {
    await cause(active, standby);
    [active, standby] = [standby, active];
    const pause = await writer.settle();
    await active.run('mountpoint /srv/db');
    const lost = await writer.countLost();
    report(
      `${what}, from ${standby.name} to ${active.name}: a pause of ${pause.toFixed(1)} s, and ${lost} lost commits`,
    );
    return lost;
  };
  const move = (_: Guest, to: Guest): Promise<string> => lab.gamma.run(`baton package move db --to ${to.name}`);
  const cutPower = (from: Guest): Promise<void> => from.powerOff();

  for (let round = 1; round <= ROUNDS; round++) {
    await lab.waitUntilHealthy();
    for (let i = 0; i < 2; i++) assert.equal(await failOver('planned move', move), 0);
    await lab.waitUntilHealthy();
    assert.equal(await failOver('power loss', cutPower), 0);
    assert.deepEqual(lab.fenced.slice(round - 1), [standby.name]);
    await standby.powerOn();
    assert(!(await standby.succeeds('test -e /dev/db/data')), 'a booted node has activated the volume');
  }
  report(`all ${(await writer.acknowledged()).length} acknowledged commits are stored`);

  // Without fsync, the commits are only in the page cache, so this also proves that a power loss discards it.
  await lab.waitUntilHealthy();
  await active.run(
    `cd /; runuser -u postgres -- psql -c CHECKPOINT -c 'ALTER SYSTEM SET fsync = off' -c 'SELECT pg_reload_conf()'; sync`,
  );
  await writer.settle();
  assert((await failOver('with fsync = off, power loss', cutPower)) > 0, 'the test misses lost commits');
}

export const POSTGRESQL_CASE: RecipeCase = {
  name: 'postgresql',
  title: 'the PostgreSQL recipe loses no commit in ten moves and five power losses, unlike one without fsync',
  lab: {
    packages: ['postgresql-15'],
    sharedDisks: 1,
    masked: (host) => (host === 'gamma' ? ['postgresql.service'] : []),
  },
  run: async (lab, report) => {
    await followRecipe(lab, report);
    await failOverUnderLoad(lab, report);
  },
};
