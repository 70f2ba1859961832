/** Collects what `baton doctor` judges about this host. Changes nothing; what cannot be read is left out. */
import { accessSync, constants, existsSync, readlinkSync, statfsSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { DaemonStatus } from '../../client/document.js';
import type { Cluster, ClusterNode } from '../../config/cluster.js';
import { KeyError, readKeys } from '../../config/key.js';
import { arbiterAsked, type ArbiterFinding } from '../../daemon/arbiter-readiness.js';
import { disksAsked, type DiskFinding } from '../../daemon/disk-readiness.js';
import { lineFindings, type LineFinding } from '../../daemon/line-readiness.js';
import { fenceReadiness, type FenceFinding } from '../../daemon/fence-readiness.js';
import { programReadiness, type ProgramFinding } from '../../daemon/program-readiness.js';
import { groupFindings, type GroupFinding } from '../../daemon/group.js';
import { heartbeatPortFindings, type PortFinding } from '../../daemon/port-holder.js';
import { rootPrivilegeFindings, type PrivilegeFinding } from '../../daemon/privileges.js';
import { observeHost, type HostNic } from '../../daemon/host.js';
import { namesIn, readIfAny } from '../../daemon/host-files.js';
import { networkFileFindings, type NetworkFileFinding } from '../../daemon/network-files.js';
import { firstName } from '../../daemon/other-names.js';
import { hasProgram } from '../../daemon/program.js';
import { SETTINGS } from '../../takeover/settings.js';
import { holdsGate, withoutGate } from './gate-tables.js';
import { outputOf } from './output-of.js';
import { signsOfLife } from './sign-of-life.js';

export interface Process {
  pid: number;
  name: string;
  args: string[];
}

export interface Evidence {
  cluster: Cluster;
  self: ClusterNode;
  host: HostNic[];
  /** Programs that baton's commands and the lab call, but that are not installed. */
  missingTools: string[];
  processes: Process[];
  /** Present values of the kernel's settings; null: no such file. */
  settings: { nic: string; role: 'primary' | 'standby'; name: string; value: string | null }[];
  /** NICs that systemd-networkd strips when they lose their carrier → their .network file, without its folder. */
  networkd: Record<string, string>;
  /** NICs that NetworkManager strips when they lose their carrier. */
  networkManager: string[];
  /** Lines of /etc/network/interfaces and interfaces.d that name a NIC. */
  interfaces: { nic: string; line: string }[];
  /** Policy rules, nexthop objects, firewall rules and bound sockets that name a NIC. */
  naming: { nic: string; kind: 'rule' | 'nexthop' | 'firewall' | 'socket'; text: string }[];
  /** Floating addresses in the host's network configuration. */
  networkFiles: NetworkFileFinding[];
  /** Files of the host's firewall in which baton's tables were saved. */
  savedGates: string[];
  packetSockets: boolean;
  nftables: boolean;
  /** What is wrong with the key. */
  key: string | null;
  /** What is wrong with an etcd as arbiter, or with the certificates for it. */
  arbiter: ArbiterFinding[];
  /** What is wrong with the arbiter's disks. */
  disks: DiskFinding[];
  /** What is wrong with the serial line. */
  line: LineFinding[];
  fencing: FenceFinding[];
  /** What is wrong with the group of the control socket. */
  group: GroupFinding[];
  /** What is wrong with commands and units of packages. */
  programs: ProgramFinding[];
  /** What the kernel refuses batond. */
  privileges: PrivilegeFinding[];
  /** Other programs that hold the UDP port of heartbeats. */
  port: PortFinding[];
  /** The daemon's directories that cannot be written. `problem` continues a sentence that begins with the directory's name. */
  directories: { name: 'run' | 'state'; problem: string }[];
  /** For nodes that the daemon does not hear: node → what answers there, in words. */
  signs: Record<string, string>;
  daemon: DaemonStatus | null;
}

export const TOOLS = { ip: 'iproute2', nft: 'nftables', ping: 'iputils-ping' } as const;

function networkOf(pid: string): string | null {
  try {
    return readlinkSync(`/proc/${pid}/ns/net`);
  } catch {
    return null;
  }
}

/** Processes of this network namespace. Those in containers are left out: their NICs are others, even if the names are equal. */
function processes(): Process[] {
  const own = networkOf('self');
  return namesIn('/proc')
    .filter((it) => /^\d+$/.test(it) && [null, own].includes(networkOf(it)))
    .flatMap((pid) => {
      const name = readIfAny(`/proc/${pid}/comm`)?.trim();
      const args = readIfAny(`/proc/${pid}/cmdline`)?.split('\0').filter(Boolean) ?? [];
      return name === undefined ? [] : [{ pid: Number(pid), name, args }];
    });
}

function settingsOf(self: ClusterNode): Evidence['settings'] {
  return nicsOf(self).flatMap(({ nic, role }) =>
    SETTINGS.filter((setting) => setting.role === 'both' || setting.role === role).map(({ name }) => ({
      nic,
      role,
      name,
      value: readIfAny(`/proc/sys/net/${name.replace('{nic}', nic)}`)?.trim() ?? null,
    })),
  );
}

export function nicsOf(self: ClusterNode): { nic: string; role: 'primary' | 'standby'; net: string }[] {
  return self.nets.flatMap(({ net, primary, standby }) => [
    { nic: primary, role: 'primary' as const, net },
    ...standby.map((nic) => ({ nic, role: 'standby' as const, net })),
  ]);
}

function networkd(host: readonly HostNic[]): Record<string, string> {
  return Object.fromEntries(
    host.flatMap(({ nic, ifindex }) => {
      const state = readIfAny(`/run/systemd/netif/links/${ifindex}`) ?? '';
      const said = (key: string): string =>
        new RegExp(`^${key}=(.*)$`, 'm').exec(state)?.[1]?.replaceAll('"', '') ?? '';
      const file = said('NETWORK_FILE');
      if (file === '' || said('ADMIN_STATE') === 'unmanaged') return [];
      const files = [file, ...said('NETWORK_FILE_DROPINS').split(':').filter(Boolean)];
      const last = (key: string): string | undefined =>
        files
          .flatMap((path) => [
            ...(readIfAny(path) ?? '').matchAll(new RegExp(`^\\s*${key}\\s*=\\s*(\\S+)\\s*$`, 'gim')),
          ])
          .at(-1)?.[1];
      // ConfigureWithoutCarrier keeps a NIC's addresses when the carrier is lost, unless IgnoreCarrierLoss says otherwise.
      const isDeaf = /^(?:yes|true|on|1|infinity)$/i.test(
        last('IgnoreCarrierLoss') ?? last('ConfigureWithoutCarrier') ?? '',
      );
      return isDeaf ? [] : [[nic, basename(file)]];
    }),
  );
}

async function networkManager(): Promise<string[]> {
  const lines = (await outputOf('nmcli', ['-t', '-f', 'DEVICE,STATE', 'device']))?.split('\n') ?? [];
  const folder = '/etc/NetworkManager/conf.d';
  const settled = namesIn(folder)
    .map((file) => readIfAny(join(folder, file)) ?? '')
    .filter((text) => /^\s*ignore-carrier\s*=\s*(?:yes|true|on|1)\s*$/im.test(text))
    .flatMap((text) => [...text.matchAll(/interface-name:([^\s;,]+)/g)].map(([, nic]) => nic));
  return lines.flatMap((line) => {
    const [nic = '', state] = line.split(':');
    return state === undefined || state === 'unmanaged' || settled.includes(nic) ? [] : [nic];
  });
}

function interfaces(): Evidence['interfaces'] {
  const folder = '/etc/network/interfaces.d';
  const files = ['/etc/network/interfaces', ...namesIn(folder).map((file) => join(folder, file))];
  return files.flatMap((file) =>
    (readIfAny(file) ?? '').split('\n').flatMap((raw) => {
      const line = raw.trim();
      const words = line.split(/\s+/);
      if (words[0] !== 'iface' && words[0] !== 'allow-hotplug') return [];
      const nics = words[0] === 'iface' ? words.slice(1, 2) : words.slice(1);
      return nics.map((nic) => ({ nic, line }));
    }),
  );
}

async function naming(nics: readonly string[]): Promise<Evidence['naming']> {
  const [rules4, rules6, nexthops, firewall, sockets] = await Promise.all([
    outputOf('ip', ['rule', 'show']),
    outputOf('ip', ['-6', 'rule', 'show']),
    outputOf('ip', ['nexthop', 'show']),
    outputOf('nft', ['list', 'ruleset']),
    outputOf('ss', ['-Htuna']),
  ]);
  const found: Evidence['naming'] = [];
  const seek = (
    kind: Evidence['naming'][number]['kind'],
    text: string | null,
    names: (nic: string) => string[],
  ): void => {
    for (const line of (text ?? '').split('\n')) {
      for (const nic of nics) {
        const shown = line.trim().replace(/\s+/g, ' ');
        if (names(nic).some((name) => ` ${shown} `.includes(name))) found.push({ nic, kind, text: shown });
      }
    }
  };
  seek('rule', rules4, (nic) => [` iif ${nic} `, ` oif ${nic} `]);
  seek('rule', rules6, (nic) => [` iif ${nic} `, ` oif ${nic} `]);
  seek('nexthop', nexthops, (nic) => [` dev ${nic} `]);
  seek('firewall', firewall && withoutGate(firewall), (nic) => [`"${nic}"`]);
  seek('socket', sockets, (nic) => [`%${nic}:`]);
  return found;
}

/** Looks through the firewall files that the units of Debian and Fedora load, and the folders they include. */
function savedGates(): string[] {
  const folders = ['/etc/nftables', '/etc/nftables.d'];
  const included = folders.flatMap((folder) => namesIn(folder).map((file) => join(folder, file)));
  const files = ['/etc/nftables.conf', '/etc/sysconfig/nftables.conf', ...included];
  return files.filter((file) => holdsGate(readIfAny(file) ?? ''));
}

async function diskProblems(cluster: Cluster): Promise<DiskFinding[]> {
  try {
    return await disksAsked(cluster, readKeys(cluster.key));
  } catch {
    // Without the key nobody can say whose the disks are; that the key is missing is reported elsewhere.
    return [];
  }
}

function keyProblem(path: string): string | null {
  try {
    readKeys(path);
    return null;
  } catch (error) {
    if (error instanceof KeyError) return error.message;
    throw error;
  }
}

/** A disk with less free space than this counts as full. */
const FREE_MIN_BYTES = 1024 * 1024;

/** A directory that is not there yet is no problem: batond makes it. Only root's view of it is batond's own. */
export function directoryProblem(path: string): string | null {
  if (process.getuid?.() !== 0 || !existsSync(path)) return null;
  try {
    accessSync(path, constants.W_OK);
    const { bavail, bsize } = statfsSync(path);
    const free = bavail * bsize;
    return free < FREE_MIN_BYTES ? `${path} is full (${Math.floor(free / 1024)} KiB left)` : null;
  } catch (error) {
    return `${path} cannot be written (${(error as NodeJS.ErrnoException).code ?? String(error)})`;
  }
}

/** Throws an Error when the NICs cannot be listed. */
export async function gather(
  cluster: Cluster,
  self: ClusterNode,
  daemon: DaemonStatus | null,
  directories: Record<'run' | 'state', string>,
): Promise<Evidence> {
  const host = await observeHost();
  return {
    cluster,
    self,
    host,
    missingTools: Object.keys(TOOLS).filter((tool) => !hasProgram(tool)),
    processes: processes(),
    settings: settingsOf(self),
    networkd: networkd(host),
    networkManager: await networkManager(),
    interfaces: interfaces().map(({ nic, line }) => ({ nic: firstName(nic, host), line })),
    naming: await naming(nicsOf(self).map(({ nic }) => nic)),
    networkFiles: networkFileFindings(cluster, host),
    savedGates: savedGates(),
    packetSockets: existsSync('/proc/net/packet'),
    // Only root may ask. For other users nftables counts as present.
    nftables:
      process.getuid?.() !== 0 ||
      existsSync('/sys/module/nf_tables') ||
      (await outputOf('nft', ['list', 'tables'])) !== null,
    key: keyProblem(cluster.key),
    arbiter: await arbiterAsked(cluster),
    disks: await diskProblems(cluster),
    line: lineFindings(self),
    fencing: (await fenceReadiness(cluster)).findings,
    programs: await programReadiness(cluster, self),
    group: await groupFindings(cluster),
    privileges: rootPrivilegeFindings(self),
    port: heartbeatPortFindings(cluster, self),
    directories: (['run', 'state'] as const).flatMap((name) => {
      const problem = directoryProblem(directories[name]);
      return problem === null ? [] : [{ name, problem }];
    }),
    signs: await signsOfLife(cluster, daemon),
    daemon,
  };
}
