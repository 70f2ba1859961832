/**
 * Implements `baton demo`, which runs the scenario `demo` and reports it step by step. It uses the real kernel when run
 * as root, and the simulator otherwise.
 */

import { describeScenarioLayout } from '../../drivers/scenario/scenario-layout.js';
import type { Ms } from '../base/time.js';
import type { ScenarioLayout } from '../render/charts/site-layout.js';
import type { DemoStep } from './demo-narration.js';
import { withoutStartupDowntime } from './expectations.js';
import { openScenarioBackend, type ScenarioBackendName } from './labs.js';
import { loadScenario } from './load.js';
import type { ScenarioReport, TimelineLine } from './report.js';
import { runScenario } from './scenario-run.js';

export interface DemoStartInfo {
  lab: ScenarioBackendName;
  /**
   * The reason why the demo cannot run on the real kernel and uses the simulator. It is absent if the real kernel is
   * used, or if the simulator was requested.
   */
  fallbackReason?: string;
  layout: ScenarioLayout;
}

export interface DemoOptions {
  onStart: (start: DemoStartInfo) => void;
  /** Called when a step begins. */
  onHeadline: (headline: TimelineLine) => void;
  /** Called when a step is over, because only then can the events of all nodes be put in order. */
  onStep: (step: DemoStep) => void;
  signal?: AbortSignal;
  /** Whether to use the simulator even when running as root. */
  simulator?: boolean;
}

export async function runDemo(options: DemoOptions): Promise<ScenarioReport> {
  const scenario = loadScenario('demo');
  const layout = describeScenarioLayout(scenario);
  const kernel = options.simulator === true ? undefined : await openScenarioBackend('kernel', scenario);
  const lab = typeof kernel === 'object' ? kernel : await openScenarioBackend('simulator');
  if (typeof lab === 'string') throw new Error(lab);
  options.onStart({ lab: lab.name, layout, ...(typeof kernel === 'string' && { fallbackReason: kernel }) });

  let fromMs: Ms | null = null;
  let lines: TimelineLine[] = [];
  const endStep = (toMs: Ms, probes: DemoStep['probes'], ownerships: DemoStep['ownerships']): void => {
    if (fromMs === null) return;
    options.onStep({ fromMs, toMs, lines: lines.sort((a, b) => a.at - b.at), probes, ownerships, layout });
    lines = [];
  };
  const report = await runScenario(scenario, lab, {
    onLine: (line) => {
      if (line.what === 'say') {
        endStep(line.at, lab.probes().map(withoutStartupDowntime), lab.ownershipIntervals());
        fromMs = line.at;
        options.onHeadline(line);
      } else if (line.what !== 'outage' && line.what !== 'downtime') {
        lines.push(line);
      }
    },
    ...(options.signal ? { signal: options.signal } : {}),
  });
  // An aborted run has no measurements for its last step.
  if (report.broken === undefined) endStep(report.endedAt, report.outages, report.holds);
  return report;
}
