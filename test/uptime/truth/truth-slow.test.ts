/**
 * Compares what baton says with what its clients got, for every single fault and operator action at ordinary sites. The truth
 * is the simulator's measured downtime. The claims are each node's report, events, status, alarms and timeline.
 */

import { describe, expect, test } from 'vitest';
import { RELEASE_TAG } from '../../suites.js';
import { ACCEPTED } from './accepted.js';
import { findDisagreements } from './judge.js';
import { perform } from './play.js';
import { buildSite, listPlays, SITE_SHAPES, type SiteName } from './sites.js';

const SITES_IN_CI: SiteName[] = ['pair+standby', 'three'];

for (const name of Object.keys(SITE_SHAPES) as SiteName[]) {
  const site = buildSite(name);
  const plays = listPlays(site);
  const acceptedHere = ACCEPTED.filter(({ sites }) => sites.includes(name));

  test(`every accepted disagreement at the site ${name} names one of its plays`, () => {
    const listed = acceptedHere.flatMap((it) => it.plays);
    expect(plays.map((play) => play.name)).toEqual(expect.arrayContaining(listed));
  });

  describe(`at the site ${name}`, { tags: SITES_IN_CI.includes(name) ? [] : [RELEASE_TAG] }, () => {
    test.each(plays)('baton agrees with its clients about $name', async (play) => {
      const { truth, claims } = await perform(site, play);
      const found = findDisagreements(truth, claims, site.situation.cluster.timing);
      const accepted = acceptedHere.filter((it) => it.plays.includes(play.name)).map(({ kind }) => kind);
      expect([...found.keys()].sort(), [...found.values()].join('\n')).toEqual(accepted.sort());
    });
  });
}
