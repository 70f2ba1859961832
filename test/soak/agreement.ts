/** Compares what baton said during a soak run with what the client experienced. */

import { messageHeadline, type NotificationMessage } from '../../src/companion/notify/message.js';
import { mailSubject } from '../../src/companion/notify/transport/mail.js';
import type { Availability } from '../../src/render/alarm/service-state.js';
import { PROBE_EVERY_MS, seconds, SERVICE_PACKAGES, type Outage } from './judge.js';
import { judgeUptimeReports, type UptimeReports } from './uptime-agreement.js';

/** `isGrouped` marks the messages of the receiver that gets incidents, as a mail receiver does. */
export type ReceivedNotification = NotificationMessage & { at: number; isGrouped: boolean };

export interface SoakStatements {
  verdicts: { at: number; node: string; package: string; state: Availability }[];
  notifications: ReceivedNotification[];
  reports: UptimeReports;
}

/** The slowest monitor runs every 10 s. */
const NOTICED_WITHIN_MS = 12_000;
/** A health check passes again after two attempts, 2 s apart, and a probe from another node runs every 4 s. */
const RECOVERY_NOTICED_WITHIN_MS = 6000;
/** A package counts as down once it begins to stop, which is a little before it ceases to answer. */
const STOP_MS = 2000;
/** A failover may take 15 s after its detection before it counts as an outage. */
const PAGED_WITHIN_MS = 30_000;
/** A recovery is noticed, must then last 5 s, and waits 10 s more if its sender has just started. */
const RESOLVED_WITHIN_MS = 25_000;

/** The client sends requests at a fixed rate, so each failed one stands for one interval. */
export const downtimeMs = (failedRequests: number): number => failedRequests * PROBE_EVERY_MS;

const outagesOf = (outages: readonly Outage[], name: string | undefined): Outage[] =>
  outages.filter(({ service }) => name === undefined || SERVICE_PACKAGES[service] === name);

const isNearOutage = (outages: readonly Outage[], at: number): boolean =>
  outages.some(({ from, to }) => at > from - STOP_MS && at < to + RECOVERY_NOTICED_WITHIN_MS);

function verdictViolations(outages: readonly Outage[], { verdicts }: SoakStatements): string[] {
  if (verdicts.length === 0) return ['no verdict was sampled'];
  return verdicts.flatMap(({ at, node, package: name, state }) => {
    const own = outagesOf(outages, name);
    const claim = `${node} called ${name} ${state} at ${seconds(at)} s`;
    if (state === 'down' && !isNearOutage(own, at)) return `${claim}, although it was served`;
    const isOverdue = own.some(({ from, to }) => at > from + NOTICED_WITHIN_MS && at < to - STOP_MS);
    return isOverdue && (state === 'up' || state === 'degraded') ? `${claim}, although it was down` : [];
  });
}

export function unresolvedNotifications({ notifications }: SoakStatements): ReceivedNotification[] {
  return notifications.filter(
    ({ at, id, escalates = id, state }) =>
      state === 'raised' && !notifications.some((it) => it.ends === escalates && it.at >= at),
  );
}

function notificationViolations(outages: readonly Outage[], statements: SoakStatements): string[] {
  const notifications = statements.notifications.filter(({ isGrouped }) => !isGrouped);
  if (notifications.length === 0) return ['no notification arrived'];
  const pages = notifications.filter(({ severity, state }) => severity === 'critical' && state === 'raised');
  const isOpenAt = ({ id, at }: ReceivedNotification, time: number): boolean =>
    at < time && !notifications.some((it) => it.ends === id && it.at < time);
  const isPagedToItsEnd = (outage: Outage): boolean =>
    pages.some((page) => outagesOf([outage], page.package).length > 0 && isOpenAt(page, outage.to - STOP_MS));
  return [
    ...pages
      .filter((page) => !isNearOutage(outagesOf(outages, page.package), page.at))
      .map(({ at, text }) => `a critical notification arrived at ${seconds(at)} s without an outage: ${text}`),
    ...outages
      .filter((outage) => outage.to - outage.from > PAGED_WITHIN_MS && !isPagedToItsEnd(outage))
      .map(({ service, to }) => `no critical notification was open until ${service} returned at ${seconds(to)} s`),
    ...unresolvedNotifications(statements).map(
      ({ at, text }) => `the notification at ${seconds(at)} s was never resolved: ${text}`,
    ),
  ];
}

/** Checks what a person gets: a message and a recovery for each long outage, no false ones, and subjects that are not cut. */
function incidentViolations(outages: readonly Outage[], { notifications }: SoakStatements): string[] {
  const messages = notifications.filter(({ isGrouped }) => isGrouped);
  if (messages.length === 0) return ['no message about an incident arrived'];
  const critical = messages.filter(({ severity }) => severity === 'critical');
  const unreported = outages
    .filter(({ from, to }) => to - from > PAGED_WITHIN_MS)
    .flatMap(({ service, from, to }) => {
      const own = critical.filter(({ packages }) => packages?.includes(SERVICE_PACKAGES[service]));
      const outage = `the outage of ${service} from ${seconds(from)} s to ${seconds(to)} s`;
      // An outage that follows the previous one at once continues its incident.
      const last = own.findLast(({ at }) => at < to - STOP_MS);
      if (last?.state !== 'raised' || !own.some(({ at, state }) => state === 'raised' && at < from + PAGED_WITHIN_MS)) {
        return `${outage} had no open message`;
      }
      const isContinued = outages.some(
        (it) => it.service === service && it.from > to && it.from < to + RESOLVED_WITHIN_MS,
      );
      const hasRecovery = own.some(({ at }) => at >= to - STOP_MS && at < to + RESOLVED_WITHIN_MS);
      return hasRecovery || isContinued ? [] : `${outage} had no recovery message`;
    });
  const isTrue = ({ at, packages = [] }: ReceivedNotification): boolean =>
    (packages.length > 0 ? packages : [undefined]).some((name) => isNearOutage(outagesOf(outages, name), at));
  const isCut = (message: ReceivedNotification): boolean =>
    mailSubject(message) !== messageHeadline(message, message.subject) || message.subject!.endsWith('...');
  return [
    ...unreported,
    ...critical
      .filter((message) => message.state === 'raised' && !isTrue(message))
      .map(({ at, subject }) => `the message "${subject}" arrived at ${seconds(at)} s, but the client saw no outage`),
    ...notifications.filter(isCut).map(({ subject }) => `the subject "${subject}" does not fit in 80 characters`),
  ];
}

export function judgeAgreement(outages: readonly Outage[], statements: SoakStatements): string[] {
  return [
    ...verdictViolations(outages, statements),
    ...notificationViolations(outages, statements),
    ...incidentViolations(outages, statements),
    ...judgeUptimeReports(outages, statements.reports),
  ];
}
