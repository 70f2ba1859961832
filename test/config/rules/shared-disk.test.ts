import { expect, test } from 'vitest';
import { parseCluster, parseClusterFile } from '../../../src/config/parse.js';
import { findNewUnguardedDisks } from '../../../src/config/rules/shared-disk.js';
import { ocfAgentResource, storageConfigText } from '../storage-file.js';

const mount = (device: string, more = 'fstype: ext4', directory = '/srv'): string =>
  ocfAgentResource('Filesystem', `device: "${device}", directory: ${directory}, ${more}`);
const LVM = ocfAgentResource('LVM-activate', 'vgname: db');
const PROMOTE = '{ exec: { start: [/sbin/drbdadm, primary, r0], stop: [/sbin/drbdadm, secondary, r0] } }';
const textWith = (resources: string): string => storageConfigText(resources, 'exclusive: false');

function refusedResources(text: string): string[] {
  const { warnings } = parseClusterFile(text, 'c.yaml');
  return warnings.flatMap(({ at, failsApply, failsCheck }) => (failsApply && failsCheck ? at : []));
}

test.each([
  { why: 'a partition', resources: mount('/dev/sdb1'), refused: 0 },
  { why: 'a disk that is named by its UUID', resources: mount('UUID=1234'), refused: 0 },
  { why: 'a later rw', resources: mount('/dev/sdb1', 'options: "ro,rw"'), refused: 0 },
  { why: 'errors=remount-ro', resources: mount('/dev/sdb1', 'options: "errors=remount-ro"'), refused: 0 },
  { why: 'a logical volume', resources: `${LVM}, ${mount('/dev/db/data')}`, refused: 1 },
  { why: 'a raw volume', resources: LVM, refused: 0 },
  { why: 'a ZFS pool', resources: ocfAgentResource('ZFS', 'pool: tank'), refused: 0 },
  {
    why: 'a disk beside DRBD',
    resources: `${PROMOTE}, ${mount('/dev/drbd0')}, ${mount('/dev/sdb', '', '/b')}`,
    refused: 2,
  },
])('a package that is not exclusive is refused for $why', ({ resources, refused }) => {
  expect(refusedResources(textWith(resources))).toEqual([`packages.db.resources[${refused}]`]);
  expect(refusedResources(storageConfigText(resources))).toEqual([]);
});

test.each([
  { why: 'NFS', resources: mount('server:/export', 'fstype: nfs') },
  { why: 'a bind mount', resources: mount('/dev/shm/cache', 'fstype: none, options: bind') },
  { why: 'tmpfs', resources: mount('tmpfs', 'fstype: tmpfs') },
  { why: 'a read-only mount', resources: mount('/dev/sdb1', 'options: "noatime,ro"') },
  { why: 'a cluster file system on a volume', resources: `${LVM}, ${mount('/dev/db/data', 'fstype: gfs2')}` },
  { why: 'a shared volume group', resources: ocfAgentResource('LVM-activate', 'vgname: db, activation_mode: shared') },
  { why: 'DRBD', resources: mount('/dev/drbd/by-res/r0/0') },
  { why: 'a volume on DRBD', resources: `${PROMOTE}, ${LVM}, ${mount('/dev/db/data')}` },
])('$why stays valid', ({ resources }) => {
  expect(refusedResources(textWith(resources))).toEqual([]);
});

test('only a disk that the active configuration does not expose is new', () => {
  const [first, second] = [mount('/dev/sdb1'), mount('/dev/sdc1', '', '/b')];
  const added = (text: string, active: string): unknown[] =>
    findNewUnguardedDisks(parseCluster(text), parseCluster(active)).map(({ device }) => device);
  const onOneNode = textWith(first).replace('nodes: [alpha, beta]', 'nodes: [alpha]');
  expect(refusedResources(onOneNode)).toEqual([]);
  expect(added(textWith(`${second}, ${first}`), textWith(first))).toEqual(['/dev/sdc1']);
  expect(added(textWith(first), storageConfigText(first))).toEqual(['/dev/sdb1']);
  expect(added(textWith(first), onOneNode)).toEqual(['/dev/sdb1']);
});
