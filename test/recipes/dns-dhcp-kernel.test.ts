/**
 * Follows the two commands of docs/recipes/dns.md on two fresh Debian servers that run dnsmasq and get their addresses by DHCP.
 *
 * In CI, test/drivers/agent/dns-check-kernel.test.ts, test/cli/setup/init-kernel.test.ts and
 * test/render/diagnosis/missing-address-kernel.test.ts cover this feature.
 * @module-tag release
 */

import { readFileSync } from 'node:fs';
import { expect, onTestFailed, onTestFinished, test } from 'vitest';
import { isProgramInPath } from '../../drivers/program.js';
import type { DebianMachine } from '../deb/machine.js';
import { parseSection } from '../deb/quick-start-text.js';
import { assertTwoCommandsSuffice, follow } from '../deb/quick-start.js';
import { removeDirectory } from '../kit/directory.js';
import { waitUntil } from '../kit/wait.js';
import { buildBatonPackage, DnsPair, whyDnsPairUnavailable } from './dns-pair.js';

const reason = whyDnsPairUnavailable() ?? (isProgramInPath('dnsmasq') ? null : 'needs the package dnsmasq-base');
const serves = (node: DebianMachine): boolean => node.run('ip -o address').includes(' 10.77.0.100/');

test.skipIf(reason !== null)(
  `two commands make a DNS pair on DHCP that survives a stopped server, a reboot and a power loss ${reason ?? ''}`,
  { timeout: 600_000 },
  async () => {
    const packageFolder = buildBatonPackage();
    onTestFinished(() => removeDirectory(packageFolder));
    const pair = new DnsPair('dnsmasq', 'baton', packageFolder);
    onTestFinished(() => pair.destroy(), 120_000);
    onTestFailed(() => console.log(pair.journals()));
    const { site } = pair;
    const { alpha, beta } = site;
    await pair.installOnDhcp();

    // A start that fails under systemd is undone.
    alpha.run(`mkdir /run/systemd/system/batond.service.d; cd /run/systemd/system/batond.service.d
      printf '[Service]\\nExecStartPre=/bin/false\\n' > broken.conf; systemctl daemon-reload`);
    expect((await alpha.tryAsync('baton init 10.77.0.100')).text).toMatch(/did not start[^]*Nothing was changed\.$/);
    expect(alpha.try('systemctl is-enabled batond baton-gate || systemctl is-active batond').text.split('\n')).toEqual([
      'disabled',
      'disabled',
      'inactive',
    ]);
    expect(alpha.run('find /etc /var/lib /run -path "*/baton/*"')).toBe('');
    alpha.run('rm -r /run/systemd/system/batond.service.d; systemctl daemon-reload');

    const instructions = parseSection(readFileSync('docs/recipes/dns.md', 'utf8'), 'Starting with two commands');
    assertTwoCommandsSuffice(instructions);
    for (const instruction of instructions) await follow(site, instruction);
    expect([serves(alpha), serves(beta)]).toEqual([false, true]);
    expect(await beta.runAsync('baton join alpha')).toContain('reserve 10.77.0.2 for beta');

    await site.shutDown(alpha);
    site.resetNetwork(alpha);
    await alpha.boot();
    await waitUntil('alpha is back', async () => (await alpha.tryAsync('baton status --check')).ok);
    await site.cutPower(beta);
    await follow(site, instructions.at(-1)!);
    expect(serves(alpha)).toBe(true);
  },
);

test.skipIf(reason !== null)(
  `the command that both nodes name ends the outage after the active node's lease has expired ${reason ?? ''}`,
  { timeout: 600_000 },
  async () => {
    const packageFolder = buildBatonPackage();
    onTestFinished(() => removeDirectory(packageFolder));
    const pair = new DnsPair('dnsmasq', 'baton', packageFolder);
    onTestFinished(() => pair.destroy(), 120_000);
    const { alpha, beta, lan } = pair.site;
    // dnsmasq grants no shorter lease.
    await pair.installOnDhcp('2m');
    await alpha.runAsync('baton init 10.77.0.100 --check dns:dns.home.arpa');
    expect(await beta.runAsync('baton join alpha')).toContain('An expired DHCP lease');
    const rule = 'type filter hook input priority 0; iifname alpha-eth0 udp dport 67 drop';
    lan.run('nft', `table bridge fault { chain dhcp { ${rule}; }; }`);
    const statusOf = (node: DebianMachine): string => node.try('baton status').text.replace(/\s+/g, ' ');
    await waitUntil('alpha reports the outage', () => statusOf(alpha).includes('is DOWN'), { withinMs: 180_000 });
    const query = '+short +tries=1 +time=1 @10.77.0.100 dns.home.arpa';
    const isAnswered = (): boolean => lan.run('sh', '-c', `dig ${query} || true`).trim() === '10.77.0.100';
    expect(isAnswered()).toBe(false);

    const [, command] = /should take over, run: (systemctl \S+ \S+)/.exec(statusOf(alpha))!;
    expect(statusOf(beta)).toContain(`run \`${command}\` on alpha`);
    await alpha.runAsync(command!);
    await waitUntil('beta answers', isAnswered);
    expect([serves(alpha), serves(beta)]).toEqual([false, true]);
  },
);
