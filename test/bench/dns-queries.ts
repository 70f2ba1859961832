/**
 * A program that runs in the client's network namespace. It is both the slow upstream server of the resolvers and a
 * set of clients that query them and never retry. When its standard input ends, it waits for the outstanding answers and
 * prints `RequestCounts` for each address family as JSON.
 */
import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { VIRTUAL_IPS } from '../deb/load-balancers.js';
import { BACKEND } from '../deb/pair-services.js';
import type { RequestCounts } from './rolling-reboot.js';

const QUERY_INTERVAL_MS = 20;
const UPSTREAM_DELAY_MS = 200;
const LOST_AFTER_MS = 5000;
const HEADER_BYTES = 12;
/** An A record for the name in the question, with a TTL of 60 s and the address 192.0.2.1 (RFC 1035, section 4.1.3). */
const RECORD = Buffer.from('c00c000100010000003c0004c0000201', 'hex');

function answerTo(query: Buffer): Buffer {
  const questionEnd = query.indexOf(0, HEADER_BYTES) + 5;
  // The header announces a response with one question and one record.
  const header = Buffer.concat([query.subarray(0, 2), Buffer.from('81800001000100000000', 'hex')]);
  return Buffer.concat([header, query.subarray(HEADER_BYTES, questionEnd), RECORD]);
}

function openResolver(server: string): Resolver {
  const resolver = new Resolver({ timeout: LOST_AFTER_MS, tries: 1 });
  resolver.setServers([server]);
  return resolver;
}

/**
 * Each query comes from a new port, as from a stub resolver, or from one lasting port, as from a forwarder. Every other
 * pair of queries misses the cache.
 */
async function keepQuerying(family: keyof typeof VIRTUAL_IPS): Promise<RequestCounts> {
  const counts = { requests: 0, errors: 0 };
  const forwarder = openResolver(VIRTUAL_IPS[family]);
  const queries: Promise<unknown>[] = [];
  for (; !process.stdin.readableEnded; await sleep(QUERY_INTERVAL_MS)) {
    const number = counts.requests++;
    const resolver = number % 2 === 0 ? forwarder : openResolver(VIRTUAL_IPS[family]);
    const sentAt = new Date().toISOString();
    const query = resolver.resolve4(`${number % 4 < 2 ? number : 'cached'}.${family}.example`).catch((error) => {
      counts.errors++;
      console.error(`Query ${number}, sent at ${sentAt}: ${String(error)}`);
    });
    queries.push(query);
  }
  await Promise.all(queries);
  return counts;
}

const upstream = createSocket('udp4').on('message', (query, from) => {
  setTimeout(() => upstream.send(answerTo(query), from.port, from.address), UPSTREAM_DELAY_MS);
});
await once(upstream.bind(BACKEND.port, BACKEND.host), 'listening');
process.stdin.resume();
const [ipv4, ipv6] = await Promise.all([keepQuerying('ipv4'), keepQuerying('ipv6')]);
process.stdout.write(JSON.stringify({ ipv4, ipv6 }), () => process.exit(0));
