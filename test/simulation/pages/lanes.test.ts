/** Tests how events and injected faults are converted to the rows of a timeline. */

import { describe, expect, it } from 'vitest';
import type { JournalEvent } from '../../../src/core/event-catalog.js';
import { LaneSegmentBuilder, type LaneGroup, type LaneSegment } from '../../../src/render/charts/lane.js';
import type { NodeLogEntry } from '../../../src/render/charts/node-history.js';
import { buildNodeLaneGroup } from '../../../src/render/charts/node-lanes.js';
import type { ScenarioLayout, ScenarioLayoutNic } from '../../../src/render/charts/site-layout.js';
import { colorNameForNode } from '../../../src/render/html/palette.js';
import { findDaemonDowntimePeriods } from '../../../src/simulation/pages/absence.js';
import { coordinatorLane, ownerLanes, outageLanes, votersLane } from '../../../src/simulation/pages/cluster-lanes.js';
import { buildFaultPeriods } from '../../../src/simulation/pages/part.js';

function nic(name: string, role: 'primary' | 'standby'): ScenarioLayoutNic {
  return { name, cables: [{ card: name, switch: 'left' }], net: 'public', role, private: false };
}

const SETTING: ScenarioLayout = {
  switches: [{ name: 'left', private: false }],
  trunks: [],
  nodes: ['alpha', 'beta'].map((name) => ({
    name,
    nics: [nic('eth0', 'primary'), nic('eth1', 'standby')],
    addresses: [],
  })),
  serial: [],
  clients: [],
  disks: 0,
  packages: [{ name: 'web', nodes: ['alpha', 'beta'], addresses: ['10.77.0.100'] }],
};

const toneOf = (node: string) => colorNameForNode(['alpha', 'beta'], node);

function logEntry(at: number, event: JournalEvent, more: Partial<NodeLogEntry> = {}): NodeLogEntry {
  return { at, event, node: 'alpha', cause: 'test', ...more };
}

function groupOf(journal: NodeLogEntry[], faults: [number, 'fault' | 'heal', string][] = [], endMs = 1000): LaneGroup {
  const acts = faults.map(([at, kind, what]) => ({ at, kind, what }));
  const away = findDaemonDowntimePeriods(buildFaultPeriods([], acts), journal, endMs);
  return buildNodeLaneGroup(SETTING, SETTING.nodes[0]!, journal, away, toneOf, endMs);
}

/** Formats each segment as `0-10 text`, with the text of thin segments in parentheses. */
function formatSegments(segments: readonly LaneSegment[] = []): string[] {
  return segments.map(({ fromMs, toMs, text, thin }) => `${fromMs}-${toMs} ${thin ? `(${text})` : text}`);
}

function lane({ lanes }: LaneGroup, label: string): string[] {
  return formatSegments(lanes.find((one) => one.label === label)?.segments);
}

describe('a track', () => {
  it('a timeline track merges equal states, drops zero-length ones and ends with the run', () => {
    const track = new LaneSegmentBuilder();
    const state = (text: string) => ({ tone: 'good', text }) as const;
    track.set(0, state('a'));
    track.set(5, state('a'));
    track.set(10, state('b'));
    track.set(10, state('c'));
    track.set(20, null);
    track.set(30, state('a'));
    expect(formatSegments(track.segments(40))).toEqual(['0-10 a', '10-20 c', '30-40 a']);
  });
});

describe('a NIC', () => {
  it("a NIC's timeline row shows its health and its addresses through an interface failover", () => {
    const group = groupOf([
      logEntry(0, 'nic-health', { nic: 'eth0', to: 'up' }),
      logEntry(0, 'nic-health', { nic: 'eth1', to: 'up' }),
      logEntry(0, 'adopted', { nic: 'eth0', evidence: { addresses: ['10.77.0.1/24'] } }),
      logEntry(100, 'nic-health', { nic: 'eth0', to: 'down carrier' }),
      logEntry(102, 'switch-done', { from: 'eth0', to: 'eth1', evidence: { addresses: ['10.77.0.1/24'] } }),
      logEntry(500, 'nic-health', { nic: 'eth0', to: 'up' }),
    ]);
    expect(lane(group, 'eth0, primary')).toEqual([
      '0-100 10.77.0.1',
      '100-102 down (no carrier): 10.77.0.1',
      '102-500 down (no carrier)',
      '500-1000 (up)',
    ]);
    expect(lane(group, 'eth1, standby')).toEqual(['0-102 (up, standby)', '102-1000 10.77.0.1']);
  });

  it("a NIC's timeline row shows a package's address from its announcement until the package stops", () => {
    const group = groupOf([
      logEntry(0, 'nic-health', { nic: 'eth0', to: 'up' }),
      logEntry(10, 'package', { package: 'web', from: 'starting', to: 'running' }),
      logEntry(10, 'announced', { nic: 'eth0', address: '10.77.0.100' }),
      logEntry(50, 'package', { package: 'web', from: 'halting', to: 'halted' }),
    ]);
    expect(lane(group, 'eth0, primary')).toEqual(['0-10 (up)', '10-50 10.77.0.100', '50-1000 (up)']);
    expect(lane(group, 'runs web')).toEqual(['10-50 web']);
  });

  it('every NIC has a timeline row, but other rows appear only if they have events', () => {
    const group = groupOf([]);
    expect(group.lanes.map(({ label }) => label)).toEqual(['eth0, primary', 'eth1, standby']);
  });
});

describe('role, lease, gate, peers, alarms', () => {
  it('the role row of the timeline shows the coordinator and the term', () => {
    const group = groupOf([
      logEntry(0, 'role', { from: 'follower', to: 'candidate', evidence: { term: 3 } }),
      logEntry(10, 'role', { from: 'candidate', to: 'coordinator', evidence: { term: 3 } }),
      logEntry(20, 'role', { from: 'coordinator', to: 'follower', evidence: { term: 4 } }),
      logEntry(30, 'coordinator', { to: 'beta', evidence: { term: 4 } }),
    ]);
    expect(lane(group, 'role')).toEqual([
      '0-10 candidate, term 3',
      '10-20 coordinator, term 3',
      '20-30 no coordinator',
      '30-1000 follows beta, term 4',
    ]);
  });

  it.each([
    [
      'lease',
      [logEntry(0, 'lease', { from: 'over', to: 'valid' }), logEntry(9, 'lease', { from: 'valid', to: 'over' })],
      ['0-9 valid', '9-1000 none'],
    ],
    [
      'gate',
      [logEntry(0, 'gate', { to: 'closed' }), logEntry(9, 'gate', { to: 'open' }), logEntry(12, 'gate', {})],
      ['0-9 closed', '9-1000 open'],
    ],
    [
      'view of beta',
      [
        logEntry(0, 'peer-health', { peer: 'beta', to: 'alive' }),
        logEntry(5, 'path', { peer: 'beta', net: 'private1', to: 'down' }),
        logEntry(7, 'rerouted', { peer: 'beta', to: 'public' }),
        logEntry(9, 'path', { peer: 'beta', net: 'private1', to: 'up' }),
        logEntry(10, 'rerouted', { peer: 'beta', to: 'private' }),
        logEntry(20, 'peer-health', { peer: 'beta', to: 'lost' }),
      ],
      [
        '0-5 online',
        '5-7 online, private1 down',
        '7-9 online, rerouted, private1 down',
        '9-10 online, rerouted',
        '10-20 online',
        '20-1000 offline',
      ],
    ],
    [
      'alarms',
      [
        logEntry(0, 'alarm-raised', { cause: 'node-lost', peer: 'beta' }),
        logEntry(5, 'alarm-raised', { cause: 'no-quorum' }),
        logEntry(9, 'alarm-cleared', { cause: 'node-lost', peer: 'beta' }),
        logEntry(12, 'alarm-cleared', { cause: 'no-quorum' }),
      ],
      ['0-5 node-lost', '5-9 node-lost, no-quorum', '9-12 no-quorum'],
    ],
  ] as [string, NodeLogEntry[], string[]][])(
    'the timeline row "%s" reflects the logged events',
    (label, journal, expected) => {
      expect(lane(groupOf(journal), label)).toEqual(expected);
    },
  );
});

describe('a node that is down', () => {
  const life = [
    logEntry(0, 'gate', { to: 'open' }),
    logEntry(400, 'node-started'),
    logEntry(400, 'gate', { to: 'closed' }),
  ];

  it.each([
    ['power-off alpha', 'no power'],
    ['kill alpha', 'daemon killed'],
    ['stop alpha', 'daemon stopped'],
  ])('after "%s", the node\'s timeline rows end and resume when it starts again', (what, text) => {
    const group = groupOf(life, [
      [100, 'fault', what],
      [300, 'heal', what],
    ]);
    expect(lane(group, 'gate')).toEqual(['0-100 open', '400-1000 closed']);
    expect(formatSegments(group.away)).toEqual([`100-400 ${text}`]);
  });

  it("the timeline rows of a frozen node continue under an overlay, because they show the node's own view of its state", () => {
    const group = groupOf(
      [logEntry(0, 'gate', { to: 'open' })],
      [
        [100, 'fault', 'freeze alpha'],
        [300, 'heal', 'freeze alpha'],
      ],
    );
    expect(lane(group, 'gate')).toEqual(['0-1000 open']);
    expect(formatSegments(group.away)).toEqual(['100-300 daemon frozen']);
  });

  it('a node that never recovers is shown as down until the end, and other nodes are unaffected', () => {
    expect(formatSegments(groupOf(life, [[500, 'fault', 'kill alpha']]).away)).toEqual(['500-1000 daemon killed']);
    expect(
      findDaemonDowntimePeriods(buildFaultPeriods([], [{ at: 5, kind: 'fault', what: 'kill beta' }]), [], 9).map(
        ({ node }) => node,
      ),
    ).toEqual(['beta']);
  });

  it('the timeline shows a node that is off from the start and a node that is frozen for a fixed time', () => {
    const off = findDaemonDowntimePeriods(
      buildFaultPeriods(['power-off alpha'], [{ at: 5, kind: 'heal', what: 'power-off alpha' }]),
      [],
      100,
    );
    expect(off).toEqual([{ node: 'alpha', fromMs: -Infinity, toMs: 5, text: 'no power' }]);
    const frozen = findDaemonDowntimePeriods(
      buildFaultPeriods([], [{ at: 5, kind: 'fault', what: 'freeze-for alpha 20ms' }]),
      [],
      100,
    );
    expect(frozen).toEqual([{ node: 'alpha', fromMs: 5, toMs: 25, text: 'daemon frozen' }]);
  });
});

describe('the cluster', () => {
  it("the timeline shows the active node in that node's color, with split brain drawn on top", () => {
    const address = '10.77.0.100';
    const overlap = { address, nodes: ['alpha', 'beta'], fromMs: 90, toMs: 100 };
    const [found] = ownerLanes(
      {
        setting: SETTING,
        holds: [
          { address, node: 'alpha', fromMs: 0, toMs: 100 },
          { address, node: 'beta', fromMs: 90, toMs: 2000 },
        ],
        twoHolders: { totalMs: 10, overlaps: [overlap] },
        endedAt: 1000,
      },
      toneOf,
    );
    expect(formatSegments(found?.segments)).toEqual(['0-100 alpha', '90-1000 beta', '90-100 split brain']);
    expect(found?.segments.map(({ tone }) => tone)).toEqual(['node0', 'node1', 'bad']);
  });

  it('the timeline shows a single address for a package that has many', () => {
    const addresses = Array.from({ length: 12 }, (_, i) => `10.77.0.${100 + i}`);
    const many = { ...SETTING, packages: [{ name: 'web', nodes: ['alpha'], addresses }] };
    const lanes = ownerLanes({ setting: many, holds: [], twoHolders: null, endedAt: 1 }, toneOf);
    expect(lanes.map(({ label }) => label)).toEqual(['web 10.77.0.100']);
    expect(lanes[0]?.detail).toContain("the package's other 11 addresses");
  });

  it.each([
    [[], 10, 'none'],
    [[], 0, 'never answered'],
    [[{ fromMs: 5, toMs: 22.3 }], 10, 'longest 17.3 ms'],
  ])('the outage row for gaps %j and %i replies has the summary "%s"', (gaps, answered, sum) => {
    const longestMs = Math.max(0, ...gaps.map(({ fromMs, toMs }) => toMs - fromMs));
    const [found] = outageLanes([{ client: 'client', address: '10.77.0.1', sent: 10, answered, gaps, longestMs }]);
    expect(found?.sum).toBe(sum);
    expect(found?.segments.map(({ text }) => text)).toEqual(gaps.length === 0 ? [] : ['17.3 ms']);
  });

  it('the timeline shows a coordinator until it steps down, dies or is replaced', () => {
    const elected = (at: number, node: string, term: number) =>
      logEntry(at, 'role', { node, from: 'candidate', to: 'coordinator', evidence: { term } });
    const journal = [
      elected(10, 'alpha', 1),
      elected(50, 'beta', 2),
      logEntry(60, 'role', { node: 'alpha', from: 'coordinator', to: 'follower' }),
      logEntry(80, 'role', { node: 'beta', from: 'coordinator', to: 'follower' }),
      elected(100, 'alpha', 3),
    ];
    const away = findDaemonDowntimePeriods(
      buildFaultPeriods([], [{ at: 200, kind: 'fault', what: 'power-off alpha' }]),
      journal,
      300,
    );
    const { segments } = coordinatorLane(journal, away, toneOf, 300);
    expect(formatSegments(segments)).toEqual(['10-50 alpha, term 1', '50-80 beta, term 2', '100-200 alpha, term 3']);
  });

  it('the voters row follows the first node that reports a change, and highlights joint configurations', () => {
    const { segments } = votersLane(
      [
        logEntry(50, 'voters', { from: 'alpha, beta', to: 'alpha with alpha, beta', cause: 'joint' }),
        logEntry(60, 'voters', { to: 'alpha', cause: 'final' }),
        logEntry(70, 'voters', { node: 'beta', to: 'alpha', cause: 'final' }),
      ],
      100,
    );
    expect(formatSegments(segments)).toEqual(['0-50 alpha, beta', '50-60 alpha with alpha, beta', '60-100 alpha']);
    expect(segments[1]?.tone).toBe('warn');
  });
});
