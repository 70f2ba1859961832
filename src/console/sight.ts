/** The cluster at one moment, as this node sees it, and the state of each part in a word and a colour. */
import type { Matrix } from '../cli/output/links-text.js';
import type { DaemonStatus } from '../client/document.js';
import { isHeard } from '../client/heard.js';
import type { Cluster } from '../config/cluster.js';
import type { Wiring } from '../drill/foresight/wiring.js';
import type { NodeStatus, PackageStatus } from '../status.js';

/** What another node has said of itself, or why it has not: a sentence with the remedy. */
export type Account = { status: NodeStatus } | { trouble: string };

export interface Sight {
  cluster: Cluster;
  daemon: DaemonStatus;
  /** Milliseconds since 1970 at the moment of the status. */
  wallMs: number;
  wiring: Wiring;
  matrices: Matrix[];
  /** Of the other nodes that are heard. One that is missing is being asked. Its times are those of its own clock. */
  accounts: ReadonlyMap<string, Account>;
}

export interface State {
  tone: 'good' | 'warn' | 'bad' | 'quiet';
  text: string;
}

export const NOT_KNOWN = 'not known';

/** Above so many nodes the drawing is wider than a screen, and above so many packages their cards are longer than one. */
const FEW = { nodes: 5, packages: 6 };

export function isLarge({ nodes, packages }: Cluster): boolean {
  return nodes.length > FEW.nodes || packages.length > FEW.packages;
}

export function hasFewNodes({ nodes }: Cluster): boolean {
  return nodes.length <= FEW.nodes;
}

/** What that node, this one or another, says of itself. Undefined: not known. */
export function statusOf({ daemon: { status }, accounts }: Sight, node: string): NodeStatus | undefined {
  if (node === status.node) return status;
  const account = accounts.get(node);
  return account && 'status' in account ? account.status : undefined;
}

/** Why a node that lives tells nothing of itself. */
export function troubleOf({ accounts }: Sight, node: string): string | undefined {
  const account = accounts.get(node);
  return account && 'trouble' in account ? account.trouble : undefined;
}

/** Is it an alarm that each node raises alike, so that it is shown once and without a node's name? */
export function isClusterWide(alarm: string): boolean {
  return /^(?:node-lost|package-down|too-many-moves|adoptive-not-ready|.*-nowhere-to-go)$/.test(alarm);
}

export function healthState(health: string): State {
  if (health === 'unheard') return { tone: 'bad', text: 'not heard' };
  return { tone: health === 'alive' ? 'good' : health === 'lost' ? 'bad' : 'warn', text: health };
}

export function nodeState({ node, peers, halted }: NodeStatus, name: string): State {
  const peer = peers.find((one) => one.node === name);
  if (halted.includes(name)) return { tone: 'quiet', text: 'halted' };
  if (peer?.isRestarting) return { tone: 'warn', text: 'restarts' };
  return healthState(name === node ? 'alive' : (peer?.health ?? 'unheard'));
}

/** `up`, `down carrier`. What a node said before it fell silent is not known to be true any more. */
export function nicVerdict(status: NodeStatus, node: string, nic: string): string {
  if (node !== status.node)
    return (
      (isHeard(status, node) ? status.peers.find((peer) => peer.node === node)?.nics?.[nic] : undefined) ?? NOT_KNOWN
    );
  const own = status.nics.find(({ name }) => name === nic);
  return own === undefined ? NOT_KNOWN : [own.health, own.reason ?? []].flat().join(' ');
}

/** `down carrier` is `down: no carrier`, and in short `no carrier`. */
export function nicState(verdict: string): State & { short: string } {
  if (verdict === NOT_KNOWN) return { tone: 'quiet', text: verdict, short: verdict };
  const [health = '', reason] = verdict.split(' ');
  const short = reason === 'carrier' ? 'no carrier' : reason === 'unreachable' ? 'no target' : (reason ?? health);
  const tone = health === 'down' ? 'bad' : verdict === 'up' ? 'good' : 'warn';
  return { tone, text: reason === undefined ? health : `${health}: ${short}`, short };
}

/** The document may still place a package on a node that is silent; that does not show that it runs. */
export function packageState(status: NodeStatus, { state, node, enabled }: PackageStatus): State {
  if (node !== null && state !== 'halted' && !isHeard(status, node)) return { tone: 'bad', text: NOT_KNOWN };
  if (state === 'running') return { tone: 'good', text: state };
  if (state === 'starting' || state === 'halting') return { tone: 'warn', text: state };
  return { tone: state === 'halted' && !enabled ? 'quiet' : 'bad', text: state };
}
