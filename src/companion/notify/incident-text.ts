/** Composes the subject and the text of a message about an incident. */

import type { NodeStatus } from '../../core/status.js';
import { serviceStates } from '../../render/alarm/service-state.js';
import { traitsOf } from '../../render/diagnosis/fact.js';
import { formatTimeSpan, pluralize } from '../../render/text/words.js';
import type { IncidentMember } from './incident.js';
import { endWithPeriod, fittingSubject, type NotificationContent } from './message.js';
import { impactText, namesOf, outageSubject, recoveryText, servedText } from './wording.js';

type Wording = Pick<NotificationContent, 'subject' | 'text' | 'impact' | 'action'>;

/** A message names this many problems, and counts the rest. */
const NAMED_MAX = 4;
const ACTIONS_MAX = 2;
const NO_CAUSE = Number.MAX_SAFE_INTEGER;

export const causeRank = ({ event, isCommonCause }: IncidentMember): number =>
  isCommonCause ? 0 : (traitsOf(event).causeRank ?? NO_CAUSE);
export const isRootCause = (member: IncidentMember): boolean => causeRank(member) < NO_CAUSE;

/** Leaves out the alarms that follow from another problem, unless nothing else remains. */
function withoutConsequences(members: readonly IncidentMember[]): readonly IncidentMember[] {
  const main = members.filter((it) => it.cause === undefined || isRootCause(it));
  return main.length > 0 ? main : members;
}

/** `members` are ordered with causes first. `recovered` are the outages that have ended while the incident remains critical. */
export function raisedWording(
  status: NodeStatus,
  members: readonly IncidentMember[],
  recovered: readonly IncidentMember[],
): Wording {
  const current = withoutConsequences(members.filter((it) => it.goneAt === null || it.past === undefined));
  const critical = current.filter(({ severity }) => severity === 'critical');
  const outages = critical.filter(({ event }) => event === 'package-down');
  const lead = critical[0] ?? current[0]!;
  const services = serviceStates(status);
  const down = services.filter(({ name }) => outages.some((it) => it.package === name));
  const news = down.length > 0 ? outageSubject(down) : (lead.subject ?? lead.text);
  const cause = current.find((it) => down.length > 0 && isRootCause(it));
  const failovers = current.filter((it) => it.event === 'package-failed-over' && critical.length === 0 && it !== lead);
  const subjects = [
    recovered.length > 0 && `${news}; ${namesOf(recovered)} recovered`,
    cause && `${news}: ${cause.subject}`,
    failovers.length === 1 && `${news}; ${failovers[0]!.subject}`,
    failovers.length > 0 && `${news}; ${namesOf(failovers)} failed over`,
    news,
  ];
  // The text and the advice of an outage already account for its causes.
  const told = [...outages, ...current.filter((it) => !outages.some(({ key }) => key === it.key || key === it.cause))];
  const ended = withoutConsequences(members).filter((it) => !current.includes(it) && isRootCause(it));
  const advised = outages.length > 0 ? outages : current.filter((it) => it.goneAt === null || it === lead);
  return {
    subject: fittingSubject(status.cluster, 'critical', subjects),
    text: listText([...told.map(({ text }) => text), ...[...recovered, ...ended].map((it) => endedText(status, it))]),
    impact: (critical.length === 1 ? lead.impact : undefined) ?? impactText(status, services),
    action: [...new Set(advised.flatMap(({ action }) => action ?? []))].slice(0, ACTIONS_MAX).join(' ') || undefined,
  };
}

/** `news` are the problems that the subject names. The remaining `members` are listed as unresolved. */
export function recoveredWording(
  status: NodeStatus,
  members: readonly IncidentMember[],
  news: readonly IncidentMember[],
): Wording {
  const open = withoutConsequences(members.filter((it) => it.goneAt === null && !news.includes(it)));
  const outages = news.filter(({ event }) => event === 'package-down');
  const lasting = withoutConsequences(news.filter(({ past }) => past !== undefined));
  const first =
    outages[0] ??
    lasting.find(({ isCommonCause }) => isCommonCause) ??
    lasting.toSorted((a, b) => (b.goneAt ?? 0) - (a.goneAt ?? 0))[0] ??
    news[0]!;
  const ended = [first, ...outages, ...withoutConsequences(members).filter(({ goneAt }) => goneAt !== null)];
  const isCausedByGate = outages.length > 0 && members.some(({ event }) => event === 'gate-refused');
  const subjects = [
    isCausedByGate && `The outage that baton's gate caused has ended after ${formatTimeSpan(first.totalMs)}`,
    outages.length > 1 && `The outage of ${namesOf(outages)} has ended`,
    first.past === undefined ? presentStateSubject(status, first) : endedText(status, first),
    outages.length > 0 ? `The outage of ${first.package} has ended` : (first.over ?? 'The incident is closed'),
  ];
  const remains = open.length === 0 ? '' : ` Not yet resolved: ${listText(open.map(({ text }) => text))}`;
  return {
    subject: fittingSubject(status.cluster, 'OK', subjects),
    text: `${listText(ended.map((it) => endedText(status, it)))}${remains}`,
    impact: servedText(status),
    action: open[0]?.action,
  };
}

/** An event such as a failover has no end, and repeating it would describe a state that may have passed. */
function presentStateSubject(status: NodeStatus, { package: name, subject, event }: IncidentMember): string {
  const served = name ? servedText(status, name) : undefined;
  return served?.replace(/\.$/, '') ?? `Incident closed (it began with: ${subject ?? event})`;
}

function endedText(status: NodeStatus, member: IncidentMember): string {
  const { text, past, times, totalMs, goneAt, subject } = member;
  if (past === undefined) return times > 1 ? `${text} (the last of ${times} such events)` : text;
  if (goneAt === null) return `No longer critical: ${subject}`;
  return `${recoveryText(status, member, totalMs)}${times > 1 ? ` in ${times} episodes` : ''}`;
}

function listText(texts: readonly string[]): string {
  const all = [...new Set(texts)];
  const named = all.length > NAMED_MAX ? all.slice(0, NAMED_MAX - 1) : all;
  const rest = all.length - named.length;
  const more = rest > 0 ? [`The incident includes ${pluralize(rest, 'more event')}`] : [];
  return [...named, ...more].map(endWithPeriod).join(' ');
}
