/** Answers the pages of the other nodes. It listens on this node's stationary addresses alone, so no floating address has the port. */
import { randomUUID } from 'node:crypto';
import type { Server } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Charge } from '../companion/duty.js';
import { answerOn, type Answerer } from './exchange.js';
import { isNews, keysIn, NEWS_MAX, waysBetween, type News, type Question } from './news.js';
import type { Past } from './past.js';
import type { Troubles } from './troubles.js';

const AGAIN_MS = 2000;

/** Until the charge's signal. It does not throw: a port that is taken raises the alarm, and is tried again. */
export async function inform(charge: Charge, past: Past, troubles: Troubles): Promise<void> {
  const { cluster, node, signal } = charge;
  const ways = cluster.nodes.flatMap(({ name }) => (name === node ? [] : waysBetween(cluster, name, node)));
  const run = randomUUID();
  const answerer: Answerer = {
    askers: ways.map(({ from }) => from),
    keys: keysIn(cluster.key),
    answer: (question) => newsOf(charge, past, run, question as Question),
  };
  const missing = new Set(ways.map(({ to }) => to));
  const keep = (server: Server): void => {
    if (signal.aborted) server.close();
    else signal.addEventListener('abort', () => server.close());
  };
  while (missing.size > 0 && !signal.aborted) {
    let trouble: string | null = null;
    for (const host of missing) {
      try {
        keep(await answerOn(host, cluster.port, answerer));
        missing.delete(host);
      } catch (error) {
        const { code, message } = error as NodeJS.ErrnoException;
        // batond may not have put the address there yet. If it cannot, it says so itself.
        if (code === 'EADDRNOTAVAIL') continue;
        const why = code === 'EADDRINUSE' ? 'another program has that port' : message;
        trouble = `the pages of other nodes cannot be answered on TCP port ${cluster.port} of ${host}: ${why}`;
      }
    }
    troubles.set('answers', trouble);
    if (missing.size > 0) await sleep(AGAIN_MS, undefined, { signal }).catch(() => undefined);
  }
}

async function newsOf({ control }: Charge, past: Past, run: string, { after }: Question): Promise<News> {
  const { status } = await control.status();
  const told = after?.run === run ? after.id : 0;
  // Only a line of the journal has a time of day; the others were made from the status.
  const lines = past.own.filter((one) => one.id > told && one.time !== undefined && isNews(one)).slice(-NEWS_MAX);
  // No page shows these of another node, and in a large cluster they are most of the status.
  const nets = status.nets.map((net) => ({ ...net, hearing: [] }));
  return { status: { ...status, nets, decisions: [] }, lines, cursor: { run, id: past.version } };
}
