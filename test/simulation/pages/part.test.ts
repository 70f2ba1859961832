/** Tests which components a fault affects, and their state at the end of the run. */

import { describe, expect, it } from 'vitest';
import { parseFault } from '../../../drivers/scenario/fault.js';
import type { ChartedScenarioStep } from '../../../src/render/charts/chart.js';
import { diagramElementKey } from '../../../src/render/charts/diagram-element.js';
import { buildFaultMarks, diagramElementsAffectedBy, buildFaultPeriods } from '../../../src/simulation/pages/part.js';

describe('affected components', () => {
  it.each([
    ['cut alpha.eth0', ['cable alpha.eth0']],
    ['drop in alpha.eth0', ['cable alpha.eth0']],
    ['loss 20% alpha.eth0', ['cable alpha.eth0']],
    ['loss 20%', []],
    ['admin-down alpha.eth0', ['nic alpha.eth0']],
    ['delete alpha.eth0', ['nic alpha.eth0']],
    ['trunk left-right', ['trunk left-right']],
    ['switch-off left', ['switch left']],
    ['switch-mute left', ['switch left']],
    ['client-off router', ['client router']],
    ['power-off alpha', ['node alpha']],
    ['freeze-for alpha 1s', ['node alpha']],
    ['split alpha|beta,arbiter', ['node alpha', 'node beta', 'arbiter']],
    ['block alpha beta', ['node alpha', 'node beta']],
    ['arbiter-off', ['arbiter']],
    ['arbiter-off two', ['arbiter two']],
    ['arbiter-slow 10s', ['arbiter']],
    ['serial-cut', ['serial']],
    ['serial-unplug alpha', ['serial']],
    ['claim client 10.77.0.100', ['client client']],
    ['cpu-busy 4', []],
  ])('the fault "%s" is mapped to the components that it affects', (text, expected) => {
    expect(diagramElementsAffectedBy(parseFault(text)).map(diagramElementKey)).toEqual(expected);
  });
});

describe('marks', () => {
  const act = (at: number, kind: ChartedScenarioStep['kind'], what: string): ChartedScenarioStep => ({
    at,
    kind,
    what,
  });

  it("the report's topology diagram marks a component as repaired or broken with its fault's number, and commands count in the numbering", () => {
    const marks = buildFaultMarks(
      buildFaultPeriods(
        [],
        [
          act(1, 'fault', 'cut alpha.eth0'),
          act(2, 'do', 'alpha: package move web'),
          act(3, 'fault', 'power-off beta'),
          act(4, 'heal', 'cut  alpha.eth0'),
        ],
      ),
    );
    expect(marks.get('cable alpha.eth0')).toMatchObject({ state: 'repaired', badges: ['1'] });
    expect(marks.get('node beta')).toMatchObject({ state: 'broken', badges: ['3'] });
  });

  it('a component with two faults of which one is healed is still marked broken', () => {
    const marks = buildFaultMarks(
      buildFaultPeriods(
        [],
        [act(1, 'fault', 'freeze alpha'), act(2, 'heal', 'freeze alpha'), act(3, 'fault', 'power-off alpha')],
      ),
    );
    expect(marks.get('node alpha')).toMatchObject({ state: 'broken', badges: ['1', '3'] });
  });

  it('a fault that ends by itself is marked repaired at the end', () => {
    expect(buildFaultMarks(buildFaultPeriods([], [act(1, 'fault', 'restart alpha')])).get('node alpha')?.state).toBe(
      'repaired',
    );
    expect(
      buildFaultMarks(buildFaultPeriods([], [act(1, 'fault', 'flap alpha.eth0 50ms 50ms 3')])).get('cable alpha.eth0')
        ?.state,
    ).toBe('repaired');
  });

  it('a fault that is active before the run starts is marked "from the start"', () => {
    expect(buildFaultMarks(buildFaultPeriods(['cut alpha.eth0'], [])).get('cable alpha.eth0')).toMatchObject({
      state: 'broken',
      badges: ['from the start'],
    });
  });
});
