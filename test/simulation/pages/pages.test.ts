/**
 * Tests the HTML reports of scenario runs, run indexes and audits: what they must contain, and that nothing can be
 * injected.
 */

import { describe, expect, it } from 'vitest';
import { auditTopologyDiagramMarks, renderAuditReport } from '../../../src/simulation/pages/audit-page.js';
import { renderScenarioIndex } from '../../../src/simulation/pages/index-page.js';
import { renderReplayReport } from '../../../src/simulation/pages/replay-page.js';
import { renderScenarioReport } from '../../../src/simulation/pages/scenario-page.js';
import type { AuditCaseResult } from '../../../src/simulation/what-if/audit-case.js';
import type { AuditResult } from '../../../src/simulation/what-if/audit.js';
import { sampleReplayReport } from './sample-replay-report.js';
import { sampleRunReport, HOSTILE_HTML } from './sample-run-report.js';

/** Returns the text of a page with tags removed and entities decoded. */
function textOf(page: string): string {
  const bare = page.replace(/<(style|script)>[\s\S]*?<\/\1>/g, '').replace(/<[^>]*>/g, ' ');
  const entities: Record<string, string> = { lt: '<', gt: '>', quot: '"', '#39': "'", amp: '&' };
  return bare.replace(/&(lt|gt|quot|#39|amp);/g, (_, name: string) => entities[name]!).replace(/\s+/g, ' ');
}

describe('the report of a scenario run', () => {
  const page = renderScenarioReport(sampleRunReport());
  const text = textOf(page);

  it.each([
    ['the verdict', 'failed'],
    ['what failed', `power-off alpha: ${HOSTILE_HTML}`],
    ['expectations met', 'expectations met 1 of 2'],
    ['the downtime first', 'result failed downtime 1019 ms'],
    ['the ping figure as such', 'longest ping gap 1012 ms'],
    ['an outage with its duration', '7.0 ms'],
    ['a lane of a NIC', 'eth1, standby'],
    ['a role', 'coordinator, term 1'],
    ['the active node', 'beta answered for 10.77.0.100'],
    ['a dead NIC', 'down (no carrier)'],
    ['the overlay of a node that is down', 'no power'],
    ['an alarm', 'node-lost'],
    ['a broken connection', 'broken'],
    ['the narration', `The cable ${HOSTILE_HTML}`],
    ['evidence', `note: ${HOSTILE_HTML}`],
    ['the timeline', 'beta peer-health alive → lost (silent)'],
  ])('the HTML report of a scenario run shows %s', (_, words) => {
    expect(text).toContain(words);
  });

  it('the HTML report of a scenario run has only its own script and no external references', () => {
    expect(page.match(/<script/g)).toHaveLength(1);
    expect(page).not.toMatch(/<img|<iframe|<link(?! rel="icon" href="data:,">)|@import|javascript:/);
    const ours = page.replace(/&lt;.*?&gt;/g, '');
    const places = [...ours.matchAll(/(?:src|href|url)\s*[=(]\s*["']?([^"')\s>]+)/g)].map((match) => match[1]);
    expect([...new Set(places)].sort()).toEqual(['#away', '#hatch', 'data:,'].filter((one) => places.includes(one)));
    expect(page.match(/https?:\/\/[^"' )<]+/g)).toEqual(['http://www.w3.org/2000/svg']);
  });

  it('the HTML report distinguishes components that are still broken from repaired ones', () => {
    expect(page).toMatch(/class="cable repaired"/);
    expect(page).toMatch(/class="node broken node0"/);
  });

  it('the HTML report of a skipped run gives the reason and draws no timeline', () => {
    const none = { timeline: [], outages: [], connections: [], acts: [], judged: [], holds: [], failures: [] };
    const skipped = renderScenarioReport({
      ...sampleRunReport(),
      ...none,
      verdict: 'skipped',
      reason: 'needs root',
      twoHolders: null,
    });
    expect(textOf(skipped)).toContain('was skipped: needs root.');
    expect(skipped).not.toContain('class="chart"');
  });

  it('the HTML report omits the per-fault detail views if there are many faults', () => {
    const drill = sampleRunReport();
    const acts = Array.from({ length: 30 }, (_, i) => ({ ...drill.acts[0]!, kind: 'do' as const, at: i * 100 }));
    expect(page).toContain('class="closer"');
    expect(renderScenarioReport({ ...drill, acts })).not.toContain('class="closer"');
  });
});

it('the report index links to every report and lists failed runs first', () => {
  const failed = sampleRunReport();
  const page = renderScenarioIndex([
    { report: { ...failed, scenario: 'well', verdict: 'passed', failures: [] }, file: 'well.html' },
    { report: failed, file: 'made up-2.html' },
  ]);
  expect([...page.matchAll(/<a href="([^"]+)"/g)].map((match) => match[1])).toEqual(['made%20up-2.html', 'well.html']);
  expect(textOf(page)).toContain('passed 1 failed 1 skipped 0');
});

describe('recordings', () => {
  const page = renderReplayReport(sampleReplayReport());
  const text = textOf(page);

  it.each([
    ['the cluster', `Replay of cluster ${HOSTILE_HTML}`],
    ['how the clocks were aligned', 'the clocks were aligned by comparing heartbeats, with an error of up to 0.7 ms'],
    ['a violated invariant', `Invariant S3 was violated at 11.000 s: ${HOSTILE_HTML}`],
    ['a journal that differs', 'After 12.000 s, the replay shows the recorded events only.'],
    ['a lane of a NIC', 'eth1, standby'],
    ['the active node', 'beta answered for 10.77.0.100, 9.111 s'],
    ['a split brain', 'alpha and beta both answered for 10.77.0.100, 0.500 s to 0.900 s'],
    ['a silent node', 'nothing recorded, 8.100 s to 12.000 s'],
    ['what an operator asked', 'beta: package move web --to beta'],
    ['evidence', `note: ${HOSTILE_HTML}`],
    ['the timeline', 'beta peer-health alive → lost (silent)'],
  ])('the HTML report of a replay shows %s', (_, words) => {
    expect(text).toContain(words);
  });

  it('the HTML report of a replay omits client outages and dry-run commands', () => {
    expect(text).not.toMatch(/Downtime|Ping gaps|downtime of|package move web --to alpha/);
  });

  it('the HTML report of a replay marks failed components with the number of the change', () => {
    expect(page).toMatch(/class="node broken node0"/);
    expect(text).toContain('interface eth0 of alpha');
    const changes = [
      ...page.matchAll(/<tr><td><span class="tag do quiet">(\d+)<\/span><\/td><td class="number">([^<]+)/g),
    ];
    expect(changes.map(([, number, at]) => [number, at])).toEqual([
      ['1', '0.010 s'],
      ['2', '4.101 s'],
      ['3', '9.000 s'],
    ]);
    expect(page).toMatch(/nothing recorded from 8\.100 s[^<]*<\/title>/);
  });

  it('the HTML report of a replay has only one script and no injected elements', () => {
    expect(page.match(/<script/g)).toHaveLength(1);
    expect(page).not.toMatch(/<img|<iframe|javascript:/);
  });

  it('the HTML report of a matching replay without violations shows no failures', () => {
    const report = sampleReplayReport();
    delete report.violation;
    for (const recording of report.recordings) delete recording.differs;
    const well = renderReplayReport(report);
    expect(textOf(well)).toContain('simulation matches the recording invariants satisfied S3 S4');
    expect(well).not.toContain('class="failures');
  });
});

describe('an audit', () => {
  function trial(parts: AuditCaseResult['parts'], fault: string, ms: number, forGood: boolean): AuditCaseResult {
    const effect = { subject: 'web', before: 'alpha', after: forGood ? null : 'beta', ms, downtimeMs: ms, forGood };
    return { parts, faults: [fault], effects: [effect], twoHolders: [], rerouted: [], trouble: [] };
  }
  const { setting: layout } = sampleRunReport();
  const singles = [
    trial([{ kind: 'switch', name: 'left' }], 'switch-off left', 6000, true),
    trial([{ kind: 'NIC', name: 'alpha.eth0', node: 'alpha' }], 'drop both alpha.eth0', 233, false),
    trial([{ kind: 'node', name: 'alpha' }], 'power-off alpha', 960, false),
    trial([{ kind: 'daemon', name: 'alpha', node: 'alpha' }], 'kill alpha', 77, false),
    trial([{ kind: 'target', name: '10.77.0.254' }], 'client-off 10.77.0.254', 0, false),
    trial([{ kind: 'trunk', name: 'left-right' }], 'trunk left-right', 12, false),
    trial([{ kind: 'arbiter', name: 'etcd' }], 'arbiter-off', 0, false),
  ];
  const audit: AuditResult = {
    cluster: HOSTILE_HTML,
    from: 'file',
    node: null,
    version: '0.9.0',
    date: '2027-01-02T03:04:05.000Z',
    fileDigest: 'f00d'.repeat(16),
    digest: 'beef'.repeat(16),
    assumed: ['one switch'],
    cautions: ['plans form a circle'],
    findings: [
      {
        kind: 'switch',
        name: 'left',
        text: 'switch left: web stays out',
        faults: ['switch-off left'],
        subjects: ['web'],
        cure: 'a standby on another switch',
      },
    ],
    singles,
    doubles: null,
    tried: singles.length,
    trouble: [],
    setting: layout,
    unjudged: [],
    down: [],
  };

  it('the audit report numbers single points of failure and labels other faults with their outage', () => {
    const marks = [...auditTopologyDiagramMarks(audit)].map(([key, { state, badges }]) => [key, state, ...badges]);
    expect(marks).toEqual([
      ['switch left', 'single', '1'],
      ['nic alpha.eth0', 'repaired', '233 ms'],
      ['node alpha', 'repaired', '960 ms'],
      ['trunk left-right', 'repaired', '12.0 ms'],
    ]);
  });

  it('the audit report marks every component that exposes a cluster-wide weakness', () => {
    const heartbeat = {
      kind: 'heartbeat',
      name: 'private1',
      faults: ['drop both alpha.eth0', 'trunk left-right'],
    } as const;
    const marks = auditTopologyDiagramMarks({
      ...audit,
      findings: [{ ...audit.findings[0]!, ...heartbeat, faults: [...heartbeat.faults] }],
    });
    const single = [...marks].filter(([, { state }]) => state === 'single').map(([key]) => key);
    expect(single).toEqual(['nic alpha.eth0', 'trunk left-right']);
  });

  it('the audit report marks each bridge of a switch that carries several networks', () => {
    const bridges = layout.switches.flatMap(({ name, ...one }) =>
      name === 'left'
        ? [
            { ...one, name: 'left/a' },
            { ...one, name: 'left/b' },
          ]
        : [{ ...one, name }],
    );
    expect(
      [...auditTopologyDiagramMarks({ ...audit, setting: { ...layout, switches: bridges } }).keys()].slice(0, 2),
    ).toEqual(['switch left/a', 'switch left/b']);
  });

  it('the audit report shows findings with their fixes, every fault and the assumptions', () => {
    const text = textOf(renderAuditReport(audit));
    for (const words of [
      HOSTILE_HTML,
      'a standby on another switch',
      'plans form a circle',
      'until repaired',
      'beta (was alpha)',
      'one switch',
      'longest downtime with automatic recovery 960 ms',
      'Version: baton 0.9.0',
      'Date: 2027-01-02 03:04:05 UTC',
      'f00d'.repeat(16),
    ]) {
      expect(text).toContain(words);
    }
    expect(textOf(renderAuditReport({ ...audit, findings: [] }))).toContain('single points of failure none');
  });

  it('the audit report lists double faults, or states that there are none', () => {
    expect(textOf(renderAuditReport({ ...audit, doubles: [] }))).toContain('only in combination None.');
    const pair = { ...singles[2]!, faults: ['power-off alpha', 'power-off beta'] };
    expect(textOf(renderAuditReport({ ...audit, doubles: [pair] }))).toContain('power-off alpha power-off beta web');
  });
});
