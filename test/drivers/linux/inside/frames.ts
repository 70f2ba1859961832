/** Test cases that frames-kernel.test.ts runs inside a network namespace. */

import { execFileSync } from 'node:child_process';
import { NicRegistry } from '../../../../drivers/linux/interfaces/nics.js';
import { IcmpEcho } from '../../../../drivers/linux/sockets/echo.js';
import { FrameReceiver } from '../../../../drivers/linux/sockets/frame-receiver.js';
import { FrameSender } from '../../../../drivers/linux/sockets/frame-sender.js';
import { passesRequestFilter, type RequestFilter } from '../../../../src/core/takeover/announce/request-filter.js';
import { arpProbe, arpReply, arpRequest, ARP_LENGTH, gratuitousArpRequest } from '../../../../src/core/wire/arp.js';
import { encodeEthernet } from '../../../../src/core/wire/ethernet.js';
import { neighborSolicitationFrame, unsolicitedAdvertisement } from '../../../../src/core/wire/ndp.js';
import { POLL_MULTICAST_MAC } from '../../../../src/core/wire/poll.js';
import { readIfindex, ip, sleep, until } from './kernel.js';

const MAC = '02:00:00:00:00:01';
const BROADCAST = 'ff:ff:ff:ff:ff:ff';

function frame(destination: string, etherType: number, payload: Uint8Array): Uint8Array {
  return encodeEthernet({ destination, source: MAC, etherType, payload });
}

const numbered = (destination: string, number: number): Uint8Array => {
  const payload = new Uint8Array(50);
  new DataView(payload.buffer).setUint32(0, number);
  return frame(destination, 0x88b5, payload);
};

interface Ends {
  nics: NicRegistry;
  packets: FrameReceiver;
  outbox: FrameSender;
  /** The received frames, each as NIC, EtherType and the first 32 bits of the payload, such as `eth1 88b5 7`. */
  got: string[];
  entered: () => number;
  drop: (reason: string) => void;
  drops: Record<string, number>;
}

/** Runs `scenario` with both ends of the link in one namespace, so that frames sent on eth0 arrive on eth1. */
async function withEnds<T>(names: string[], scenario: (ends: Ends) => Promise<T>): Promise<T> {
  const drops: Record<string, number> = {};
  const drop = (reason: string): void => void (drops[reason] = (drops[reason] ?? 0) + 1);
  const got: string[] = [];
  let entered = 0;
  const nics = new NicRegistry(names);
  const packets = new FrameReceiver(
    nics,
    (nic, bytes) => {
      const view = new DataView(bytes.buffer, bytes.byteOffset);
      got.push(`${nic} ${view.getUint16(12).toString(16)} ${view.getUint32(14)}`);
    },
    drop,
    () => drop('overflow'),
  );
  const outbox = new FrameSender(nics, drop);
  packets.start(() => entered++);
  nics.refresh();
  try {
    return await scenario({ nics, packets, outbox, drop, got, entered: () => entered, drops });
  } finally {
    packets.close();
    outbox.close();
  }
}

/** Sends 200 numbered poll frames to the poll multicast group in one flush. */
export function many() {
  return withEnds(['eth0', 'eth1'], async ({ outbox, got, entered, drops }) => {
    for (let i = 0; i < 200; i++) outbox.add('eth0', numbered(POLL_MULTICAST_MAC, i));
    outbox.flush();
    await until(() => got.length >= 200);
    return { got, entered: entered(), drops };
  });
}

/** Returns the frames that the kernel's filter passes, and those that the simulator's passes. */
export function heardRequests(filter: RequestFilter | null) {
  const frames = {
    probe: arpProbe(MAC, '10.1.1.1'),
    otherHostAsks: arpRequest(MAC, '10.1.1.9', '10.1.1.1'),
    watchedAsks: arpRequest(MAC, '10.1.1.1', '10.1.1.9'),
    routerAsksOtherHost: arpRequest(MAC, '10.1.1.254', '10.1.1.9'),
    routerAsksWatched: arpRequest(MAC, '10.1.1.254', '10.1.1.1'),
    routerAnnounces: gratuitousArpRequest(MAC, '10.1.1.254'),
    reply: arpReply(MAC, '10.1.1.9', BROADCAST, '10.1.1.8'),
    otherHostSolicits: neighborSolicitationFrame(MAC, 'fd00::9', 'fd00::1', BROADCAST),
    watchedSolicits: neighborSolicitationFrame(MAC, 'fd00::1', 'fd00::9', BROADCAST),
    advertisement: unsolicitedAdvertisement(MAC, 'fd00::9', false),
  };
  return withEnds(['eth0', 'eth1'], async ({ packets, outbox, got }) => {
    packets.filterRequests(filter);
    const heard: string[] = [];
    for (const [name, bytes] of Object.entries(frames)) {
      got.length = 0;
      outbox.add('eth0', bytes);
      outbox.add('eth0', numbered(POLL_MULTICAST_MAC, 1));
      outbox.flush();
      await until(() => got.some((it) => it.includes('88b5')));
      await sleep(20);
      if (got.some((it) => !it.includes('88b5'))) heard.push(name);
    }
    const simulated = Object.entries(frames).filter(([, bytes]) => passesRequestFilter(filter, bytes));
    return { heard, simulated: simulated.map(([name]) => name) };
  });
}

/** Queues frames with send deadlines. The deadline of every second frame has passed by the time of the flush. */
export function late() {
  return withEnds(['eth0', 'eth1'], async ({ nics, got, drops, drop }) => {
    let now = 0;
    const outbox = new FrameSender(nics, drop, () => now);
    for (let i = 0; i < 100; i++) outbox.add('eth0', numbered(POLL_MULTICAST_MAC, i), i % 2 === 0 ? Infinity : 5);
    now = 5;
    outbox.flush();
    outbox.add('eth0', numbered(POLL_MULTICAST_MAC, 100), 6);
    outbox.flush();
    await until(() => got.includes('eth1 88b5 100'));
    outbox.close();
    return { got, drops };
  });
}

/**
 * Sends frames that must be dropped: one for another host, one on an unconfigured NIC, an oversized one, and one
 * through a missing NIC.
 */
export function foreign() {
  return withEnds(['eth0', 'eth1', 'nosuch'], async ({ nics, outbox, got, drops, packets }) => {
    const other = new FrameSender(new NicRegistry(['eth2']), () => undefined);
    outbox.add('eth0', numbered('02:99:99:99:99:99', 1));
    outbox.add('nosuch', numbered(BROADCAST, 2));
    outbox.add('eth0', new Uint8Array(10_000));
    outbox.flush();
    const foreigners = new NicRegistry(['eth2']);
    foreigners.refresh();
    const stranger = new FrameSender(foreigners, () => undefined);
    stranger.add('eth2', numbered(BROADCAST, 3));
    stranger.flush();
    outbox.add('eth0', numbered(BROADCAST, 4));
    outbox.flush();
    await until(() => got.length > 0);
    packets.drain();
    other.close();
    stranger.close();
    return { got, drops, eth1: nics.nameOf(readIfindex('eth1')) };
  });
}

/**
 * ARP and neighbor discovery frames are delivered, but an ICMPv6 echo is not. A bridge's STP hello is counted but not
 * delivered.
 */
export function protocols() {
  return withEnds(['eth0', 'eth1'], async ({ outbox, got, packets }) => {
    outbox.add('eth0', frame(BROADCAST, 0x0806, arpProbe(MAC, '10.0.0.9')));
    for (const [type, hops] of [
      [135, 255],
      [136, 255],
      [135, 64],
      [128, 255],
    ] as const) {
      const packet = new Uint8Array(40 + 24);
      packet.set([0x60, 0, 0, 0, 0, 24, 58, hops]);
      packet[40] = type;
      outbox.add('eth0', frame('33:33:00:00:00:01', 0x86dd, packet));
    }
    const hello = new Uint8Array(52);
    hello.set([0x42, 0x42, 0x03]);
    outbox.add('eth0', frame('01:80:c2:00:00:00', 38, hello));
    outbox.add('eth0', frame('01:80:c2:00:00:0e', 0x88cc, hello));
    outbox.add('eth0', frame('01:80:c2:00:00:21', 0x88cc, hello));
    outbox.flush();
    await until(() => got.length >= 3 && packets.linkLocalCount('eth1') >= 2);
    await sleep(50);
    return {
      got: got.map((line) => line.split(' ').slice(0, 2).join(' ')),
      linkLocal: packets.linkLocalCount('eth1'),
      arp: ARP_LENGTH,
    };
  });
}

/**
 * Sets a NIC down, then deletes and recreates it. Failed sends are counted, and sending works again after only a
 * refresh of the NIC table.
 */
export function comesBack() {
  return withEnds(['eth2', 'eth3'], async ({ nics, outbox, got, drops }) => {
    const send = async (number: number): Promise<boolean> => {
      outbox.add('eth2', numbered(POLL_MULTICAST_MAC, number));
      outbox.flush();
      return until(() => got.some((line) => line.endsWith(` ${number}`)), 200);
    };
    const joined = (): string => execFileSync('ip', ['maddr', 'show', 'dev', 'eth3'], { encoding: 'utf8' });
    const first = await send(1);
    ip('link set eth2 down');
    const whileDown = await send(2);
    ip('link set eth2 up');
    const again = (await until(() => joined().includes(POLL_MULTICAST_MAC))) && (await send(3));
    ip('link del eth2');
    const whileGone = await send(4);
    ip('link add eth2 type veth peer name eth3');
    ip('link set eth2 up');
    ip('link set eth3 up');
    nics.refresh();
    const reborn =
      (await until(() => joined().includes(POLL_MULTICAST_MAC))) &&
      (await until(() => carrierOf('eth2'))) &&
      (await send(5));
    return { first, whileDown, again, whileGone, reborn, drops };
  });
}

const carrierOf = (nic: string): boolean =>
  execFileSync('cat', [`/sys/class/net/${nic}/carrier`], { encoding: 'utf8' }).trim() === '1';

/** Pings each target through each NIC, and returns a line such as `eth0 10.1.1.2` for each reply. */
export async function echoes(nicNames: string[], targets: string[]) {
  const drops: Record<string, number> = {};
  const answers: string[] = [];
  const nics = new NicRegistry(nicNames);
  nics.refresh();
  const echo = new IcmpEcho(
    nics,
    Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8),
    (nic, target) => answers.push(`${nic} ${target}`),
    (reason) => void (drops[reason] = (drops[reason] ?? 0) + 1),
    () => undefined,
  );
  for (const nic of [...nicNames, 'nosuch']) for (const target of targets) echo.send(nic, target);
  echo.send('eth0', 'nonsense');
  await sleep(300);
  // Replies to the pings of another program must be ignored.
  execFileSync('ping', ['-c', '1', targets[0]!]);
  echo.drain();
  const before = [...answers];
  ip('link del eth0');
  nics.refresh();
  echo.send('eth0', targets[0]!);
  echo.close();
  return { answers: before.sort(), drops };
}
