/**
 * Follows the Redis recipe on three Debian servers. Each test continues from the last.
 *
 * Proves: docs/recipes/redis.md, docs/samples/redis.yaml
 *
 * In CI, test/simulation/scenarios-slow.test.ts covers this feature, with the scenarios leader-followed and two-leaders.
 * @module-tag release
 */

import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { runUnchecked } from '../../drivers/namespaces/shell.js';
import type { DebianMachine } from '../deb/machine.js';
import { waitUntil } from '../kit/wait.js';
import { DatabaseSite, stepsOfSection, whyDatabaseSiteUnavailable } from './database-site.js';

const PAGE = 'docs/recipes/redis.md';
const LONG = 600_000;
const CLI = 'REDISCLI_AUTH=SECRET redis-cli';
const reason = whyDatabaseSiteUnavailable();

describe.skipIf(reason !== null)(`the Redis recipe ${reason ?? ''}`, { timeout: LONG }, () => {
  let lab: DatabaseSite;
  let alpha: DebianMachine;
  let beta: DebianMachine;

  /** Runs a command through the virtual IP. The result is empty if no server answers. */
  const ask = async (command: string): Promise<string> =>
    (
      await runUnchecked('ip', [
        ...lab.onClient,
        'sh',
        '-c',
        `${CLI.replace(' ', ' timeout 1 ')} -h 10.77.0.100 ${command}`,
      ])
    ).stdout.trim();
  const hasRole = async (server: DebianMachine, role: string): Promise<boolean> =>
    (await server.tryAsync(`${CLI} role`)).text.startsWith(role);
  const hasAddress = async (server: DebianMachine): Promise<boolean> =>
    (await server.runAsync('ip -o address')).includes(' 10.77.0.100/');
  const waitForSentinel = (server: DebianMachine): Promise<void> =>
    waitUntil(
      `the Sentinel of ${server.name} knows a working replica and its peers`,
      async () => {
        const { text } = await server.tryAsync(
          `${CLI} -p 26379 sentinel replicas mymaster; ${CLI} -p 26379 info sentinel`,
        );
        return /master-link-status\nok\n[^]*sentinels=3/.test(text);
      },
      { everyMs: 500 },
    );

  beforeAll(async () => {
    lab = new DatabaseSite({ alpha: ['mariadb'], beta: ['mariadb'], gamma: ['mariadb', 'redis-server'] });
    ({ alpha, beta } = lab.site);
    await lab.boot();
    await lab.follow(stepsOfSection(PAGE, 'Setting it up'));
    await lab.waitUntilHealthy();
  }, LONG);
  afterEach(({ task }) => {
    if (task.result?.state === 'fail') console.log(lab.logs('redis-server', 'redis-sentinel'));
  });
  afterAll(() => lab.remove());

  test('in a planned failover, the address leaves the old primary while that is still writable', async () => {
    await waitForSentinel(alpha);
    await lab.follow(stepsOfSection(PAGE, 'Moving the primary'));
    await waitUntil('beta has the address', () => hasAddress(beta));
    expect(await hasRole(alpha, 'master')).toBe(true);
    await waitUntil('a client writes', async () => (await ask('set during failover')) === 'OK');
    await waitUntil('Sentinel demotes alpha', () => hasRole(alpha, 'slave'));
    expect(await ask('get during')).toBe('failover');
    expect(await alpha.runAsync('baton events')).not.toContain('several-leaders');
  });

  test('the primary keeps the address without its Sentinel', async () => {
    await beta.runAsync(
      'systemctl kill --signal STOP redis-sentinel; sleep 4; systemctl kill --signal CONT redis-sentinel',
    );
    await beta.runAsync('systemctl stop redis-sentinel; sleep 2; systemctl start redis-sentinel');
    expect(await beta.runAsync('baton events')).not.toMatch(/is running on beta[^]*is failing on beta/);
    expect(await ask('get during')).toBe('failover');
  });

  test('after a power loss, the address follows Sentinel, and does not return to the stale server', async () => {
    await waitForSentinel(alpha);
    await lab.site.cutPower(beta);
    await waitUntil('a client writes', async () => (await ask('set after power-loss')) === 'OK', { withinMs: LONG });
    await lab.site.restorePower(beta);
    await waitUntil('Sentinel demotes beta', () => hasRole(beta, 'slave'));
    await lab.waitUntilHealthy();
    expect([await hasAddress(alpha), await ask('get after')]).toEqual([true, 'power-loss']);
  });
});
