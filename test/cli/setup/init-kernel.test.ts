/** Runs `baton init` and `baton join` on hosts without systemd. The tests continue from each other. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { waitUpToAMinute } from '../../daemon/systemd.js';
import { asRoot, Namespace } from '../../drivers/linux/inside.js';

const VIP = '10.77.0.100';
const HOSTS = ['alpha', 'beta', 'gamma'] as const;
type Host = (typeof HOSTS)[number];

describe.skipIf(!asRoot)('baton init and baton join (needs root)', { timeout: 200_000 }, () => {
  let folder: string;
  let lan: Namespace;
  const spaces = {} as Record<Host, Namespace>;
  const fileOf = (host: Host, name = 'cluster.yaml'): string => join(folder, host, 'etc', name);
  const textOf = (host: Host, name?: string): string => readFileSync(fileOf(host, name), 'utf8');
  const pidsOf = (host: Host): string[] =>
    lan.run('ip', 'netns', 'pids', spaces[host].name).split('\n').filter(Boolean);
  const holders = (): Host[] => HOSTS.filter((host) => spaces[host].ip('-o address').includes(` ${VIP}/`));
  const tracesOn = (host: Host): string[] =>
    [readdirSync(join(folder, host)), pidsOf(host), spaces[host].run('nft', 'list', 'tables') || []].flat();

  /** Runs a shell line on the host. The script `bin/ssh` does the same for `baton join`. */
  function on(host: Host, line: string): Promise<{ code: unknown; text: string }> {
    return new Promise((done) => {
      execFile(join(folder, 'bin/ssh'), [host, `exec 2>&1; ${line}`], (error, text) => {
        if (process.env['BATON_TUTORIAL_VERBOSE'] === '1') console.log(`${host}# ${line}\n${text}`);
        done({ code: error?.code ?? 0, text });
      }).stdin?.end();
    });
  }

  async function succeed(host: Host, line: string): Promise<string> {
    const { code, text } = await on(host, line);
    expect(code, text).toBe(0);
    return text;
  }

  async function fail(host: Host, line: string, message: string | RegExp): Promise<void> {
    const { code, text } = await on(host, line);
    expect(text).toMatch(message);
    expect([1, 2]).toContain(code);
  }

  /** Returns the number of pings to the virtual IP that are lost while `work` runs. */
  async function lostPingsDuring(work: () => Promise<unknown>): Promise<number> {
    const ping = spawn('ip', ['netns', 'exec', lan.name, 'ping', '-i', '0.05', '-w', '190', VIP]);
    let output = '';
    ping.stdout.on('data', (chunk) => (output += String(chunk)));
    await work().finally(() => ping.kill('SIGINT'));
    await once(ping, 'close');
    const answered = [...output.matchAll(/bytes from .* icmp_seq=(\d+)/g)].map(([, number]) => Number(number));
    const sent = Number(/(\d+) packets transmitted/.exec(output)![1]);
    expect(output).not.toContain('DUP!');
    // The last ping may still be on its way.
    return sent - 1 - answered.filter((number) => number < sent).length;
  }

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'baton-init-'));
    for (const name of [...HOSTS, 'own', 'bin']) mkdirSync(join(folder, name));
    lan = new Namespace('init', 'lan');
    lan.ip('link add name lan up type bridge');
    lan.ip('address add 10.77.0.254/24 dev lan');
    lan.ip('address add 10.77.0.50/24 dev lan');
    lan.ip('address add fd77::50/64 dev lan nodad');
    for (const [i, name] of HOSTS.entries()) {
      const host = (spaces[name] = new Namespace('init', name));
      host.ip(`link add eth0 up type veth peer name ${name} netns ${lan.name}`);
      lan.ip(`link set ${name} master lan up`);
      host.ip(`address add 10.77.0.${i + 1}/24 dev eth0`);
      host.ip(`address add fd77::${i + 1}/64 dev eth0 nodad`);
      host.ip('route add default via 10.77.0.254');
    }
    const ssh = `#!/bin/sh
export PATH=${folder}/bin:$PATH OWN=${folder}/own FORCE_COLOR=0
export BATON_CONFIG=$OWN/etc/cluster.yaml BATON_RUN_DIR=$OWN/run BATON_STATE_DIR=$OWN/state
exec ip netns exec ${lan.name.replace(/lan$/, '')}$1 unshare --uts sh -c 'hostname $0 && mount --bind ${folder}/$0 $OWN && exec sh -c "$1"' "$@"
`;
    writeFileSync(join(folder, 'bin/ssh'), ssh, { mode: 0o755 });
    const baton = `#!/bin/sh\nexec '${process.execPath}' '${resolve('bin/baton.js')}' "$@"\n`;
    writeFileSync(join(folder, 'bin/baton'), baton, { mode: 0o755 });
  });

  afterAll(() => {
    for (const host of HOSTS) for (const pid of pidsOf(host)) lan.run('sh', '-c', `kill -KILL ${pid} || true`);
    for (const space of [lan, ...Object.values(spaces)]) space.remove();
    rmSync(folder, { recursive: true, maxRetries: 5 });
  });

  test.each([
    ['10.77.0.50', 'already in use: the machine with the MAC address'],
    [`${VIP} fd77::50`, 'fd77::50 is already in use'],
    ['10.77.0.1', "already in use on this host's interface eth0"],
    ['10.77.0.254', 'already in use by the router'],
    ['10.78.0.100', 'is in no subnet of this host'],
    [`${VIP} --check tcp:${VIP}:80`, 'check 127.0.0.1 instead'],
    [`${VIP} --check command:/missing`, /cannot be run[^]*Nothing was changed/],
  ])('baton init %s is refused, and leaves nothing', async (args, message) => {
    await fail('alpha', `baton init ${args}`, message);
    expect(tracesOn('alpha')).toEqual([]);
  });

  test.each(['cluster.yaml', 'cluster.key'])('baton init keeps a %s that it did not write', async (name) => {
    await succeed('alpha', `mkdir $OWN/etc; echo mine > $OWN/etc/${name}`);
    await fail('alpha', `baton init ${VIP}`, 'did not write it');
    expect([readdirSync(fileOf('alpha', '')), textOf('alpha', name)]).toEqual([[name], 'mine\n']);
    rmSync(fileOf('alpha', ''), { recursive: true });
  });

  test('baton init leaves nothing if it is interrupted after it has started batond', async () => {
    const interrupt = 'until [ -S $OWN/run/*.sock ]; do sleep 0.05; done; kill -TERM $!; wait $!';
    await fail('alpha', `baton init ${VIP} & ${interrupt}`, /interrupted\n.*Nothing was changed/);
    await waitUpToAMinute('the processes end', () => pidsOf('alpha').length === 0);
    expect([tracesOn('alpha'), holders()]).toEqual([[], []]);
  });

  test("as a container's first process, baton init does not start a batond that would end with it", async () => {
    const text = await succeed('alpha', `unshare --pid --fork --mount-proc baton init ${VIP}`);
    expect(text).toContain('batond was not started');
    expect([readdirSync(fileOf('alpha', '')).sort(), holders()]).toEqual([['cluster.key', 'cluster.yaml'], []]);
    rmSync(fileOf('alpha', ''), { recursive: true });
  });

  test('baton init serves the address, reports a failing check, and lets a repetition correct it', async () => {
    expect(await succeed('alpha', `baton init ${VIP} --check tcp:81`)).toContain('the check tcp 81 fails now');
    const key = textOf('alpha', 'cluster.key');
    const lost = await lostPingsDuring(async () => {
      const corrected = await succeed('alpha', `baton init ${VIP} --check noFile:$OWN/broken`);
      expect(corrected).toMatch(/A reboot of alpha[^]*baton join 10\.77\.0\.1\n$/);
      expect(corrected).not.toContain('fails now');
      const text = textOf('alpha');
      await succeed('alpha', `baton init ${VIP} --check noFile:$OWN/broken; cat $BATON_CONFIG`);
      await fail('alpha', 'baton init 10.77.0.101', `other virtual IPs (${VIP})`);
      expect([textOf('alpha'), textOf('alpha', 'cluster.key')]).toEqual([text, key]);
    });
    expect(lost).toBe(0);
  });

  test("baton join refuses a node's name, another cluster's file, and a file with unapplied edits", async () => {
    const text = textOf('alpha');
    await fail('beta', 'baton join alpha --node alpha', 'already has a node named alpha');
    await fail('beta', 'mkdir $OWN/etc; echo mine > $BATON_CONFIG; baton join alpha', 'differs from the file on alpha');
    expect(textOf('beta')).toBe('mine\n');
    rmSync(fileOf('beta', ''), { recursive: true });
    writeFileSync(fileOf('alpha'), `${text}port: 7790\n`);
    await fail('beta', 'baton join alpha', 'other edits (port)');
    writeFileSync(fileOf('alpha'), text);
    expect(tracesOn('beta')).toEqual([]);
  });

  test('baton join takes everything back if a firewall drops the heartbeats, and clients notice nothing', async () => {
    const text = textOf('alpha');
    spaces.alpha.run(
      'nft',
      'table inet wall { chain in { type filter hook input priority 0; udp dport 7789 drop; }; }',
    );
    const message = /Allow UDP port 7789[^]*Nothing was changed/;
    expect(await lostPingsDuring(() => fail('beta', 'baton join alpha', message))).toBe(0);
    spaces.alpha.run('nft', 'delete table inet wall');
    expect([tracesOn('beta'), textOf('alpha'), holders()]).toEqual([[], text, ['alpha']]);
    expect(JSON.parse(await succeed('alpha', 'baton plan --json --no-rehearsal'))).toMatchObject({ changes: [] });
  });

  test('baton join loses no ping, can be repeated, and makes beta take over from a failed service', async () => {
    const lost = await lostPingsDuring(async () => {
      for (let run = 0; run < 2; run++)
        expect(await succeed('beta', 'baton join alpha')).toMatch(
          /A failed server[^]*A failed service[^]*Not protected against:\n {2}- Split brain[^]*--tie-breaker\n$/,
        );
    });
    expect([lost, textOf('beta')]).toEqual([0, textOf('alpha')]);
    await succeed('alpha', 'touch $OWN/broken');
    await waitUpToAMinute('beta serves', () => holders().join() === 'beta');
    await succeed('alpha', 'rm $OWN/broken');
  });

  test('a third server joins the package, and gives the cluster a quorum', async () => {
    const lost = await lostPingsDuring(async () =>
      expect(await succeed('gamma', 'baton join alpha')).toContain('Split brain. A server answers only while'),
    );
    const { quorum, packages } = parseCluster(textOf('gamma'));
    expect([lost, quorum, packages[0]!.nodes]).toEqual([0, undefined, HOSTS]);
  });
});
