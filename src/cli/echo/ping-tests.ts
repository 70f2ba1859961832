/** `baton test` sends echo requests to the targets and the other nodes of every net, in small packets and in large ones. */
import type { Cluster, ClusterNode, NodeNet } from '../../config/cluster.js';
import { unknownWord } from '../../config/problem.js';
import type { HostNic } from '../../daemon/host.js';
import { EXIT, Failure } from '../command.js';
import type { Echo } from './echo.js';
import { pingEcho } from './ping-echo.js';
import { RawEcho } from './raw-echo.js';

export interface Untried {
  net: string;
  nic: string;
  to: string;
  kind: 'target' | 'node';
  /** Requests of each size. */
  count: number;
  /** Size of the large packets, IP header included. */
  largeBytes: number;
}

export interface Connection extends Untried {
  /** Small packets. Null: not tried, for this host has no ping. */
  answers: boolean | null;
  /** False: what fills the NIC's MTU, or `--size`, gets no answer. Null: not tried. */
  largeAnswers: boolean | null;
  /** How many of the `count` small requests were answered. */
  received: number;
  /** Mean of the round trips; null: none. */
  meanMs: number | null;
}

/** The flags of the command that say what is asked. */
export interface Wanted {
  net?: string | undefined;
  nic?: string | undefined;
  size?: number | undefined;
  count: number;
}

/** The size that ping uses by default. */
const SMALL_BYTES = 84;
/** A smaller request has no room for the data by which its answer is recognized. Every IPv4 link passes 68 bytes (RFC 791). */
export const SIZE_MIN = 68;
/** The longest IP packet. */
export const SIZE_MAX = 65_535;
/** Assumed if `ip` does not tell the NIC's MTU. */
const USUAL_MTU = 1500;

/**
 * Lists what is to be asked. Requests leave by the NIC that carries the net's addresses: the daemon names it in `carriers`;
 * without a daemon it is found by the host's addresses. Throws Failure if the flags ask for something impossible.
 */
export function connectionsOf(
  cluster: Cluster,
  self: ClusterNode,
  host: readonly HostNic[],
  carriers: Readonly<Record<string, string | undefined>>,
  { net: only, nic: chosen, size, count }: Wanted,
): Untried[] {
  const nics = self.nets.flatMap(({ primary, standby }) => [primary, ...standby]);
  if (chosen !== undefined && !nics.includes(chosen))
    throw new Failure(unknownWord(`NIC of ${self.name}`, chosen, nics), EXIT.usage);
  return self.nets.flatMap((mine) => {
    const { net, primary, standby } = mine;
    if (only !== undefined && net !== only) return [];
    if (chosen !== undefined && ![primary, ...standby].includes(chosen)) return [];
    const carrier = carriers[net] ?? carrierOn(host, mine);
    if (chosen !== undefined && chosen !== carrier) throw new Failure(withoutAddress(chosen, carrier, net), EXIT.usage);
    const mtu = host.find(({ nic }) => nic === carrier)?.mtu ?? USUAL_MTU;
    if (size !== undefined && size > mtu)
      throw new Failure(`--size ${size}: ${carrier} (net ${net}) sends ${mtu} bytes at most, its MTU`, EXIT.usage);
    const targets = cluster.nets.find(({ name }) => name === net)?.targets ?? [];
    const peers = cluster.nodes
      .filter(({ name }) => name !== self.name)
      .flatMap((other) => other.nets.filter((it) => it.net === net).flatMap(({ addresses }) => addresses));
    const asked = (to: string, kind: Untried['kind']): Untried => ({
      net,
      nic: carrier,
      to,
      kind,
      count,
      largeBytes: size ?? mtu,
    });
    return [
      ...targets.map(({ address }) => asked(address, 'target')),
      ...peers.map(({ address }) => asked(address, 'node')),
    ];
  });
}

/** A daemon that ended may have left the addresses on a standby. */
function carrierOn(host: readonly HostNic[], { primary, standby }: NodeNet): string {
  const hasAddress = (name: string): boolean =>
    host.some(({ nic, addresses }) => nic === name && addresses.some(({ linkLocal }) => !linkLocal));
  return [primary, ...standby].find(hasAddress) ?? primary;
}

/** A request out of a NIC without addresses goes under those of another, and all who hear it learn the wrong MAC. */
function withoutAddress(nic: string, carrier: string, net: string): string {
  return `${nic} has no address now, ${carrier} carries the net ${net}. Whether ${nic} passes small and large frames baton status says; to ping out of it: baton link switch --net ${net} --to ${nic}`;
}

/** Through npm's raw-socket where it is installed and allowed, else through the program ping. */
async function openEcho(): Promise<Echo> {
  return (await RawEcho.open()) ?? pingEcho;
}

/** Rejects where this host cannot send echo requests at all. */
export async function tryAll(plan: readonly Untried[], open: () => Promise<Echo> = openEcho): Promise<Connection[]> {
  const echo = await open();
  try {
    return await Promise.all(plan.map((it) => tryOne(echo, it)));
  } finally {
    echo.close();
  }
}

async function tryOne(echo: Echo, connection: Untried): Promise<Connection> {
  const { nic, to, count, largeBytes } = connection;
  const [small, large] = await Promise.all([
    echo.ask({ nic, to, count, bytes: SMALL_BYTES, whole: false }),
    echo.ask({ nic, to, count, bytes: largeBytes, whole: true }),
  ]);
  return { ...connection, answers: small.received > 0, largeAnswers: large.received > 0, ...small };
}
