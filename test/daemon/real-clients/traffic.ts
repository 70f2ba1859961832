/** A program that runs in the clients' namespace. It starts and stops clients on request, and reports their results. */

import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { get } from 'node:http';
import { connect, isIPv6, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

export interface Client {
  id: string;
  protocol: 'http' | 'redis' | 'dns';
  /**
   * - `requests` makes one request each second, from a new socket.
   * - `rare` does so every twelve seconds, which is longer than baton remembers an answer.
   * - `session` makes one request each second, on one connection.
   * - `silent` uses one connection when it starts, and again when it stops.
   * - `syslog` sends datagrams, and expects no answer.
   * - `flood` sends SYNs from random addresses that begin with `from`, and completes no handshake.
   */
  habit: 'requests' | 'rare' | 'session' | 'silent' | 'syslog' | 'flood';
  from: string;
  host: string;
  port: number;
  /** The path of an HTTP request, or the name in a DNS query. */
  path: string | undefined;
}

export type Order = { start: Client } | { stop: string };

/** `at` is the time at which the attempt began, in milliseconds since the epoch. */
export interface Attempt {
  id: string;
  at: number;
  error: string | null;
}

const INTERVAL_MS = 1000;
const RARE_INTERVAL_MS = 12_000;
const TIMEOUT_MS = 3000;
/** This makes 200 SYNs per second. */
const FLOOD = { intervalMs: 50, size: 10 };
/** No client outlives a test that has lost control of it. */
const LIFETIME_MS = 300_000;

const running = new Map<string, AbortController>();
const ignore = (): void => undefined;

function record(id: string, attempt: Promise<unknown>): void {
  const at = Date.now();
  const report = (error: string | null): void => void process.send!({ id, at, error } satisfies Attempt);
  attempt.then(
    () => report(null),
    (error) => report(String(error)),
  );
}

function open({ host, port, from }: Client): Socket {
  return connect({ host, port, localAddress: from }).on('error', ignore);
}

async function exchange(socket: Socket, { protocol, path = '/' }: Client): Promise<void> {
  if (!socket.writable) throw new Error('the connection is closed');
  socket.write(protocol === 'redis' ? 'PING\r\n' : `HEAD ${path} HTTP/1.1\r\nHost: example.lan\r\n\r\n`);
  const answer = String(await once(socket, 'data', { signal: AbortSignal.timeout(TIMEOUT_MS) }));
  if (!/^(?:\+PONG|HTTP\/1\.1 200)/.test(answer)) throw new Error(answer);
}

async function request(client: Client): Promise<void> {
  const { protocol, from, host, port, path } = client;
  if (protocol === 'dns') {
    const resolver = new Resolver({ timeout: TIMEOUT_MS, tries: 1 });
    resolver.setLocalAddress(from);
    resolver.setServers([isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`]);
    await resolver.resolve4(path ?? 'example.lan');
  } else if (protocol === 'http') {
    const options = { host, port, path, localAddress: from, agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) };
    await once(get(options, (response) => response.on('error', ignore).resume()).on('error', ignore), 'response');
  } else {
    const socket = open(client);
    await exchange(socket, client).finally(() => socket.destroy());
  }
}

function sendForgedSyns(client: Client): void {
  for (let i = 0; i < FLOOD.size; i++) {
    const from = client.from + [randomInt(1, 255), randomInt(1, 255)].join(isIPv6(client.host) ? ':' : '.');
    const socket = open({ ...client, from });
    setTimeout(() => socket.destroy(), FLOOD.intervalMs);
  }
}

async function run(client: Client, signal: AbortSignal): Promise<void> {
  const { id, habit, from, host, port } = client;
  const repeat = async (intervalMs: number, act: () => void): Promise<void> => {
    for (await sleep(randomInt(Math.min(intervalMs, INTERVAL_MS))); !signal.aborted; await sleep(intervalMs)) act();
  };
  if (habit === 'flood') return repeat(FLOOD.intervalMs, () => sendForgedSyns(client));
  if (habit === 'requests') return repeat(INTERVAL_MS, () => record(id, request(client)));
  if (habit === 'rare') return repeat(RARE_INTERVAL_MS, () => record(id, request(client)));
  if (habit === 'syslog') {
    const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4').bind(0, from);
    return repeat(INTERVAL_MS, () => socket.send('<14>well', port, host, ignore));
  }
  const socket = open(client);
  const ask = (): void => record(id, exchange(socket, client));
  if (habit === 'session') return repeat(INTERVAL_MS, ask);
  ask();
  signal.addEventListener('abort', ask);
}

process.on('message', (order: Order) => {
  if ('stop' in order) return running.get(order.stop)?.abort();
  const controller = new AbortController();
  running.set(order.start.id, controller);
  void run(order.start, controller.signal);
});
setTimeout(() => process.exit(1), LIFETIME_MS);
