/** Builds the text of an incident's messages. */
import { serviceStates } from '../../render/alarm/service-state.js';
import { pluralize, formatTimeSpan } from '../../render/text/words.js';
import type { Severity } from '../../config/model/notify-events.js';
import type { NodeStatus } from '../../core/status.js';
import { clientImpactText } from './impact.js';
import { reportableProblems, activeProblems, type Incident, type IncidentProblem } from './incident.js';
import { endWithPeriod, type NotificationContent } from './message.js';

/** A message names this many problems, and counts the rest. */
const NAMED_MAX = 4;
const ACTIONS_MAX = 2;

/** Returns the problem after which the incident is named: an outage if there is one, and otherwise the likely cause. */
export function mainProblemOfIncident(incident: Incident): IncidentProblem {
  const members = orderedProblems(incident);
  return members.find((it) => it.goneAt === null && it.event === 'package-down') ?? members[0]!;
}

/** Returns the first message of an incident, or the message that escalates it. */
export function incidentRaisedNotification(
  incident: Incident,
  status: NodeStatus,
  severity: Severity,
): NotificationContent {
  const lead = mainProblemOfIncident(incident);
  const members = orderedProblems(incident);
  // Leave packages that are down out of the list of causes, because the message's sentence about client impact already
  // describes them.
  const causes = members.filter((it) => it.event !== 'package-down' || it.goneAt !== null);
  const present = activeProblems(incident);
  const advised = present.length > 0 ? members.filter((it) => present.includes(it)) : members;
  const actions = [...new Set(advised.flatMap(({ action }) => action ?? []))].slice(0, ACTIONS_MAX);
  const about = commonFields(incident, lead, status);
  // Check whether the outage is already over. Its first message can come that late if no node could send anything
  // during it, for example because the switch was down.
  const hasEnded = severity === 'critical' && present.every((it) => it.severity !== 'critical');
  return {
    ...about,
    ...(hasEnded && { impact: `There was an outage, which has already ended. ${about.impact}` }),
    severity,
    text: describeProblems(causes),
    ...(actions.length > 0 && { action: actions.join(' ') }),
  };
}

/** Returns the recovery message. If some problems remain, it says only that the outage has ended. */
export function incidentRecoveryNotification(
  incident: Incident,
  status: NodeStatus,
  severity: Severity,
): NotificationContent {
  const members = orderedProblems(incident);
  const [ended, open] = [members.filter((it) => it.goneAt !== null), members.filter((it) => it.goneAt === null)];
  const text =
    open.length === 0
      ? `${ended.some((it) => it.past !== undefined) ? 'Resolved' : 'Resolved, with no recurrence for a minute'}: ${describeProblems(ended)}`
      : `No longer critical: ${describeProblems(ended)} Not yet resolved: ${describeProblems(open)}`;
  const action = open.find((it) => it.action !== undefined)?.action;
  return {
    ...commonFields(incident, incident.members[incident.report!.lead] ?? mainProblemOfIncident(incident), status),
    severity,
    text,
    ...(action !== undefined && { action }),
  };
}

function commonFields(
  incident: Incident,
  lead: IncidentProblem,
  status: NodeStatus,
): Omit<NotificationContent, 'text'> {
  const members = reportableProblems(incident);
  const names = new Set(members.map((it) => it.package));
  return {
    event: lead.event,
    events: [...new Set(members.map(({ event }) => event))],
    ...(lead.node !== undefined && { node: lead.node }),
    ...(lead.package !== undefined && { package: lead.package }),
    impact: clientImpactText(status, serviceStates(status), names.size === 1 ? lead.package : undefined),
  };
}

/**
 * Sorts the problems so that causes come before their consequences: nodes, interfaces and checks, then alarms, then
 * outages and failovers.
 */
function orderedProblems(incident: Incident): IncidentProblem[] {
  const causes = ['node-lost', 'node-stopped', 'nic-down', 'check-failed', 'program-failed'];
  const rank = ({ event, past }: IncidentProblem): number => {
    if (causes.includes(event)) return causes.indexOf(event);
    return causes.length + (past === undefined ? 2 : event === 'package-down' ? 1 : 0);
  };
  return reportableProblems(incident).sort((a, b) => rank(a) - rank(b));
}

function describeProblems(members: readonly IncidentProblem[]): string {
  const named = members.length > NAMED_MAX ? members.slice(0, NAMED_MAX - 1) : members;
  const rest = members.length - named.length;
  const more = rest > 0 ? [`The incident includes ${pluralize(rest, 'more event')}.`] : [];
  return [...named.map(describeProblem), ...more].join(' ');
}

function describeProblem({ text, past, goneAt, times, totalMs }: IncidentProblem): string {
  if (past === undefined) return endWithPeriod(times > 1 ? `${text} (the last of ${times} such events)` : text);
  if (goneAt === null) return endWithPeriod(text);
  return times > 1
    ? `${past} ${times} times, for ${formatTimeSpan(totalMs)} in total.`
    : `${past} for ${formatTimeSpan(totalMs)}.`;
}
