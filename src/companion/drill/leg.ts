/** One of the two moves of a drill: asked for, waited for, and measured by the journal's `service` lines. */
import type { JournalLine } from '../client/document.js';
import type { Ms } from '../input.js';
import { beganAt, isOut, isService, rounded } from '../report/service.js';
import { holderOf, packageIn } from './hindrance.js';
import type { Site } from './site.js';

export interface Leg {
  from: string;
  to: string;
  /** From the end of the service on one node to its begin on the other: the steps `halt` and `start`. */
  outageMs: Ms;
  /** `decide`: the coordinator stores the move, while the package is still served. `share` is of all three, from 0 to 1. */
  steps: { step: 'decide' | 'halt' | 'start'; ms: Ms; share: number }[];
  /** Those that halted or started on the node that runs the drill, the slowest first. */
  programs: { name: string; does: 'halt' | 'start'; ms: Ms }[];
}

const LOOK_EACH_MS: Ms = 50;
/** The coordinator may hear of the new holder some heartbeats before this node does. */
const LOOKS_MAX = 200;
/** A note in the journal has bounded room. */
const PROGRAMS_MAX = 12;

/** The leg and the epoch that it ends in, or why the package has not arrived. */
export async function move(
  site: Site,
  name: string,
  from: string,
  to: string,
): Promise<{ leg: Leg; epoch: string | null } | { trouble: string }> {
  const askedAt = (await site.status()).now;
  const answer = await site.ask({ ask: 'package-move', package: name, to });
  if (!answer.ok) return { trouble: `the move to ${to} failed: ${answer.text}` };
  for (let looks = 0; looks < LOOKS_MAX; looks++) {
    const status = await site.status();
    if (holderOf(status, name) === to) {
      const journal = await site.journal();
      // Lines of an earlier boot have another clock.
      const ofThisRun = journal.slice(journal.findLastIndex(({ event }) => event === 'node-started') + 1);
      const lines = ofThisRun.filter((line) => line.package === name && line.at >= askedAt);
      return { leg: { from, to, ...measure(lines, askedAt, status.now) }, epoch: packageIn(status, name)!.epoch };
    }
    await site.sleep(LOOK_EACH_MS);
  }
  return { trouble: `${name} is not seen running on ${to}` };
}

/** Where a flood of output has pushed lines out of the journal, the moments of the request stand in for them: a leg is never too short. */
function measure(lines: readonly JournalLine[], askedAt: Ms, doneAt: Ms): Omit<Leg, 'from' | 'to'> {
  const told = lines.filter(isService);
  const at = (line: (typeof told)[number] | undefined, otherwise: Ms): Ms =>
    Math.max(askedAt, line ? beganAt(line) : otherwise);
  const [stop, start, end] = [
    told.find(({ from, to }) => from === 'served' && isOut(to)),
    told.find(({ to }) => to === 'starting'),
    told.findLast(({ to }) => to === 'served'),
  ];
  const servedAt = at(end, doneAt);
  const stoppedAt = Math.min(at(stop, askedAt), servedAt);
  const startedAt = Math.min(Math.max(at(start, servedAt), stoppedAt), servedAt);
  const stepOf = (step: Leg['steps'][number]['step'], ms: Ms): Leg['steps'][number] => ({
    step,
    ms: rounded(ms),
    share: Math.round((100 * ms) / (servedAt - askedAt || 1)) / 100,
  });
  return {
    outageMs: rounded(servedAt - stoppedAt),
    steps: [
      stepOf('decide', stoppedAt - askedAt),
      stepOf('halt', startedAt - stoppedAt),
      stepOf('start', servedAt - startedAt),
    ],
    programs: lines
      .filter(({ event, cause, from }) => event === 'program' && cause === 'done' && from !== undefined)
      .map(({ to, evidence = {} }) => ({
        name: String(evidence['program']).slice(0, 80),
        does: to === 'halted' ? ('halt' as const) : ('start' as const),
        ms: Number(evidence['afterMs'] ?? 0),
      }))
      .sort((a, b) => b.ms - a.ms)
      .slice(0, PROGRAMS_MAX),
  };
}
