/**
 * The client process of the soak test. It runs in the switch's network namespace, and reports the result of every
 * request to its parent process.
 */

import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../drivers/namespaces/prober.js';
import { PROBE_EVERY_MS, PROBE_TIMEOUT_MS, SERVICES, type Service } from './judge.js';
import { SERVICE_ADDRESSES } from './setup.js';

export interface ProbeResult {
  service: Service;
  /** The sequence number, which is also the row that a PostgreSQL probe inserts. */
  id: number;
  at: number;
  /** The node that answered, or null if the request failed. */
  node: string | null;
}

interface Protocol {
  port: number;
  request: (id: number) => string | Buffer;
  /** Matches a complete and successful response, and captures the name of the node. */
  success: RegExp;
}

/** Returns a message of PostgreSQL's frontend protocol. The startup message has no type. */
function postgresMessage(type: string, body: string): Buffer {
  const length = Buffer.alloc(4);
  length.writeInt32BE(body.length + 4);
  return Buffer.concat([Buffer.from(type), length, Buffer.from(body)]);
}

const PROTOCOLS: Record<Service, Protocol> = {
  haproxy: { port: 80, request: () => 'GET / HTTP/1.0\r\n\r\n', success: /^HTTP\/1\.\d 200 .*\r\n\r\n(\w+)\n/s },
  redis: {
    port: 6379,
    request: () => 'PING\r\nCONFIG GET syslog-ident\r\nQUIT\r\n',
    success: /^\+PONG\r\n.*\r\n(\w+)\r\n\+OK\r\n/s,
  },
  postgresql: {
    port: 5432,
    request: (id) =>
      Buffer.concat([
        postgresMessage('', '\0\x03\0\0user\0postgres\0\0'),
        postgresMessage('Q', `INSERT INTO soak VALUES (${id}) RETURNING 'node=' || pg_read_file('/etc/hostname')\0`),
        postgresMessage('X', ''),
      ]),
    // The commit is acknowledged by CommandComplete, followed directly by ReadyForQuery with the status "idle".
    success: /node=(\w+)\n.*INSERT 0 1.Z.{4}I/s,
  },
};

/** Makes one request on a new connection. Returns the node that answered, or null. */
function request(service: Service, id: number): Promise<string | null> {
  const protocol = PROTOCOLS[service];
  return new Promise((resolve) => {
    const socket = connect(protocol.port, SERVICE_ADDRESSES[service]);
    const timer = setTimeout(() => socket.destroy(), PROBE_TIMEOUT_MS);
    let response = '';
    socket.write(protocol.request(id));
    socket.on('data', (chunk) => (response += chunk.toString('latin1')));
    // An error is followed by `close`, whose handler evaluates the response.
    socket.on('error', () => {});
    socket.on('close', () => {
      clearTimeout(timer);
      resolve(protocol.success.exec(response)?.[1] ?? null);
    });
  });
}

/** Sends requests at a fixed rate, even while earlier ones hang, and reports the results in that order. */
async function probe(service: Service): Promise<void> {
  const start = monotonicMs();
  let reported: Promise<unknown> = Promise.resolve();
  for (let id = 1; ; id++) {
    const result = request(service, id).then((node): ProbeResult => ({ service, id, at: monotonicMs(), node }));
    reported = reported.then(async () => process.send!(await result));
    await sleep(Math.max(0, start + id * PROBE_EVERY_MS - monotonicMs()));
  }
}

process.on('disconnect', () => process.exit());
await Promise.all(SERVICES.map(probe));
