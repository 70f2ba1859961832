/** How `check --host` judges the real agents of Debian's resource-agents package, and agents derived from the sample. */

import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parseMetadata } from '../../../drivers/agent/metadata.js';
import type { Package, PackageProgram } from '../../../src/base/cluster.js';
import { programsInStartOrder } from '../../../src/base/configured/package-programs.js';
import { parseCluster } from '../../../src/config/parse.js';
import { checkOcfAgentCompatibility } from '../../../src/host/programs/ocf-compatibility.js';
import { checkOcfResource, checkOcfTimeouts } from '../../../src/host/programs/ocf-readiness.js';
import { ocfAgentResource, storageConfigText } from '../../config/storage-file.js';
import { asRoot } from '../../drivers/linux/inside.js';
import { directoryForTest } from '../../kit/scoped-directory.js';

const AGENTS = '/usr/lib/ocf/resource.d/heartbeat';
const SAMPLE = readFileSync('docs/samples/agent', 'utf8');

const packageOf = (resources: string): Package =>
  parseCluster(storageConfigText(resources, 'exclusive: true')).packages[0]!;
const programOf = (resource: string): PackageProgram => programsInStartOrder(packageOf(resource))[0]!;

function metadataOf(type: string): NonNullable<ReturnType<typeof parseMetadata>> {
  const env = { PATH: process.env['PATH'], OCF_ROOT: '/usr/lib/ocf' };
  return parseMetadata(
    String(execFileSync('unshare', ['--net', `${AGENTS}/${type}`, 'meta-data'], { env, stdio: 'pipe' })),
  )!;
}

describe.skipIf(!asRoot || !existsSync(AGENTS))("Debian's agents (needs root and resource-agents)", () => {
  const objection = (type: string, parameters = ''): ReturnType<typeof checkOcfAgentCompatibility> =>
    checkOcfAgentCompatibility(
      programOf(ocfAgentResource(type, parameters)),
      readFileSync(`${AGENTS}/${type}`, 'utf8'),
      metadataOf(type).actions,
    );

  test.each(
    'Filesystem LVM-activate pgsql mysql apache nginx nfsserver exportfs redis Route anything oracle'.split(' '),
  )('the OCF agent check accepts %s', (type) => expect(objection(type)).toBeNull());

  test.each([
    ['ethmonitor', '', /running Pacemaker/],
    ['galera', '', /needs Pacemaker to promote/],
    ['pgsql', 'rep_mode: sync', /rep_mode/],
    ['lvmlockd', '', /clone/],
    ['IPaddr2', 'ip: 10.77.0.200', /\(the gate\) do not guard/],
    ['IPv6addr', '', /\(the gate\) do not guard/],
    ['IPsrcaddr', 'ipaddress: 10.77.0.100', /route to its subnet/],
  ])('the OCF agent check rejects %s %s', (type, parameters, text) => {
    expect(objection(type, parameters)).toMatchObject({
      severity: 'error',
      text: expect.stringMatching(text) as string,
    });
  });

  test.each([
    ['ethmonitor', /calls attrd_updater/],
    ['Stateful', /has primary and replica roles/],
    ['IPaddr2', /seems to add an address/],
  ])('the OCF agent check warns about a renamed copy of %s', (type, text) => {
    const found = checkOcfAgentCompatibility(
      programOf(ocfAgentResource('mine')),
      readFileSync(`${AGENTS}/${type}`, 'utf8'),
      metadataOf(type).actions,
    );
    expect(found).toMatchObject({ severity: 'warning', text: expect.stringMatching(text) as string });
  });

  test.each([
    ['Filesystem', '', undefined],
    ['pgsql', '', 'set startTimeout: 2m, stopTimeout: 2m on the resource'],
    ['pgsql', 'timeout: 10s, startTimeout: 2m, stopTimeout: 5m', 'set monitorTimeout: 30s on the resource'],
    ['nginx', 'monitorTimeout: 30s', undefined],
    ['nginx', 'monitorTimeout: 30s, depths: { 20: 1m }', 'set monitorTimeout: 45s on the resource'],
  ])(
    'the OCF agent check suggests longer timeouts only if they are below those that the agent %s recommends (configured: { %s })',
    (type, keys, fix) => {
      const program = programOf(`{ ocf: { agent: "ocf:heartbeat:${type}", ${keys} } }`);
      expect(checkOcfTimeouts(program, metadataOf(type))[0]?.fix).toBe(fix);
    },
  );
});

describe.skipIf(!asRoot)('OCF agent validation (needs root)', () => {
  async function findings(script: string, resource: string): Promise<string> {
    // Agents must be in a folder that only root can change.
    const folder = directoryForTest('agent', '/run');
    chmodSync(folder, 0o755);
    writeFileSync(`${folder}/agent`, script, { mode: 0o755 });
    const pkg = packageOf(resource);
    const program = programsInStartOrder(pkg)[0]!;
    program.commands.start = [`${folder}/agent`, 'start'];
    return (await checkOcfResource(pkg, program)).map(({ severity, text }) => `${severity} ${text}`).join('\n');
  }

  test("an OCF agent's validate-all action runs at a check level that inspects the host", async () => {
    const script = SAMPLE.replace('validate-all) validate', 'validate-all) [ $OCF_CHECK_LEVEL = 0 ] || validate');
    expect(await findings(script, ocfAgentResource('mine', 'command: /not/there'))).toMatch(
      /^error .*\/not\/there cannot be run$/,
    );
    expect(await findings(script, ocfAgentResource('mine', 'command: /bin/true'))).toBe('');
  });

  test("an OCF agent's validate-all action runs as the resource's user", async () => {
    const script = SAMPLE.replace('validate-all) validate', () => 'validate-all) echo "run by $(id -un)"; exit 1');
    const resource = ocfAgentResource('mine', 'command: /bin/true');
    expect(await findings(script, resource)).toMatch(/run by root$/);
    expect(await findings(script, resource.replace('{', '{ user: nobody,'))).toMatch(/run by nobody$/);
  });

  test('an agent is validated only where the file system with its data is mounted', async () => {
    const mountPoint = directoryForTest('mount', '/run');
    const script = SAMPLE.replace('validate-all) validate', () => 'validate-all) echo "no data"; exit 5');
    const resource = ocfAgentResource('mysql', `datadir: ${mountPoint}/data, command: /bin/true`);
    const withDatadir = script.replace('<parameters>', '<parameters><parameter name="datadir"></parameter>');
    const resources = `${resource}, { script: /bin/true, mountPoint: ${mountPoint} }`;
    expect(await findings(withDatadir, resources)).toBe('');
    writeFileSync(`${mountPoint}/lost+found`, '');
    expect(await findings(withDatadir, resources)).toMatch(/no data$/);
  });

  test('nginx is validated with a status URL that it accepts', async () => {
    const check = 'case $OCF_RESKEY_status10url in http://*/*) ;; *) exit 2 ;; esac';
    const script = SAMPLE.replace('validate-all) validate', () => `validate-all) ${check}`);
    expect(await findings(script, ocfAgentResource('nginx', 'command: /bin/true'))).toBe('');
  });

  test("the suggested replacement for IPsrcaddr sets the source address and leaves the node's routes intact", () => {
    const { fix } = checkOcfAgentCompatibility(
      programOf(ocfAgentResource('IPsrcaddr', 'ipaddress: 10.77.0.100')),
      '',
      [],
    )!;
    const resources = fix.replaceAll('GATEWAY', '10.77.0.254').match(/\{.*?\}/g)!;
    const starts = programsInStartOrder(packageOf(resources.join())).map(
      ({ commands }) => `(${commands.start.at(-1)})`,
    );
    const script = `ip link add eth0 type veth peer eth1; ip link set eth0 up; ip link set eth1 up
      ip address add 10.77.0.1/24 dev eth0; ip route add default via 10.77.0.254; before=$(ip route | cut -d' ' -f1-3)
      ip address add 10.77.0.100/32 dev eth0; ${starts.join('; ')}
      ip route get 10.1.1.1; ip route get 192.0.2.1
      ip address delete 10.77.0.100/32 dev eth0; [ "$(ip route | cut -d' ' -f1-3)" = "$before" ]`;
    expect(String(execFileSync('unshare', ['--net', 'sh', '-ec', script])).match(/src 10\.77\.0\.100/g)).toHaveLength(
      2,
    );
  });
});
