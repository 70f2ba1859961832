/** Tests the reachability probes of real daemons against real firewalls and neighbor entries, with default settings. */

import { execFileSync, spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../drivers/namespaces/lab.js';
import { plainNetwork } from '../bench/network.js';

const NODES = ['alpha', 'beta'];
const IPV4 = { address: '10.77.0.100' };
const IPV6 = { address: 'fd77::100' };
const SLOW = { tags: 'release' };
const reason = kernelLabUnavailableReason();

async function start(ip: { address: string; mac?: string }, rulesOfAllHosts: string[] = []) {
  const lab = new NamespacesLab();
  onTestFinished(() => lab.destroy());
  const node = (n: number) => ({ public: { primary: 'eth0', address: [`10.77.0.${n}/24`, `fd77::${n}/64`] } });
  const scenario = plainNetwork(NODES, [], {
    quorum: 'none',
    nets: { public: { heartbeat: 'public', targets: ['10.77.0.254', 'fd77::fe'] } },
    nodes: { alpha: node(1), beta: node(2) },
    packages: {
      web: { nodes: NODES, checks: [{ http: 'http://127.0.0.1:8081/' }], resources: [{ ...ip, net: 'public' }] },
    },
  });
  scenario.topology.clients['client']!.addresses.push('fd77::fe/64');
  lab.watchOnly([]);
  await lab.build(scenario);
  const on = (host: string, ...command: string[]) =>
    execFileSync('ip', ['netns', 'exec', lab.namespaceOf(host), ...command], { encoding: 'utf8' });
  const drop = (host: string, hook: string, match: string) =>
    on(host, 'nft', `table inet host { chain ${hook} { type filter hook ${hook} priority 0; ${match} drop; }; }`);
  for (const host of [...NODES, 'client']) for (const rule of rulesOfAllHosts) drop(host, 'input', rule);
  await Promise.all(NODES.map((name) => lab.startDaemon(name)));
  const expectOnBoth = (text: RegExp) =>
    vi.waitFor(
      async () => {
        for (const name of NODES) {
          const { node: active, reachability } = (await lab.status(name))!.packages[0]!;
          expect(`${active} ${reachability?.state}: ${reachability?.text}`).toMatch(text);
        }
      },
      { timeout: 40_000, interval: 250 },
    );
  const url = `http://${ip === IPV6 ? `[${ip.address}]` : ip.address}:8081/`;
  const expectServed = () => expect(on('client', 'curl', '-gsfm3', '--noproxy', '*', url)).toBe('well\n');
  const causes = (event: string) =>
    lab.journal().flatMap((it) => (it.event === event && it.to !== 'halt' ? it.cause : []));
  await expectOnBoth(
    rulesOfAllHosts.length > 0 ? /^alpha unverified: no probe/ : /^alpha reachable: the check .* answers pings/,
  );
  // The first daemon reports that it has no quorum if the second one is slow to start.
  const alarmsOfStart = causes('alarm-raised').filter((cause) => cause === 'no-quorum');
  const startClient = async () => {
    const loop = `while :; do curl -gsfm1 --noproxy '*' -o /dev/null '${url}'; sleep 0.3; done`;
    const client = spawn('ip', ['netns', 'exec', lab.namespaceOf('client'), 'sh', '-c', loop], { stdio: 'ignore' });
    onTestFinished(() => void client.kill());
    const code = async () => (await lab.status('beta'))!.packages[0]!.reachability?.code;
    await expect.poll(code, { timeout: 20_000 }).toBe('clients');
  };
  return { lab, on, drop, expectOnBoth, expectServed, causes, alarmsOfStart, startClient };
}

describe.skipIf(reason !== null)(`reachability ${reason ?? ''}`, { timeout: 120_000 }, () => {
  for (const ip of [IPV4, IPV6, { ...IPV4, mac: '02:00:5e:00:01:07' }]) {
    it(`${JSON.stringify(ip)} leaves a node whose firewall blocks the service`, ip === IPV4 ? {} : SLOW, async () => {
      const { drop, expectOnBoth, expectServed, causes, startClient } = await start(ip);
      await startClient();
      drop('alpha', 'input', 'iifname != lo tcp dport 8081');
      await expectOnBoth(/^beta reachable/);
      expectServed();
      expect(causes('placed')).toEqual(['first-placement', 'probe-failed']);
    });
  }

  it.each([IPV4, IPV6])('a move of %j that the router does not follow is undone', SLOW, async (ip) => {
    const { lab, on, expectOnBoth, expectServed, startClient } = await start(ip);
    await startClient();
    // Clients that never arrive on the new node are missed only on a port that has been busy for some seconds.
    await sleep(6000);
    const mac = on('alpha', 'cat', '/sys/class/net/eth0/address').trim();
    on('client', 'ip', 'neigh', 'replace', ip.address, 'lladdr', mac, 'dev', 'eth0', 'nud', 'permanent');
    const { code, stderr } = await lab.runCommand('alpha', ['package', 'move', 'web']);
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/clients cannot reach web on beta.*moved back to alpha/s),
    ]);
    expectServed();
    await expectOnBoth(/^alpha reachable/);
  });

  it.each([IPV4, IPV6])('a router that ignores announcements follows a move of %j', SLOW, async (ip) => {
    const { lab, on, expectServed } = await start(ip);
    on('client', 'sysctl', 'net.ipv4.conf.eth0.drop_gratuitous_arp=1');
    on('client', 'nft', 'table ip6 host { chain in { type filter hook input priority 0; ip6 daddr ff02::1 drop; }; }');
    expect(await lab.runCommand('alpha', ['package', 'move', 'web'])).toMatchObject({ code: 0 });
    expectServed();
  });

  it.each([
    ['output', 'oifname != lo tcp dport 8081'],
    ['input', 'iifname != lo tcp sport 8081'],
  ])("a rule in the observer's %s chain moves nothing", SLOW, async (hook, match) => {
    const { drop, expectOnBoth, expectServed, causes } = await start(IPV4);
    drop('beta', hook, match);
    await expectOnBoth(/^alpha doubtful/);
    await sleep(8000);
    expectServed();
    expect(causes('placed')).toEqual(['first-placement']);
  });

  it('a target that stops answering all pings says nothing about the virtual IP', SLOW, async () => {
    const { drop, expectOnBoth, causes, alarmsOfStart } = await start(IPV4);
    drop('client', 'input', 'icmp type echo-request');
    await expectOnBoth(/^alpha reachable: the check \S+ passes from beta$/);
    expect(causes('alarm-raised')).toEqual(alarmsOfStart);
  });

  it('a firewall that drops every probe causes no alarm and no move', SLOW, async () => {
    const rules = ['icmp type echo-request', 'ip saddr { 10.77.0.1, 10.77.0.2 } tcp dport 8081'];
    const { lab, expectServed, causes, alarmsOfStart } = await start(IPV4, rules);
    await sleep(20_000);
    expectServed();
    expect([causes('placed'), causes('alarm-raised')]).toEqual([['first-placement'], alarmsOfStart]);
    expect(await lab.runCommand('beta', ['status', '--check'])).toMatchObject({ code: 0 });
  });
});
