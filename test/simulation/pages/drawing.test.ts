/** Tests the time axis, the flags and the topology layout. */

import { describe, expect, it } from 'vitest';
import { describeScenarioLayout } from '../../../drivers/scenario/scenario-layout.js';
import { renderChart, truncateToWidth, PLOT_WIDTH_PX } from '../../../src/render/charts/chart.js';
import { formatDurationLabel, formatScenarioTime } from '../../../src/render/charts/format-time.js';
import { assignNonOverlappingMarkerRows, timeAxis } from '../../../src/render/charts/time-axis.js';
import { wideLayout, type Box } from '../../../src/render/charts/topology-layout.js';
import { listScenarios, loadScenario } from '../../../src/simulation/load.js';

describe('axis', () => {
  it('the time axis maps its ends to the edges and clamps values beyond them', () => {
    const axis = timeAxis(-100, 900, 1000);
    expect([-100, 400, 900, 5000, -Infinity, Infinity].map(axis.x)).toEqual([0, 500, 1000, 1000, 0, 1000]);
  });

  it.each([
    [0, 40_000, ['0 s', '5 s', '10 s']],
    [4000, 4020, ['4.000 s', '4.002 s', '4.004 s']],
    [0, 600_000, ['0 s', '50 s', '100 s']],
  ])('the time axis from %i to %i ms has round ticks with matching precision', (from, to, first) => {
    const { ticks } = timeAxis(from, to, 1000);
    expect(ticks.slice(0, 3).map(({ text }) => text)).toEqual(first);
    expect(ticks.every(({ x }) => x >= 0 && x <= 1000)).toBe(true);
  });

  it('the time axis has a nonzero length even for an empty time range', () => {
    const axis = timeAxis(0, 0, 100);
    expect([axis.x(0), axis.toMs > axis.fromMs]).toEqual([0, true]);
  });

  it.each([
    [
      [0, 50, 100],
      [0, 0, 0],
    ],
    [
      [10, 12, 14],
      [0, 1, 2],
    ],
    [
      [10, 12, 30, 32],
      [0, 1, 0, 1],
    ],
    [[], []],
  ])('timeline markers at the positions %j are stacked in the rows %j so that they do not overlap', (xs, rows) => {
    expect(assignNonOverlappingMarkerRows(xs, 20)).toEqual(rows);
  });
});

describe('text formatting', () => {
  it.each([
    [0.4, '0.4 ms'],
    [99.94, '99.9 ms'],
    [100, '100 ms'],
    [1001, '1001 ms'],
    [12_345, '12.3 s'],
  ])('a duration of %d ms is formatted with suitable precision', (span, text) => {
    expect(formatDurationLabel(span)).toBe(text);
  });

  it('times are formatted in seconds, and overlong labels are truncated', () => {
    expect(formatScenarioTime(4000.96)).toBe('4.001 s');
    expect(truncateToWidth('10.77.0.100', 200)).toBe('10.77.0.100');
    expect(truncateToWidth('10.77.0.100', 50)).toBe('10.77.0…');
    expect(truncateToWidth('10.77.0.100', 15)).toBe('');
  });
});

describe('chart', () => {
  const bar = (fromMs: number, toMs: number) =>
    ({ fromMs, toMs, tone: 'bad', text: `${toMs - fromMs} ms`, loud: true }) as const;
  const drawn = (segments: ReturnType<typeof bar>[], fromMs = 0, toMs = 1000): string =>
    renderChart({
      title: 't',
      fromMs,
      toMs,
      groups: [{ title: 'g', away: [], lanes: [{ label: 'l', segments }] }],
      acts: [],
    }).source;

  it('a very short chart bar is drawn wide enough to see and stays inside the plot', () => {
    for (const at of [0, 500, 999.5]) {
      const rects = [...drawn([bar(at, at + 0.1)]).matchAll(/<rect x="([\d.]+)" y="[\d.]+" width="([\d.]+)"/g)];
      expect(rects).toHaveLength(1);
      const [x, width] = [Number(rects[0]![1]), Number(rects[0]![2])];
      expect(width).toBeGreaterThanOrEqual(2.5);
      expect(x + width).toBeLessThanOrEqual(PLOT_WIDTH_PX);
    }
  });

  it('a label is placed beside a bar that is too narrow for it, unless the next bar is in the way', () => {
    expect(drawn([bar(100, 105)])).toContain('class="beside"');
    expect(drawn([bar(100, 105), bar(120, 300)])).not.toContain('class="beside"');
    expect(drawn([bar(100, 600)])).toContain('class="on"');
  });

  it('chart bars outside the visible range are not drawn', () => {
    expect(drawn([bar(0, 10), bar(500, 600), bar(990, 999)], 400, 700).match(/class="bar /g)).toHaveLength(1);
  });

  it('chart titles escape text from scenarios', () => {
    const source = renderChart({
      title: '"><script>',
      fromMs: 0,
      toMs: 1,
      groups: [],
      acts: [{ at: 0, kind: 'do', what: '<img>' }],
    }).source;
    expect(source).not.toMatch(/<script|<img/);
  });
});

describe('the topology layout of every bundled scenario', () => {
  const plans = listScenarios().map((name) => ({
    name,
    plan: wideLayout(describeScenarioLayout(loadScenario(name))),
    scenario: loadScenario(name),
  }));
  const overlap = (a: Box, b: Box): boolean =>
    a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;

  it('no two boxes in a topology layout overlap, and none is outside the drawing', () => {
    for (const { name, plan } of plans) {
      const boxes: Box[] = [...plan.nodes, ...plan.switches, ...plan.clients, ...plan.disks];
      for (const [i, a] of boxes.entries()) {
        expect([name, a.x >= 0 && a.y >= 0 && a.x + a.width <= plan.width && a.y + a.height <= plan.height]).toEqual([
          name,
          true,
        ]);
        for (const b of boxes.slice(i + 1)) expect([name, overlap(a, b)]).toEqual([name, false]);
      }
      for (const node of plan.nodes) {
        for (const [i, nic] of node.nics.entries()) {
          expect([name, nic.x >= node.x && nic.x + nic.width <= node.x + node.width]).toEqual([name, true]);
          for (const other of node.nics.slice(i + 1)) expect([name, overlap(nic, other)]).toEqual([name, false]);
        }
      }
    }
  });

  it('each NIC in a topology layout has a cable that ends on the edge of its switch', () => {
    for (const { name, plan, scenario } of plans) {
      const { nodes, lags, vlans = {} } = scenario.topology;
      // A card that carries VLANs, itself or in a bond, has one cable for each of them.
      const cableCounts = Object.entries(nodes).flatMap(([node, cards]) =>
        Object.keys(cards).map((card) => {
          const carries = ({ on }: { on: string }) => on === card || lags[node]?.[on]?.ports.includes(card);
          return Math.max(1, Object.values(vlans[node] ?? {}).filter(carries).length);
        }),
      );
      expect([name, plan.cables.length]).toEqual([name, cableCounts.reduce((sum, count) => sum + count)]);
      for (const { switch: home, to } of plan.cables) {
        const box = plan.switches.find((one) => one.name === home)!;
        expect(to[0]).toBeGreaterThan(box.x);
        expect(to[0]).toBeLessThan(box.x + box.width);
        expect([box.y, box.y + box.height]).toContain(to[1]);
      }
    }
  });
});
