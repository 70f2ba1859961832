/**
 * An imitation of the part of the Hetzner Cloud API that moves floating IPs. It runs in the test's process, and a relay
 * offers it on a TCP port inside a network namespace.
 */

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { vi } from 'vitest';
import { BackgroundProcess } from '../../../drivers/namespaces/shell.js';

export const HETZNER_TOKEN = 'dummy'.padEnd(64, '0');
export const UNKNOWN_SERVER = 999;
const PAGE_SIZE = 50;
const PORT = 8990;
const STATUS = {
  unauthorized: 401,
  not_found: 404,
  floating_ip_assigned: 422,
  locked: 423,
  rate_limit_exceeded: 429,
  server_error: 500,
};
const RELAY = `const net = require('net'), [path, port] = process.argv.slice(1);
net.createServer((a) => { const b = net.connect(path); a.pipe(b).pipe(a); for (const s of [a, b]) s.on('error', () => { a.destroy(); b.destroy(); }); })
  .listen(Number(port), () => console.error('ready'));`;

type Reply = [status: number, body: object];
const refuse = (code: keyof typeof STATUS): Reply => [STATUS[code], { error: { code, message: 'refused' } }];

export class FakeHetznerApi {
  /** Maps each floating IP to its server. An IP's ID is its position, from 1. */
  readonly servers: Record<string, number | null>;
  /** Every request, as in `POST /floating_ips/1/actions/assign {"server":4711}`. */
  readonly requests: { line: string; at: number }[] = [];
  /** The error with which every request is answered. */
  failure: 'server_error' | 'rate_limit_exceeded' | null = null;
  /** The number of further assignments that are refused because the server is locked. */
  locks = 0;
  /** Whether a floating IP must be unassigned before it can be assigned. */
  refusesReassignment = false;
  /** If set, assignments to this server are accepted, but take effect only with `applyHeld`. */
  holdsFor: number | null = null;
  readonly held: (() => void)[] = [];
  /** The time that each answer takes. */
  delayMs = 0;
  readonly #server = createServer((request, response) => {
    void this.#answer(request).then(([status, body]) =>
      setTimeout(() => {
        response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
      }, this.delayMs),
    );
  });
  #relay: BackgroundProcess | undefined;

  constructor(addresses: readonly string[]) {
    this.servers = Object.fromEntries(addresses.map((address) => [address, null]));
  }

  /** Serves the API in the namespace, and writes `hetzner.env`, which leads hcloud to it at `host`, into the folder. */
  async listen(namespace: string, host: string, folder: string): Promise<void> {
    const socket = `${folder}/hetzner.sock`;
    await once(this.#server.listen(socket), 'listening');
    const relay = new BackgroundProcess('ip', [
      'netns',
      'exec',
      namespace,
      process.execPath,
      '-e',
      RELAY,
      socket,
      `${PORT}`,
    ]);
    this.#relay = relay;
    const lines = [
      `HCLOUD_TOKEN=${HETZNER_TOKEN}`,
      `HCLOUD_ENDPOINT=http://${host}:${PORT}/v1`,
      `HCLOUD_CONFIG=${folder}/none`,
    ];
    writeFileSync(`${folder}/hetzner.env`, `${lines.join('\n')}\n`, { mode: 0o600 });
    await vi.waitUntil(() => relay.stderrTail === 'ready', 30_000);
  }

  applyHeld(): void {
    this.holdsFor = null;
    for (const apply of this.held.splice(0)) apply();
  }

  async close(): Promise<void> {
    await this.#relay?.stop();
    this.#server.close().closeAllConnections();
  }

  async #answer(request: IncomingMessage): Promise<Reply> {
    const body = await text(request).catch(() => '');
    const path = request.url!.replace(/^\/v1|\?.*/g, '');
    this.requests.push({ line: `${request.method} ${path} ${body}`.trim(), at: performance.now() });
    if (request.headers.authorization !== `Bearer ${HETZNER_TOKEN}`) return refuse('unauthorized');
    if (this.failure !== null) return refuse(this.failure);
    const [, collection, id, , action] = path.split('/');
    const floating = Object.entries(this.servers).map(([ip, server], i) => {
      const type = ip.includes(':') ? 'ipv6' : 'ipv4';
      return { id: i + 1, name: `ip-${i + 1}`, ip, type, server, home_location: { id: 1, name: 'fsn1' } };
    });
    const done = { action: { id: 1, status: 'success', progress: 100 } };
    if (collection === 'actions') return [200, id === undefined ? { actions: [done.action] } : done];
    if (collection === 'servers' && id === String(UNKNOWN_SERVER)) return refuse('not_found');
    if (collection === 'servers') return [200, { server: { id: Number(id), name: `server-${id}` } }];
    if (collection !== 'floating_ips') return refuse('not_found');
    if (id === undefined) {
      const page = Number(new URL(request.url!, 'http://api').searchParams.get('page') ?? 1);
      const pagination = { page, next_page: page * PAGE_SIZE < floating.length ? page + 1 : null };
      return [200, { floating_ips: floating.slice((page - 1) * PAGE_SIZE, page * PAGE_SIZE), meta: { pagination } }];
    }
    const one = floating[Number(id) - 1];
    if (one === undefined) return refuse('not_found');
    if (action === undefined) return [200, { floating_ip: one }];
    if (this.locks > 0 && this.locks-- > 0) return refuse('locked');
    if (action === 'assign' && this.refusesReassignment && one.server !== null) return refuse('floating_ip_assigned');
    const server = action === 'assign' ? (JSON.parse(body) as { server: number }).server : null;
    const apply = (): void => void (this.servers[one.ip] = server);
    if (server !== null && server === this.holdsFor) this.held.push(apply);
    else apply();
    return [201, done];
  }
}
