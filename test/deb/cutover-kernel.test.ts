/**
 * Tests `baton cutover` under a real systemd, with Debian's own units for keepalived and HAProxy.
 *
 * In CI, test/cli/setup/gateway-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { existsSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { hasSystemd } from '../daemon/systemd.js';
import { asRoot } from '../drivers/linux/inside.js';
import { waitUntil } from '../kit/wait.js';
import { bootKeepalivedPair, cutOver, underClients } from './cutover-rounds.js';
import { LoadBalancerPair } from './load-balancers.js';

const hasServers = ['/usr/sbin/haproxy', '/usr/sbin/keepalived', '/sbin/ifup'].every(existsSync);
const UNITS =
  'for unit in keepalived batond; do systemctl is-active $unit || :; systemctl is-enabled $unit || :; done | xargs';
/** Gives both programs a script that records every state. keepalived's is in an included file. */
const ADD_NOTIFY_SCRIPT = `printf '#!/bin/sh\\necho $3 >> /root/states\\n' > /root/notify; chmod 755 /root/notify
echo 'notify /root/notify' > /etc/keepalived/scripts.inc
sed -i 's/nopreempt/&\\n  include *.inc/' /etc/keepalived/keepalived.conf
systemctl reload keepalived; sleep 1; : > /root/states
echo '    hooks: [{ on: [active, standby, fault, stop], command: [/root/notify], keepalivedArguments: [INSTANCE, web] }]' >> /etc/baton/cluster.yaml`;
const STATES = 'xargs < /root/states';

test.skipIf(!asRoot || !hasSystemd || !hasServers)(
  'a keepalived pair is cut over and back without a lost packet (needs root, systemd, keepalived and haproxy)',
  { timeout: 240_000 },
  async () => {
    const pair = new LoadBalancerPair('keepalived');
    onTestFinished(() => pair.remove());
    const [master, backup] = await bootKeepalivedPair(pair);
    for (const node of pair.nodes) await node.runAsync(ADD_NOTIFY_SCRIPT);
    const clients = await underClients(pair, async () => {
      expect(await cutOver(pair, master, '--dry-run', master)).toContain('Let batond adopt 10.77.0.100, fd77::100');
      expect(await master.runAsync('baton doctor || :')).not.toContain('ip address del');
      const wrongOrder = await master.tryAsync('baton cutover --timeout 1');
      expect(wrongOrder.text).toContain(`Run "baton cutover" there first`);
      expect(await master.runAsync(UNITS)).toBe('active enabled inactive disabled');

      expect(await cutOver(pair, backup, '', master)).toContain(`Next, run "baton cutover" on ${master.name}`);
      await cutOver(pair, master, '', master);
      for (const node of pair.nodes) expect(await node.runAsync(UNITS)).toBe('inactive disabled active enabled');
      expect(await master.runAsync('nft list set inet baton floating4')).toContain('10.77.0.100');
      expect(await cutOver(pair, master, '', master)).toContain('there is nothing to take over');
      expect((await backup.tryAsync('baton cutover --back')).text).toContain(`on ${master.name} first`);

      for (const node of pair.nodes) expect(await node.runAsync(STATES)).toBe('');

      for (const node of [master, backup]) await cutOver(pair, node, '--back', master);
      for (const node of pair.nodes) {
        expect(await node.runAsync(UNITS)).toBe('active enabled inactive disabled');
        expect(await node.runAsync('nft list tables')).not.toContain('baton');
      }
    });
    expect(await master.runAsync(STATES)).toBe('');
    await waitUntil('keepalived has started as backup', async () => (await backup.runAsync(STATES)) === 'BACKUP');
    for (const client of clients) expect(client).toMatchObject({ lost: 0, isConnectionAlive: true });
    // A stop would not do, because systemd can kill the script before it has written anything.
    await master.runAsync('ip link set eth0 down');
    await waitUntil('keepalived runs its script again', async () => (await master.runAsync(STATES)) !== '');
    expect(await master.runAsync(STATES)).toBe('FAULT');
  },
);

const SLOW_WITH_IPVS = `gcc -shared -fPIC -o /root/ipvs.so /srv/shared/test/deb/ipvs-imitation.c
echo LD_PRELOAD=/root/ipvs.so >> /etc/default/keepalived
sed -i 's/nopreempt/&\\n  advert_int 9/' /etc/keepalived/keepalived.conf
printf 'virtual_server 10.77.0.100 8080 {\\n protocol TCP\\n lb_algo rr\\n lb_kind DR\\n real_server 10.77.0.254 8080 {\\n weight 1\\n }\\n}\\n' >> /etc/keepalived/keepalived.conf
echo 'timing: { nodeTimeout: 27s }' >> /etc/baton/cluster.yaml`;

test.skipIf(!asRoot || !hasSystemd || !hasServers)(
  'a pair with a slow advert_int is cut over and back, and keepalived keeps running for IPVS (needs root, systemd, keepalived and haproxy)',
  { timeout: 900_000 },
  async () => {
    const pair = new LoadBalancerPair('keepalived');
    onTestFinished(() => pair.remove());
    const [master, backup] = await bootKeepalivedPair(pair);
    for (const node of pair.nodes) await node.runAsync(SLOW_WITH_IPVS);

    for (const node of [backup, master]) await cutOver(pair, node, '', master);
    for (const node of pair.nodes) {
      expect(await node.runAsync(UNITS)).toBe('active enabled active enabled');
      expect(await node.runAsync('pgrep -ax keepalived')).toContain('--check');
    }
    expect(await cutOver(pair, master, '', master)).toContain('there is nothing to take over');

    for (const node of [master, backup]) await cutOver(pair, node, '--back', master);
    for (const node of pair.nodes) {
      expect(await node.runAsync(UNITS)).toBe('active enabled inactive disabled');
      expect(await node.runAsync('pgrep -ax keepalived')).not.toContain('--check');
      // Both starts of keepalived added the service (2) and its real server (7), and nothing was deleted.
      expect(await node.runAsync('xargs < /run/ipvs-commands')).toBe('2 7 2 7');
    }
  },
);
