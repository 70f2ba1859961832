/** Tests the Ansible role with the sample playbook, starting from empty servers. Each step depends on the previous ones. */

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { runTool } from '../../packaging/tools.js';
import { waitUntil } from '../kit/wait.js';
import { AnsibleController } from './ansible-controller.js';
import { debPathPattern, DEB_VERSIONS, type DebTestStep } from './life-cycle.js';
import type { DebianMachine } from './machine.js';
import { countLostPings } from './ping-loss.js';
import type { DebianTestSite } from './site.js';

const ADDRESS = '10.77.0.100';
const TEMPLATE = 'templates/cluster.yaml.j2';
const RESOURCES = '    resources:\n';

let controller: AnsibleController;

/** The variables with which `--diff` shows the configuration. */
const SHOWN = { baton_config_has_secrets: false };

const debFile = ({ shared }: DebianTestSite, version: string): string =>
  join(
    shared,
    readdirSync(shared).find((name) => name.startsWith(`baton_${version}_`))!,
  );
const version = (on: DebianMachine): string => on.run("dpkg-query -W -f '${Version}' baton");
const files = (on: DebianMachine): string => on.run('cd /etc/baton; sha256sum *');
const daemonPid = (on: DebianMachine): string => on.run('systemctl show --value -p MainPID batond');
const addResource = (line: string): (() => void) =>
  controller.edit(TEMPLATE, RESOURCES, `${RESOURCES}      - ${line}\n`);

/** Starts a web server that passes the sample's health check. */
function startCheckedService(on: DebianMachine): void {
  on.run('mkdir /srv/www; touch /srv/www/health; systemd-run python3 -m http.server --directory /srv/www 80');
}

/** Pings the virtual IP every millisecond while `during` runs, and throws if a reply is missing. */
async function withoutLoss({ lan }: DebianTestSite, during: () => Promise<unknown>): Promise<string> {
  const { sent, lost } = (await countLostPings(lan.name, [ADDRESS], during))[0]!;
  assert.equal(lost, 0, `${lost} of ${sent} pings were lost`);
  return `0 of ${sent} pings lost`;
}

/** Runs a play that must fail, and checks that the files are unchanged and that the cluster is healthy. */
async function isRefused(site: DebianTestSite, reason: RegExp, undo?: () => void, variables = {}): Promise<void> {
  const servers = [site.alpha, site.beta];
  const before = servers.map(files);
  await controller.playFails(reason, [], variables);
  undo?.();
  assert.deepEqual(servers.map(files), before);
  for (const on of servers) await waitUntil('the cluster is healthy', () => on.try('baton status --check').ok);
}

export const ANSIBLE_STEPS: Record<string, DebTestStep> = {
  async 'check mode shows the configuration on empty servers, and installs nothing'(site) {
    controller = new AnsibleController(site);
    controller.admit(site.alpha, '10.77.0.1');
    controller.admit(site.beta, '10.77.0.2');
    for (const on of [site.alpha, site.beta]) startCheckedService(on);
    controller.variables['baton_package_file'] = debFile(site, DEB_VERSIONS.first);
    const { text } = await controller.play(['--check', '--diff'], SHOWN);
    assert.match(text, /would install baton[^]*^\+cluster: shop$/m);
    for (const on of [site.alpha, site.beta]) assert.equal(on.run('find /etc /run /usr /var -name "baton*"'), '');
  },

  async 'one playbook turns two empty servers into a serving cluster, and prints neither the key nor the file'({
    alpha,
    beta,
    lan,
  }) {
    const { text } = await controller.play(['--diff', '-vvv']);
    lan.run('ping', '-c', '1', '-w', '1', ADDRESS);
    assert.equal(files(alpha), files(beta));
    for (const on of [alpha, beta]) on.run('baton status --check; systemctl is-enabled batond baton-gate');
    for (const form of ['cat', 'base64 -w0']) assert(!text.includes(alpha.run(`${form} /etc/baton/cluster.key`)));
    assert.doesNotMatch(text, /^\+cluster: shop$/m);
    for (const on of [alpha, beta]) assert.equal(on.run('stat -c %a /etc/baton/cluster.yaml'), '600');
  },

  async 'a second run changes nothing, with or without check mode'() {
    assert.equal((await controller.play()).changed, 0);
    assert.equal((await controller.play(['--check'])).changed, 0);
  },

  async 'a configuration change is previewed, and then applied without a restart'(site) {
    const { alpha, beta, lan } = site;
    const [before, pids] = [files(alpha), [alpha, beta].map(daemonPid)];
    addResource('{ address: 10.77.0.101, net: public }');
    assert.match((await controller.play(['--check', '--diff'], SHOWN)).text, /^\+ +- \{ address: 10\.77\.0\.101/m);
    assert.equal(files(alpha), before);
    const result = await withoutLoss(site, () => controller.play());
    lan.run('ping', '-c', '1', '-w', '1', '10.77.0.101');
    assert.deepEqual([alpha, beta].map(daemonPid), pids);
    assert.equal((await controller.play()).changed, 0);
    return result;
  },

  async 'a tie-breaker is added without loss'(site) {
    const witness = site.addServer('witness', 9);
    await witness.boot();
    controller.admit(witness, '10.77.0.9');
    const undo = controller.edit('inventory.yml', 'hosts: {}', 'hosts: { witness: { ansible_host: 10.77.0.9 } }');
    const result = await withoutLoss(site, () => controller.play());
    await waitUntil('the tie-breaker votes', () => site.alpha.run('baton status').includes('beta, the arbiter'));
    // The later steps expect a plain pair.
    undo();
    await controller.play();
    return result;
  },

  async 'an invalid, refused or rolled-back configuration fails the play and changes no file'(site) {
    await isRefused(site, /resorces/, controller.edit(TEMPLATE, 'resources:', 'resorces:'));
    // From here on the package has a program, and so needs the key `exclusive`.
    addResource('exec: { start: [/usr/bin/true], stop: [/usr/bin/true] }');
    controller.edit(TEMPLATE, RESOURCES, `    exclusive: false\n${RESOURCES}`);
    await isRefused(site, /nothing was changed/, addResource('service: [/usr/bin/no-such-program]'));
    await isRefused(site, /was rolled back/, addResource('exec: { start: [/usr/bin/false], stop: [/usr/bin/true] }'));
  },

  async 'a different baton_key does not replace the key'(site) {
    await isRefused(site, /never replaces a key/, undefined, { baton_key: 'ab'.repeat(32) });
  },

  async 'a local edit blocks an upgrade, and is overwritten without the upgrade'(site) {
    const { alpha, beta } = site;
    const variables = { baton_package_file: debFile(site, DEB_VERSIONS.next) };
    beta.run('sed -i s/0.101/0.102/ /etc/baton/cluster.yaml');
    await controller.playFails(/edits that were not applied/, [], variables);
    await controller.play(['--skip-tags', 'baton_upgrade'], variables);
    assert.equal(files(beta), files(alpha));
    assert.deepEqual([alpha, beta].map(version), [DEB_VERSIONS.first, DEB_VERSIONS.first]);
  },

  async 'an upgrade that fails on the standby node does not reach the active node'(site) {
    const { alpha, beta } = site;
    const dropIn = '/etc/systemd/system/batond.service.d';
    beta.run(`mkdir ${dropIn}; printf '[Service]\\nExecStartPre=false\\nRestartSec=600\\n' > ${dropIn}/fail.conf`);
    const variables = { baton_package_file: debFile(site, DEB_VERSIONS.next), baton_health_retries: 3 };
    await controller.playFails(/cannot connect to batond/, [], variables);
    assert.deepEqual([alpha, beta].map(version), [DEB_VERSIONS.first, DEB_VERSIONS.next]);
    beta.run(`rm -r ${dropIn}; dpkg -i ${debPathPattern(DEB_VERSIONS.first)}; systemctl restart batond`);
  },

  async 'an upgrade loses no packet'(site) {
    const servers = [site.alpha, site.beta];
    const pids = servers.map(daemonPid);
    controller.variables['baton_package_file'] = debFile(site, DEB_VERSIONS.next);
    const result = await withoutLoss(site, () => controller.play());
    assert.deepEqual(servers.map(version), [DEB_VERSIONS.next, DEB_VERSIONS.next]);
    assert(servers.every((on, index) => daemonPid(on) !== pids[index]));
    assert.equal((await controller.play()).changed, 0);
    return result;
  },

  async 'commandsFrom: local-file accepts a new command, and a refusal restores the files'(site) {
    controller.edit(TEMPLATE, 'log:', 'commandsFrom: local-file\nlog:');
    await controller.play();
    await isRefused(site, /nothing was changed/, addResource('service: [/usr/bin/no-such-program]'));
    controller.edit('inventory.yml', 'cluster_checks: [', 'cluster_checks: [{ command: [/usr/bin/true] }, ');
    await controller.play(['--check']);
    await controller.play();
    assert.match(site.beta.run('baton file show'), /usr\/bin\/true/);
  },

  async 'a third node installs from a repository, gets the key and joins without loss'(site) {
    const gamma = site.addServer('gamma', 3);
    await gamma.boot();
    controller.admit(gamma, '10.77.0.3');
    startCheckedService(gamma);
    runTool('sh', ['-c', 'dpkg-scanpackages --multiversion . > Packages'], { cwd: site.shared });
    gamma.run("echo 'deb [trusted=yes] file:/srv/shared ./' > /etc/apt/sources.list");
    controller.edit('inventory.yml', '  vars:', '    gamma: { ansible_host: 10.77.0.3 }\n  vars:');
    Object.assign(controller.variables, { baton_package_file: '', baton_package_version: DEB_VERSIONS.next });
    await controller.playFails(/may already have a key/, ['--limit', 'gamma']);
    const result = await withoutLoss(site, () => controller.play());
    assert.match(gamma.run('baton status'), /voters: alpha, beta, gamma/);
    assert.equal(version(gamma), DEB_VERSIONS.next);
    assert.equal(gamma.run('cat /etc/baton/cluster.key'), site.alpha.run('cat /etc/baton/cluster.key'));
    return result;
  },
};
