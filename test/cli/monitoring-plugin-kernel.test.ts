/** Runs `baton status --nagios` under Debian's NRPE, on the pair of the quick start. The tests continue from each other. */

import { appendFileSync, chmodSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { asRoot } from '../drivers/linux/inside.js';
import { Servers, VIP } from './setup/servers.js';

const CHECK_NRPE = '/usr/lib/nagios/plugins/check_nrpe';
const COMMANDS = { baton: '--nagios', misspelled: '--nagios --wacth', stray: 'beta --nagios', json: '--nagios --json' };

describe.skipIf(!asRoot || !existsSync(CHECK_NRPE))('NRPE (needs root and nagios-nrpe-plugin)', () => {
  let servers: Servers;
  const ask = (command = 'baton') => servers.on('alpha', `${CHECK_NRPE} -n -H 127.0.0.1 -t 30 -c ${command}`);
  const expectResult = (code: number, text: RegExp) =>
    expect.poll(() => ask(), { timeout: 60_000 }).toEqual({ code, text: expect.stringMatching(text) as string });
  const signalAlpha = (signal: string) => servers.succeed('alpha', `kill -${signal} $(cat $OWN/batond.pid)`);

  beforeAll(async () => {
    servers = new Servers('nrpe', '10.77.0.254');
    chmodSync(servers.folder, 0o755);
    const output = await servers.succeed('alpha', `baton init ${VIP} --check "noFile:$OWN/a|b"`);
    writeFileSync(join(servers.folder, 'alpha/batond.pid'), /as process (\d+)/.exec(output)![1]!);
    await servers.succeed('beta', 'baton join alpha');
    const commands = Object.entries(COMMANDS).map(
      ([name, args]) =>
        `command[${name}]=${servers.folder}/bin/baton status ${args} --run-dir ${servers.folder}/own/run`,
    );
    const settings = ['server_address=127.0.0.1', 'allowed_hosts=127.0.0.1', 'nrpe_user=nagios', 'nrpe_group=nagios'];
    writeFileSync(join(servers.folder, 'nrpe.cfg'), [...settings, 'server_port=5666', ...commands, ''].join('\n'));
    await servers.succeed('alpha', `nrpe -n -c ${servers.folder}/nrpe.cfg -d`);
  }, 120_000);
  afterAll(() => servers.remove());

  test('shows UNKNOWN without the permission, and OK with readGroup', async () => {
    await expectResult(3, /^BATON UNKNOWN - permission denied[^]*readGroup/);
    appendFileSync(servers.fileOf('alpha'), 'readGroup: nagios\n');
    await servers.succeed('alpha', 'baton apply --no-rehearsal');
    await expectResult(
      0,
      /^BATON OK - vip .* by alpha\. ?\| ?problems=0;;;0 nodes_online=2;;;0;2 .*packages_up=1;;;0;1/,
    );
  });

  test.each(['misspelled', 'stray', 'json'])('shows UNKNOWN for the usage error "%s"', async (command) => {
    expect(await ask(command)).toEqual({ code: 3, text: expect.stringMatching(/^BATON UNKNOWN - usage/) as string });
  });

  test('shows WARNING without a healthy standby, and CRITICAL in an outage, with one | in the output', async () => {
    await servers.succeed('beta', 'touch "$OWN/a|b"');
    await expectResult(1, /^BATON WARNING - [^|]*a¦b[^|]*\|[^|]*$/);
    await servers.succeed('alpha', 'touch "$OWN/a|b"');
    await expectResult(2, /^BATON CRITICAL - vip[^|]*\|[^|]*packages_up=0[^|]*$/);
  });

  test('shows CRITICAL if batond hangs, and if it is dead', async () => {
    await signalAlpha('STOP');
    await expectResult(2, /^BATON CRITICAL - batond did not answer[^|]*$/);
    await signalAlpha('KILL');
    await expectResult(2, /^BATON CRITICAL - cannot connect to batond/);
  });
});
