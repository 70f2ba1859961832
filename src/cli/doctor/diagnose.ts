/** `baton doctor`: turns the evidence into diagnoses, each with the exact fix. Pure. */
import { hostFindings } from '../../daemon/host-findings.js';
import { hasGate } from '../../takeover/floating/gate-order.js';
import { SETTINGS } from '../../takeover/settings.js';
import { strangers } from '../output/strangers.js';
import type { Diagnosis } from './diagnosis.js';
import { TOOLS, type Evidence } from './evidence.js';
import { savedFirewall } from './firewall.js';
import { peers } from './peers.js';
import { managers, named, rivals } from './rivals.js';
import { rotation } from './rotation.js';
import { isApart, voters } from './voters.js';

function tools({ missingTools, packetSockets, nftables, cluster }: Evidence): Diagnosis[] {
  const found = missingTools.map((tool): Diagnosis => {
    const fix = `apt-get install ${TOOLS[tool as keyof typeof TOOLS]}`;
    return { what: 'tool', severity: tool === 'ip' ? 'error' : 'warning', text: `the program ${tool} is missing`, fix };
  });
  if (!packetSockets) {
    found.push({
      what: 'kernel',
      severity: 'error',
      text: 'this kernel has no packet sockets (AF_PACKET)',
      fix: 'modprobe af_packet',
    });
  }
  if (!nftables) {
    const text = 'this kernel has no nftables, which the gate needs';
    found.push({
      what: 'kernel',
      severity: hasGate(cluster) ? 'error' : 'note',
      text,
      fix: 'modprobe nf_tables, or write fence: lifetime',
    });
  }
  return found;
}

function key(evidence: Evidence): Diagnosis[] {
  if (evidence.key === null) return [];
  const [text, fix] = evidence.key.split('; ', 2);
  return [{ what: 'key', severity: 'error', text: text!, fix: fix ?? 'baton keygen' }];
}

function serialLine({ line }: Evidence): Diagnosis[] {
  return line.map(({ severity, text, fix }) => ({ what: 'serial-line', severity, text, fix }));
}

function arbiter({ arbiter: found }: Evidence): Diagnosis[] {
  return found.map((finding) => ({ what: 'arbiter', ...finding }));
}

function disks({ disks: found }: Evidence): Diagnosis[] {
  return found.map(({ what, severity, text, fix }) => ({ what: `disk-${what}`, severity, text, fix }));
}

function programs({ programs: found }: Evidence): Diagnosis[] {
  return found.map((finding) => ({ what: 'program', ...finding }));
}

function group({ group: found }: Evidence): Diagnosis[] {
  return found.map((finding) => ({ what: 'group', ...finding }));
}

function privileges({ privileges: found }: Evidence): Diagnosis[] {
  return found;
}

function port({ port: found }: Evidence): Diagnosis[] {
  return found.map((finding) => ({ what: 'port-taken', ...finding }));
}

function networkFiles({ networkFiles: found }: Evidence): Diagnosis[] {
  return found.map((finding) => ({ what: 'service-address', ...finding }));
}

function fencing({ fencing: found }: Evidence): Diagnosis[] {
  return found.map(({ what, severity, text, fix }) => ({ what: `fence-${what}`, severity, text, fix }));
}

function nics({ cluster, self, host, daemon }: Evidence): Diagnosis[] {
  const carriers = (daemon?.status.nics ?? []).filter(({ carrying }) => carrying.length > 0).map(({ name }) => name);
  return hostFindings(cluster, self, host)
    .filter(({ what, nic }) => what !== 'standby-address' || !carriers.includes(nic))
    .map(({ what, severity, text, fix }) => ({ what, severity, text, fix }));
}

/** A running daemon sets them; another program that puts them back is the trouble. */
function settings({ settings: present, daemon }: Evidence): Diagnosis[] {
  const differing = present.flatMap(({ nic, name, value }) => {
    const wanted = SETTINGS.find((setting) => setting.name === name)?.value;
    if (value === null || wanted === undefined || value === wanted) return [];
    const path = name.replace('{nic}', nic);
    return [{ nic, name, path, wanted, is: `is ${value}, not ${wanted}` }];
  });
  // A shadow sets nothing.
  if (daemon && !daemon.shadow) {
    return differing.map(({ nic, path, wanted, is }) => ({
      what: 'setting',
      severity: 'warning',
      text: `net/${path} ${is}, although batond set it`,
      fix: `find what sets it back (grep -r ${nic} /etc/sysctl.d), then: sysctl -w net/${path}=${wanted}`,
    }));
  }
  if (differing.length === 0) return [];
  const fix = 'batond sets that when it starts, and puts it back when it is stopped';
  // One for all NICs that have it alike: a server with eight of them would fill the screen.
  const alike = new Map<string, string[]>();
  for (const { nic, name, is } of differing) {
    const text = `net/${name} ${is}`;
    alike.set(text, [...(alike.get(text) ?? []), nic]);
  }
  const texts = [...alike].map(([text, nics]) =>
    text.replace('{nic}', nics.length === 1 ? nics[0]! : `{${nics.join(',')}}`),
  );
  return [{ what: 'setting', severity: 'note', text: texts.join('; '), fix }];
}

const KINDS = {
  rule: 'policy rule',
  nexthop: 'nexthop object',
  firewall: 'firewall rule',
  socket: 'bound socket',
};

/** Things that name a NIC, and that a local switch does not move. They are reported only. */
function notMoved({ naming, processes, cluster, daemon }: Evidence): Diagnosis[] {
  // batond binds its own sockets anew after a local switch.
  const isOwn = ({ nic, kind, text }: Evidence['naming'][number]): boolean =>
    daemon !== null && kind === 'socket' && text.includes(`%${nic}:${cluster.port} `);
  const found = naming
    .filter((it) => !isOwn(it))
    .map(({ nic, kind, text }): Diagnosis => {
      return {
        what: 'not-moved',
        severity: 'note',
        text: `a ${KINDS[kind]} names ${nic} and does not move: ${text}`,
        fix: 'make it independent of the NIC, or write one for each NIC of the net',
      };
    });
  for (const { name, pid } of named(processes, 'bird', 'bird6', 'zebra', 'bgpd', 'ospfd')) {
    const text = `${name} runs (process ${pid}): its routes are left to it`;
    found.push({ what: 'not-moved', severity: 'note', text, fix: 'let it know the standby NICs too' });
  }
  return found;
}

function strangeFrames({ daemon, cluster, self }: Evidence): Diagnosis[] {
  return strangers(daemon?.status.dropped ?? {}).map(({ who, count }): Diagnosis => {
    const since = `${count} poll frames since batond started`;
    switch (who) {
      case 'namesake':
        return {
          what: 'namesake',
          severity: 'error',
          text: `another batond of cluster ${cluster.name} calls itself ${self.name}, too (${since})`,
          fix: 'start it with its own name: baton daemon --node NAME',
        };
      case 'other-key':
        return {
          what: 'other-key',
          severity: 'warning',
          text: `a node of cluster ${cluster.name} has another key and is not heard (${since})`,
          fix: `compare on every node: sha256sum ${cluster.key}; copy the right one to the node that has another, and restart batond there`,
        };
      case 'other-cluster':
        return {
          what: 'other-cluster',
          severity: 'note',
          text: `a cluster of another name shares a net with this one; its frames are ignored (${since})`,
          fix: 'none is needed, unless it is a node of this cluster: then correct `cluster` in its file',
        };
      case 'unreadable':
        return {
          what: 'unreadable',
          severity: 'note',
          text: `frames of EtherType 0x88B5 arrive that this batond cannot read (${since})`,
          fix: 'none is needed, unless a node runs another version of baton: then install the same everywhere',
        };
    }
  });
}

function directories({ directories: found }: Evidence): Diagnosis[] {
  return found.map(({ name, problem }): Diagnosis => {
    const lost =
      name === 'run' ? 'a batond that is killed cannot be followed up' : 'the journal is kept in memory only';
    return {
      what: 'directory',
      severity: 'warning',
      text: `the ${name} directory ${problem}: ${lost}`,
      fix: `mend that, or name another directory with --${name}-dir`,
    };
  });
}

/** Problems that show in the daemon's own status. */
function fabric({ daemon, cluster }: Evidence): Diagnosis[] {
  if (!daemon) return [];
  const found: Diagnosis[] = [];
  const { status, lateness } = daemon;
  // Frames of a node with another key do arrive, but count as not heard: then the net is not to blame.
  for (const { name } of isApart(status) ? [] : status.nets) {
    const mine = status.nics.filter((nic) => nic.net === name && nic.health === 'up');
    const others = cluster.nodes.reduce(
      (sum, node) => sum + node.nets.filter((it) => it.net === name).reduce((n, it) => n + 1 + it.standby.length, 0),
      0,
    );
    if (others < 2 || mine.length === 0) continue;
    // A lone NIC hears nobody where all other nodes are silent, and what is the matter with them is told of each.
    const isAlone = status.peers.length > 0 && status.peers.every(({ health }) => health !== 'alive');
    if (mine.length === 1 && isAlone && !daemon.shadow) continue;
    if (
      mine.every((nic) => nic.reason === 'unproven' || nic.reason === 'isolated') &&
      mine.every((nic) => Object.keys(nic.hears).length === 0)
    ) {
      found.push({
        what: 'fabric',
        severity: 'warning',
        text: `no NIC of net ${name} hears any other: the other nodes are off, or the fabric does not carry EtherType 0x88B5`,
        fix: `let the switches of net ${name} forward it, or give the net targets`,
      });
    }
  }
  if (lateness.maxMs > cluster.timing.pollMs / 2) {
    found.push({
      what: 'late',
      severity: 'warning',
      text: `batond woke up to ${lateness.maxMs.toFixed(0)} ms late; more than half a poll (${cluster.timing.pollMs} ms) blinds it meanwhile`,
      fix: 'give the service CAP_SYS_NICE and less load, or write timing: calm',
    });
  }
  return found;
}

const ORDER = { error: 0, warning: 1, note: 2 };

/** Gravest first. */
export function diagnose(evidence: Evidence): Diagnosis[] {
  const found = [
    tools,
    key,
    arbiter,
    disks,
    serialLine,
    fencing,
    programs,
    group,
    port,
    privileges,
    directories,
    savedFirewall,
    nics,
    networkFiles,
    managers,
    rivals,
    strangeFrames,
    rotation,
    fabric,
    peers,
    voters,
    settings,
    notMoved,
  ].flatMap((look) => look(evidence));
  return found.sort((a, b) => ORDER[a.severity] - ORDER[b.severity]);
}
