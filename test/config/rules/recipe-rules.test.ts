/** Tests the warnings about the order and the parameters of storage and NFS resources. */

import { expect, test } from 'vitest';
import { parseClusterFile } from '../../../src/config/parse.js';
import { isErrorForCheck } from '../../../src/config/problem.js';
import { ocfAgentResource as ocf, storageConfigText } from '../storage-file.js';

const server = (more: string): string => ocf('nfsserver', `nfs_shared_infodir: /srv/a/state, ${more}`);
const exported = (more: string): string => ocf('exportfs', `clientspec: 10.77.0.0/24, ${more}`);
const notify = (command: string): string =>
  `{ name: notify, exec: { start: [/bin/sh, -c, "${command}"], stop: /bin/true, monitor: /bin/true } }`;

const RESOURCES: Record<string, string> = {
  group: ocf('LVM-activate', 'vgname: my-vg'),
  otherVolume: ocf('LVM-activate', 'vgname: my-vg, lvname: logs'),
  mount: ocf('Filesystem', 'device: /dev/my-vg/data, directory: /srv/a'),
  mapped: ocf('Filesystem', 'device: /dev/mapper/my--vg-data, directory: /srv/a'),
  nested: ocf('Filesystem', 'device: /dev/sdc, directory: /srv/a/wal'),
  zfs: ocf('ZFS', 'pool: tank'),
  address: '{ address: 10.77.0.100, net: public }',
  address2: '{ address: 10.77.0.101, net: public }',
  unit: '{ systemd: other.service }',
  hostname: '{ hostname: files }',
  pgsql: ocf('pgsql', 'pgdata: /srv/a/main'),
  localPgsql: ocf('pgsql', 'pgdata: /srv/ab/main'),
  server: server('nfs_server_scope: files, nfs_no_notify: true'),
  unscoped: server('nfs_no_notify: true'),
  notifying: server('nfs_server_scope: files'),
  v4: server('nfs_server_scope: files, nfsv4_only: true'),
  stateless: ocf('nfsserver', 'nfs_server_scope: files, nfs_no_notify: true'),
  warm: ocf('nfsserver').replace('{', '{ warm: true,'),
  export: exported('directory: /srv/a/x, fsid: 1'),
  deferred: exported('directory: /srv/a/x, fsid: 1').replace('{', '{ deferred: true,'),
  root: exported('directory: /srv, fsid: root'),
  script: '{ exec: { start: [/usr/sbin/exportfs, -a], stop: /bin/true, monitor: /bin/true } }',
  noFsid: exported('directory: /srv/a/x'),
  async: exported('directory: /srv/a/x, fsid: 1, options: "rw,async"'),
  twin: exported('directory: /srv/a/y, fsid: 1'),
  several: exported('directory: /srv/a/y /srv/a/z, fsid: 0'),
  again: ocf('exportfs', 'clientspec: 10.79.0.1, directory: /srv/a/x/, fsid: 1'),
  otherClients: ocf('exportfs', 'clientspec: 10.78.0.0/24, directory: /srv/a/y, fsid: 1'),
  notify: notify('/usr/sbin/sm-notify -f -v 10.77.0.100 && touch /run/x'),
  notifyByName: notify('sm-notify -fv files'),
  notifyFromNode: notify('sm-notify -f -v 10.77.0.1'),
  notifyPlain: notify('sm-notify -f'),
  agentNotify: ocf('nfsnotify', 'source_host: 10.77.0.100'),
  agentPlain: ocf('nfsnotify'),
};

const resourcesOf = (names: string): string => names.replace(/\w+ ?/g, (name) => `${RESOURCES[name.trim()]!}, `);

function warningsOf(names: string, otherPackage = ''): string[] {
  const fence = 'fenceAgents: [{ command: [/pdu], cuts: power }]';
  const text = storageConfigText(resourcesOf(names), 'exclusive: true', fence);
  const { warnings } = parseClusterFile(text.replace(/ }$/, `, ${otherPackage} }`), 'c.yaml');
  expect(warnings.filter(isErrorForCheck)).toEqual([]);
  return warnings.flatMap(({ at, text: warning }) => (at.startsWith('packages') ? `${at}: ${warning}` : []));
}

test.each([
  'group mount address pgsql',
  'group mapped nested pgsql address',
  'mount otherVolume',
  'mount zfs localPgsql',
  'group mount server export address notify',
  'mount server root export again otherClients address agentNotify',
  'mount server export address notifyByName',
  'mount server export address unit',
  'mount address2 unit server export address notify',
  'mount hostname unscoped export address notify',
  'mount v4 export address',
  'warm mount export address',
])('the resources "%s" cause no warning', (names) => {
  expect(warningsOf(names)).toEqual([]);
});

test.each([
  ['mount group', /\[0\]: .* before the volume group my-vg, .* after LVM-activate$/],
  ['mapped group', /\[0\]: .* before the volume group my-vg/],
  ['nested mount', /\[0\]: .* before the file system on \/srv\/a/],
  ['pgsql mount', /\[0\]: pgsql starts before the file system on \/srv\/a/],
  ['mount localPgsql', /\[1\]: \/srv\/ab\/main is not on a file system .* set pgdata/],
  ['server mount export address notify', /\[0\]: nfsserver starts before the file system/],
  ['mount address server export notify', /\[1\]: the address 10.77.0.100 starts before exportfs/],
  ['mount server address export notify', /\[2\]: the address .* list it after exportfs$/],
  ['mount address script', /\[1\]: the address .* list it after exportfs$/],
  ['mount server address2 export address notify', /\[2\]: the address 10.77.0.101/],
  ['mount server deferred address notify', /\[3\]: the address .* remove deferred/],
  ['mount export server address notify', /\[1\]: exportfs starts before the NFS server/],
  ['mount unscoped export address notify', /\[1\]: without nfs_server_scope/],
  ['mount stateless export address notify', /\[1\]: without nfs_shared_infodir/],
  ['mount server noFsid address notify', /\[2\]: the export has no fsid/],
  ['mount server async address notify', /\[2\]: with the option async/],
  ['mount server export twin address notify', /\[3\]: \/srv\/a\/y has the same fsid \(1\) as \/srv\/a\/x/],
  ['mount server export several address notify', /\[3\]: \/srv\/a\/z has the same fsid \(1\)/],
  ['mount notifying export address', /\[1\]: .* set nfs_no_notify: true, and add .* source_host: 10.77.0.100/],
  ['mount notifying export address notify', /\[1\]: .* set nfs_no_notify: true$/],
  ['mount server export address', /\[1\]: no resource sends a reboot notification/],
  ['mount server export address notifyFromNode', /\[4\]: .* does not come from the virtual IP/],
  ['mount server export address notifyPlain', /\[4\]: .* run sm-notify with -v 10.77.0.100$/],
  ['mount server export address agentPlain', /\[4\]: .* set source_host: 10.77.0.100$/],
  ['mount server export notify address', /\[3\]: notify sends .* before the virtual IP exists/],
])('the resources "%s" cause one warning', (names, expected) => {
  expect(warningsOf(names)).toEqual([expect.stringMatching(expected)]);
});

test.each([
  ['mount', 'pgsql', '', [/packages.more.* add dependsOn: \[db\]$/]],
  ['mount', 'pgsql', 'dependsOn: [db]', []],
  ['warm mount export address', 'twin address2', 'dependsOn: [db]', [/same fsid \(1\) as \/srv\/a\/x of package db/]],
  ['mount server export address', 'notify', 'dependsOn: [db]', []],
])('a package of "%s" is judged together with one of "%s" { %s }', (first, second, keys, expected) => {
  const other = `more: { nodes: [alpha, beta], exclusive: true, resources: [${resourcesOf(second)}], ${keys} }`;
  expect(warningsOf(first, other)).toEqual(expected.map((it) => expect.stringMatching(it) as string));
});
