/**
 * Follows the link monitor of README.md on four servers, and injects faults. Each step depends on the previous ones.
 *
 *   net1:  alpha, beta ── lan (router) ══ trunk ══ right ── gamma, delta       eth0, and the spare eth2
 *   net2:  all on the switch back                                              eth1
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { packageRoot } from '../../src/config/version.js';
import { waitUntil } from '../kit/wait.js';
import { ADDRESS, debPathPattern, DEB_VERSIONS, waitUntilHealthy, type DebTestStep } from './life-cycle.js';
import type { DebianMachine } from './machine.js';
import type { DebianTestSite } from './site.js';

export const MONITOR_NICS = ['eth0', 'eth1', 'eth2'];

const NUMBERS = { alpha: 1, beta: 2, gamma: 3, delta: 4 };
const SETTINGS = `ip -br link; ip -br address; ip route show table all; ip -6 route; ip rule; nft list ruleset
  grep -rs . /proc/sys/net/ipv4/conf /proc/sys/net/ipv6/conf || true`;
const CONSOLE = 'http://127.0.0.1:7780';
const FOREIGN_ADVICE = /tie-breaker|arbiter|package|client/i;

const hosts: DebianMachine[] = [];
const settingsBefore = new Map<DebianMachine, string>();

function show(on: DebianMachine, line: string): string {
  const { text } = on.try(line);
  if (process.env['BATON_DEB_VERBOSE'] === '1') console.log(`${on.name}# ${line}\n${text}`);
  return text;
}

function connect(site: DebianTestSite, on: DebianMachine, number: number): void {
  for (const nic of number > 2 ? ['eth0', 'eth2'] : []) site.lan.ip(`link set ${on.name}-${nic} master right`);
  site.lan.ip(`link set ${on.name}-eth1 master back`);
  on.run(`ip address add 10.88.0.${number}/24 dev eth1`);
}

async function addHost(site: DebianTestSite, name: string, number: number): Promise<DebianMachine> {
  const on = site.addServer(name, number);
  await on.boot();
  site.allowSsh(on);
  return on;
}

const install = (on: DebianMachine): Promise<string> => on.runAsync(`dpkg -i ${debPathPattern(DEB_VERSIONS.first)}`);

function readmeBlock(language: string): string {
  const section = readFileSync(new URL('README.md', packageRoot()), 'utf8').split('\n## Link monitor')[1]!;
  return section.split(`\`\`\`${language}\n`)[1]!.split('```')[0]!;
}

const readmeCommand = (where: string): string => readmeBlock('sh').split(`# On ${where}\n`)[1]!.split('\n')[0]!;

/** Measurements vary, and so does the width of their columns. */
const withoutFigures = (text: string): string =>
  text
    .replace(/[\d.]+( ms|%)/g, 'N$1')
    .replace(/ +/g, ' ')
    .trim();

function fetchFromConsole(on: DebianMachine, path: string, options = ''): string {
  const token = on.run('baton console --token');
  return on.try(`curl -s -m 2 -H 'Authorization: Bearer ${token}' ${options} ${CONSOLE}${path}`).text;
}

interface Location {
  /** The text that the status and the console must show. */
  words: RegExp;
  metric: RegExp;
}

/** Waits until the status, the console and the metrics of beta all locate the fault. */
async function expectLocated({ beta }: DebianTestSite, { words, metric }: Location): Promise<void> {
  const live = `-H 'Content-Type: application/json' -d '{"name":"Ann"}'`;
  await waitUntil(`the status says ${words}`, () => words.test(beta.try('baton status').text));
  await waitUntil(`the metrics have ${metric}`, () => metric.test(fetchFromConsole(beta, '/metrics')));
  await waitUntil(`the console says ${words}`, () => words.test(fetchFromConsole(beta, '/live', live)));
  assert.doesNotMatch(show(beta, 'baton status'), FOREIGN_ADVICE);
}

const assertSettingsAreUnchanged = (): void =>
  hosts.forEach((on) => assert.equal(on.run(SETTINGS), settingsBefore.get(on), on.name));

export const MONITOR_STEPS: Record<string, DebTestStep> = {
  async 'four hosts become a monitor with one command each, and keep their network settings'(site) {
    const { alpha, beta, lan } = site;
    for (const bridge of ['right', 'back']) lan.ip(`link add name ${bridge} up type bridge`);
    lan.ip('link add trunk up master lan type veth peer name trunk-end');
    lan.ip('link set trunk-end master right up');
    hosts.push(alpha, beta, await addHost(site, 'gamma', NUMBERS.gamma), await addHost(site, 'delta', NUMBERS.delta));
    for (const [i, number] of Object.values(NUMBERS).entries()) connect(site, hosts[i]!, number);
    await waitUntil('the addresses settle', () => hosts.every((on) => on.run('ip -6 address show tentative') === ''));
    for (const on of hosts) settingsBefore.set(on, on.run(SETTINGS));
    await Promise.all(hosts.map(install));
    for (const on of hosts) {
      const output = show(on, readmeCommand(on === alpha ? 'alpha' : 'each other host'));
      assert.match(output, /changes no network setting/);
      assert.doesNotMatch(output, FOREIGN_ADVICE);
      assert.equal(on.run('systemctl is-enabled batond'), 'enabled');
    }
    for (const on of hosts) await waitUntilHealthy(on);
    for (const on of hosts) {
      assert.doesNotMatch(show(on, 'baton links --history'), /^\w+\/eth.*( [1-9][\d.]*%| 0\.\d*[1-9]%|dead)/m);
    }
    assertSettingsAreUnchanged();
    alpha.run(`echo "console: { listen: '127.0.0.1:7780' }" >> /etc/baton/cluster.yaml; baton apply`);
  },

  async 'a pulled cable is located'(site) {
    site.lan.ip('link set gamma-eth0 down');
    await expectLocated(site, { words: /gamma\/eth0|eth0 on gamma/, metric: /^baton_link_fault_info.*gamma\/eth0/m });
    site.lan.ip('link set gamma-eth0 up');
    await waitUntilHealthy(site.beta);
  },

  async 'a dead trunk is located'(site) {
    site.lan.ip('link set trunk down');
    await expectLocated(site, { words: /trunk/, metric: /^baton_link_fault_info.*kind="trunk"/m });
    site.lan.ip('link set trunk up');
    await waitUntilHealthy(site.beta);
  },

  async 'a one-way loss of 10% is located, as the README shows'(site) {
    const rule = 'type filter hook prerouting priority 0; iifname alpha-eth0 numgen random mod 10 == 0 drop';
    site.lan.run('nft', `table bridge loss { chain frames { ${rule}; }; }`);
    await expectLocated(site, { words: /alpha\/eth0 loses/, metric: /^baton_link_fault_info.*alpha\/eth0/m });
    const status = withoutFigures(site.beta.run(readmeCommand('any host')));
    for (const part of readmeBlock('text').split('...\n')) assert(status.includes(withoutFigures(part)), status);
    site.lan.run('nft', 'delete table bridge loss');
    await waitUntil('the loss is forgotten', () => site.beta.try('baton status --check').ok, { withinMs: 240_000 });
    assertSettingsAreUnchanged();
  },

  async 'with --standby, an SSH connection survives a pulled cable'(site) {
    const { beta, lan } = site;
    const epsilon = await addHost(site, 'epsilon', 5);
    connect(site, epsilon, 5);
    await install(epsilon);
    assert.match(show(epsilon, 'baton join alpha --standby'), /moves its addresses and routes to eth2/);
    await waitUntilHealthy(epsilon);
    epsilon.run(`echo '${beta.run('cat .ssh/id_ed25519.pub')}' >> .ssh/authorized_keys`);
    const remote = 'touch /run/connected; until [ -e /run/finish ]; do echo waiting; sleep 0.1; done; echo survived';
    const session = beta.runAsync(`ssh -o StrictHostKeyChecking=no 10.77.0.5 '${remote}'`);
    await waitUntil('the session begins', () => epsilon.try('test -e /run/connected').ok);
    lan.ip('link set epsilon-eth0 down');
    await waitUntil('the address moves', () => epsilon.run('ip address show eth2').includes('10.77.0.5/'));
    epsilon.run('touch /run/finish');
    assert.match(await session, /survived$/);
    show(beta, 'baton status');
    lan.ip('link set epsilon-eth0 up');
    await waitUntilHealthy(beta);
  },

  async 'a dead host is located'(site) {
    await site.cutPower(hosts[3]!);
    await expectLocated(site, { words: /delta is offline/, metric: /^baton_peer_health.*"delta".*"lost".* 1$/m });
    assert.match(show(site.alpha, `baton init ${ADDRESS}`), /start or remove delta/);
    await site.restorePower(hosts[3]!);
    connect(site, hosts[3]!, NUMBERS.delta);
    await waitUntil('delta is online', () => /^delta +online/m.test(site.alpha.try('baton status').text));
  },

  async 'the printed lines and one apply make a cluster that fails over'(site) {
    const { alpha, beta, lan } = site;
    const instruction = show(alpha, `baton init ${ADDRESS} > lines`);
    if (instruction.includes('delete the key "timing"')) alpha.run("sed -i '/^timing:/d' /etc/baton/cluster.yaml");
    show(alpha, 'tee -a /etc/baton/cluster.yaml < lines');
    assert.match(show(alpha, 'baton apply'), /is active/);
    const holds = (on: DebianMachine): boolean => on.run('ip address').includes(` ${ADDRESS}/`);
    await waitUntil('alpha serves the address', () => holds(alpha));
    await waitUntilHealthy(beta);
    await site.cutPower(alpha);
    await waitUntil('another host takes over', () => hosts.some((on) => on.isOn && holds(on)));
    lan.run('ping', '-c', '1', '-w', '10', ADDRESS);
  },
};
