/**
 * Measures the CPU time that the socket on an LACP member adds to TCP segments. In each of two namespaces, a program talks to itself
 * through a bridge, in both directions. One of them has the socket on eth0, and they take short turns.
 */

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { runIpBatch, setSysctls } from '../../drivers/namespaces/shell.js';
import { addNamespace, deleteNamespace } from '../kit/namespace.js';
import { parseBenchOptions, type Bench } from './bench.js';
import { median, nodeIn, timeTurn } from './gate-packet-cost.js';

const TURNS = 400;
const BUDGET_PERCENT = 5;
const ADDRESS = '10.77.9.1';
const PORT = 8080;
const macOf = (i: number): string => `02:00:00:00:00:1${i}`;
const SOCKETS = new URL('../drivers/linux/inside/bond-ports.js', import.meta.url);
const OPEN_SOCKET = `data:text/javascript,import { listenOn } from "${SOCKETS.href}"; listenOn("lacp", ["eth0"]);`;

/** The rules send the server's segments out of eth0, and the client's out of eth1, although the address is local. */
async function buildLoop(namespace: string): Promise<void> {
  await setSysctls(namespace, {
    'net/ipv4/conf/all/accept_local': 1,
    'net/ipv4/conf/all/rp_filter': 0,
    'net/ipv4/conf/default/rp_filter': 0,
  });
  await runIpBatch(namespace, [
    'link set lo up',
    `address add ${ADDRESS} dev lo`,
    'link add name lan up type bridge forward_delay 0',
    'rule add pref 9 lookup local',
    'rule del pref 0',
    ...['sport', 'dport'].flatMap((match, i) => [
      `link add name port${i} up master lan type veth peer name eth${i} address ${macOf(i)}`,
      `link set eth${i} up`,
      `neighbour add ${ADDRESS} dev eth${i} lladdr ${macOf(1 - i)}`,
      `route add ${ADDRESS} dev eth${i} table 1${i}`,
      `rule add pref 1 iif lo ${match} ${PORT} lookup 1${i}`,
    ]),
  ]);
}

async function measure(): Promise<{ withoutSocketNs: number; addedNs: number }> {
  const namespaces = ['bare', 'listening'].map((kind) => `bt-portbench-${process.pid}-${kind}`);
  const senders: ChildProcess[] = [];
  try {
    for (const [i, namespace] of namespaces.entries()) {
      addNamespace(namespace);
      await buildLoop(namespace);
      const words = nodeIn(namespace, 'packet-sender.js', ADDRESS, String(PORT));
      if (i === 1) words.splice(words.indexOf(process.execPath) + 1, 0, '--import', OPEN_SOCKET);
      senders.push(spawn('ip', words, { stdio: ['ignore', 1, 2, 'ipc'] }));
      await once(senders[i]!, 'message', { signal: AbortSignal.timeout(30_000) });
    }
    const turns: [bare: number, listening: number][] = [];
    while (turns.length < TURNS) turns.push([await timeTurn(senders[0]!), await timeTurn(senders[1]!)]);
    return {
      withoutSocketNs: median(turns.map(([bare]) => bare)),
      addedNs: median(turns.map(([bare, listening]) => listening - bare)),
    };
  } finally {
    for (const sender of senders) sender.kill();
    namespaces.forEach(deleteNamespace);
  }
}

export const bondSocketsBench: Bench = {
  usage: '[--json]',
  async run(args) {
    parseBenchOptions(args, { json: { type: 'boolean' } });
    const figures = await measure();
    const percent = (100 * figures.addedNs) / figures.withoutSocketNs;
    return {
      figures,
      text: [
        `A segment costs ${figures.withoutSocketNs} ns, and the socket adds ${figures.addedNs} ns (${percent.toFixed(1)}%).`,
      ],
      missed: percent > BUDGET_PERCENT ? [`the socket adds at most ${BUDGET_PERCENT}%`] : [],
    };
  },
};
