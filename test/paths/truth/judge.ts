/** Compares the statuses, notifications and link histories of a monitor with the injected faults. "Unknown" is always true. */

import type { InjectedFault, SentMessage, Statements } from './play.js';
import { Truth, type Claim } from './truth.js';

export interface Untruth {
  /** Only `wrong blame` is tolerated, at a low rate. */
  kind: 'false all-clear' | 'healthy during a fault' | 'no message' | 'never cleared' | 'wrong blame';
  text: string;
}

/** baton must know of a fault that has lasted this many seconds, and a statement may outlast its fault by as many. */
const LAG_S = 55;
/** An incident is closed only after a quiet minute. */
const INCIDENT_QUIET_S = 65;

const claimOf = ({ event, node, from, text }: SentMessage): Claim => ({ event, node, observer: from, text });
const quote = ({ from, at, to, text }: SentMessage): string => `${from} told the ${to} at ${at} s: ${text}`;

export function findUntruths(said: Statements): Untruth[] {
  const truth = new Truth(said.site, said.injected);
  return [...judgeStatuses(said, truth), ...judgeMessages(said, truth), ...judgePastFaults(said, truth)];
}

function* judgeStatuses({ statuses }: Statements, truth: Truth): Iterable<Untruth> {
  for (const { at, host, verdict, problems, faults, summary } of statuses) {
    const where = `the status of ${host} at ${at} s`;
    const recent = truth.during(at - LAG_S, at);
    const missed = truth
      .during(at)
      .find((it) => at - it.from >= LAG_S && it.kind !== 'router' && truth.isMeasurable(it, at));
    if (verdict?.isHealthy && missed) yield { kind: 'healthy during a fault', text: `${where} misses ${missed.text}` };
    if (verdict?.isHealthy === false && recent.length === 0) {
      yield { kind: 'wrong blame', text: `${where}: ${verdict.text}` };
    }
    for (const { kind, about, text, action } of problems) {
      const claim = { event: kind, node: about.node, observer: host, text: `${text} ${action}` };
      if (truth.causesOf(recent, claim).length === 0) yield { kind: 'wrong blame', text: `${where}: ${claim.text}` };
    }
    for (const fault of faults) {
      const places = [fault, ...(fault.alternatives ?? [])];
      if (places.some((place) => truth.isAt(recent, place, fault.state ?? 'lossy', host, summary))) continue;
      yield { kind: 'wrong blame', text: `${where}: ${summary}` };
    }
  }
}

interface Alert {
  raised: SentMessage;
  over: SentMessage | undefined;
  causes: InjectedFault[];
}

function* judgeMessages({ messages, statuses, end }: Statements, truth: Truth): Iterable<Untruth> {
  const alerts = messages
    .filter(({ state }) => state === 'raised')
    .map((raised): Alert => {
      const { at, to, id, escalates = id } = raised;
      const recent = truth.during(at - (to === 'program' ? LAG_S : 2 * LAG_S), at);
      // A message that only lowers the severity ends an escalation, but not the problem that was escalated.
      const endsIt = ({ ends, text }: SentMessage): boolean =>
        ends === escalates && (escalates !== id || !text.includes('No longer critical'));
      const over = messages.find((it) => it.to === to && it.at >= at && endsIt(it));
      return { raised, over, causes: truth.causesOf(recent, claimOf(raised)) };
    });
  const isQuiet = end - messages.at(-1)!.at > INCIDENT_QUIET_S;
  for (const alert of alerts) {
    const { raised, over, causes } = alert;
    if (raised.to === 'program' && causes.length === 0) yield { kind: 'wrong blame', text: quote(raised) };
    if (over === undefined) {
      const isDue = truth.during(end).length === 0 && (raised.to === 'program' || isQuiet);
      if (isDue) yield { kind: 'never cleared', text: quote(raised) };
    } else if (raised.id === over.ends && isPremature(alert, over.at)) {
      yield { kind: 'false all-clear', text: quote(over) };
    }
  }
  for (const at of new Set(statuses.map((it) => it.at))) {
    const open = alerts.filter(
      ({ raised, over }) => raised.to === 'program' && raised.at <= at && (over?.at ?? Infinity) > at,
    );
    for (const fault of truth.during(at)) {
      const isDue = at - fault.from >= LAG_S && truth.isMeasurable(fault, at) && truth.isMeasurable(fault, at - LAG_S);
      const isAboutIt = ({ raised, causes }: Alert): boolean =>
        causes.includes(fault) || (truth.beganUnseen(fault) && truth.causesOf([fault], claimOf(raised)).length > 0);
      if (isDue && !open.some(isAboutIt)) {
        yield { kind: 'no message', text: `no open message at ${at} s is about ${fault.text}` };
      }
    }
  }
}

function isPremature({ raised, causes }: Alert, at: number): boolean {
  const remaining = causes.filter(({ until }) => until >= at);
  // Any dead part can cause a message that names no host, so the repair of any of them may end it.
  const isVague = remaining[0]?.effect === 'dead' && !/^(?:node-|no-way-out)/.test(raised.event);
  return isVague ? remaining.length === causes.length : remaining.length > 0;
}

function* judgePastFaults({ pastFaults }: Statements, truth: Truth): Iterable<Untruth> {
  for (const { host, start, end, state, place, paths, text } of pastFaults) {
    const faults = truth.during(start - 20, end);
    const isTrue = [{ kind: 'path', ...paths[0]! } as const, ...(place ? [place] : [])].every((it) =>
      // The history describes the paths of an interface, which is true of its uplink too.
      truth.isAt(faults, it, state, host, 'uplink'),
    );
    if (!isTrue) yield { kind: 'wrong blame', text: `the history of ${host}: ${text}` };
  }
}
