/** Cuts a keepalived pair over to baton and back, under one ping per millisecond and with open HTTP connections. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitUpToAMinute } from '../daemon/systemd.js';
import { type LoadBalancerPair, VIRTUAL_IPS } from './load-balancers.js';
import type { DebianMachine } from './machine.js';

const ADDRESSES = Object.values(VIRTUAL_IPS);
/** The clients end by themselves after this time, even if the test was killed. */
const CLIENT_LIFETIME_S = 1800;

/** Sends a request every 100 ms on one connection until its input ends, and prints whether that connection broke. */
const HTTP_CLIENT = `const socket = require('net').connect(80, process.argv[1]);
const end = (result) => { console.log(result); process.exit(); };
socket.on('error', () => end('broken')).on('close', () => end('broken')).resume();
setInterval(() => socket.write('GET / HTTP/1.1\\r\\nHost: shop\\r\\n\\r\\n'), 100);
process.stdin.on('end', () => socket.once('data', () => end('alive'))).resume();
setTimeout(() => end('silent'), ${CLIENT_LIFETIME_S}_000);`;

export interface ClientResult {
  address: string;
  sent: number;
  lost: number;
  isConnectionAlive: boolean;
}

/** Returns the nodes that have the address on any interface. */
export async function holdersOf(pair: LoadBalancerPair, address: string): Promise<string[]> {
  const lists = await Promise.all(pair.nodes.map((node) => node.runAsync('ip -o address')));
  return pair.nodes.filter((_, i) => lists[i]!.includes(` ${address}/`)).map(({ name }) => name);
}

/** Boots the pair, and returns keepalived's master and its backup. */
export async function bootKeepalivedPair(pair: LoadBalancerPair): Promise<[DebianMachine, DebianMachine]> {
  await Promise.all(pair.nodes.map((node) => pair.boot(node)));
  await waitUpToAMinute(
    'keepalived has one master',
    async () => (await holdersOf(pair, VIRTUAL_IPS.ipv6)).length === 1,
  );
  const [alpha, beta] = pair.nodes;
  return (await holdersOf(pair, VIRTUAL_IPS.ipv6))[0] === alpha.name ? [alpha, beta] : [beta, alpha];
}

/** Runs the clients while `during` runs. Pings that are unanswered at the very end were still in flight, and do not count. */
export async function underClients(pair: LoadBalancerPair, during: () => Promise<void>): Promise<ClientResult[]> {
  const children: ChildProcess[] = [];
  const start = (...words: string[]): { child: ChildProcess; output: Promise<string> } => {
    const child = spawn('ip', ['netns', 'exec', pair.site.lan.name, ...words], { stdio: ['pipe', 'pipe', 'inherit'] });
    children.push(child);
    return { child, output: text(child.stdout) };
  };
  try {
    const clients = ADDRESSES.map((address) => ({
      address,
      ping: start('ping', '-n', '-i', '0.001', '-w', String(CLIENT_LIFETIME_S), address),
      http: start(process.execPath, '-e', HTTP_CLIENT, address),
    }));
    await sleep(500);
    await during();
    await sleep(500);
    for (const { ping, http } of clients) {
      ping.child.kill('SIGINT');
      http.child.stdin!.end();
    }
    return await Promise.all(
      clients.map(async ({ address, ping, http }) => {
        const output = await ping.output;
        const [sent = NaN, received = NaN] =
          /(\d+) packets transmitted, (\d+) received/.exec(output)?.slice(1).map(Number) ?? [];
        const last = Number(/icmp_seq=(\d+)/.exec(output.slice(output.lastIndexOf('icmp_seq=')))?.[1]);
        const inFlight = (sent - last) % 65_536 === 1 ? 1 : 0;
        return {
          address,
          sent,
          lost: sent - received - inFlight,
          isConnectionAlive: (await http.output).trim() === 'alive',
        };
      }),
    );
  } finally {
    await Promise.all(children.filter((child) => child.kill('SIGKILL')).map((child) => once(child, 'exit')));
  }
}

/** Runs `baton cutover` with the arguments on the node, and throws unless only `holder` has the addresses afterward. */
export async function cutOver(
  pair: LoadBalancerPair,
  node: DebianMachine,
  args: string,
  holder: DebianMachine,
): Promise<string> {
  const output = await node.runAsync(`baton cutover ${args}`);
  for (const address of ADDRESSES) {
    const holders = (await holdersOf(pair, address)).join(', ');
    if (holders !== holder.name)
      throw new Error(
        `after "baton cutover ${args}" on ${node.name}, ${address} is on: ${holders || 'no node'}\n${output}`,
      );
  }
  return output;
}
