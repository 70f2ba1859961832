/**
 * Measures the CPU time that the gate adds to a TCP segment that a host both sends and receives. Namespaces without a
 * gate, with one, and with one that counts clients take short turns, so that other load affects them alike.
 */

import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { addNamespace, deleteNamespace } from '../kit/namespace.js';
import type { GateWriterOptions } from './gate-writer.js';
import { formatBenchTable } from './table.js';

const TURNS = 300;
const SEGMENTS_PER_TURN = 500;
const PORT = 8080;
const PAIR = ['10.77.9.200', 'fd77:9::200'];
/** These addresses have so few bits in common that every packet needs the set lookups. */
const SCATTERED = Array.from({ length: 500 }, (_, i) => `10.77.${8 + (i % 4)}.${2 + (i >> 1)}`);
const CASES = [
  { what: 'other IPv4 address', address: '10.77.9.1', floating: PAIR },
  { what: 'other IPv6 address', address: 'fd77:9::1', floating: PAIR },
  { what: 'other IPv4 address, among 500 virtual IPs', address: '10.77.9.1', floating: SCATTERED },
  { what: 'virtual IPv4 address', address: PAIR[0]!, floating: PAIR },
  { what: 'virtual IPv6 address', address: PAIR[1]!, floating: PAIR },
  { what: 'one of 500 virtual IPs', address: SCATTERED[0]!, floating: SCATTERED },
];

export interface PacketCost {
  what: string;
  withoutGateNs: number;
  addedNs: number;
  /** What the counting of clients adds to that. */
  countingNs: number;
}

const ip = (...words: string[]): unknown => execFileSync('ip', words);
export const nodeIn = (ns: string, program: string, ...args: string[]): string[] => [
  ...['netns', 'exec', ns, process.execPath],
  ...[fileURLToPath(new URL(program, import.meta.url)), ...args],
];
export const median = (values: number[]): number => Math.round(values.toSorted((a, b) => a - b)[values.length >> 1]!);

export async function timeTurn(sender: ChildProcess): Promise<number> {
  sender.send(SEGMENTS_PER_TURN);
  return ((await once(sender, 'message')) as [number])[0];
}

async function measure({ what, address, floating }: (typeof CASES)[number]): Promise<PacketCost> {
  const namespaces: string[] = [];
  const senders: ChildProcess[] = [];
  try {
    for (const kind of ['bare', 'gated', 'counting']) {
      const ns = `bt-gatebench-${process.pid}-${kind}`;
      addNamespace(ns);
      namespaces.push(ns);
      ip('-n', ns, 'link', 'set', 'lo', 'up');
      ip('-n', ns, 'addr', 'add', address, 'dev', 'lo');
      const options: GateWriterOptions = { addresses: floating, writes: 1, everyMs: 0, leaseMs: 3_600_000 };
      if (kind === 'counting') options.countedPort = PORT;
      if (kind !== 'bare') ip(...nodeIn(ns, 'gate-writer.js', JSON.stringify(options)));
      const sender = spawn('ip', nodeIn(ns, 'packet-sender.js', address, String(PORT)), {
        stdio: ['ignore', 1, 2, 'ipc'],
      });
      senders.push(sender);
      await once(sender, 'message');
    }
    const turns: [bare: number, gated: number, counting: number][] = [];
    while (turns.length < TURNS) {
      turns.push([await timeTurn(senders[0]!), await timeTurn(senders[1]!), await timeTurn(senders[2]!)]);
    }
    return {
      what,
      withoutGateNs: median(turns.map(([bare]) => bare)),
      addedNs: median(turns.map(([bare, gated]) => gated - bare)),
      countingNs: median(turns.map(([, gated, counting]) => counting - gated)),
    };
  } finally {
    for (const sender of senders) sender.kill();
    for (const ns of namespaces) deleteNamespace(ns);
  }
}

export async function measurePacketCosts(): Promise<PacketCost[]> {
  const costs: PacketCost[] = [];
  for (const one of CASES) costs.push(await measure(one));
  return costs;
}

export function showPacketCosts(costs: readonly PacketCost[]): string[] {
  if (costs.length === 0) return [];
  const rows = costs.map((cost) => [cost.what, ...[cost.withoutGateNs, cost.addedNs, cost.countingNs].map(String)]);
  return [
    '',
    'The gate: CPU time for sending and receiving one TCP segment, in ns',
    '',
    ...formatBenchTable([['address', 'without the gate', 'added by the gate', 'added by counting clients'], ...rows]),
  ];
}
