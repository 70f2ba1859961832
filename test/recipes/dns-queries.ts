/**
 * A program that is the clients of a DNS pair. They never retry, and check each answer and its source. The program prints
 * a line when it starts. When its standard input ends, it waits for the outstanding answers, and prints `QueryResults`.
 *
 * Usage: dns-queries.js IPV4 IPV6
 */

import { randomBytes } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { connect, isIPv6 } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { addressOfNumber, encodeQuery, onTcpMessage, readAnswer, UPSTREAM_ZONE, withLength } from './dns-messages.js';

const QUERY_INTERVAL_MS = 10;
const LOST_AFTER_MS = 3000;
/** The recipe puts this name into the server's own data, with the virtual IPv4 address. */
const LOCAL_NAME = 'dns.home.arpa';
/** A stub resolver sends each query from a new port, and a forwarder sends all from one. */
const CLIENTS = ['stub', 'forwarder', 'stub', 'forwarder', 'stub', 'forwarder', 'tcp'] as const;

export interface FailedQuery {
  kind: 'no-answer' | 'wrong-source' | 'wrong-answer';
  client: (typeof CLIENTS)[number];
  name: string;
  sentAt: string;
  received: string;
}

export interface FamilyResults {
  queries: number;
  failures: FailedQuery[];
  /** The longest time without a correct answer. */
  outageMs: number;
  /** Whether the last query got a correct answer. */
  isAnswered: boolean;
}

export type QueryResults = Record<'ipv4' | 'ipv6', FamilyResults>;

interface Reply {
  source: string;
  message: Buffer;
}

const [ipv4Address = '', ipv6Address = ''] = process.argv.slice(2);
/** No cache has the names of this run. */
const runLabel = randomBytes(4).toString('hex');

/** The socket is not connected, so that it also receives a reply from another address. */
const openSocket = (server: string): Socket => createSocket(isIPv6(server) ? 'udp6' : 'udp4').setMaxListeners(0);

function askOverUdp(server: string, query: Buffer, lasting?: Socket): Promise<Reply | null> {
  const socket = lasting ?? openSocket(server);
  return new Promise((resolve) => {
    const finish = (reply: Reply | null): void => {
      clearTimeout(timer);
      socket.off('message', receive);
      if (socket !== lasting) socket.close();
      resolve(reply);
    };
    const receive = (message: Buffer, { address }: { address: string }): void => {
      if (message.readUInt16BE(0) === query.readUInt16BE(0)) finish({ source: address, message });
    };
    const timer = setTimeout(finish, LOST_AFTER_MS, null);
    socket.on('message', receive).send(query, 53, server, () => {});
  });
}

function askOverTcp(server: string, query: Buffer): Promise<Reply | null> {
  return new Promise((resolve) => {
    const socket = connect(53, server).setTimeout(LOST_AFTER_MS, () => socket.destroy());
    onTcpMessage(socket, (message) => {
      resolve({ source: server, message });
      socket.end();
    });
    socket.on('error', () => resolve(null)).on('close', () => resolve(null));
    socket.write(withLength(query));
  });
}

/** Every third query has to go to the upstream server. */
async function keepQuerying(family: keyof QueryResults, server: string): Promise<FamilyResults> {
  const results: FamilyResults = { queries: 0, failures: [], outageMs: 0, isAnswered: false };
  const forwarder = openSocket(server);
  let answeredAt = performance.now();
  const endGap = (): void => {
    results.outageMs = Math.max(results.outageMs, performance.now() - answeredAt);
    answeredAt = performance.now();
  };
  const ask = async (number: number): Promise<boolean> => {
    const client = CLIENTS[number % CLIENTS.length]!;
    const [name, expected] =
      number % 3 === 0
        ? [`${number}.${family}-${runLabel}.${UPSTREAM_ZONE}`, addressOfNumber(number)]
        : [LOCAL_NAME, ipv4Address];
    const query = encodeQuery(number & 0xffff, name);
    const sentAt = new Date().toISOString();
    const fail = (kind: FailedQuery['kind'], received = ''): false => {
      results.failures.push({ kind, client, name, sentAt, received });
      return false;
    };
    const reply = await (client === 'tcp'
      ? askOverTcp(server, query)
      : askOverUdp(server, query, client === 'forwarder' ? forwarder : undefined));
    if (reply === null) return fail('no-answer');
    if (reply.source !== server) return fail('wrong-source', reply.source);
    if (readAnswer(reply.message) !== expected) return fail('wrong-answer', readAnswer(reply.message));
    endGap();
    return true;
  };
  const queries: Promise<boolean>[] = [];
  for (; !process.stdin.readableEnded; await sleep(QUERY_INTERVAL_MS)) queries.push(ask(results.queries++));
  endGap();
  const { outageMs } = results;
  const isAnswered = (await Promise.all(queries)).at(-1) === true;
  return { ...results, outageMs, isAnswered };
}

process.stdin.resume();
console.log('started');
const [ipv4, ipv6] = await Promise.all([keepQuerying('ipv4', ipv4Address), keepQuerying('ipv6', ipv6Address)]);
process.stdout.write(JSON.stringify({ ipv4, ipv6 }), () => process.exit(0));
