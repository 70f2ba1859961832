/**
 * Tests that nothing reads baton's own sentences: the same faults lead to the same decisions and advice if all of them are nonsense.
 */

import { afterEach, expect, test, vi } from 'vitest';
import type { NodeStatus } from '../../../src/core/status.js';
import { describeAlarms } from '../../../src/render/alarm/describe.js';
import { serviceStates } from '../../../src/render/alarm/service-state.js';
import { diagnose, factsOf } from '../../../src/render/diagnosis/diagnose.js';
import { ENGLISH } from '../../../src/render/wording/english.js';
import { numberedPackageConfig } from '../../companion/console/network.js';
import { startLab } from '../../kit/simulator.js';
import { NODES, OUTAGES, outageScenario, takeSteps, WITH_PROGRAM, type Outage } from './outages.js';

type Case = Pick<Outage, 'title' | 'steps' | 'web'> & { others?: object };

interface Result {
  events: string[];
  statuses: NodeStatus[];
}

const CHECKED = { checks: [{ tcp: 80 }] };
const MORE_CASES: Case[] = [
  { title: 'an active interface fails', steps: ['cut alpha.eth0'] },
  { title: 'the standby is unplugged', steps: ['cut beta.eth0', 'cut beta.eth1'] },
  { title: 'a heartbeat cable is pulled', steps: ['cut alpha.hb0'] },
  { title: 'the standby is dead', steps: ['power-off beta'] },
  { title: 'the standby is stopped', steps: ['stop beta'] },
  { title: 'two daemons are stopped', steps: ['stop gamma', 'wait 2', 'stop alpha'] },
  {
    title: 'a weighted check fails everywhere',
    web: { nodePriorities: { alpha: 101, beta: 100 }, checks: [{ process: 'haproxy', weight: 2 }] },
    steps: ['service-off beta web', 'service-off alpha web', 'wait 4'],
  },
  { title: 'the standby is halted', steps: ['beta: node halt beta'] },
  { title: 'the standby and an interface are locked', steps: ['beta: node lock beta', 'alpha: link lock eth1'] },
  { title: 'a check fails on the standby', web: CHECKED, steps: ['service-off beta web', 'wait 4'] },
  {
    title: 'a check fails everywhere',
    web: CHECKED,
    steps: ['service-off beta web', 'service-off alpha web', 'wait 4'],
  },
  {
    title: 'the program fails on the standby',
    web: WITH_PROGRAM,
    steps: ['program-fail beta web start 2', 'beta: package move web'],
  },
  {
    title: 'packages are down for different reasons',
    others: {
      app: numberedPackageConfig(['alpha'], 1),
      db: numberedPackageConfig(['alpha'], 2),
      mail: { ...numberedPackageConfig(['alpha', 'beta'], 3), failover: 'manual' },
      shop: { ...numberedPackageConfig(['alpha', 'beta'], 4), dependsOn: ['db'] },
    },
    steps: ['power-off alpha'],
  },
];

/** Names that are also words of baton's messages. The nodes keep their alphabetical order. */
const NAMINGS: Record<string, string>[] = [
  { alpha: 'locked', beta: 'network', gamma: 'standby', web: 'program' },
  { alpha: 'network', beta: 'program', gamma: 'standby', web: 'locked' },
  { alpha: 'locked', beta: 'program', gamma: 'standby', web: 'network' },
  { alpha: 'locked', beta: 'network', gamma: 'program', web: 'standby' },
];

/** It has some of the words that a reader of messages might look for. */
const NONSENSE = 'frumious quorum election of the fenced health check in maintenance';

/** Matches a command, or the state of a peer's interface such as `down carrier`. */
const DATA_WITH_SPACES = /^(?:baton (?:package|node|cluster) |(?:up|suspect|down) [a-z-]+$)/;

/** Replaces every string of several words, so that no text field can be forgotten. */
function scramble<T>(value: T): T {
  return JSON.parse(JSON.stringify(value), (_, item: unknown) =>
    typeof item === 'string' && item.includes(' ') && !DATA_WITH_SPACES.test(item) ? NONSENSE : item,
  ) as T;
}

function speakNonsense(): void {
  const wording = ENGLISH as unknown as Record<string, (...args: unknown[]) => unknown>;
  for (const [name, method] of Object.entries(wording)) {
    vi.spyOn(wording, name).mockImplementation((...args) => scramble(method(...args) ?? null) ?? undefined);
  }
}

function rename<T>(value: T, names: Record<string, string>): T {
  return JSON.parse(JSON.stringify(value).replace(/\b(?:alpha|beta|gamma|web)\b/g, (name) => names[name] ?? name)) as T;
}

/** Returns one line for each conclusion from a status. Descriptions are left out, and the order of problems is a number. */
function conclusions(status: NodeStatus, peerReports: NodeStatus[]): string[] {
  const problems = [[], peerReports].flatMap((reports) =>
    diagnose(status, reports).flatMap((problem, i) =>
      [
        [problem.severity, JSON.stringify(problem.fix), problem.action],
        ...factsOf(problem).map((it) => [it.key, it.kind, it.scope, it.severity, it.isOrdered, it.subject]),
      ].map((fields) => [`problem ${i} with ${reports.length} reports`, ...fields]),
    ),
  );
  return [
    ...serviceStates(status).map(({ name, state, severity, cause }) => [name, state, severity, cause]),
    ...describeAlarms(status).map(({ code, severity, action }) => [code, severity, action]),
    ...problems,
  ].map((fields) => `${status.node}: ${fields.join(', ')}`);
}

async function run({ steps, web, others }: Case, names: Record<string, string>): Promise<Result> {
  const lab = await startLab(rename(outageScenario(web, others), names));
  await takeSteps(lab, rename(['wait 4', ...steps, 'wait 6'], names));
  const statuses = await Promise.all(rename(NODES, names).map((node) => lab.status(node)));
  return {
    events: lab.journal().map(({ at, node, event, cause }) => `${at} ${node} ${event} ${cause}`),
    statuses: statuses.filter((status) => status !== null),
  };
}

function allConclusions(statuses: NodeStatus[]): string[] {
  return statuses.flatMap((status) =>
    conclusions(
      status,
      statuses.filter((it) => it !== status),
    ),
  );
}

afterEach(() => void vi.restoreAllMocks());

const CASES = [...OUTAGES, ...MORE_CASES].map((it, i) => ({ ...it, names: NAMINGS[i % NAMINGS.length]! }));

async function check({ names, ...outage }: (typeof CASES)[number]): Promise<void> {
  const ordinary = await run(outage, {});
  const renamed = await run(outage, names);
  speakNonsense();
  const nonsense = await run(outage, names);
  expect(ordinary.statuses.flatMap((status) => diagnose(status))).not.toEqual([]);
  expect(JSON.stringify(nonsense.statuses)).toContain(NONSENSE);

  // The names seed the random delays, so they change the order of events and thus of alarms.
  const expected = allConclusions(renamed.statuses);
  expect(expected.toSorted()).toEqual(rename(allConclusions(ordinary.statuses), names).sort());
  expect(allConclusions(scramble(nonsense.statuses))).toEqual(expected);
  expect(nonsense.events).toEqual(renamed.events);
}

const TITLE = 'names and words change nothing if $title';
// The last case has the most kinds of message.
test.each(CASES.slice(-1))(TITLE, check);
test.each(CASES.slice(0, -1))(TITLE, { tags: 'release' }, check);
