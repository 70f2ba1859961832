/** What a cluster file with exclusive packages must say, and what happens where it says little (docs/storage.md). */
import type { Cluster, FenceAgent, Package } from './cluster.js';
import type { Finding } from './problem.js';
import { isStorage } from './program-schema.js';

/** A restart of batond on a busy host has to fit in. */
const WATCHDOG_MIN_MS = 10_000;
/** A `device` of the agent Filesystem that is a disk, and not `tmpfs` or a file server. */
const DISK = /^(?:\/dev\/|-[LU]|LABEL=|UUID=)/;

export function storageFindings(cluster: Cluster): Finding[] {
  const { packages, fenceAgents, watchdog } = cluster;
  const found = packages.flatMap((one) => packageFindings(cluster, one));
  found.push(...sharedDisks(packages));
  if (packages.some(({ exclusive }) => exclusive)) found.push(...fenceAgents.flatMap(agentFindings));
  if (watchdog && packages.every(({ onLeaseLoss }) => onLeaseLoss !== 'reboot'))
    found.push({ path: ['watchdog'], atKey: true, text: 'it is armed only for packages with onLeaseLoss: reboot' });
  return found;
}

function packageFindings({ quorum, watchdog }: Cluster, { name, exclusive, onLeaseLoss }: Package): Finding[] {
  const path = ['packages', name, 'onLeaseLoss'];
  if (!exclusive)
    return onLeaseLoss === 'halt' ? [] : [{ path, text: `${onLeaseLoss} is for exclusive packages; expected halt` }];
  if (quorum === 'none') {
    const text = `with quorum: none two nodes that are cut apart both start ${name}, which is exclusive; expected an arbiter, or a third node`;
    return [{ path: ['quorum'], text }];
  }
  if (onLeaseLoss !== 'reboot' || watchdog) return [];
  return [{ path, text: 'reboot needs a watchdog; add at the top: watchdog: { device: /dev/watchdog, timeout: 30s }' }];
}

/** Each package is guarded alone: two with one disk may run on two nodes. Nodes that share no package may have a /dev/sdb each. */
function sharedDisks(packages: readonly Package[]): Finding[] {
  const uses = packages.flatMap((one) =>
    one.resources.flatMap((it, i) => {
      const device = it.kind === 'ocf' && it.ocf!.type === 'Filesystem' ? it.ocf!.parameters['device'] : undefined;
      return device !== undefined && DISK.test(device) ? { one, device, i } : [];
    }),
  );
  const collide = (a: Package, b: Package): boolean =>
    a !== b && (a.exclusive === true || b.exclusive === true) && a.nodes.some((node) => b.nodes.includes(node));
  return uses.flatMap(({ one, device, i }, n): Finding[] => {
    const owner = uses.slice(0, n).find((use) => use.device === device && collide(use.one, one))?.one.name;
    const text = `the disk ${device} belongs to ${owner} already, and two nodes would mount it; expected dependsOn: [${owner}] instead`;
    return owner === undefined ? [] : [{ path: ['packages', one.name, 'resources', i, 'ocf'], text }];
  });
}

function agentFindings({ run, cuts, action }: FenceAgent, i: number): Finding[] {
  const wrong = (text: string): Finding[] => [{ path: ['fenceAgents', i], text }];
  if ('agent' in run && /^fence_(?:heuristics_|crosslink$)/.test(run.agent))
    return cuts === undefined ? [] : wrong(`${run.agent} only looks, and cuts nothing; remove cuts`);
  if (cuts === undefined)
    return wrong(
      'exclusive packages depend on what this agent takes from a node; expected cuts: power, storage or ports',
    );
  return cuts === 'storage' && action === 'reboot'
    ? wrong('reboot gives the storage back to a node that may still have it mounted; expected action: off')
    : [];
}

export function storageDoubts(cluster: Cluster): Finding[] {
  const found = cluster.packages.flatMap((one) =>
    one.exclusive ? [...unfenced(cluster, one), ...unwatched(one)] : unguarded(one),
  );
  if ((cluster.watchdog?.timeoutMs ?? Infinity) < WATCHDOG_MIN_MS)
    found.push({ path: ['watchdog', 'timeout'], text: 'below 10s a restart of batond may reset the node' });
  return found;
}

function unfenced({ fenceAgents }: Cluster, { name, nodes, onLeaseLoss }: Package): Finding[] {
  const cutting = fenceAgents.filter(({ cuts }) => cuts === 'power' || cuts === 'storage');
  const bare = nodes.filter((node) => !cutting.some((agent) => agent.nodes.includes(node)));
  if (bare.length === 0 || nodes.length === 1 || onLeaseLoss === 'reboot') return [];
  const text = `nothing cuts ${bare.join(', ')} from power or storage: if the holder dies, ${name} stays down until an operator says baton node fenced; add a fence agent, or onLeaseLoss: reboot`;
  return [{ path: ['packages', name], atKey: true, text }];
}

function unwatched({ name, resources }: Package): Finding[] {
  return resources.flatMap((it, i): Finding[] => {
    if (it.kind === 'address' || it.kind === 'service' || it.warm || it.commands.monitor) return [];
    const text = `${it.name} has no monitor: it counts as gone when its halt ends with 0, and is not noticed where somebody else started it`;
    return [{ path: ['packages', name, 'resources', i], text }];
  });
}

function unguarded({ name, resources }: Package): Finding[] {
  const text = `${name} has storage, which two nodes may use at once; that is safe for NFS and cluster file systems only`;
  return resources.some(isStorage) ? [{ path: ['packages', name, 'exclusive'], text }] : [];
}
