/** Test cases that netlink-worker-kernel.test.ts runs inside a network namespace. Each sets up what it needs and returns what happened. */

import { execFileSync, spawn } from 'node:child_process';
import { readFileSync, readdirSync, statSync, writeFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { MessageChannel } from 'node:worker_threads';
import { MulticastMemberships } from '../../../../drivers/linux/host-network/multicast.js';
import type { FromNetlinkWorker } from '../../../../drivers/linux/host-network/netlink-worker-port.js';
import { NetlinkWorker } from '../../../../drivers/linux/host-network/netlink-worker.js';
import { readRunDirectoryFiles } from '../../../../drivers/linux/storage/run-directory.js';
import type { KernelNetworkChange } from '../../../../src/core/action.js';
import { createTempDirectory, removeDirectory } from '../../../kit/directory.js';
import { poll, waitUntil } from '../../../kit/wait.js';
import { isKernelBefore } from '../inside.js';
import { until } from './kernel.js';
import {
  address,
  NetlinkWorkerBench,
  buildNics,
  ip,
  route,
  sleep,
  interfaceFailoverSteps,
} from './netlink-worker-bench.js';

const tables = () =>
  ['-4', '-6']
    .flatMap((f) => ip(`${f} route show table all`).split('\n'))
    .filter((l) => /static/.test(l))
    .sort();
const addressesOf = (nic: string) => ip(`-o addr show dev ${nic} scope global`).match(/inet6? \S+/g) ?? [];
const texts = (seen: { addresses: { local: string }[] }) =>
  seen.addresses.map(({ local }) => local).filter((t) => !t.startsWith('fe80'));

export async function firstLook() {
  buildNics();
  ip('link add br0 type bridge');
  ip('link set eth1 master br0');
  ip('link add mv0 link eth0 type macvlan');
  ip('neigh add 10.7.0.254 lladdr 02:00:00:00:00:fe dev eth0 nud reachable');
  ip('neigh add 10.7.0.9 lladdr 02:00:00:00:00:09 dev eth0 nud stale');
  ip('neigh add 10.7.0.10 lladdr 02:00:00:00:00:0a dev eth0 nud reachable');
  ip('neigh add 10.7.0.11 lladdr 02:00:00:00:00:0b dev eth0 nud permanent');
  const runDir = createTempDirectory('netlink');
  writeFileSync(join(runDir, 'switch.json'), '{"net":"public"}');
  writeFileSync(join(runDir, 'ledger.json'), '{"cut off');
  const bench = new NetlinkWorkerBench(['eth0', 'eth1', 'eth9'], ['10.7.0.9'], runDir);
  const look = await bench.until((said) => said.kind === 'host-observed' && said);
  const started = bench.said[0];
  const threads = readdirSync('/proc/self/task').map((id) => readFileSync(`/proc/self/task/${id}/comm`, 'utf8').trim());
  await bench.end();
  return { started, look, threads };
}

/** Adds more addresses than fit in one netlink batch. The third one is invalid, so the kernel rejects it. */
export async function addressesTogether() {
  buildNics();
  const bench = new NetlinkWorkerBench(['eth0', 'eth1']);
  await bench.until((said) => said.kind === 'host-observed' && said);
  const all = Array.from({ length: 150 }, (_, i) => address(i === 2 ? '10.8.0.2/33' : `10.8.0.${i}/32`));
  const { said } = await bench.change(
    9,
    all.map((each) => ({ do: 'add-address', nic: 'eth1', address: each })),
  );
  const added = addressesOf('eth1').filter((text) => text.startsWith('inet 10.8.')).length;
  const taken = await bench.change(
    10,
    all.filter((_, i) => i !== 2).map((each) => ({ do: 'delete-address', nic: 'eth1', address: each })),
  );
  const left = addressesOf('eth1').filter((text) => text.startsWith('inet 10.8.')).length;
  await bench.end();
  return { said, added, taken: taken.said, left };
}

/** Counts how often the first observation after adding an IPv6 address does not include that address. */
export async function addressesUnseen() {
  buildNics();
  const bench = new NetlinkWorkerBench(['eth0', 'eth1']);
  await bench.until((said) => said.kind === 'host-observed' && said);
  let unseen = 0;
  for (let i = 1; i <= 200; i++) {
    const from = bench.said.length;
    // An IPv4 address is added together with it, as for a package. The kernel sends the IPv4 notification immediately.
    const both = [address(`10.8.0.${i}/32`), address(`fd08::${i}/128`)];
    await bench.change(
      i,
      both.map((each) => ({ do: 'add-address', nic: 'eth1', address: each })),
    );
    const after = bench.said.findIndex((said, at) => at >= from && said.kind === 'host-changed');
    const { seen } = await bench.observed('eth1', () => true, after);
    if (!seen.addresses.some(({ local }) => local === `fd08::${i}`)) unseen++;
  }
  await bench.end();
  return unseen;
}

export async function wholeSwitch() {
  buildNics();
  const bench = new NetlinkWorkerBench(['eth0', 'eth1']);
  await bench.until((said) => said.kind === 'host-observed' && said);
  const before = tables();
  const { steps, undo } = interfaceFailoverSteps('eth0', 'eth1');
  const { said, tookMs } = await bench.change(7, steps, undo, { switch: { id: 7 }, ledger: ['x'] });
  const after = tables();
  const seen = (await bench.observed('eth1', (each) => texts(each).length === 2)).seen;
  const order = bench.said.map(({ kind }) => kind);
  const files = readdirSync(bench.runDir).map((name) => [name, statSync(join(bench.runDir, name)).mode & 0o777]);
  const records = readRunDirectoryFiles(bench.runDir);
  const again = await bench.change(8, steps, undo);
  bench.post({ kind: 'persist', record: { switch: null } });
  bench.post({ kind: 'settle', id: 3 });
  await bench.until((each) => each.kind === 'settled' && each.id === 3 && each);
  const left = readRunDirectoryFiles(bench.runDir);
  const addresses = { eth0: addressesOf('eth0'), eth1: addressesOf('eth1') };
  await bench.end();
  return { said, tookMs, before, after, seen, order, files, records, again: again.said, left, addresses };
}

/**
 * Queues an interface failover and a change that adds a virtual IP, and returns the worker's next messages.
 * `isRefused` makes the second change fail.
 */
export async function failoverWithFloatingAddress(isJoined: boolean, isRefused: boolean) {
  buildNics();
  const said: FromNetlinkWorker[] = [];
  const runDir = createTempDirectory('netlink');
  const worker = new NetlinkWorker({ nics: ['eth0', 'eth1'], peers: [], settings: [], runDir }, (one) =>
    said.push(one),
  );
  said.length = 0;
  const floating = address(isRefused ? '10.7.0.100/33' : '10.7.0.100/24');
  const failover = { ...interfaceFailoverSteps('eth0', 'eth1'), ...(isJoined && { reportWithNext: true as const }) };
  worker.handleInput({ kind: 'change-host', id: 1, ...failover });
  worker.handleInput({ kind: 'change-host', id: 2, steps: [{ do: 'add-address', nic: 'eth1', address: floating }] });
  await waitUntil('the host is observed', () => said.some(({ kind }) => kind === 'host-observed'), { everyMs: 5 });
  removeDirectory(runDir);
  return { said, addresses: addressesOf('eth1') };
}

/** Cuts the carrier of eth0 while timers never fire, and returns whether the worker reports the loss anyway. */
export async function carrierLossWithoutTimers() {
  buildNics();
  await waitUntil('eth0 is up', () => ip('link show eth0').includes('state UP'), { everyMs: 10 });
  let isReported = false;
  const runDir = createTempDirectory('netlink');
  const realSetTimeout = setTimeout;
  Object.assign(globalThis, { setTimeout: () => realSetTimeout(() => undefined, 60_000) });
  new NetlinkWorker({ nics: ['eth0'], peers: [], settings: [], runDir }, (said) => {
    if (said.kind === 'carrier-loss-noticed') isReported = said.nics.includes('eth0');
  });
  ip('link set p-eth0 down');
  for (let i = 0; i < 500 && !isReported; i++) await new Promise((resolve) => realSetTimeout(resolve, 10));
  removeDirectory(runDir);
  return isReported;
}

/**
 * Fails over between two NICs many times, and measures the milliseconds from request to response as the engine sees
 * them.
 */
export async function latency(rounds: number) {
  buildNics();
  const bench = new NetlinkWorkerBench(['eth0', 'eth1']);
  await bench.until((said) => said.kind === 'host-observed' && said);
  await sleep(300);
  const switches: number[] = [];
  for (let i = 0; i < rounds; i++) {
    const { steps, undo } = i % 2 ? interfaceFailoverSteps('eth1', 'eth0') : interfaceFailoverSteps('eth0', 'eth1');
    switches.push((await bench.change(i, steps, undo, { switch: { steps } })).tookMs);
    await sleep(5);
  }
  const news: number[] = [];
  for (let i = 0; i < rounds; i++) {
    const from = bench.said.length;
    ip(`addr ${i % 2 ? 'del' : 'add'} 10.8.0.1/32 dev eth1`);
    const begin = performance.now();
    const said = await bench.observed('eth1', (seen) => texts(seen).includes('10.8.0.1') === (i % 2 === 0), from);
    news.push(said.at - begin);
  }
  await bench.end();
  return { switches, news };
}

export async function failures() {
  buildNics();
  const bench = new NetlinkWorkerBench(['eth0', 'eth1']);
  await bench.until((said) => said.kind === 'host-observed' && said);
  const before = [...tables(), ...addressesOf('eth0'), ...addressesOf('eth1')];
  const { steps, undo } = interfaceFailoverSteps('eth0', 'eth1');
  const bad: KernelNetworkChange = {
    do: 'replace-route',
    route: route('10.66.0.0/16', 'eth1', { gateway: '192.0.2.1' }),
  };
  const none: KernelNetworkChange = { do: 'delete-address', nic: 'eth1', address: address('10.99.0.1/32') };
  const rolledBack = await bench.change(1, [...steps, bad], [...undo, none]);
  const after = [...tables(), ...addressesOf('eth0'), ...addressesOf('eth1')];
  const extra: KernelNetworkChange = { do: 'add-address', nic: 'eth1', address: address('10.55.0.1/32') };
  const noUndo = await bench.change(2, [extra, bad]);
  const stuck = await bench.change(3, [extra, bad], [bad, none]);
  const nonsense = await bench.change(4, [
    { do: 'levitate' } as unknown as KernelNetworkChange,
    { do: 'add-address' } as unknown as KernelNetworkChange,
  ]);
  const badText = await bench.change(5, [{ do: 'add-address', nic: 'eth1', address: address('bogus/24') }]);
  const sysctl = await bench.change(6, [
    { do: 'set-sysctl', nic: 'eth1', name: 'ipv4/conf/eth1/arp_ignore', value: '1' },
    { do: 'set-sysctl', nic: 'eth1', name: 'ipv4/ip_forward', value: '1' },
  ]);
  const noFile = await bench.change(7, [{ do: 'set-sysctl', nic: 'eth1', name: 'ipv4/conf/eth1/nothing', value: '1' }]);
  const seen = await bench.observed('eth1', ({ settings }) => settings['ipv4/conf/{nic}/arp_ignore'] === '1');
  mkdirSync(join(bench.runDir, 'ledger.json'));
  const noRecord = await bench.change(8, [none], undefined, { ledger: {} });
  const note = await bench.until((said) => said.kind === 'noted' && said);
  await bench.end();
  const words = [rolledBack, noUndo, stuck, nonsense, badText, sysctl, noFile, noRecord].map(({ said }) => said);
  return { before, after, words, arpIgnore: seen.seen.settings['ipv4/conf/{nic}/arp_ignore'], note };
}

/** Changes the NICs externally, and measures the milliseconds until the netlink worker reports each change. */
export async function strangers() {
  buildNics();
  const bench = new NetlinkWorkerBench(['eth0', 'eth1']);
  await bench.until((said) => said.kind === 'host-observed' && said);
  const took: Record<string, number> = {};
  const seenAfter = async (
    what: string,
    line: string,
    nic: string,
    fits: Parameters<NetlinkWorkerBench['observed']>[1],
  ) => {
    const from = bench.said.length;
    ip(line);
    const begin = performance.now();
    took[what] = (await bench.observed(nic, fits, from)).at - begin;
  };
  await seenAfter(
    'address removed',
    'addr del 10.7.0.1/24 dev eth0',
    'eth0',
    (seen) => !texts(seen).includes('10.7.0.1'),
  );
  await seenAfter(
    'its routes',
    'addr add 10.7.0.1/24 dev eth0',
    'eth0',
    ({ routes }) => routes.filter((r) => r.family === 4).length === 1,
  );
  await seenAfter('route added', 'route add 10.99.0.0/16 via 10.7.0.254', 'eth0', ({ routes }) =>
    routes.some((r) => r.destination === '10.99.0.0/16'),
  );
  await seenAfter('set down', 'link set eth0 down', 'eth0', ({ admin, routes }) => !admin && routes.length === 0);
  await seenAfter('set up', 'link set eth0 up', 'eth0', ({ admin, routes }) => admin && routes.length > 0);
  await seenAfter('no carrier', 'link set p-eth0 down', 'eth0', ({ carrier }) => !carrier);
  await seenAfter('carrier', 'link set p-eth0 up', 'eth0', ({ carrier }) => carrier);
  ip('link add br0 type bridge');
  await seenAfter(
    'enslaved',
    'link set eth0 master br0',
    'eth0',
    ({ master, masterKind }) => master === 'br0' && masterKind === 'bridge',
  );
  await seenAfter('freed', 'link set eth0 nomaster', 'eth0', ({ master }) => master === undefined);
  await seenAfter('macvlan', 'link add mv0 link eth0 type macvlan', 'eth0', ({ children }) => children[0] === 'mv0');
  await seenAfter(
    'gateway learnt',
    'neigh add 10.7.0.254 lladdr 02:00:00:00:00:fe dev eth0 nud permanent',
    'eth0',
    ({ neighbours }) => neighbours.some((n) => n.address === '10.7.0.254'),
  );
  let from = bench.said.length;
  if (isKernelBefore(6, 2)) ip('link set eth0 down');
  ip('link set eth0 name other0');
  await bench.missing('eth0', from);
  await seenAfter(
    'renamed back',
    'link set other0 name eth0',
    'eth0',
    ({ nic, addresses }) => nic === 'eth0' && addresses.length > 0,
  );
  from = bench.said.length;
  ip('link del eth0');
  await bench.missing('eth0', from);
  await seenAfter(
    'made anew',
    'link add eth0 index 4000 type veth peer name p-eth0',
    'eth0',
    ({ ifindex }) => ifindex === 4000,
  );
  from = bench.said.length;
  execFileSync('ip', ['-batch', '-'], {
    input:
      'link del eth0\nlink add eth0 index 4000 type veth peer name p-eth0\nlink set eth0 up\naddr add 10.7.0.5/24 dev eth0\n',
  });
  const twin = await bench.observed('eth0', (seen) => texts(seen)[0] === '10.7.0.5', from);
  await bench.end();
  return { took, twin: twin.seen };
}

export async function groups() {
  buildNics();
  const bench = new NetlinkWorkerBench(['eth0', 'eth1']);
  await bench.until((said) => said.kind === 'host-observed' && said);
  const receiver = new MulticastMemberships();
  const eth0 = Number(readFileSync('/sys/class/net/eth0/ifindex', 'utf8'));
  receiver.join(eth0, '239.7.7.7');
  receiver.join(eth0, 'ff15::77');
  const joined = (await bench.observed('eth0', (seen) => seen.groups.length === 2)).seen.groups;
  const many = Array.from({ length: 50 }, (_, i) => `239.1.1.${i}`);
  const steps = [...many, 'ff15::77'].map((group): KernelNetworkChange => ({ do: 'join-group', nic: 'eth1', group }));
  const { said } = await bench.change(1, [...steps, ...steps]);
  const moved = (await bench.observed('eth1', (seen) => seen.groups.length === 51)).seen.groups;
  const from = bench.said.length;
  await bench.change(
    2,
    steps.map((step) => ({ ...step, do: 'leave-group' }) as KernelNetworkChange),
  );
  const left = (await bench.observed('eth1', (seen) => seen.groups.length === 0, from)).seen.groups;
  receiver.close();
  await bench.end();
  return { joined, said, moved: moved.length, left };
}

/** Changes one sysctl for which the kernel sends a notification, and one that must be polled. */
export async function sysctls() {
  buildNics();
  const bench = new NetlinkWorkerBench(['eth0', 'eth1']);
  await bench.until((said) => said.kind === 'host-observed' && said);
  const value = async (name: string, setting: string) => {
    const from = bench.said.length;
    execFileSync('sysctl', ['-qw', `net.ipv4.conf.eth0.${name}=2`]);
    let seen: string | undefined;
    await bench.observed('eth0', ({ settings }) => (seen = settings[setting]) === '2', from);
    return seen;
  };
  const rpFilter = await value('rp_filter', 'ipv4/conf/{nic}/rp_filter');
  const arpIgnore = await value('arp_ignore', 'ipv4/conf/{nic}/arp_ignore');
  await bench.end();
  return { rpFilter, arpIgnore };
}

/** Changes the state of the gateway's neighbor entry repeatedly, which must not be reported as a change. */
export async function quiet() {
  buildNics();
  const bench = new NetlinkWorkerBench(['eth0', 'eth1']);
  await bench.until((said) => said.kind === 'host-observed' && said);
  ip('neigh replace 10.7.0.254 lladdr 02:00:00:00:00:fe dev eth0 nud reachable');
  await bench.observed('eth0', ({ neighbours }) => neighbours.length === 1);
  await sleep(50);
  const before = bench.said.length;
  for (const state of ['stale', 'delay', 'probe', 'reachable', 'stale']) {
    ip(`neigh replace 10.7.0.254 lladdr 02:00:00:00:00:fe dev eth0 nud ${state}`);
  }
  ip('link add foreign0 type veth peer name foreign1');
  ip('link set foreign0 arp off up');
  ip('addr add 10.250.0.1/24 dev foreign0');
  await sleep(1500);
  const said = bench.said.slice(before).filter(({ kind }) => kind === 'host-observed').length;
  await bench.end();
  return { said };
}

/** Adds and removes default routes on an interface that is not monitored, and returns the report after each step. */
export async function otherDefaultRoutes() {
  buildNics();
  ip('route flush exact 0.0.0.0/0');
  ip('-6 route flush exact ::/0');
  ip('link add other0 type veth peer name other1');
  for (const nic of ['other0', 'other1']) ip(`link set ${nic} up`);
  const bench = new NetlinkWorkerBench(['eth0', 'eth1']);
  await bench.until((said) => said.kind === 'host-observed' && said);
  const reports = (): number[][] =>
    bench.said.flatMap((said) =>
      said.kind === 'host-observed' && said.otherDefaultRoutes ? [said.otherDefaultRoutes] : [],
    );
  for (const command of ['route add default dev other0', '-6 route add default dev other0', 'link set other0 down']) {
    const before = reports().length;
    ip(command);
    // A change of a monitored NIC saves the wait for the next periodic reading.
    ip(`link set eth1 mtu ${1400 + before}`);
    await until(() => reports().length > before);
  }
  await bench.end();
  return reports();
}

/** Adds, changes and removes interfaces that are not monitored, and returns the MAC addresses reported after each step. */
export async function otherMacs() {
  buildNics();
  const bench = new NetlinkWorkerBench(['eth0', 'eth1']);
  await bench.until((said) => said.kind === 'host-observed' && said);
  const reported = (): string[] =>
    (
      bench.said.flatMap((said) => (said.kind === 'host-observed' && said.otherMacs ? [said.otherMacs] : [])).at(-1) ??
      []
    ).filter((mac) => /^(02:aa|00:00:5e):/.test(mac));
  const after = async (...commands: string[]): Promise<string[]> => {
    const before = reported().join();
    for (const command of commands) ip(command);
    await until(() => reported().join() !== before);
    return reported();
  };
  const seen = [
    await after(
      'link add vrrp.51 link eth0 address 00:00:5e:00:01:33 up type macvlan',
      'link add br0 address 02:bb:00:00:00:01 type bridge',
      'link add guest0 address 02:aa:00:00:00:09 master br0 type veth peer name guest1',
      'link set guest0 up',
      'link add mgmt0 address 02:aa:00:00:00:01 up type veth peer name mgmt1',
    ),
    await after('link set mgmt0 address 02:aa:00:00:00:02'),
    await after('link del mgmt0'),
  ];
  await bench.end();
  return seen;
}

/**
 * Overflows a small netlink socket buffer while the thread is not reading. The final observation must still be
 * complete.
 */
export async function overflow() {
  buildNics();
  const said: FromNetlinkWorker[] = [];
  const runDir = createTempDirectory('netlink');
  new NetlinkWorker({ nics: ['eth0'], peers: [], settings: [], runDir }, (message) => said.push(message), 1);
  const lines = Array.from({ length: 600 }, (_, i) => `addr add 10.30.${i >> 8}.${i & 255}/32 dev eth0\n`);
  execFileSync('ip', ['-batch', '-'], { input: lines.join('') });
  await sleep(1000);
  removeDirectory(runDir);
  const last = said.at(-1);
  return last?.kind === 'host-observed' ? last.nics[0]?.addresses.length : undefined;
}

/**
 * Returns the messages that the gate receives while a virtual IP is added to and removed from `lo`, a NIC without
 * ARP, and a cluster NIC.
 */
export async function realServer() {
  buildNics();
  ip('link set lo up');
  ip('link add quiet0 type veth peer name p-quiet0');
  ip('link set quiet0 arp off');
  ip('addr add 10.7.0.100/32 dev lo');
  const heard: string[][] = [];
  const { port1: gate, port2: line } = new MessageChannel();
  line.on('message', (addresses: string[]) => heard.push(addresses));
  const runDir = createTempDirectory('netlink');
  const realServer = { floating: ['10.7.0.100', 'fd07::100'], gate };
  new NetlinkWorker({ nics: ['eth0'], peers: [], settings: [], runDir, realServer }, () => undefined);
  const changes = [
    'addr add 10.7.0.100/32 dev eth0',
    'addr del 10.7.0.100/32 dev eth0',
    'addr add fd07::100/128 dev quiet0',
    'addr del 10.7.0.100/32 dev lo',
    'link del quiet0',
  ];
  const said = async (times: number): Promise<void> => {
    await poll(() => heard.length >= times, { withinMs: 5000, everyMs: 10 });
  };
  await said(1);
  // This is not a virtual IP, so it must cause no message.
  ip('addr add 10.7.0.101/32 dev lo');
  for (const [i, change] of changes.entries()) {
    ip(change);
    await said(i + 2);
  }
  line.close();
  removeDirectory(runDir);
  return heard;
}

/** Returns the real server addresses of a host whose virtual IPs are all on interfaces without ARP. */
export async function realServerAmongManagedAddresses() {
  buildNics();
  ip('link set lo up');
  ip('link set eth0 arp off');
  ip('addr add 10.7.0.100/32 dev lo');
  ip('addr add 10.7.0.101/32 dev eth0');
  ip('addr add 10.7.0.102/32 dev lo');
  ip('addr add 10.7.0.102/32 dev eth0');
  const { port1: gate, port2: line } = new MessageChannel();
  const heard = new Promise<string[]>((resolve) => line.once('message', resolve));
  const runDir = createTempDirectory('netlink');
  const realServer = { floating: ['10.7.0.100', '10.7.0.101', '10.7.0.102'], gate };
  new NetlinkWorker({ nics: ['eth0'], peers: [], settings: [], runDir, realServer }, () => undefined);
  const addresses = await heard;
  line.close();
  removeDirectory(runDir);
  return addresses;
}

/** Performs interface failovers while hundreds of links are being deleted. */
export async function rtnlBusy(count: number) {
  buildNics();
  const foreign = (i: number) =>
    `link add name f${i} group 7 type veth peer name g${i}\nlink set f${i} up\nlink set g${i} up\n`;
  execFileSync('ip', ['-batch', '-'], { input: Array.from({ length: count }, (_, i) => foreign(i)).join('') });
  const bench = new NetlinkWorkerBench(['eth0', 'eth1']);
  await bench.until((said) => said.kind === 'host-observed' && said);
  const before = tables();
  const begin = performance.now();
  // The links are deleted in one request, so that the rtnl lock is held for the whole time.
  const deleting = spawn('ip', ['link', 'del', 'group', '7'], { stdio: 'ignore' });
  const deleted = new Promise<number>((resolve) => deleting.on('close', () => resolve(performance.now() - begin)));
  const took: number[] = [];
  for (let i = 0; i < 10; i++) {
    const { steps, undo } = i % 2 ? interfaceFailoverSteps('eth1', 'eth0') : interfaceFailoverSteps('eth0', 'eth1');
    const { said, tookMs } = await bench.change(i, steps, undo);
    if (said.kind === 'host-changed' && said.failed) throw new Error(JSON.stringify(said));
    took.push(tookMs);
    await sleep(10);
  }
  const heldMs = await deleted;
  const from = bench.said.length;
  bench.post({ kind: 'observe', nics: ['eth0'] });
  const { seen } = await bench.observed('eth0', () => true, from);
  const after = tables();
  await bench.end();
  return { took, heldMs, before, after, seen: texts(seen), links: Number(ip('-o link').split('\n').length) };
}

const ADDRESSES = 400;
const manyAddresses = (): KernelNetworkChange[] =>
  Array.from({ length: ADDRESSES }, (_, i) => ({
    do: 'add-address',
    nic: 'eth1',
    address: address(`10.40.${i >> 8}.${i & 255}/32`),
  }));

/** Runs in a separate process, and kills that process in the middle of a host change. */
export async function dieWithin(runDir: string) {
  const bench = new NetlinkWorkerBench(['eth0', 'eth1'], [], runDir);
  await bench.until((said) => said.kind === 'host-observed' && said);
  bench.post({ kind: 'change-host', id: 1, steps: manyAddresses(), record: { switch: { steps: ADDRESSES } } });
  const deadline = performance.now() + 20_000;
  while (performance.now() < deadline) {
    if (readFileSync('/proc/net/fib_trie', 'latin1').includes('10.40.0.')) process.kill(process.pid, 'SIGKILL');
  }
}

export async function killed() {
  buildNics();
  const runDir = createTempDirectory('netlink');
  const caller = fileURLToPath(new URL('../inside-call.js', import.meta.url));
  const args = [caller, import.meta.url, 'dieWithin', JSON.stringify([runDir])];
  let signal: unknown;
  let there = ADDRESSES;
  // If both threads of the child share a processor, the change can finish before the kill. Such a run does not set up
  // the case, so it is retried.
  for (let attempt = 0; attempt < 10 && there === ADDRESSES; attempt++) {
    ip('address flush dev eth1');
    const child = spawn(process.execPath, args, { stdio: 'ignore' });
    signal = await new Promise((resolve) => child.on('close', (_code, name) => resolve(name)));
    there = addressesOf('eth1').length;
  }
  const record = readRunDirectoryFiles(runDir);
  const bench = new NetlinkWorkerBench(['eth0', 'eth1'], [], runDir);
  const started = await bench.until((said) => said.kind === 'started' && said);
  const finish = await bench.change(1, manyAddresses(), undefined, { switch: null });
  const finished = addressesOf('eth1').length;
  await bench.end();
  return { signal, there, record, started, finish: finish.said, finished };
}
