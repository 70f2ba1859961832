/** Runs `baton init` and `baton join` on hosts without systemd. The tests continue from each other. */

import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { asRoot } from '../../drivers/linux/inside.js';
import { waitUntil } from '../../kit/wait.js';
import { HOSTS, Servers, VIP, type Host } from './servers.js';

describe.skipIf(!asRoot)('baton init and baton join (needs root)', { timeout: 200_000 }, () => {
  let servers: Servers;
  beforeAll(() => void (servers = new Servers('init', '10.77.0.254')));
  afterAll(() => servers.remove());

  test.each([
    ['10.77.0.50', 'already in use: the machine with the MAC address'],
    [`${VIP} fd77::50`, 'fd77::50 is already in use'],
    ['10.77.0.1', "already in use on this host's interface eth0"],
    ['10.77.0.254', 'already in use by the router'],
    ['10.78.0.100', 'is in no subnet of this host'],
    [`${VIP} --check tcp:${VIP}:80`, 'check 127.0.0.1 instead'],
    [`${VIP} --check http://10.77.0.1/`, 'check 127.0.0.1 instead'],
    [`${VIP} --check 'command:ping -c 1 alpha'`, 'check 127.0.0.1 instead'],
    [`${VIP} --check command:/missing`, /cannot be run[^]*Nothing was changed/],
  ])('baton init %s is refused, and leaves nothing', { tags: 'release' }, async (args, message) => {
    await servers.fail('alpha', `baton init ${args}`, message);
    expect(servers.tracesOn('alpha')).toEqual([]);
  });

  test.each(['cluster.yaml', 'cluster.key'])('baton init keeps a %s that it did not write', async (name) => {
    await servers.succeed('alpha', `mkdir $OWN/etc; echo mine > $OWN/etc/${name}`);
    await servers.fail('alpha', `baton init ${VIP}`, 'did not write it');
    expect([readdirSync(servers.fileOf('alpha', '')), servers.textOf('alpha', name)]).toEqual([[name], 'mine\n']);
    rmSync(servers.fileOf('alpha', ''), { recursive: true });
  });

  test('baton init leaves nothing if it is interrupted after it has started batond', { tags: 'release' }, async () => {
    const interrupt = 'until [ -S $OWN/run/*.sock ]; do sleep 0.05; done; kill -TERM $!; wait $!';
    await servers.fail('alpha', `baton init ${VIP} & ${interrupt}`, /interrupted\n.*Nothing was changed/);
    await waitUntil('the processes end', () => servers.pidsOf('alpha').length === 0);
    expect([servers.tracesOn('alpha'), servers.holders()]).toEqual([[], []]);
  });

  test(
    "as a container's first process, baton init does not start a batond that would end with it",
    { tags: 'release' },
    async () => {
      const text = await servers.succeed('alpha', `unshare --pid --fork --mount-proc baton init ${VIP}`);
      expect(text).toContain('batond was not started');
      expect([readdirSync(servers.fileOf('alpha', '')).sort(), servers.holders()]).toEqual([
        ['cluster.key', 'cluster.yaml'],
        [],
      ]);
      rmSync(servers.fileOf('alpha', ''), { recursive: true });
    },
  );

  test('baton init serves the address, reports a failing check, and lets a repetition correct both', async () => {
    await servers.succeed('alpha', 'baton init 10.77.0.101');
    const key = servers.textOf('alpha', 'cluster.key');
    await servers.fail('alpha', 'baton init 10.77.0.50', 'already in use');
    expect(await servers.succeed('alpha', `baton init ${VIP} --check tcp:81`)).toContain('the check tcp 81 fails now');
    expect([servers.holders(), servers.holders('10.77.0.101')]).toEqual([['alpha'], []]);
    const lost = await servers.lostPingsDuring(async () => {
      const corrected = await servers.succeed('alpha', `baton init ${VIP} --check noFile:$OWN/broken`);
      expect(corrected).toMatch(/A reboot of alpha[^]*baton join 10\.77\.0\.1\n$/);
      expect(corrected).not.toContain('fails now');
      const text = servers.textOf('alpha');
      await servers.succeed('alpha', `baton init ${VIP} --check noFile:$OWN/broken; cat $BATON_CONFIG`);
      expect([servers.textOf('alpha'), servers.textOf('alpha', 'cluster.key')]).toEqual([text, key]);
    });
    expect(lost).toBe(0);
  });

  test(
    "baton join refuses a node's name, another cluster's file, and a file with unapplied edits",
    { tags: 'release' },
    async () => {
      const text = servers.textOf('alpha');
      await servers.fail('beta', 'baton join alpha --node alpha', 'already has a node named alpha');
      await servers.fail(
        'beta',
        'mkdir $OWN/etc; echo mine > $BATON_CONFIG; baton join alpha',
        'differs from the file on alpha',
      );
      expect(servers.textOf('beta')).toBe('mine\n');
      rmSync(servers.fileOf('beta', ''), { recursive: true });
      writeFileSync(servers.fileOf('alpha'), `${text}port: 7790\n`);
      await servers.fail('beta', 'baton join alpha', 'other edits (port)');
      writeFileSync(servers.fileOf('alpha'), text);
      expect(servers.tracesOn('beta')).toEqual([]);
    },
  );

  test(
    'baton join takes everything back if a firewall drops the heartbeats, and clients notice nothing',
    { tags: 'release' },
    async () => {
      const text = servers.textOf('alpha');
      servers.spaces.alpha.run(
        'nft',
        'table inet wall { chain in { type filter hook input priority 0; udp dport 7789 drop; }; }',
      );
      const message = /Allow UDP port 7789[^]*Nothing was changed/;
      expect(await servers.lostPingsDuring(() => servers.fail('beta', 'baton join alpha', message))).toBe(0);
      servers.spaces.alpha.run('nft', 'delete table inet wall');
      expect([servers.tracesOn('beta'), servers.textOf('alpha'), servers.holders()]).toEqual([[], text, ['alpha']]);
      expect(JSON.parse(await servers.succeed('alpha', 'baton plan --json --no-rehearsal'))).toMatchObject({
        changes: [],
      });
    },
  );

  test('baton join loses no ping, can be repeated, and makes beta take over from a failed service', async () => {
    const lost = await servers.lostPingsDuring(async () => {
      for (let run = 0; run < 2; run++) {
        expect(await servers.succeed('beta', 'baton join alpha')).toMatch(
          /A failed server[^]*A failed service[^]*Not protected against:\n {2}- Split brain[^]*--tie-breaker\n$/,
        );
      }
    });
    expect([lost, servers.textOf('beta')]).toEqual([0, servers.textOf('alpha')]);
    await servers.fail('alpha', 'baton init 10.77.0.101', `other virtual IPs (${VIP})`);
    await servers.succeed('alpha', 'touch $OWN/broken');
    await waitUntil('beta serves', () => servers.holders().join() === 'beta');
    await servers.succeed('alpha', 'rm $OWN/broken');
  });

  async function replaceServer(host: Host, peer: Host): Promise<void> {
    servers.killAll(host);
    const number = HOSTS.indexOf(host) + 1;
    const rename = 'ip address flush eth0; ip link set eth0 down; ip link set eth0 name ens3 up';
    const addresses = [`10.77.0.${number}/24`, `fd77::${number}/64`].map((it) => `ip address add ${it} dev ens3`);
    await servers.succeed(host, `rm -r $OWN/*; nft flush ruleset; ${rename}; ${addresses.join('; ')}`);
    await servers.succeed(host, 'ip route add default via 10.77.0.254');
    await expect
      .poll(async () => (await servers.on(peer, 'baton status')).text, { timeout: 30_000 })
      .toContain('offline');
    expect(await servers.lostPingsDuring(() => servers.succeed(host, `baton join ${peer}`))).toBe(0);
    await servers.succeed(peer, `baton package move vip --to ${host}`);
    expect(servers.spaces[host].ip('address show ens3')).toContain(VIP);
  }

  test('a replacement server whose interface has another name joins', { tags: 'release' }, () =>
    replaceServer('alpha', 'beta'),
  );

  test('a third server joins the package, and gives the cluster a quorum', { tags: 'release' }, async () => {
    const lost = await servers.lostPingsDuring(async () =>
      expect(await servers.succeed('gamma', 'baton join alpha')).toContain('Split brain. A server answers only while'),
    );
    const { quorum, packages } = parseCluster(servers.textOf('gamma'));
    expect([lost, quorum, packages[0]!.nodes]).toEqual([0, undefined, HOSTS]);
  });

  test('such a replacement also joins a cluster with a quorum', { tags: 'release' }, () =>
    replaceServer('beta', 'alpha'),
  );
});
