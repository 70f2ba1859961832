/** Cuts a keepalived pair over to baton and back, under one ping per millisecond and with open HTTP connections. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitUntil } from '../kit/wait.js';
import { type LoadBalancerPair, VIRTUAL_IPS } from './load-balancers.js';
import type { DebianMachine } from './machine.js';
import { countLostPings, type PingLoss } from './ping-loss.js';

const ADDRESSES = Object.values(VIRTUAL_IPS);
/** The HTTP clients end by themselves after this time, even if the test was killed. */
const CLIENT_LIFETIME_S = 1800;

/** Sends a request every 100 ms on one connection until its input ends, and prints whether that connection broke. */
const HTTP_CLIENT = `const socket = require('net').connect(80, process.argv[1]);
const end = (result) => { console.log(result); process.exit(); };
socket.on('error', () => end('broken')).on('close', () => end('broken')).resume();
setInterval(() => socket.write('GET / HTTP/1.1\\r\\nHost: shop\\r\\n\\r\\n'), 100);
process.stdin.on('end', () => socket.once('data', () => end('alive'))).resume();
setTimeout(() => end('silent'), ${CLIENT_LIFETIME_S}_000);`;

export interface ClientResult extends PingLoss {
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
  await waitUntil('keepalived has one master', async () => (await holdersOf(pair, VIRTUAL_IPS.ipv6)).length === 1);
  const [alpha, beta] = pair.nodes;
  return (await holdersOf(pair, VIRTUAL_IPS.ipv6))[0] === alpha.name ? [alpha, beta] : [beta, alpha];
}

/** Runs the clients while `during` runs. */
export async function underClients(pair: LoadBalancerPair, during: () => Promise<void>): Promise<ClientResult[]> {
  const lan = pair.site.lan.name;
  const clients = ADDRESSES.map((address) => {
    const words = ['netns', 'exec', lan, process.execPath, '-e', HTTP_CLIENT, address];
    const child = spawn('ip', words, { stdio: ['pipe', 'pipe', 'inherit'] });
    return { child, output: text(child.stdout) };
  });
  try {
    await sleep(500);
    const pings = await countLostPings(lan, ADDRESSES, during);
    for (const { child } of clients) child.stdin.end();
    const outputs = await Promise.all(clients.map(({ output }) => output));
    return pings.map((loss, i) => ({ ...loss, isConnectionAlive: outputs[i]!.trim() === 'alive' }));
  } finally {
    await Promise.all(clients.filter(({ child }) => child.kill('SIGKILL')).map(({ child }) => once(child, 'exit')));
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
    if (holders !== holder.name) {
      throw new Error(
        `after "baton cutover ${args}" on ${node.name}, ${address} is on: ${holders || 'no node'}\n${output}`,
      );
    }
  }
  return output;
}
