/**
 * Finds the host settings that the OCF agents for LVM, NFS and PostgreSQL rely on. Their `validate-all` actions miss most of
 * them, and the mistakes show only after a reboot or in a failover.
 */

import { existsSync, readlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { runToolSync } from '../../../drivers/host-tool.js';
import type { PackageProgram } from '../../base/cluster.js';
import { isOcfTrue } from '../../config/rules/nfs-rules.js';
import { shellWord } from '../../config/shell-quote.js';
import { listDirectoryOrEmpty, readFileOrNull } from '../host-files.js';
import type { ProgramFinding } from './program-finding.js';

type Parameters = Readonly<Record<string, string | undefined>>;

export interface HostSettings {
  /** The directory that contains `etc`. */
  root: string;
  /** Runs a command of LVM, and returns its output, or null if LVM is not installed. */
  lvm: (...args: string[]) => string | null;
}

const THIS_HOST: HostSettings = {
  root: '/',
  lvm: (...args) => {
    const { code, stdout } = runToolSync('/sbin/lvm', args);
    return typeof code === 'number' ? stdout : null;
  },
};

const warning = (text: string, fix: string): ProgramFinding => ({ severity: 'warning', text, fix });
const error = (text: string, fix: string): ProgramFinding => ({ severity: 'error', text, fix });

export function checkAgentSettings({ ocf, warm }: PackageProgram, host: HostSettings = THIS_HOST): ProgramFinding[] {
  if (ocf === undefined || warm) return [];
  if (ocf.type === 'LVM-activate') return checkLvm(ocf.parameters, host);
  if (ocf.type === 'nfsserver') return checkNfsServer(ocf.parameters, host.root);
  if (ocf.type === 'nfsnotify') return checkNfsNotify(ocf.parameters, host.root);
  return ocf.type === 'pgsql' ? checkPostgresql(ocf.parameters, host.root) : [];
}

function checkLvm(
  { vgname, vg_access_mode: mode, tag = 'pacemaker' }: Parameters,
  { lvm }: HostSettings,
): ProgramFinding[] {
  if (mode === 'system_id') {
    const output = lvm('systemid');
    if (output === null || /: *\S/.test(output)) return [];
    const fix = 'add global { system_id_source = "uname" } to /etc/lvm/lvmlocal.conf';
    return [error('LVM has no system ID on this host, so the agent cannot activate the volume group', fix)];
  }
  const output = mode === 'tagging' ? lvm('config', 'activation/volume_list') : null;
  if (output === null) return [];
  const entries = [...output.matchAll(/"([^"]*)"/g)].map(([, entry]) => entry!);
  const isShared = (entry: string): boolean => entry === `@${tag}` || entry.split('/')[0] === vgname;
  if (output.includes('volume_list') && !entries.some(isShared)) return [];
  const fix = `in /etc/lvm/lvm.conf, set volume_list to the host's own volume groups, without ${vgname} or @${tag}, and rebuild the initramfs`;
  return [
    error(`LVM's volume_list lets this host activate the volume group ${vgname} at boot, even as a standby node`, fix),
  ];
}

/** Returns the units that a target starts because they are enabled, and that are not masked. */
function enabledUnits(root: string): string[] {
  const folder = join(root, 'etc/systemd/system');
  return listDirectoryOrEmpty(folder)
    .filter((name) => /\.target\.(?:wants|requires)$/.test(name))
    .flatMap((name) => listDirectoryOrEmpty(join(folder, name)))
    .filter((unit) => !isMasked(root, unit));
}

function isMasked(root: string, unit: string): boolean {
  try {
    return readlinkSync(join(root, 'etc/systemd/system', unit)) === '/dev/null';
  } catch {
    return false;
  }
}

/** Returns a configuration file followed by the `.conf` files in its `.d` directory. */
function readWithDropIns(path: string): string {
  const dropIns = listDirectoryOrEmpty(`${path}.d`).filter((name) => name.endsWith('.conf'));
  return [path, ...dropIns.sort().map((name) => join(`${path}.d`, name))].map(readFileOrNull).join('\n');
}

/** Returns the last value of a key in a section of nfs.conf. */
function nfsSetting(root: string, section: string, key: string): string | undefined {
  const sections = readWithDropIns(join(root, 'etc/nfs.conf')).split(/^\s*\[/m);
  const text = sections.filter((it) => it.toLowerCase().startsWith(`${section}]`)).join('\n');
  return [...text.matchAll(new RegExp(`^\\s*${key}\\s*=\\s*"?([\\w/]+)`, 'gim'))].at(-1)?.[1];
}

function checkNfsServer(parameters: Parameters, root: string): ProgramFinding[] {
  const isInstalled = (unit: string): boolean =>
    ['lib', 'usr/lib'].some((it) => existsSync(join(root, it, 'systemd/system', unit))) && !isMasked(root, unit);
  const found: ProgramFinding[] = [];
  if (enabledUnits(root).includes('nfs-server.service')) {
    found.push(
      warning(
        'nfs-server.service starts at boot, even on a standby node, and that server lacks the state of the clients',
        'run: systemctl disable --now nfs-server.service',
      ),
    );
  }
  const hasNfs3 =
    !isOcfTrue(parameters['nfsv4_only']) && !/^(?:n|no|f|false|off|0)$/i.test(nfsSetting(root, 'nfsd', 'vers3') ?? '');
  const lost = "notifies NFS 3 clients from the node's own address, so they lose their locks in a failover";
  if (hasNfs3 && isInstalled('rpc-statd-notify.service')) {
    found.push(warning(`rpc-statd-notify.service ${lost}`, 'run: systemctl mask rpc-statd-notify.service'));
  }
  const isStatdSilent = /^(?:y|yes|t|true|on|1)$/i.test(nfsSetting(root, 'statd', 'no-notify') ?? '');
  // With an init script, the agent starts rpc.statd itself, and does not stop nfsdcld.
  const hasInitScript = parameters['nfs_init_script'] || existsSync(join(root, 'etc/init.d/nfs-kernel-server'));
  if (hasNfs3 && hasInitScript && !isStatdSilent) {
    found.push(warning(`rpc.statd ${lost}`, 'set no-notify=1 in the section [statd] of /etc/nfs.conf'));
  }
  const tracker = readWithDropIns(join(root, 'etc/systemd/system/nfsdcld.service'));
  const stopsWithServer = /^\s*(?:(?:PartOf|BindsTo)=.*\bnfs-(?:kernel-)?server\b|StopWhenUnneeded=(?:yes|true))/m.test(
    tracker,
  );
  if (hasInitScript && isInstalled('nfsdcld.service') && !stopsWithServer) {
    found.push(
      warning(
        'nfsdcld.service keeps running after the NFS server has stopped, and keeps its database open on the shared disk',
        'add PartOf=nfs-server.service under [Unit] with: systemctl edit nfsdcld.service',
      ),
    );
  }
  return found;
}

function checkNfsNotify({ source_host: sources = '' }: Parameters, root: string): ProgramFinding[] {
  const found: ProgramFinding[] = [];
  const directory = '/var/lib/nfs/statd';
  const isDebian = existsSync(join(root, 'etc/init.d/nfs-kernel-server'));
  if (isDebian && nfsSetting(root, 'statd', 'state-directory-path') !== directory) {
    found.push(
      warning(
        `the agent finds no NFS 3 clients in ${directory}, so they lose their locks in a failover`,
        `create that directory, and set state-directory-path=${directory} in the section [statd] of /etc/nfs.conf`,
      ),
    );
  }
  const known = (readFileOrNull(join(root, 'etc/hosts')) ?? '').replace(/#.*/g, '').split(/\s+/);
  for (const source of sources.split(',').filter((it) => it !== '' && !known.includes(it))) {
    found.push(
      warning(
        `sm-notify looks up ${source}, so the package fails to start while DNS is unreachable`,
        `add ${source} to /etc/hosts`,
      ),
    );
  }
  return found;
}

function checkPostgresql(parameters: Parameters, root: string): ProgramFinding[] {
  const { pgctl = '/usr/bin/pg_ctl', pgdata = '/var/lib/pgsql/data', pgport = '5432' } = parameters;
  const found: ProgramFinding[] = [];
  if (pgctl.startsWith('/') && !existsSync(join(root, pgctl))) {
    found.push(error(`${pgctl} does not exist`, 'install PostgreSQL, and set the parameter pgctl to its pg_ctl'));
  }
  const enabled = enabledUnits(root);
  // Debian's postgresql.service starts every instance under /etc/postgresql whose start.conf says "auto".
  for (const version of listDirectoryOrEmpty(join(root, 'etc/postgresql'))) {
    for (const name of listDirectoryOrEmpty(join(root, 'etc/postgresql', version))) {
      const [folder, unit] = [join('/etc/postgresql', version, name), `postgresql@${version}-${name}.service`];
      const settings = readFileOrNull(join(root, folder, 'postgresql.conf'));
      if (settings === null || isMasked(root, unit)) continue;
      const setting = (key: string): string | undefined =>
        [...settings.matchAll(new RegExp(`^\\s*${key}\\s*=\\s*'?([^'#\\s]+)`, 'gm'))].at(-1)?.[1];
      const isManual = /^\s*(?:manual|disabled)\b/m.test(readFileOrNull(join(root, folder, 'start.conf')) ?? '');
      if (!enabled.includes(unit) && (isManual || !enabled.includes('postgresql.service'))) continue;
      const hasSameData = resolve(setting('data_directory') ?? '/') === resolve(pgdata);
      if (!hasSameData && (setting('port') ?? '5432') !== pgport) continue;
      const fix = enabled.includes(unit)
        ? `run: systemctl disable --now ${shellWord(unit)}`
        : `run: echo manual > ${shellWord(join(folder, 'start.conf'))}; systemctl daemon-reload; systemctl stop ${shellWord(unit)}`;
      const conflict = hasSameData ? `uses the same data directory, ${pgdata}` : `takes port ${pgport}`;
      found.push(warning(`${unit} starts at boot, even on a standby node, and ${conflict}`, fix));
    }
  }
  return found;
}
