/**
 * One rehearsal: the situation in a lab, the faults at their times, and what came of it.
 *
 *   situation ─model─▶ scenario ─build─▶ lab ─arrange─▶ as it stands now ─faults─▶ drill's report
 */
import { isDeepStrictEqual } from 'node:util';
import type { Lab } from '../../../drivers/lab.js';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Cluster } from '../../config/cluster.js';
import type { Ms } from '../../input.js';
import { runDrill } from '../drill.js';
import { WHAT_IF, type DrillReport } from '../report.js';
import { parseFault, scenarioSchema, type Fault, type Scenario } from '../scenario.js';
import { arrange, misfortunes } from './arrangement.js';
import { inLab, lastsMs, type Blow } from './blow.js';
import { modelOf } from './model.js';
import type { Situation } from './situation.js';
import { TIMEOUTS_UNTIL_RESET } from '../../membership/exclusive.js';

export interface Rehearsed {
  /** When the first fault falls, in the report's time. */
  fromMs: Ms;
  report: DrillReport;
  /** What could not be arranged. */
  differs: string[];
}

export interface RehearsalOptions {
  /** Another one: the faults fall at another moment of polls and heartbeats, and dice fall otherwise. */
  seed?: number;
  /** Ends as soon as what mends itself has been mended: what is out by then may yet come back. */
  brief?: boolean;
  /** Default: a simulator. */
  lab?: Lab;
  signal?: AbortSignal;
}

/** Of quiet before the first fault. */
const LEAD_MS: Ms = 1000;
const GOES_ON_MS: Ms = 6000;
const GOES_ON_BRIEFLY_MS: Ms = 2000;

/** `before`: what is down already; the scenario does not say it, for a lab is brought there one by one (`arrange`). */
export function scenarioOf(
  situation: Situation,
  blows: readonly Blow[],
  { seed = 1, brief = false }: Pick<RehearsalOptions, 'seed' | 'brief'> = {},
): { scenario: Scenario; fromMs: Ms; before: string[] } {
  const { topology, cluster, targets } = modelOf(situation);
  // The golden ratio spreads moments evenly, however many there are.
  const phase = (seed * 0.618_033_988_75) % 1;
  const fromMs =
    LEAD_MS + Math.round(phase * 2 * Math.max(situation.cluster.timing.heartbeatMs, situation.cluster.timing.pollMs));
  const before = misfortunes(situation.standing).flat();
  const steps = blows.flatMap(({ at, fault }) =>
    inLab(situation, targets, fault).map((text) => ({ at: fromMs + at, fault: text, exit: 0 })),
  );
  const last = Math.max(0, ...blows.map(({ at, fault }) => at + lastsMs(parseFault(fault))));
  const always = scenarioSchema.shape.always.parse({ tcp: false });
  return {
    fromMs,
    before,
    scenario: {
      name: WHAT_IF,
      title: blows.map(({ fault }) => fault).join(', then '),
      labs: ['simulator', 'kernel'],
      topology,
      cluster,
      differs: {},
      later: {},
      files: {},
      before: [],
      steps: steps.filter(
        ({ fault }, i) => !isInForce(fault, [...before, ...steps.slice(0, i).map((one) => one.fault)]),
      ),
      until: fromMs + last + horizonMs(situation.cluster, brief),
      always,
    },
  };
}

/** Over by themselves: they may fall again. */
const MOMENTARY: readonly Fault['fault'][] = [
  'restart',
  'slow-restart',
  'start',
  'flap',
  'freeze-for',
  'pause',
  'flush-firewall',
  'remove-address',
  'arbiter-forget',
  'arbiter-torn',
  'disk-lost',
  'disk-torn',
];

/** What has failed already cannot fail again. */
function isInForce(text: string, earlier: readonly string[]): boolean {
  const fault = parseFault(text);
  return !MOMENTARY.includes(fault.fault) && earlier.some((one) => isDeepStrictEqual(parseFault(one), fault));
}

/** From the last fault on: until all that can come of it has come. */
function horizonMs({ timing, watchdog }: Cluster, brief: boolean): Ms {
  const { nodeTimeoutMs, pollMs, pollMisses } = timing;
  const resetMs = TIMEOUTS_UNTIL_RESET * (watchdog?.timeoutMs ?? 0);
  if (brief) return resetMs + GOES_ON_BRIEFLY_MS + 2 * nodeTimeoutMs + 2 * pollMs * pollMisses;
  return resetMs + GOES_ON_MS + 6 * nodeTimeoutMs + 4 * pollMs * pollMisses;
}

export async function rehearse(
  situation: Situation,
  blows: readonly Blow[],
  options: RehearsalOptions = {},
): Promise<Rehearsed> {
  const { seed = 1, signal } = options;
  const { scenario, fromMs, before } = scenarioOf(situation, blows, options);
  const differs: string[] = [];
  const told = await runDrill(scenario, options.lab ?? new SimulatorLab({ seed }), {
    arrange: async (lab) => void differs.push(...(await arrange(lab, situation))),
    ...(signal && { signal }),
  });
  // What was arranged is in force from the first moment that is told.
  return { fromMs, report: { ...told, before }, differs };
}
