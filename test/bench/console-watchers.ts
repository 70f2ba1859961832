/**
 * Usage: console-watchers.js URL TOKEN COUNT. Sends the requests of COUNT open web console pages until it is killed,
 * and fails if a request is not served.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { TimelineRequest } from '../../src/companion/console/protocol.js';

/** The time range that a page shows when it is opened, and the interval at which the page requests it. */
const STRETCH: TimelineRequest = { spanMs: 300_000, until: null, widthPx: 800, zoneMs: 0, isAll: false, find: '' };
const PAST_EACH_MS = 2000;

const [url, token, watchers] = process.argv.slice(2);

async function read(path: string, body: object): Promise<void> {
  const headers = { authorization: `Bearer ${token}` };
  const response = await fetch(`${url}${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(await response.text());
  await response.body!.pipeTo(new WritableStream());
}

async function watch(name: string): Promise<void> {
  void read('live', { name }).then(() => process.exit(1));
  for (;;) await Promise.all([read('past', STRETCH), sleep(PAST_EACH_MS)]);
}

for (let i = 1; i <= Number(watchers); i++) void watch(`watcher ${i}`);
