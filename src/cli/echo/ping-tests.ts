/**
 * Plans and runs the ping tests of `baton test`, which sends small and large echo requests to the ping targets and the
 * other nodes on every network.
 */

import type { Cluster, ClusterNode, NodeNet } from '../../base/cluster.js';
import { pingTargetsOf } from '../../base/configured/routed.js';
import { unknownNameMessage } from '../../config/problem.js';
import type { HostNic } from '../../host/host.js';
import { splitNodeAndNic } from '../../render/text/subject.js';
import { EXIT, CommandFailure } from '../command.js';
import { pingCommandPinger } from './ping-echo.js';
import type { Pinger } from './pinger.js';
import { RawSocketPinger } from './raw-echo.js';

export interface PingTest {
  net: string;
  nic: string;
  to: string;
  kind: 'target' | 'node';
  /** The number of echo requests of each size. */
  count: number;
  /** The size of the large packets, including the IP header. */
  largeBytes: number;
}

export interface PingTestResult extends PingTest {
  /** Whether small packets were answered. It is null if they were not sent because this host has no ping program. */
  answers: boolean | null;
  /** Whether packets of the NIC's full MTU, or of `--size`, were answered. It is null if they were not sent. */
  largeAnswers: boolean | null;
  /** How many of the `count` small requests were answered. */
  received: number;
  /** The mean round-trip time, or null if there was no reply. */
  meanMs: number | null;
}

/** The command flags that select what is pinged and how. */
export interface PingTestOptions {
  net?: string | undefined;
  nic?: string | undefined;
  size?: number | undefined;
  count: number;
}

/** The size that ping uses by default. */
const SMALL_BYTES = 84;
/**
 * The smallest packet size. A smaller request has no room for the data that identifies its reply, and every IPv4 link
 * passes 68 bytes (RFC 791).
 */
export const PING_SIZE_MIN = 68;
/** The maximum size of an IP packet. */
export const PING_SIZE_MAX = 65_535;
/** The MTU that is assumed if `ip` does not report the NIC's MTU. */
const DEFAULT_MTU = 1500;

/**
 * Lists the ping tests to run. Requests are sent from each network's active NIC. The daemon reports that NIC in
 * `carriers`; without a daemon, it is found from the host's addresses. Throws `CommandFailure` if the flags ask for something
 * impossible.
 */
export function planPingTests(
  cluster: Cluster,
  self: ClusterNode,
  host: readonly HostNic[],
  carriers: Readonly<Record<string, string | undefined>>,
  { net: only, nic: named, size, count }: PingTestOptions,
): PingTest[] {
  const nics = self.nets.flatMap(({ primary, standby }) => [primary, ...standby]);
  const chosen = named === undefined ? undefined : splitNodeAndNic(named, [self.name], nics).nic;
  if (chosen !== undefined && !nics.includes(chosen)) {
    throw new CommandFailure(unknownNameMessage(`interface of ${self.name}`, chosen, nics), EXIT.usage);
  }
  return self.nets.flatMap((mine) => {
    const { net, primary, standby } = mine;
    if (only !== undefined && net !== only) return [];
    if (chosen !== undefined && ![primary, ...standby].includes(chosen)) return [];
    const carrier = carriers[net] ?? findActiveNic(host, mine);
    if (chosen !== undefined && chosen !== carrier) {
      throw new CommandFailure(noAddressMessage(chosen, carrier, net), EXIT.usage);
    }
    const mtu = host.find(({ nic }) => nic === carrier)?.mtu ?? DEFAULT_MTU;
    if (size !== undefined && size > mtu) {
      throw new CommandFailure(
        `--size ${size} exceeds the MTU of ${carrier} (network ${net}), which is ${mtu} bytes`,
        EXIT.usage,
      );
    }
    const targets = pingTargetsOf(cluster, self.name, net);
    const peers = cluster.nodes
      .filter(({ name }) => name !== self.name)
      .flatMap((other) => other.nets.filter((it) => it.net === net).flatMap(({ addresses }) => addresses));
    const pingTest = (to: string, kind: PingTest['kind']): PingTest => ({
      net,
      nic: carrier,
      to,
      kind,
      count,
      largeBytes: size ?? mtu,
    });
    return [
      ...targets.map(({ address }) => pingTest(address, 'target')),
      ...peers.map(({ address }) => pingTest(address, 'node')),
    ];
  });
}

/** Returns the NIC that has the network's addresses. A daemon that has exited may have left them on a standby NIC. */
function findActiveNic(host: readonly HostNic[], { primary, standby }: NodeNet): string {
  const hasAddress = (name: string): boolean =>
    host.some(({ nic, addresses }) => nic === name && addresses.some(({ linkLocal }) => !linkLocal));
  return [primary, ...standby].find(hasAddress) ?? primary;
}

/**
 * Returns the error message for `--nic` with a NIC that has no address. Such a request would use another NIC's source
 * address, and every receiver would learn the wrong MAC address.
 */
function noAddressMessage(nic: string, carrier: string, net: string): string {
  return `${nic} has no address to ping from, because network ${net} is using ${carrier}. "baton status" shows whether ${nic} passes small and large frames. To ping from ${nic}, first run: baton link switch --net ${net} --to ${nic}`;
}

/**
 * Returns a pinger that uses the npm package raw-socket if it is installed and permitted, and otherwise the ping
 * program.
 */
export async function openEcho(): Promise<Pinger> {
  return (await RawSocketPinger.open()) ?? pingCommandPinger;
}

/** Runs all ping tests in parallel. The promise rejects if this host cannot send echo requests at all. */
export async function runPingTests(
  plan: readonly PingTest[],
  open: () => Promise<Pinger> = openEcho,
): Promise<PingTestResult[]> {
  const echo = await open();
  try {
    return await Promise.all(plan.map((it) => runPingTest(echo, it)));
  } finally {
    echo.close();
  }
}

async function runPingTest(echo: Pinger, connection: PingTest): Promise<PingTestResult> {
  const { nic, to, count, largeBytes } = connection;
  const [small, large] = await Promise.all([
    echo.ask({ nic, to, count, bytes: SMALL_BYTES, whole: false }),
    echo.ask({ nic, to, count, bytes: largeBytes, whole: true }),
  ]);
  return { ...connection, answers: small.received > 0, largeAnswers: large.received > 0, ...small };
}
