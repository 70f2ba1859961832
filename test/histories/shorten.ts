/** Removes the faults and the settings that a history does not need in order to be worse. */

import type { Site } from '../matrix/sites.js';
import type { GroupHistory } from './groups/history.js';
import type { History } from './history.js';

function withoutKey<T extends object>(object: T, key: string): T {
  return Object.fromEntries(Object.entries(object).filter(([name]) => name !== key)) as T;
}

function plainerSites(site: Site): Site[] {
  const { settings = {} } = site;
  const keys = ['suppressesArp', 'virtualIps', 'hasPackageOnEachNode', 'programs', 'hasNoDefaultRoute'].filter(
    (key) => key in site,
  );
  const withFewerSettings = Object.entries(settings).flatMap(([section, values]) =>
    Object.keys(values).map((key) => ({ ...site, settings: { ...settings, [section]: withoutKey(values, key) } })),
  );
  return [...keys.map((key) => withoutKey(site, key)), ...withFewerSettings];
}

/** The outages of a flapping switch have the same text, and are removed together. */
function simplerHistories(history: History): History[] {
  const texts = new Set(history.faults.map(({ text }) => text));
  return [
    ...[...texts].map((text) => ({ ...history, faults: history.faults.filter((fault) => fault.text !== text) })),
    ...(history.locks ?? []).map((_, i) => ({ ...history, locks: history.locks!.toSpliced(i, 1) })),
    ...plainerSites(history.site).map((site) => ({ ...history, site })),
  ];
}

function withFewerEvents(history: GroupHistory): GroupHistory[] {
  return history.events.map((_, i) => ({ ...history, events: history.events.toSpliced(i, 1) }));
}

async function shorten<H>(history: H, simplify: (it: H) => H[], isWorse: (it: H) => Promise<boolean>): Promise<H> {
  let shortest = history;
  // A successful step removes its own entry from the list, so the same index then names the next one.
  for (let i = 0; i < simplify(shortest).length;) {
    const simpler = simplify(shortest)[i]!;
    if (await isWorse(simpler)) shortest = simpler;
    else i++;
  }
  return shortest;
}

export function shortenHistory(history: History, isWorse: (it: History) => Promise<boolean>): Promise<History> {
  return shorten(history, simplerHistories, isWorse);
}

export function shortenGroupHistory(
  history: GroupHistory,
  isWorse: (it: GroupHistory) => Promise<boolean>,
): Promise<GroupHistory> {
  return shorten(history, withFewerEvents, isWorse);
}
