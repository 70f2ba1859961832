/** Removes the faults and the settings that a history does not need in order to be worse. */
import type { Site } from '../matrix/sites.js';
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
    ...plainerSites(history.site).map((site) => ({ ...history, site })),
  ];
}

export async function shortenHistory(history: History, isWorse: (it: History) => Promise<boolean>): Promise<History> {
  let shortest = history;
  // A successful step removes its own entry from the list, so the same index then names the next one.
  for (let i = 0; i < simplerHistories(shortest).length;) {
    const simpler = simplerHistories(shortest)[i]!;
    if (await isWorse(simpler)) shortest = simpler;
    else i++;
  }
  return shortest;
}
