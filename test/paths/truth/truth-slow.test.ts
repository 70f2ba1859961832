/**
 * Compares what a link monitor says with the faults that were injected into it, while they overlap, daemons restart and parts
 * are repaired. The statements are each host's status, its blame, every notification and the link history.
 */

import { describe, expect, test } from 'vitest';
import { repetitions } from '../../repetitions.js';
import { SEED } from '../../seed.js';
import { RELEASE_TAG } from '../../suites.js';
import * as faults from './faults.js';
import type { History, MonitorFault, Site, Step } from './faults.js';
import { randomHistory } from './generate.js';
import { findUntruths } from './judge.js';
import { play, type Statements } from './play.js';

const ONE_SWITCH: Site = { switches: 'aaa', trunks: [] };
const WRONG_BLAME_MAX = 0.05;

const inject = (fault: MonitorFault, forS = 60): Step => ({ inject: fault, forS });
const repair = (fault: MonitorFault, forS = 60): Step => ({ repair: fault, forS });

/** Returns the beginnings and ends of one event, as a program receives them. */
function messagesAbout({ messages }: Statements, event: string): string[] {
  return messages.filter((it) => it.to === 'program' && it.event === event).map(({ state }) => state);
}

async function playTruthfully(site: Site, ...steps: Step[]): Promise<Statements> {
  const said = await play({ site, steps });
  expect(findUntruths(said)).toEqual([]);
  return said;
}

test('a slow link stays slow when batond restarts on every host at once, until it is repaired', async () => {
  const restarts = faults.hostsOf(ONE_SWITCH).map((host, i) => inject(faults.restart(host), i < 2 ? 0 : 60));
  const said = await playTruthfully(
    ONE_SWITCH,
    inject(faults.slow('h02'), 35),
    ...restarts,
    repair(faults.slow('h02'), 20),
  );
  expect(messagesAbout(said, 'path-slow')).toEqual(['raised', 'over']);
});

test('a slow link that dies has not recovered, and its dead direction is not called a firewall', async () => {
  const said = await playTruthfully(ONE_SWITCH, inject(faults.slow('h03'), 35), inject(faults.silent('h03', 'in'), 70));
  expect(messagesAbout(said, 'path-slow')).toEqual(['raised']);
  expect(said.statuses.at(-3)!.problems.map(({ action }) => action)).toContainEqual(
    expect.stringContaining('h03 is running'),
  );
});

test('a restart behind a trunk that passes one direction does not bring an interface up', async () => {
  const steps = [inject(faults.oneWayTrunk('b-a'), 15), inject(faults.restart('h03'), 30)];
  const said = await play({ site: { switches: 'abb', trunks: ['a-b'] }, steps });
  expect(new Set(messagesAbout(said, 'nic-down'))).toEqual(new Set(['raised']));
});

test('an interface that cannot send is not up again when the hosts that proved its fault are cut off', async () => {
  const steps = [inject(faults.silent('h04', 'out')), inject(faults.deadTrunk('a-b'), 20)];
  const said = await play({ site: { switches: 'aabc', trunks: ['a-b', 'b-c'] }, steps });
  expect(messagesAbout(said, 'nic-down')).toEqual(['raised']);
});

test('a one-way trunk that dies does not bring back the interfaces behind it, and is no fault of the router', async () => {
  const steps = [inject(faults.oneWayTrunk('b-a')), inject(faults.deadTrunk('a-b'), 25)];
  const said = await play({ site: { switches: 'abb', trunks: ['a-b'] }, steps });
  expect(findUntruths(said).filter(({ kind }) => kind === 'wrong blame')).toEqual([]);
  expect(new Set(messagesAbout(said, 'nic-down'))).toEqual(new Set(['raised']));
});

test('a restart beside a host that receives nothing shows no further dead path', async () => {
  const said = await playTruthfully(
    { switches: 'aaaa', trunks: [] },
    inject(faults.silent('h01', 'in'), 30),
    inject(faults.restart('h04'), 45),
  );
  expect(
    said.statuses
      .at(-3)!
      .problems.map(({ text }) => text)
      .join(),
  ).toContain('h01');
});

test('the end of one loss does not say that no path loses frames while an interface still does', async () => {
  const second = faults.lossy('h01', 20, 'in');
  const steps = [
    inject(faults.lossy('h03', 10)),
    inject(faults.restart('h01'), 45),
    inject(second),
    repair(second, 30),
  ];
  const { messages } = await play({ site: { ...ONE_SWITCH, namesSwitches: true }, steps }, 9025);
  const ends = messages.filter(({ to, state }) => to === 'program' && state === 'over');
  expect(ends.map(({ text }) => text)).toEqual([expect.stringMatching(/^One of several faults/)]);
});

test('loss on a slow link has a message of its own, which ends with the loss', async () => {
  const loss = faults.lossy('h02', 10);
  const said = await playTruthfully(ONE_SWITCH, inject(faults.slow('h02'), 35), inject(loss), repair(loss));
  expect(messagesAbout(said, 'link-degraded')).toEqual(['raised', 'over']);
  expect(messagesAbout(said, 'path-slow')).toEqual(['raised']);
});

test('a second slow link has its own problem, and the repair of the first leaves it open', async () => {
  const [first, second] = [faults.slow('h02'), faults.slow('h03')];
  const said = await playTruthfully(
    { switches: 'aaaa', trunks: [] },
    inject(first, 35),
    inject(second),
    repair(first, 30),
  );
  expect(said.statuses.at(-5)!.problems.map(({ fault }) => fault)).toMatchObject([
    { kind: 'interface' },
    { kind: 'interface' },
  ]);
  expect(messagesAbout(said, 'path-slow')).toEqual(['raised', 'raised', 'over']);
  expect(said.messages.findLast(({ to }) => to === 'program')!.text).toMatch(
    /^The link of h02\/eth0 is no longer slow/,
  );
});

test('the blame of a host that may be alone on its switch names the uplink too', async () => {
  const said = await playTruthfully({ switches: 'aab', trunks: ['a-b'] }, inject(faults.slow('a-b'), 35));
  expect(said.messages.findLast(({ to }) => to === 'program')!.text).toMatch(/link of h03\/eth0, or the uplink/);
});

test('a pause and a slow restart of batond leave no loss in the history, unlike the dead link beside them', async () => {
  const dead = faults.silent('h02');
  const away = [inject(faults.pause('h02'), 35), inject(faults.slowRestart('h03'), 35)];
  const { histories, pastFaults } = await playTruthfully(ONE_SWITCH, ...away, inject(dead, 20), repair(dead, 20));
  const lostS = (from: string): number => {
    const { points } = histories.get('h01')!.paths.find((it) => it.from === from && it.to === 'h01/eth0')!;
    return points.reduce((sum, { lossRatio, spanMs }) => sum + (lossRatio * spanMs) / 1000, 0);
  };
  expect(lostS('h03/eth0')).toBe(0);
  expect(Math.abs(lostS('h02/eth0') - 20)).toBeLessThanOrEqual(5);
  expect(pastFaults.filter(({ host }) => host === 'h01')).toMatchObject([{ silentHosts: ['h02'] }]);
});

test('two dead hosts are no trunk in the history', async () => {
  const dead = [inject(faults.poweredOff('h03'), 30), inject(faults.poweredOff('h04'), 40)];
  const { pastFaults } = await playTruthfully({ switches: 'aaaa', trunks: [] }, ...dead);
  expect(new Set(pastFaults.flatMap(({ silentHosts }) => silentHosts))).toEqual(new Set(['h03', 'h04']));
});

test('a slow link that the first of ten hosts does not measure is notified once', async () => {
  const said = await playTruthfully({ switches: 'aaaaaaaaaa', trunks: [] }, inject(faults.slow('h06'), 36));
  expect(messagesAbout(said, 'path-slow')).toEqual(['raised']);
});

test('the first host that goes offline behind a dead trunk is not blamed alone', async () => {
  const site = { switches: 'abbc', trunks: ['a-b', 'a-c'] };
  const { statuses } = await play({ site, steps: [inject(faults.deadTrunk('a-b'), 5)] }, 177739078025);
  expect(statuses.at(-4)!.faults).toMatchObject([{ kind: 'trunk' }]);
});

test('the router is not blamed for a slow trunk that dies and returns', async () => {
  const site = { switches: 'abbbcc', trunks: ['a-b', 'b-c'] };
  const steps = [inject(faults.slow('b-c')), inject(faults.deadTrunk('b-c')), repair(faults.deadTrunk('b-c'), 3)];
  const { statuses } = await play({ site, steps }, 177739078021);
  expect(statuses.flatMap((it) => it.faults).map(({ kind }) => kind)).not.toContain('target');
});

test('a slow router stays blamed, without an all-clear, after a slow link beside it is repaired', async () => {
  const [router, link] = [faults.slow(faults.ROUTER), faults.slow('h02')];
  const said = await play({ site: ONE_SWITCH, steps: [inject(router), inject(link), repair(link, 20)] });
  expect(said.statuses.at(-3)!.faults).toMatchObject([{ kind: 'target', state: 'slow' }]);
  expect(messagesAbout(said, 'path-slow')).toEqual(['raised', 'raised', 'over']);
});

test('a host that could not send, and then hears nobody, does not blame each of the others', async () => {
  const site = { switches: 'abbbb', trunks: ['a-b'], lacksRouter: true };
  const steps = [inject(faults.oneWayTrunk('a-b')), inject(faults.deadTrunk('a-b'), 10)];
  const { statuses } = await play({ site, steps });
  expect(statuses.findLast(({ host }) => host === 'h01')!.faults).toMatchObject([
    { kind: 'interface', nic: 'h01/eth0' },
  ]);
});

test.for([
  { switches: 'abbb', alternatives: ['trunk'], lossAt: 'a-b' },
  { switches: 'aaaa', alternatives: [], lossAt: undefined },
])('loss to the router, with the host beside it offline, has the alternatives $alternatives', async (it) => {
  const site = { switches: it.switches, trunks: it.lossAt ? [it.lossAt] : [], namesSwitches: true };
  const loss = faults.lossy(it.lossAt ?? faults.ROUTER, 20, 'in');
  const { statuses } = await play({ site, steps: [inject(loss), inject(faults.unplugged('h01'))] }, 61902818031);
  const { alternatives = [] } = statuses.at(-1)!.faults.find(({ kind }) => kind === 'target')!;
  expect(alternatives.map(({ kind }) => kind)).toEqual(it.alternatives);
});

test('heartbeats that a lossy link drops for a moment are not a dead path', async () => {
  const site = { switches: 'aaabbbb', trunks: ['a-b'], namesSwitches: true };
  const said = await play({ site, steps: [inject(faults.lossy('h04', 20))] }, 61902818044);
  expect(findUntruths(said)).toEqual([]);
});

test('a heartbeat path that dies on a lossy link is still reported', async () => {
  const steps = [inject(faults.lossy('h03', 20)), inject(faults.silent('h03', 'in'), 15)];
  const { statuses } = await playTruthfully(ONE_SWITCH, ...steps);
  const { problems } = statuses.findLast(({ host }) => host === 'h01')!;
  expect(problems.flatMap((it) => [it, ...it.related])).toContainEqual(
    expect.objectContaining({ kind: 'path-down', about: { node: 'h01', peer: 'h03', net: 'net1' } }),
  );
});

test('a delay that has ended while a host was cut off is not reported again when the host returns', async () => {
  const [delay, dead] = [faults.slow('h01'), faults.silent('h04')];
  const steps = [inject(delay), inject(dead), repair(delay), repair(dead, 20)];
  const said = await play({ site: { switches: 'aaaa', trunks: [] }, steps }, 61902818043);
  expect(messagesAbout(said, 'path-slow')).toEqual(['raised', 'over']);
});

test('the judge finds an all-clear, a healthy status and a silence that the faults contradict', async () => {
  const said = await playTruthfully(ONE_SWITCH, inject(faults.slow('h02'), 35), repair(faults.slow('h02'), 25));
  const neverRepaired = said.injected.map((it) => ({ ...it, until: Infinity }));
  const kinds = (injected: Statements['injected']): Set<string> =>
    new Set(findUntruths({ ...said, injected }).map(({ kind }) => kind));
  expect(kinds(neverRepaired)).toEqual(new Set(['false all-clear', 'healthy during a fault', 'no message']));
  expect(kinds([])).toEqual(new Set(['wrong blame']));
});

test('the judge takes a message that only lowers the severity for no all-clear', async () => {
  const said = await playTruthfully(ONE_SWITCH, inject(faults.slow('h02'), 35), repair(faults.slow('h02'), 25));
  const over = said.messages.find(({ to, state }) => to === 'program' && state === 'over')!;
  const kindsWithEarly = (text: string): string[] => {
    const early = { ...over, text, at: said.injected[0]!.until - 1 };
    const messages = [...said.messages, early].toSorted((a, b) => a.at - b.at);
    return findUntruths({ ...said, messages }).map(({ kind }) => kind);
  };
  expect(kindsWithEarly('No longer critical: the link of h02 is slow')).toEqual([]);
  expect(kindsWithEarly(over.text)).toContain('false all-clear');
});

test('the judge ends a message about one path with the faults on that path, and no sooner', async () => {
  const [beside, onPath] = [faults.lossy('h02', 10, 'out'), faults.lossy('h03', 5)];
  const steps = [inject(beside), inject(faults.slow('h02')), inject(onPath), repair(onPath)];
  const said = await play({ site: { ...ONE_SWITCH, namesSwitches: true }, steps }, 61902818058);
  expect(messagesAbout(said, 'path-degraded')).toEqual(['raised', 'over']);
  const falseAllClears = (injected: Statements['injected']): unknown[] =>
    findUntruths({ ...said, injected }).filter(({ kind }) => kind === 'false all-clear');
  expect(falseAllClears(said.injected)).toEqual([]);
  expect(falseAllClears(said.injected.map((it) => ({ ...it, until: Infinity })))).not.toEqual([]);
});

describe.for([
  { tier: 'CI', count: 3, hostsMax: 4, tags: [] },
  { tier: 'the release tier', count: 60, hostsMax: 12, tags: [RELEASE_TAG] },
])('the random histories of $tier', ({ count, hostsMax, tags }) => {
  const seeds = Array.from({ length: repetitions(count) }, (_, i) => 1000 * SEED + i);

  test('contain nothing untrue, except a rare wrong blame', { tags, timeout: seeds.length * 120_000 }, async () => {
    const wrong: string[] = [];
    const blaming: string[] = [];
    for (const seed of seeds) {
      const history: History = randomHistory(seed, hostsMax);
      const found = findUntruths(await play(history, seed));
      const name = `seed ${seed}, ${faults.describeHistory(history)}`;
      wrong.push(
        ...found.filter(({ kind }) => kind !== 'wrong blame').map(({ kind, text }) => `${name}: ${kind}: ${text}`),
      );
      const blame = found.find(({ kind }) => kind === 'wrong blame');
      if (blame) blaming.push(`${name}: ${blame.text}`);
    }
    expect(wrong).toEqual([]);
    expect(blaming.length, blaming.join('\n')).toBeLessThanOrEqual(Math.round(WRONG_BLAME_MAX * seeds.length));
  });
});
