/** Drills that were announced and have no result: they are under way, or their process was killed. */
import { WAIT_MAX_MS } from '../config/drill-plan.js';
import type { Ms } from '../input.js';
import { holderOf, whereabouts } from './hindrance.js';
import type { Site } from './site.js';

/** An announcement that is older belongs to no drill that still runs, whoever has the number of its process now. */
const LASTS_MAX_MS: Ms = 3 * WAIT_MAX_MS;

/** The one of this node and package; null: there is none. `isUnderWay`: another process runs it. */
export async function openDrill(site: Site, name: string): Promise<{ home: string; isUnderWay: boolean } | null> {
  const journal = await site.journal();
  const index = journal.findLastIndex((line) => line.event === 'drill' && line.package === name);
  const line = journal[index];
  if (line?.cause !== 'announced') return null;
  const pid = Number(line.evidence?.['pid']);
  const isOfThisRun = !journal.slice(index).some(({ event }) => event === 'node-started');
  const isRecent = site.now() - Date.parse(line.time) < LASTS_MAX_MS;
  const isUnderWay = isOfThisRun && isRecent && pid > 0 && pid !== site.pid && site.lives(pid);
  return { home: line.from ?? '', isUnderWay };
}

/** Gives a drill whose process was killed its result. The package is not moved: nobody expects that any more. */
export async function closeCutOff(site: Site, name: string): Promise<void> {
  const open = await openDrill(site, name);
  if (open === null || open.isUnderWay) return;
  const status = await site.status();
  const isAway = (holderOf(status, name) ?? open.home) !== open.home;
  const advice = isAway ? `; to bring it back: baton package move ${name} --to ${open.home}` : '';
  const text = `drill of ${name} failed: it was cut off; ${whereabouts(status, name)}${advice}`;
  await site.note({ event: 'drill', cause: 'failed', package: name, evidence: { text } });
}
