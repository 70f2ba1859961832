import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { PackageProgram } from '../../../src/base/cluster.js';
import { parseCluster } from '../../../src/config/parse.js';
import { addressesIn, namesAbsentAddress } from '../../../src/host/programs/absent-address.js';
import { checkAgentParameters } from '../../../src/host/programs/agent-parameters.js';
import { directoryForTest } from '../../kit/scoped-directory.js';

const ADDRESS = { address: '10.77.0.100', net: 'public' };
const agent = (type: string, parameters: object = {}): object => ({
  ocf: { agent: `ocf:heartbeat:${type}`, parameters },
});

function packageOf(resources: object[], keys: object = {}) {
  const node = (n: number) => ({ public: { primary: 'eth0', address: `10.77.0.${n}/24` } });
  const file = {
    cluster: 'shop',
    key: '/etc/baton/key',
    quorum: 'none',
    nets: { public: { heartbeat: 'public' } },
    nodes: { alpha: node(1), beta: node(2) },
    packages: { web: { nodes: ['alpha', 'beta'], exclusive: false, resources, ...keys } },
  };
  const pkg = parseCluster(JSON.stringify(file)).packages[0]!;
  return [pkg, pkg.resources.find(({ kind }) => kind === 'ocf') as PackageProgram] as const;
}

test.each([
  { text: 'bind() to 10.77.0.100:80 failed', found: ['10.77.0.100'] },
  { text: 'cannot fetch http://10.77.0.100/status.', found: ['10.77.0.100'] },
  { text: 'no address 10.77.0.100.', found: ['10.77.0.100'] },
  { text: 'bind() to [FD77:0::100]:80 failed at 12:10:47', found: ['fd77::100'] },
  { text: 'fd77::100: not available', found: ['fd77::100'] },
  { text: '110.77.0.10 is no 10.77.0.1000', found: ['110.77.0.10'] },
  { text: '/etc/sites/10.77.0.100 and 10.77.0.100.conf are missing', found: [] },
])('the addresses in "$text"', ({ text, found }) => expect(addressesIn(text)).toEqual(found));

test.each([
  { why: 'an earlier virtual IP', isFirst: true, output: 'bind() to 10.77.0.100:80 failed', excuses: true },
  { why: 'a later virtual IP', isFirst: false, output: 'bind() to 10.77.0.100:80 failed', excuses: false },
  { why: 'a part of the virtual IP', isFirst: true, output: 'bind() to 10.77.0.10:80 failed', excuses: false },
  { why: 'a missing file', isFirst: true, output: '/etc/nginx/nginx.conf not found', excuses: false },
])('whether $why excuses a failed validation', ({ isFirst, output, excuses }) => {
  const resources = [ADDRESS, agent('nginx')];
  expect(namesAbsentAddress(...packageOf(isFirst ? resources : resources.toReversed()), output)).toBe(excuses);
});

const OWN_URL = agent('apache', { statusurl: 'http://10.77.0.100:8080/server-status' });

test.each([
  { why: 'a disk without IDs', program: agent('iSCSILogicalUnit'), fix: /scsi_id and scsi_sn.*already see/ },
  { why: 'a disk with one ID', program: agent('iSCSILogicalUnit', { scsi_id: 'a' }), fix: /set scsi_sn for/ },
  { why: 'a disk with both', program: agent('iSCSILogicalUnit', { scsi_id: 'a', scsi_sn: 'b' }) },
  { why: 'a disk of LIO', program: agent('iSCSILogicalUnit', { implementation: 'lio' }), fix: /set scsi_sn for/ },
  { why: 'the same with its ID', program: agent('iSCSILogicalUnit', { implementation: 'lio-t', scsi_sn: 'b' }) },
  { why: 'a host with LIO', program: agent('iSCSILogicalUnit', { scsi_sn: 'b' }), installed: ['targetcli'] },
  {
    why: 'a host that also has tgt',
    program: agent('iSCSILogicalUnit', { scsi_sn: 'b' }),
    installed: ['targetcli', 'tgtadm'],
    fix: /set scsi_id for/,
  },
  { why: 'a status URL on the virtual IP', program: OWN_URL, fix: /answers: in-order/ },
  { why: 'the same with a drain', program: OWN_URL, keys: { drain: '30s' }, fix: /127\.0\.0\.1/ },
  { why: 'the same with in-order', program: OWN_URL, keys: { answers: 'in-order' } },
  { why: 'the same in a deferred program', program: { ...OWN_URL, deferred: true } },
  { why: 'a local status URL', program: agent('apache', { statusurl: 'http://127.0.0.1/server-status' }) },
])('the advice for $why', ({ program, keys, installed = [], fix }) => {
  const isInstalled = (name: string): boolean => installed.includes(name);
  const fixes = checkAgentParameters(...packageOf([ADDRESS, program], keys), isInstalled).map((it) => it.fix);
  expect(fixes).toEqual(fix ? [expect.stringMatching(fix)] : []);
});

test.each([
  { listen: 'Listen 10.77.0.100:80', warns: true },
  { listen: 'Listen 127.0.0.1:80\nListen 10.77.0.100:80', warns: false },
  { listen: '# Listen 10.77.0.100:80\nListen 80', warns: false },
  { listen: 'Include apache2.conf', warns: false },
])('without statusurl, $listen gets a warning: $warns', ({ listen, warns }) => {
  const folder = directoryForTest('apache');
  const configfile = join(folder, 'apache2.conf');
  mkdirSync(join(folder, 'conf.d'));
  writeFileSync(configfile, 'Include missing.conf\nInclude "conf.d/*.conf"\n');
  writeFileSync(join(folder, 'conf.d/old.conf.bak'), 'Listen 10.77.0.100:81\n');
  writeFileSync(join(folder, 'conf.d/ports.conf'), listen);
  const found = checkAgentParameters(...packageOf([ADDRESS, agent('apache', { configfile })]));
  expect(found.map(({ text }) => text)).toEqual(warns ? [expect.stringMatching(/Listen.*10\.77\.0\.100/)] : []);
});
