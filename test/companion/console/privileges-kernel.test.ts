/** Tests the privileges of the process that serves HTTP, under the shipped unit and without systemd. */

import { execFileSync, spawnSync, type StdioOptions } from 'node:child_process';
import { chmodSync, copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { keeperExecutablePath } from '../../../drivers/keeper/unit.js';
import { deriveConsoleToken } from '../../../src/companion/console/token.js';
import { readClusterKeys, writeNewKeyFile } from '../../../src/config/key.js';
import { hasSystemd, IsolatedSystemd } from '../../daemon/systemd.js';
import { asRoot } from '../../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { directoryForTest } from '../../kit/scoped-directory.js';
import { startLab } from '../../kit/simulator.js';
import { consoleScenario } from './network.js';
import { startSimulatedConsole } from './simulated-page.js';

const PATIENTLY = { timeout: 60_000, interval: 100 };

/** Checks the text of /proc/PID/status. */
function expectUnprivileged(status: string): void {
  expect(status).toMatch(/^Uid:(\t65534){4}\nGid:(\t65533){4}$/m);
  expect(status).toMatch(/^Groups:\s*$/m);
  expect(status).toMatch(/^NoNewPrivs:\t1$/m);
  expect(status).not.toMatch(/^Cap(?:Inh|Prm|Eff|Amb):\t0*[1-9a-f]/m);
}

/** Confines `cat` in place of the server. Returns its status, and what the launcher has sent to the companion process. */
function confine([wrapper, ...options]: string[], port: number, cat = '/bin/cat'): { status: string; channel: string } {
  const command = [keeperExecutablePath(), '--confined', String(port), '-', '/dev/null', cat, '/proc/self/status'];
  const stdio: StdioOptions = ['ignore', 'pipe', 'inherit', 'pipe'];
  const { output } = spawnSync(wrapper!, [...options, ...command], { encoding: 'utf8', stdio });
  return { status: output[1]!, channel: output[3]! };
}

const pidIn = (listing: string): string => /pid=(\d+)/.exec(listing)?.[1] ?? '';

describe.skipIf(!asRoot)('the HTTP process (needs root)', { timeout: 120_000 }, () => {
  test('it runs as nobody without capabilities, and is restarted after a crash', async () => {
    const lab = await startLab(consoleScenario(['alpha', 'beta', 'gamma'], {}));
    const page = await startSimulatedConsole(lab, 'alpha');
    onTestFinished(() => page.close());
    expect(page.seen.alarms).toEqual([null]);
    const pid = pidIn(execFileSync('ss', ['-Hltnp', 'src', new URL(page.url).host], { encoding: 'utf8' }));
    expectUnprivileged(readFileSync(`/proc/${pid}/status`, 'utf8'));
    process.kill(Number(pid), 'SIGKILL');
    await expect.poll(() => page.seen.alarms, PATIENTLY).toEqual([null, expect.stringContaining('has exited'), null]);
    expect((await fetch(page.url)).status).toBe(200);
  });

  test('it loses the ambient capabilities of a batond that is not root', () => {
    const capabilities = '+net_admin,+net_raw,+net_bind_service,+dac_override';
    const user = ['--reuid=65534', '--regid=65533', '--clear-groups'];
    const args = [...user, `--inh-caps=${capabilities}`, `--ambient-caps=${capabilities}`];
    expectUnprivileged(confine(['setpriv', ...args], 7780).status);
  });

  test('it keeps only the capability for a port below 1024', () => {
    const { status } = confine(['env'], 443);
    expect(status).toMatch(/^Uid:(\t65534){4}$/m);
    expect(status).toMatch(/^CapPrm:\t0*400$/m);
  });

  test('it starts from a directory that only root can enter', () => {
    const folder = directoryForTest('http');
    copyFileSync('/bin/cat', join(folder, 'cat'));
    chmodSync(join(folder, 'cat'), 0o755);
    expectUnprivileged(confine(['env'], 7780, join(folder, 'cat')).status);
  });

  test.each([
    ['root lacks CAP_SETUID', ['setpriv', '--bounding-set=-setuid']],
    ['a user namespace has no other user', ['unshare', '--map-root-user']],
  ])('it does not start if %s', (_, wrapper) => {
    const { status, channel } = confine(wrapper, 7780);
    expect(status).toBe('');
    const { type, reason } = JSON.parse(channel) as Record<string, string>;
    expect(type).toBe('failed');
    expect(reason).toContain('must not run as root');
  });

  test.skipIf(!hasSystemd)(
    "under batond.service it serves TLS from files that only root can read, and has the unit's address filter",
    async () => {
      const folder = createTempDirectory('http', '/var/lib');
      const at = (name: string): string => join(folder, name);
      for (const name of ['state', 'checkout']) mkdirSync(at(name), { mode: 0o700 });
      writeNewKeyFile(at('key'));
      const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=page -addext subjectAltName=IP:127.0.0.1 -out cert.pem -keyout key.pem`;
      execFileSync('openssl', request.split(' '), { cwd: folder, stdio: 'ignore' });
      writeFileSync(
        at('cluster.yaml'),
        `cluster: lone
key: ${at('key')}
nets: { public: { heartbeat: public } }
nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } }
console: { cert: ${at('cert.pem')}, key: ${at('key.pem')} }
`,
      );
      const machine = new IsolatedSystemd({
        daemon: `${process.execPath} ${at('checkout/bin/baton.js')} daemon --node alpha --state-dir ${at('state')} --config ${at('cluster.yaml')}`,
        log: at('log'),
        prepare: `mount -o bind,ro '${resolve('.')}' ${at('checkout')}
ip link set lo up; ip link add eth0 type veth peer name port0; ip link set eth0 up; ip link set port0 up
ip address add 10.77.0.1/24 dev eth0
printf '[Service]\\nIPAddressDeny=any\\nIPAddressAllow=127.0.0.1 10.77.0.0/24\\n' > /run/systemd/system/batond.service.d/filter.conf`,
      });
      onTestFinished(async () => {
        await machine.end();
        removeDirectory(folder);
      });
      await machine.booted();
      const listener = (): string => pidIn(machine.run('ss', '-Hltnp', 'src', '127.0.0.1:7780'));
      await expect.poll(listener, PATIENTLY).not.toBe('');
      const headers = {
        authorization: `Bearer ${deriveConsoleToken(readClusterKeys(at('key'))[0]!, 'lone', 'watch')}`,
      };
      const script = `https.get('https://127.0.0.1:7780/metrics', ${JSON.stringify({ headers, ca: readFileSync(at('cert.pem'), 'utf8') })}, (response) => response.pipe(process.stdout))`;
      await expect.poll(() => machine.run(process.execPath, '-e', script), PATIENTLY).toMatch(/^baton_up.* 1$/m);
      expectUnprivileged(machine.run('sh', '-c', `cat /proc/${listener()}/task/*/status`));
      const connectFrom = (localAddress: string): string =>
        machine.run(
          process.execPath,
          '-e',
          `const end = (text) => { console.log(text); process.exit(); };
        net.connect({ host: '127.0.0.1', port: 7780, localAddress: '${localAddress}' }, () => end('connected'));
        setTimeout(end, 1000, 'filtered');`,
        );
      await expect.poll(() => connectFrom('10.77.0.1'), PATIENTLY).toContain('connected');
      expect(connectFrom('127.0.0.2')).toContain('filtered');
      machine.run('systemctl', 'stop', 'batond');
      await expect
        .poll(() => machine.run('systemctl', 'list-units', '--no-legend', 'baton-http-*'), PATIENTLY)
        .toBe('');
    },
  );
});
