/**
 * Tests the privileges of checks, notification commands and programs under the shipped unit, and the protection of the
 * keeper's unit.
 */

import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { asRoot } from '../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { waitUntil } from '../kit/wait.js';
import { hasSystemd, IsolatedSystemd } from './systemd.js';

const PATIENCE = { timeout: 30_000, interval: 200 };

describe.skipIf(!asRoot || !hasSystemd)(
  'commands under batond.service (needs root and systemd)',
  { timeout: 120_000 },
  () => {
    let folder: string;
    let machine: IsolatedSystemd;
    const at = (name: string): string => join(folder, name);
    const read = (name: string): string => (existsSync(at(name)) ? readFileSync(at(name), 'utf8') : '');
    const sh = (line: string): string => machine.run('sh', '-c', `exec 2>&1; ${line}`);
    const batonCommand = (args: string): string =>
      `${process.execPath} ${resolve('bin/baton.js')} ${args} --config ${at('cluster.yaml')}`;
    const baton = (args: string): string => sh(batonCommand(args));
    const unitOf = (prefix: string): string =>
      sh(`systemctl list-units --plain --no-legend '${prefix}-*' | cut -d' ' -f1`);
    const writeScript = (name: string, text: string): void =>
      writeFileSync(at(name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    const lineCount = (name: string): number => read(name).split('\n').length;

    const file = (program: string, user = 'nobody'): string => `cluster: lone
key: ${at('key')}
nets: { public: { heartbeat: public } }
nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } }
packages:
  web:
    nodes: [alpha]
    checks:
      - { command: [/usr/bin/setpriv, --reuid=nobody, /bin/true], every: 200ms, timeout: 20s, fall: 1 }
      - { command: ${at('home/check')}, user: ${user}, every: 200ms, timeout: 20s, fall: 1 }
      - { noFile: ${at('home/standby.signal')}, every: 200ms, timeout: 20s, fall: 1 }
    resources: [{ address: 10.77.0.100, net: public }]
  db:
    nodes: [alpha]
    ${program && 'exclusive: false'}
    resources: [{ address: 10.77.0.101, net: public }${program}]
notify:
  - exec: [/bin/sh, -c, 'echo $BATON_EVENT $(id -un) $(grep -e CapEff -e NoNew /proc/self/status) >> ${at('home/root-spool')}']
  - { exec: [/bin/sh, -c, 'echo $BATON_EVENT $(id -un) >> ${at('home/user-spool')}'], user: nobody }
`;

    beforeAll(async () => {
      // Nothing below /tmp is trusted, and the machine has a /run of its own.
      folder = createTempDirectory('rights', '/var/lib');
      chmodSync(folder, 0o755);
      mkdirSync(at('state'), { mode: 0o700 });
      mkdirSync(at('home'), { mode: 0o700 });
      writeScript('home/check', `id -un >> ${at('home/checked')}`);
      writeScript('home/program', `echo $1 $(id -un) >> ${at('home/ran')}; [ $1 = stop ] || { sleep 600 & }`);
      execFileSync('chown', ['-R', 'nobody', at('home')]);
      execFileSync(process.execPath, [resolve('bin/baton.js'), 'keygen', '--out', at('key')]);
      const program = at('home/program');
      writeFileSync(
        at('cluster.yaml'),
        file(`, { exec: { start: [${program}, start], stop: [${program}, stop] }, user: nobody }`),
      );
      machine = new IsolatedSystemd({
        daemon: batonCommand(`daemon --node alpha --state-dir ${at('state')}`),
        log: at('log'),
        prepare: `
ip link set lo up; ip link add eth0 type veth peer name port0; ip link set eth0 up; ip link set port0 up
ip address add 10.77.0.1/24 dev eth0`,
      });
      await machine.booted();
      await vi.waitFor(() => expect(read('home/ran'), read('log')).not.toBe(''), PATIENCE);
    }, 120_000);
    afterAll(async () => {
      await machine.end();
      removeDirectory(folder);
    });

    it('batond stays sandboxed while health checks run as root or as their configured user', async () => {
      expect(sh('grep NoNewPrivs /proc/$(systemctl show batond --value -p MainPID)/status')).toMatch(/1$/);
      await vi.waitFor(() => expect(baton('why web')).toMatch(/checks .*alpha pass/), PATIENCE);
      expect(read('home/checked')).toMatch(/^nobody\n/);
      expect(read('home/ran')).toBe('start nobody\n');
    });

    it('notification commands run with the same privileges from the daemon and from baton notify test', async () => {
      baton('notify test');
      const rightsOf = (event: string, spool: string) => new RegExp(`^${event} (.*)`, 'm').exec(read(spool))?.[1];
      expect(rightsOf('test', 'home/root-spool')).toMatch(/^root CapEff: \w+ NoNewPrivs: 0$/);
      for (const spool of ['home/root-spool', 'home/user-spool']) {
        await vi.waitFor(() => expect(rightsOf('package-started', spool)).toBe(rightsOf('test', spool)), PATIENCE);
      }
      expect(rightsOf('test', 'home/user-spool')).toBe('nobody');
    });

    it('no health check fails when systemd is re-executed or the process that launches the checks is restarted', async () => {
      sh("systemctl daemon-reexec; systemctl restart 'baton-launcher-*'");
      const before = lineCount('home/checked');
      await waitUntil('checks go on', () => lineCount('home/checked') > before + 3);
      expect(read('log')).not.toContain('check-failed');
    });

    it("systemd refuses a manual restart of baton's process supervisor", () => {
      expect(sh(`systemctl restart ${unitOf('baton-keeper')}`)).toMatch(/Operation refused/);
      expect(read('home/ran')).toBe('start nobody\n');
    });

    it("a file check can see a file in another user's private directory", async () => {
      writeFileSync(at('home/standby.signal'), '');
      await vi.waitFor(() => expect(read('log')).toContain('the file exists'), PATIENCE);
      rmSync(at('home/standby.signal'));
    });

    it('a program that was removed from the configuration is stopped as its configured user', async () => {
      writeFileSync(at('cluster.yaml'), file(''));
      expect(baton('apply --reload')).toContain('Configuration revision 2 is active.');
      await vi.waitFor(() => expect(read('home/ran')).toBe('start nobody\nstop nobody\n'), PATIENCE);
    });

    it('baton check --host reports a health check with an unknown user', () => {
      writeFileSync(at('cluster.yaml'), file('', 'no-such-user'));
      expect(baton('check --host --node alpha')).toContain(
        'a health check of package web cannot be run: the user no-such-user does not exist on this host',
      );
    });

    it('stopping batond leaves no systemd unit of its process supervisor or command launcher behind', async () => {
      sh('systemctl stop batond');
      await vi.waitFor(() => expect([unitOf('baton-keeper'), unitOf('baton-launcher')]).toEqual(['', '']), PATIENCE);
    });
  },
);
