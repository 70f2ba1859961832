/** Rolls back the pair of the quick start, whose previous revision has no second node. The tests continue from each other. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { asRoot } from '../drivers/linux/inside.js';
import { Servers, VIP } from './setup/servers.js';

const WARNINGS = /Node beta will be removed from the cluster\.\s+warning: Package vip will have no standby\./;

describe.skipIf(!asRoot)('a new pair (needs root)', { timeout: 120_000 }, () => {
  let servers: Servers;
  const atTerminal = (line: string, answer: string) =>
    servers.on('alpha', `(sleep 1; echo ${answer}) | script -qec '${line}' /dev/null`);
  beforeAll(() => void (servers = new Servers('rollback', '10.77.0.254')));
  afterAll(() => servers.remove());

  test('join does not warn of the node that it is about to start', async () => {
    await servers.succeed('alpha', `baton init ${VIP}`);
    expect(await servers.succeed('beta', 'baton join alpha')).not.toContain('would stay down');
  });

  test('apply has nothing to do without an edit', async () => {
    const text = await servers.succeed('alpha', 'baton apply --no-rehearsal');
    expect(text).toBe('Nothing to apply: configuration revision 2 is active.\n');
  });

  test('rollback names both losses, and asks at a terminal', async () => {
    expect(await servers.succeed('alpha', 'baton rollback --dry-run --no-rehearsal')).toMatch(WARNINGS);
    const { code, text } = await atTerminal('baton rollback --no-rehearsal', 'n');
    expect(text).toMatch(WARNINGS);
    expect(text).toMatch(/beta +\S*is removed from the cluster[^]*\[y\/N\]/);
    expect([code, servers.textOf('alpha')]).toEqual([1, expect.stringContaining('beta:')]);
  });

  test('apply --revision only warns, and join then says how to undo the removal', async () => {
    const { code, text } = await atTerminal('baton apply --revision 1 --no-rehearsal', 'n');
    expect(text).toMatch(WARNINGS);
    expect([code, text]).toEqual([0, expect.not.stringContaining('[y/N]')]);
    await servers.fail('beta', 'baton join alpha', /removed from cluster \S+ by revision 3[^]*alpha: baton rollback\n/);
    expect(await atTerminal('baton rollback --no-rehearsal', 'n')).toMatchObject({ code: 0 });
    await expect.poll(() => servers.on('beta', 'baton status --check'), { timeout: 60_000 }).toMatchObject({ code: 0 });
  });

  test('the status calls a removed node removed, and says how to finish', async () => {
    await servers.succeed('alpha', 'baton node halt beta && baton node remove beta');
    const status = await servers.succeed('alpha', 'baton status');
    expect(status).toMatch(/Effect: None at present\. alpha serves vip\.[^]*To finish, delete beta[^]*^beta +removed/m);
  });
});
