/** Test cases that bond-port-sockets-kernel.test.ts runs inside a network namespace, where eth0 and eth1 are a veth pair. */

import { readFileSync } from 'node:fs';
import { NicRegistry } from '../../../../drivers/linux/interfaces/nics.js';
import { BondPortSockets, withVlanTag } from '../../../../drivers/linux/sockets/bond-port-sockets.js';
import { FrameSender } from '../../../../drivers/linux/sockets/frame-sender.js';
import type { NicObservation } from '../../../../src/core/input.js';
import type { BondObservation } from '../../../../src/core/io/bond-io.js';
import { encodeEthernet } from '../../../../src/core/wire/ethernet.js';
import { encodeEchoFrame, type EchoFrame } from '../../../../src/core/wire/icmp-echo.js';
import { MEMBER_PING_ID, MEMBER_POLL_GROUPS } from '../../../../src/core/wire/member-poll.js';
import { POLL_MULTICAST_MAC } from '../../../../src/core/wire/poll.js';
import { ip, readIfindex, sleep, until } from './kernel.js';

type Mode = BondObservation['mode'];

const MAC = '02:00:00:00:00:01';
const frame = (destination: string, etherType: number, version: number): Uint8Array =>
  encodeEthernet({ destination, source: MAC, etherType, payload: new Uint8Array(46).fill(version) });
const echo = (type: EchoFrame['type'], address: string, id: number): Uint8Array =>
  encodeEchoFrame({ type, from: { mac: MAC, address }, to: { mac: MAC, address }, id, sequence: 1 });
const FRAMES = {
  poll: frame(POLL_MULTICAST_MAC, 0x88b5, 1),
  answer: frame(MAC, 0x88b5, 1),
  linkProbe: frame(POLL_MULTICAST_MAC, 0x88b5, 2),
  memberPoll: frame(MEMBER_POLL_GROUPS[0]!, 0x88b6, 3),
  reply4: echo('reply', '10.0.0.1', MEMBER_PING_ID),
  reply6: echo('reply', 'fd00::1', MEMBER_PING_ID),
  request: echo('request', '10.0.0.1', MEMBER_PING_ID),
  otherReply: echo('reply', 'fd00::1', 1),
};

/** The sockets never touch the bond itself, so any device can stand for a port. */
function onBond(mode: Mode, vlan: number, eth0 = readIfindex('eth0')): NicObservation {
  const bond = { name: 'bond0', mode, hasArpMonitor: false, ...(vlan && { vlan }) };
  const tables = { addresses: [], routes: [], neighbours: [], groups: [], settings: {}, children: [] };
  const link = { nic: `vlan${vlan}`, ifindex: 99, mac: MAC, mtu: 1500, linkType: 1, admin: true, carrier: true };
  return { ...link, ...tables, bond, portIfindexes: { eth0, eth1: readIfindex('eth1') } };
}

/** Listens on these ports for the untagged network and for VLAN 7. `log` gets what the sockets report. */
export function listenOn(mode: Mode, ports: string[]) {
  const log: string[] = [];
  const drop = (reason: string): void => void log.push(reason);
  const outbox = new FrameSender(new NicRegistry([]), drop);
  const nameOf = (bytes: Uint8Array): string | undefined =>
    Object.entries(FRAMES).find(([, it]) => Buffer.compare(it, bytes) === 0)?.[0];
  const sockets = new BondPortSockets(
    {
      take: ({ nic, port, bytes }) => log.push(`${nic} ${port} ${nameOf(bytes)}`),
      send: (ifindex, bytes) => outbox.addByIfindex(ifindex, bytes),
      observe: (nics) => log.push(`observe ${nics.join()}`),
      drop,
      enter: () => undefined,
      leave: () => undefined,
    },
    20,
  );
  sockets.updateBonds([onBond(mode, 0), onBond(mode, 7)], []);
  for (const nic of ['vlan0', 'vlan7']) sockets.listen(nic, ports);
  const finish = async (): Promise<string[]> => {
    outbox.flush();
    await until(() => log.length > 0);
    await sleep(50);
    sockets.drain();
    sockets.close();
    outbox.close();
    await until(() => countSockets() === 0);
    return log;
  };
  return { sockets, outbox, log, finish };
}

const countSockets = (): number => readFileSync('/proc/net/packet', 'utf8').split(' 0003 ').length - 1;
const countGroups = (): number => ip('maddr show dev eth0').split('03:62:61').length - 1;

async function receive(mode: Mode, groups: number) {
  const { outbox, finish } = listenOn(mode, ['eth0']);
  const hasJoined = await until(() => countGroups() === groups);
  const sockets = countSockets();
  const tagged = [0, 7, 8].flatMap((vlan) => Object.values(FRAMES).map((bytes) => withVlanTag(bytes, vlan)));
  const withServiceTag = withVlanTag(FRAMES.poll, 7);
  withServiceTag.set([0x88, 0xa8], 12);
  for (const bytes of [...tagged, withServiceTag]) {
    for (const port of ['eth0', 'eth1']) outbox.addByIfindex(readIfindex(port), bytes);
  }
  return { hasJoined, sockets, got: await finish(), hasLeft: await until(() => countGroups() === 0) };
}

function send(mode: Mode): Promise<string[]> {
  const { sockets, finish } = listenOn(mode, ['eth0', 'eth1']);
  sockets.send('vlan7', 'eth0', FRAMES.memberPoll);
  return finish();
}

async function failToOpen() {
  const { sockets, log, finish } = listenOn('active-backup', []);
  const [during, after] = [onBond('active-backup', 0), onBond('active-backup', 0)];
  sockets.updateBonds([onBond('active-backup', 0, 9999)], []);
  sockets.listen('vlan0', ['eth0']);
  sockets.updateBonds([during], []);
  await until(() => log.length === 3);
  sockets.updateBonds([after], []);
  return {
    isUntestable: [during, after].map(({ bond }) => !!bond?.isUntestable),
    sockets: countSockets(),
    log: await finish(),
  };
}

export async function runAll() {
  return {
    backup: await receive('active-backup', 1),
    member: await receive('lacp', 4),
    sentByMember: await send('lacp'),
    sentByBackup: await send('active-backup'),
    failure: await failToOpen(),
  };
}
