/** Test cases that heartbeat-sockets-kernel.test.ts runs inside two network namespaces, which are connected by hb0, hb1 and pub0. */

import { createSocket } from 'node:dgram';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NicRegistry } from '../../../../drivers/linux/interfaces/nics.js';
import { HeartbeatSockets, type DatagramReceived } from '../../../../drivers/linux/sockets/heartbeat-sockets.js';
import { ip, sleep, until } from './kernel.js';

const PORT = 7789;
const NICS = ['hb0', 'hb1', 'pub0'];
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');
const bytes = (words: string): Uint8Array => new Uint8Array(Buffer.from(words, 'latin1'));

interface Shown {
  ifname: string;
  ifindex: number;
  addr_info: { local?: string }[];
}

/** Describes the NICs in the format of a `host-observed` input. */
const observe = (...nics: string[]) =>
  nics.map((nic) => {
    const [shown] = JSON.parse(ip(`-j address show dev ${nic}`)) as Shown[];
    const addresses = shown!.addr_info.flatMap(({ local }) => (local === undefined ? [] : [{ local }]));
    return { nic, ifindex: shown!.ifindex, addresses };
  });

function open(last: 1 | 2) {
  const heard: DatagramReceived[] = [];
  const drops: Record<string, number> = {};
  const nics = new NicRegistry(NICS);
  nics.refresh();
  const wanted = [
    { address: `10.7.0.${last}`, nics: ['hb0', 'hb1'] },
    { address: `fd07::${last}`, nics: ['hb0', 'hb1'] },
  ];
  const drop = (reason: string): void => void (drops[reason] = (drops[reason] ?? 0) + 1);
  const taken: string[][] = [];
  const tellTaken = (addresses: string[]): void => void taken.push(addresses);
  const datagrams = new HeartbeatSockets(
    nics,
    PORT,
    wanted,
    (input) => (input.kind === 'datagram-received' ? heard.push(input) : drop('overflow')),
    drop,
    tellTaken,
  );
  const idle = (): void => undefined;
  datagrams.start(idle, idle);
  datagrams.updateAddresses(observe(...NICS), []);
  return { datagrams, heard, drops, nics, taken };
}

/** Runs the receiving end. It keeps writing the received datagrams to `folder`/heard.json until `folder`/end exists. */
export async function listen(folder: string) {
  const { datagrams, heard, drops } = open(2);
  writeFileSync(join(folder, 'ready'), '');
  while (!existsSync(join(folder, 'end'))) {
    const lines = heard.map(({ nic, from, to, bytes: got }) => `${nic} ${from} ${to} ${text(got)}`);
    // The file is replaced atomically, because other processes read it concurrently.
    writeFileSync(join(folder, 'heard.new'), JSON.stringify(lines));
    renameSync(join(folder, 'heard.new'), join(folder, 'heard.json'));
    await sleep(20);
  }
  datagrams.close();
  return drops;
}

export const readReceivedDatagrams = (folder: string): string[] => {
  try {
    return JSON.parse(readFileSync(join(folder, 'heard.json'), 'utf8')) as string[];
  } catch {
    return [];
  }
};

/** Sends to the peer's MAC address `mac`, as after an ARP reply from another of its interfaces, through `nic`. */
export async function sendToOtherInterface(folder: string, nic: string, mac: string): Promise<void> {
  ip(`route add 10.7.0.2 dev ${nic} src 10.7.0.1`);
  ip(`neigh add 10.7.0.2 lladdr ${mac} dev ${nic}`);
  const plain = createSocket('udp4');
  await until(() => {
    plain.send('detour', PORT, '10.7.0.2');
    return readReceivedDatagrams(folder).some((line) => line.endsWith(' detour'));
  }).finally(() => plain.close());
}

/** Sends more than one batch of datagrams per address family in one event loop turn. */
export async function sendMany(folder: string) {
  const { datagrams, drops } = open(1);
  // The first datagram triggers address resolution, during which the kernel queues only a few packets.
  for (const to of ['10.7.0.2', 'fd07::2']) {
    datagrams.send('hb0', to.replace(/2$/, '1'), to, bytes('first'));
    datagrams.flush();
    await until(() => readReceivedDatagrams(folder).some((line) => line.endsWith(`${to} first`)));
  }
  for (let i = 0; i < 70; i++) {
    datagrams.send('hb0', '10.7.0.1', '10.7.0.2', bytes(`v4-${i}`));
    datagrams.send('hb0', 'fd07::1', 'fd07::2', bytes(`v6-${i}`));
  }
  datagrams.flush();
  await until(() => readReceivedDatagrams(folder).filter((line) => /v[46]-/.test(line)).length === 140);
  datagrams.close();
  return drops;
}

/** Sends to a live peer while many datagrams are queued for hosts that answer neither ARP nor neighbor solicitations. */
export async function amongDead(folder: string) {
  const { datagrams, drops } = open(1);
  const say = (to: string, words: string): void => datagrams.send('hb0', to.replace(/\d+$/, '1'), to, bytes(words));
  const heard = (words: string): boolean =>
    readReceivedDatagrams(folder).filter((line) => line.endsWith(words)).length === 2;
  const living = ['10.7.0.2', 'fd07::2'];
  for (const to of living) say(to, 'one');
  datagrams.flush();
  await until(() => heard(' one'));
  for (let i = 0; i < 900; i++) for (const net of ['10.7.0.', 'fd07::']) say(`${net}${50 + (i % 3)}`, 'x'.repeat(300));
  for (const to of living) say(to, 'two');
  datagrams.flush();
  await until(() => heard(' two'));
  datagrams.close();
  return drops;
}

/**
 * Fails both addresses over from hb0 to hb1 and back, and tries to send through each NIC. `mac` is the MAC of hb1 at
 * the other end.
 */
export async function move(folder: string, mac: string) {
  for (const address of ['10.7.0.2', 'fd07::2']) ip(`neigh replace ${address} lladdr ${mac} dev hb1 nud permanent`);
  const { datagrams, drops } = open(1);
  const say = (nic: string, words: string): void => {
    datagrams.send(nic, '10.7.0.1', '10.7.0.2', bytes(words));
    datagrams.send(nic, 'fd07::1', 'fd07::2', bytes(words));
    datagrams.flush();
  };
  for (const address of ['10.7.0.1/24', 'fd07::1/64']) ip(`address del ${address} dev hb0`);
  say('hb0', 'gone');
  for (const address of ['10.7.0.1/24', 'fd07::1/64']) ip(`address add ${address} dev hb1 nodad`);
  datagrams.updateAddresses(observe('hb1', 'hb0'), []);
  say('hb0', 'old');
  say('hb1', 'new');
  await until(() => readReceivedDatagrams(folder).filter((line) => line.endsWith(' new')).length === 2);
  // For a moment both NICs have the addresses. Then only the NIC that loses them is observed.
  for (const address of ['10.7.0.1/24', 'fd07::1/64']) ip(`address add ${address} dev hb0 nodad`);
  datagrams.updateAddresses(observe('hb0'), []);
  for (const address of ['10.7.0.1/24', 'fd07::1/64']) ip(`address del ${address} dev hb1`);
  datagrams.updateAddresses(observe('hb1'), []);
  say('hb0', 'back');
  await until(() => readReceivedDatagrams(folder).filter((line) => line.endsWith(' back')).length === 2);
  datagrams.close();
  return drops;
}

/** Sets the private NIC down while a default route leads to the same peer through the public NIC. */
export async function down(folder: string) {
  const { datagrams, drops } = open(1);
  ip('link set hb0 down');
  ip('route add default via 10.77.0.2 dev pub0');
  const plain = createSocket('udp4');
  await new Promise<void>((resolve) => plain.bind(0, '10.77.0.1', resolve));
  const answers: string[] = [];
  plain.on('error', (error) => answers.push(String(error)));
  try {
    for (let i = 0; i < 20; i++) datagrams.send('hb0', '10.7.0.1', '10.7.0.2', bytes('leaked'));
    datagrams.flush();
    // A socket that is not bound to a NIC does take that route, which shows that the test is able to fail.
    plain.connect(PORT, '10.7.0.2');
    await new Promise<void>((resolve) => plain.once('connect', resolve));
    await until(() => {
      plain.send('stray');
      return readReceivedDatagrams(folder).some((line) => line.endsWith(' stray'));
    });
    await sleep(100);
  } finally {
    plain.close();
    ip('route del default');
    ip('link set hb0 up');
    ip('address replace fd07::1/64 dev hb0 nodad');
  }
  // The same socket works again once the NIC is up.
  datagrams.updateAddresses(observe('hb0'), []);
  await until(() => {
    datagrams.send('hb0', '10.7.0.1', '10.7.0.2', bytes('up again'));
    datagrams.send('hb0', 'fd07::1', 'fd07::2', bytes('up again'));
    datagrams.flush();
    return readReceivedDatagrams(folder).filter((line) => line.endsWith('up again')).length >= 2;
  });
  datagrams.close();
  return { drops, answers };
}

/** Checks whether another process on this host can bind to the heartbeat address and port. */
export async function steal() {
  const { datagrams } = open(1);
  const thief = createSocket({ type: 'udp4', reuseAddr: true });
  const outcome = await new Promise<string>((resolve) => {
    thief.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? 'error'));
    thief.bind(PORT, '10.7.0.1', () => resolve('bound'));
  });
  thief.close();
  datagrams.close();
  return outcome;
}

/** Another program holds the port at startup and releases it later. */
export async function wait(folder: string) {
  const other = createSocket('udp4');
  await new Promise<void>((resolve) => other.bind(PORT, '0.0.0.0', resolve));
  const { datagrams, taken } = open(1);
  const say = (words: string): void => {
    datagrams.send('hb0', '10.7.0.1', '10.7.0.2', bytes(words));
    datagrams.flush();
  };
  say('while taken');
  const whileTaken = [...taken];
  other.close();
  await until(() => {
    say('free again');
    return readReceivedDatagrams(folder).some((line) => line.endsWith('free again'));
  });
  datagrams.close();
  return { whileTaken, taken };
}

/** Sends while the NIC is missing, while it lacks the address, and with invalid destinations and lengths. */
export async function vanish() {
  const { datagrams, drops, nics } = open(1);
  datagrams.updateAddresses([], ['hb0']);
  datagrams.send('hb0', '10.7.0.1', '10.7.0.2', bytes('nowhere'));
  datagrams.updateAddresses([{ nic: 'hb0', ifindex: 99_999, addresses: [] }], []);
  datagrams.updateAddresses([{ nic: 'hb0', ifindex: nics.ifindexOf('hb0'), addresses: [{ local: '10.9.9.9' }] }], []);
  datagrams.send('hb0', '10.7.0.1', '10.7.0.2', bytes('nowhere'));
  datagrams.updateAddresses(observe('hb0'), []);
  datagrams.send('hb0', '10.7.0.1', 'no address', bytes('x'));
  datagrams.send('hb0', '10.7.0.1', 'fd07::2', bytes('x'));
  datagrams.send('hb0', '10.7.0.1', '10.7.0.2', new Uint8Array(1441));
  datagrams.close();
  return drops;
}

/**
 * Sends for a while to addresses that answer neither ARP nor neighbor solicitations. `mac` is the MAC in their neighbor
 * entries.
 */
export async function confirm(mac: string, confirms: boolean) {
  const targets = [
    ['10.7.0.1', '10.7.0.9'],
    ['fd07::1', 'fd07::9'],
  ] as const;
  for (const version of ['ipv4', 'ipv6']) {
    writeFileSync(`/proc/sys/net/${version}/neigh/hb0/delay_first_probe_time`, '1');
  }
  for (const [, to] of targets) ip(`neigh replace ${to} lladdr ${mac} dev hb0 nud stale`);
  const { datagrams } = open(1);
  for (let i = 0; i < 15; i++) {
    for (const [from, to] of targets) datagrams.send('hb0', from, to, bytes('beat'), confirms);
    datagrams.flush();
    await sleep(100);
  }
  datagrams.close();
  const states = targets.map(([, to]) => (JSON.parse(ip(`-j neigh show ${to}`)) as { state: string[] }[])[0]?.state[0]);
  for (const [, to] of targets) ip(`neigh del ${to} dev hb0`);
  return states;
}
