/**
 * A program that runs in the client's network namespace. It is both the backend of the load balancers and a set of
 * clients that download from it without pause. When its standard input ends, it waits for the downloads in progress and
 * prints `DownloadCounts` for each address family as JSON.
 */

import { once } from 'node:events';
import { createServer, get, type IncomingMessage, type ServerResponse } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { VIRTUAL_IPS } from '../deb/load-balancers.js';
import { BACKEND } from '../deb/pair-services.js';

export interface DownloadCounts {
  complete: number;
  broken: number;
}

const CLIENTS = 4;
/** Each download takes five seconds. */
const [CHUNKS, CHUNK_BYTES, CHUNK_MS] = [100, 50_000, 50];
const STALLED_MS = 5000;

async function serve(response: ServerResponse): Promise<void> {
  const chunk = Buffer.alloc(CHUNK_BYTES);
  response.setHeader('content-length', CHUNKS * CHUNK_BYTES);
  for (let i = 0; i < CHUNKS && !response.destroyed; i++) {
    await sleep(CHUNK_MS);
    response.write(chunk);
  }
  response.end();
}

async function download(host: string): Promise<void> {
  const request = get({ host, path: '/download', agent: false, timeout: STALLED_MS });
  request.on('timeout', () => request.destroy(new Error('the download has stalled')));
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  // From here on, errors are also reported through the response.
  request.on('error', () => undefined);
  let bytes = 0;
  for await (const piece of response) bytes += (piece as Buffer).length;
  if (bytes !== CHUNKS * CHUNK_BYTES) throw new Error(`received ${bytes} bytes with status ${response.statusCode}`);
}

async function keepDownloading(host: string, counts: DownloadCounts, delayMs: number): Promise<void> {
  await sleep(delayMs);
  while (!process.stdin.readableEnded) {
    try {
      await download(host);
      counts.complete++;
    } catch {
      counts.broken++;
      await sleep(100);
    }
  }
}

await once(createServer((_, response) => void serve(response)).listen(BACKEND), 'listening');
process.stdin.resume();
const counts = { ipv4: { complete: 0, broken: 0 }, ipv6: { complete: 0, broken: 0 } };
await Promise.all(
  (['ipv4', 'ipv6'] as const).flatMap((family) =>
    Array.from({ length: CLIENTS }, (_, i) => keepDownloading(VIRTUAL_IPS[family], counts[family], i * 500)),
  ),
);
process.stdout.write(JSON.stringify(counts), () => process.exit(0));
