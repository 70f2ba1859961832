/** Writes a new cluster file for one host, and adds a further host to a file. Comments and values of that file stay. Pure. */
import { subnetOf } from '../config/address.js';
import type { Cluster, Prefix } from '../config/cluster.js';
import { Editor } from './editor.js';
import type { FoundNet, Survey } from './survey.js';

export interface Draft {
  text: string;
  /** What the administrator has to know or do. */
  notes: string[];
}

const HEADER = `# The cluster file of baton, the same on every node. Every key with its default: src/config/reference.yaml
# of baton, which the Debian package has below /usr/share/doc/baton.`;
const NEXT = `
# Two nodes with packages need a third vote; three or more need none.
# quorum: { arbiter: { etcd: { endpoints: ['http://ADDRESS:2379'] } } }

# A package is what moves between nodes: floating addresses, and the programs behind them.
# packages:
#   web:
#     nodes: [NODE, OTHER-NODE]
#     resources:
#       - { address: ADDRESS, net: public }
`;

/** Without the samples of quorum and packages at the end of a new file, which mislead once it has real ones. */
export const withoutSamples = (text: string): string => text.replace(NEXT, '');

export function newFile(cluster: string, key: string, node: string, { nets, notes }: Survey): Draft {
  const file = new Editor(`${HEADER}\ncluster: x\nkey: x\n`);
  file.set(['cluster'], cluster);
  file.set(['key'], key, { comment: 'made by baton keygen' });
  const names = nets.map((_, i) => (i === 0 ? 'public' : `private${i}`));
  for (const [i, { gateway }] of nets.entries()) {
    const net = { heartbeat: i === 0 ? 'public' : 'private', ...(gateway && { targets: [gateway] }) };
    file.set(['nets', names[i]!], net, {
      isLine: true,
      ...(gateway && { comment: 'the gateway, whose answers prove a NIC' }),
    });
  }
  for (const [i, net] of nets.entries()) putNet(file, node, names[i]!, net);
  return { text: file.text() + NEXT, notes };
}

/** A net of the host is that of the file on which other nodes have its subnet. Null: they have none in common. */
export function withNode(text: string, cluster: Cluster, node: string, { nets, notes }: Survey): Draft | null {
  const file = new Editor(text);
  const theirs = cluster.nodes.flatMap((it) => it.nets);
  const joined = new Set<string>();
  const more: string[] = [];
  for (const net of nets) {
    const subnets = net.addresses.map(subnetOf);
    const name = theirs.find(({ addresses }) => addresses.some((it) => subnets.includes(subnetOf(it))))?.net;
    if (name === undefined) more.push(`${net.primary} is left out: no other node is in ${subnets.join(' or ')}`);
    else if (joined.has(name)) more.push(`${net.primary} is left out: another NIC is on the net ${name} already`);
    else {
      putNet(file, node, name, net);
      joined.add(name);
    }
  }
  for (const { name } of cluster.nets) if (!joined.has(name)) more.push(`${node} has no NIC on the net ${name}`);
  if (cluster.packages.length > 0) more.push(`no package may run on ${node} until it stands in its nodes`);
  return joined.size === 0 ? null : { text: file.text(), notes: [...notes, ...more] };
}

function putNet(file: Editor, node: string, name: string, { primary, standby, addresses }: FoundNet): void {
  const address = addresses.map(({ address: it, prefixLength }: Prefix) => `${it}/${prefixLength}`);
  const net = { primary, ...(standby.length > 0 && { standby }), address: address.length === 1 ? address[0] : address };
  file.set(['nodes', node, name], net, { isLine: true });
}
