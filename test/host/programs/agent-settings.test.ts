import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { programsInStartOrder } from '../../../src/base/configured/package-programs.js';
import { parseCluster } from '../../../src/config/parse.js';
import { checkAgentSettings } from '../../../src/host/programs/agent-settings.js';
import { ocfAgentResource, storageConfigText } from '../../config/storage-file.js';
import { directoryForTest } from '../../kit/scoped-directory.js';

/** The contents of a host's files. `MASKED` is a link to /dev/null, and null is an absent file. */
type Files = Record<string, string | null>;
const MASKED = 'masked';
const ENABLED = 'etc/systemd/system/multi-user.target.wants';

function fixesFor(resource: string, files: Files, lvmOutput: string | null = null): string[] {
  const root = directoryForTest('host');
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    if (text === MASKED) symlinkSync('/dev/null', join(root, name));
    else if (text !== null) writeFileSync(join(root, name), text);
  }
  const [program] = programsInStartOrder(parseCluster(storageConfigText(resource, 'exclusive: true')).packages[0]!);
  return checkAgentSettings(program!, { root, lvm: () => lvmOutput }).map(({ fix }) => fix);
}

const matching = (pattern: RegExp | null): unknown[] => (pattern === null ? [] : [expect.stringMatching(pattern)]);

test.each([
  ['system_id', '  system ID: alpha\n', null],
  ['system_id', '  system ID: \n', /system_id_source/],
  ['system_id', null, null],
  ['tagging', 'volume_list=["root","db2"]\n', null],
  ['tagging', 'volume_list=[]\n', null],
  ['tagging', '', /volume_list/],
  ['tagging', 'volume_list=["root","db/data"]\n', /volume_list/],
  ['tagging', 'volume_list="@baton"\n', /volume_list/],
])('with the access mode %s, the LVM setting %j is judged', (mode, output, fix) => {
  const resource = ocfAgentResource('LVM-activate', `vgname: db, tag: baton, vg_access_mode: ${mode}`);
  expect(fixesFor(resource, {}, output)).toEqual(matching(fix));
});

const NFS_HOST: Files = {
  'etc/init.d/nfs-kernel-server': '',
  'lib/systemd/system/rpc-statd-notify.service': '',
  'lib/systemd/system/nfsdcld.service': '',
  'etc/nfs.conf': '[statd]\n# no-notify=0\n[sm-notify]\n',
  'etc/nfs.conf.d/baton.conf': '[statd]\nno-notify = 1\n',
  'etc/systemd/system/rpc-statd-notify.service': MASKED,
  'etc/systemd/system/nfsdcld.service.d/baton.conf': '[Unit]\nPartOf=nfs-server.service\n',
};

test.each<[Files, RegExp | null]>([
  [{}, null],
  [{ [`${ENABLED}/nfs-server.service`]: '' }, /disable --now nfs-server/],
  [{ 'etc/systemd/system/rpc-statd-notify.service': null }, /mask rpc-statd-notify/],
  [{ 'etc/nfs.conf.d/baton.conf': '[nfsd]\nno-notify=1\n' }, /no-notify=1/],
  [{ 'etc/nfs.conf.d/baton.conf': '[nfsd]\nvers3=n\n', 'etc/systemd/system/rpc-statd-notify.service': null }, null],
  [{ 'etc/systemd/system/nfsdcld.service.d/baton.conf': null }, /PartOf=nfs-server/],
])('an NFS host with the changes %j is judged', (changes, fix) => {
  expect(fixesFor(ocfAgentResource('nfsserver'), { ...NFS_HOST, ...changes })).toEqual(matching(fix));
});

test.each<[Files, RegExp | null]>([
  [{}, null],
  [{ 'etc/nfs.conf': '' }, /state-directory-path/],
  [{ 'etc/nfs.conf': '', 'etc/init.d/nfs-kernel-server': null }, null],
  [{ 'etc/hosts': '10.77.0.1 alpha\n# 10.77.0.100 files\n' }, /add 10.77.0.100 to \/etc\/hosts/],
])('a host that notifies NFS clients is judged with the changes %j', (changes, fix) => {
  const files = {
    ...NFS_HOST,
    'etc/nfs.conf': '[statd]\nstate-directory-path=/var/lib/nfs/statd\n',
    'etc/hosts': '10.77.0.100 files\n',
    ...changes,
  };
  expect(fixesFor(ocfAgentResource('nfsnotify', 'source_host: 10.77.0.100'), files)).toEqual(matching(fix));
});

const INSTANCE = 'etc/postgresql/15/main';
const POSTGRESQL_HOST: Files = {
  'usr/bin/pg_ctl': '',
  [`${ENABLED}/postgresql.service`]: '',
  [`${INSTANCE}/postgresql.conf`]: "data_directory = '/var/lib/postgresql/15/main'\nport = 5432 # comment\n",
  [`${INSTANCE}/start.conf`]: '#   manual: manual startup\nauto\n',
};

test.each<[Files, RegExp | null]>([
  [{}, /echo manual > \/etc\/postgresql\/15\/main\/start.conf/],
  [{ [`${INSTANCE}/start.conf`]: 'manual\n' }, null],
  [{ [`${INSTANCE}/start.conf`]: 'manual\n', [`${ENABLED}/postgresql@15-main.service`]: '' }, /disable --now/],
  [{ [`${ENABLED}/postgresql.service`]: null }, null],
  [{ [`${INSTANCE}/postgresql.conf`]: 'port = 5433\n' }, null],
  [{ [`${INSTANCE}/postgresql.conf`]: "port = 5433\ndata_directory = '/srv/db/main/'\n" }, /echo manual/],
  [{ [`${INSTANCE}/postgresql.conf`]: null, 'usr/bin/pg_ctl': null }, /set the parameter pgctl/],
])('a PostgreSQL host with the changes %j is judged', (changes, fix) => {
  const resource = ocfAgentResource('pgsql', 'pgdata: /srv/db/main');
  expect(fixesFor(resource, { ...POSTGRESQL_HOST, ...changes })).toEqual(matching(fix));
});
