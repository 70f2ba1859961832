/** Finds the statements of a node that disagree with what the clients got. "Unknown" is never wrong. */

import type { Cluster } from '../../../src/base/cluster.js';
import type { JournalLine } from '../../../src/core/reporting/daemon-status.js';
import { eventSentence } from '../../../src/render/events/sentence.js';
import { isDetailEvent } from '../../../src/render/events/verbosity.js';
import type { Period } from '../../../src/simulation/downtime/periods.js';
import { SAMPLE_MS, type Claims, type Truth } from './play.js';

type Timing = Cluster['timing'];
type Disagreements = Generator<[kind: string, detail: string]>;

/** A status or a bar of the timeline may lag behind the clients by this time, in which every ordinary fault is detected. */
const LAG_MS = 10_000;
/** The error that an exact figure or a bound may have. */
const EXACT_MS = 30;
/** The error that the report may have after a lost carrier, which the node notices at once. */
const CARRIER_MS = 100;
/** The problems that outlast their fault on purpose. */
const REMEMBERED_PROBLEMS = ['gate-flushed', 'no-standby', 'program-failed'];

const lengthOf = ({ fromMs, toMs }: Period) => toMs - fromMs;
const total = (periods: Period[]) => periods.reduce((sum, it) => sum + lengthOf(it), 0);
const ms = (value: number) => `${Math.round(value)} ms`;
const quote = (line: JournalLine) => `"${eventSentence(line)}" at ${ms(line.at)}`;

/** Returns how much of the time between `fromMs` and `toMs` the periods cover. */
function covered(periods: Period[], fromMs: number, toMs: number) {
  return periods.reduce((sum, it) => sum + Math.max(0, Math.min(it.toMs, toMs) - Math.max(it.fromMs, fromMs)), 0);
}

function ownedMs({ ownerships }: Truth, node: string | null | undefined, fromMs: number, toMs: number) {
  const owned = ownerships.filter((it) => it.node === node);
  return covered(owned, fromMs, toMs);
}

/** Groups the true and the reported outages that overlap, or nearly so. */
function matchOutages(real: Period[], reported: Claims['outages']) {
  const groups: Period[] = [];
  for (const { fromMs, toMs } of [...real, ...reported].sort((a, b) => a.fromMs - b.fromMs)) {
    const last = groups.at(-1);
    if (last !== undefined && fromMs <= last.toMs + EXACT_MS) last.toMs = Math.max(last.toMs, toMs);
    else groups.push({ fromMs, toMs });
  }
  return groups.map((group) => {
    const isInGroup = ({ fromMs }: Period) => fromMs >= group.fromMs && fromMs <= group.toMs;
    return { real: real.filter(isInGroup), reported: reported.filter(isInGroup) };
  });
}

function* judgeReport(truth: Truth, claims: Claims, { pollMs, heartbeatMs, nodeTimeoutMs }: Timing): Disagreements {
  const allowedShortMs = truth.losesCarrier ? CARRIER_MS : Math.max(pollMs, heartbeatMs) + EXACT_MS;
  for (const { real, reported } of matchOutages(truth.outages, claims.outages)) {
    const [realMs, reportedMs] = [total(real), total(reported)];
    const unknownMs = real.reduce((sum, it) => sum + covered(claims.unknown, it.fromMs, it.toMs), 0);
    const missingMs = realMs - reportedMs - unknownMs - claims.haltedMs;
    const figures = `clients lost ${ms(realMs)}, and the report has ${ms(reportedMs)} down and ${ms(unknownMs)} unknown`;
    const causes = [...new Set(reported.map(({ cause }) => cause))].join('+');
    const isLowerBound = reported.every(({ bound }) => bound !== 'at-most');
    const isUpperBound = reported.every(({ bound }) => bound !== 'at-least');
    if (reported.length === 0) {
      // An unknown period begins only when the peers have timed out.
      const allowedMs = unknownMs > 0 ? nodeTimeoutMs + heartbeatMs : EXACT_MS;
      if (missingMs > allowedMs) yield ['report counts an outage as served', figures];
    } else if (real.length === 0) {
      if (reportedMs > EXACT_MS) yield [`report invents an outage (${causes})`, figures];
    } else if (isLowerBound && reportedMs > realMs + EXACT_MS) {
      yield [`report is above its bound (${causes})`, figures];
    } else if (isUpperBound && missingMs > EXACT_MS) {
      yield [`report is below its bound (${causes})`, figures];
    } else if (missingMs > allowedShortMs && !reported.some(({ partial }) => partial)) {
      yield [`report is too short (${causes})`, figures];
    } else if (reportedMs > realMs + 2 * heartbeatMs + EXACT_MS) {
      yield [`report is too long (${causes})`, figures];
    }
  }
}

const serviceEvents = ({ events }: Claims) => events.filter(({ event, at }) => event === 'service' && at > 0);

function* judgeEvents(truth: Truth, claims: Claims, { nodeTimeoutMs }: Timing): Disagreements {
  const lines = serviceEvents(claims);
  for (const line of lines) {
    const { at, to, cause, peer, evidence } = line;
    const since = at - Number(evidence?.['agoMs'] ?? 0);
    const saysDown = eventSentence(line).includes(' is down') && !isDetailEvent(line);
    if (saysDown && covered(truth.outages, since - EXACT_MS, at + nodeTimeoutMs) === 0) {
      yield [`event says down while clients are served (${cause})`, quote(line)];
    }
    if (to !== 'served') continue;
    const until = Math.min(at + 1000, lines.find((it) => it.at > at)?.at ?? Infinity);
    if (ownedMs(truth, peer, since, at + 1000) === 0) {
      yield ['event names the wrong node', quote(line)];
    } else if (until - at > 100 && covered(truth.outages, at, until) >= until - at - 1) {
      yield [`event says up during an outage (${cause})`, quote(line)];
    }
  }
  const last = lines.at(-1);
  if (last && last.to !== 'served' && covered(truth.outages, last.at + LAG_MS, Infinity) === 0) {
    yield ['event log never says up again', quote(last)];
  }
}

/** A node that is cut off cannot tell, so an event on one node is enough. */
function* judgeSilence({ outages }: Truth, claims: Claims[]): Disagreements {
  const warnings = claims.flatMap(serviceEvents).filter(({ to }) => to !== 'served');
  for (const outage of outages.filter((it) => lengthOf(it) > LAG_MS)) {
    const isMentioned = warnings.some(({ at }) => at >= outage.fromMs - EXACT_MS && at <= outage.toMs);
    if (!isMentioned) yield ['no event mentions a long outage', `clients lost ${ms(lengthOf(outage))}`];
  }
}

function* judgeStatus(truth: Truth, { samples }: Claims): Disagreements {
  for (const { at, service, problems } of samples.filter((it) => it.at >= truth.faultAt)) {
    const { state, node, reason } = service;
    const said = `${state} at ${ms(at)}: ${reason}`;
    // A status may anticipate an outage.
    const isServed = covered(truth.outages, at - LAG_MS, at + 5000) === 0;
    const isDown = covered(truth.outages, at - LAG_MS, at) >= LAG_MS - 1;
    if (isServed && (state === 'down' || state === 'stopped')) {
      yield [`status says ${state} while clients are served`, said];
    }
    if (isDown && (state === 'up' || state === 'degraded')) yield ['status says served during an outage', said];
    if (isServed && state === 'up' && ownedMs(truth, node, at - LAG_MS, at) === 0) {
      yield ['status names the wrong node', said];
    }
    if (at < truth.endAt) continue;
    for (const { kind, text } of problems) {
      if (!REMEMBERED_PROBLEMS.includes(kind)) yield [`status has a problem after the repair (${kind})`, text];
    }
  }
}

function* judgeAlarms({ outages, faultAt, repairAt, isLasting }: Truth, { events, samples }: Claims): Disagreements {
  const [standing, raisedSinceFault] = [new Set<string>(), new Set<string>()];
  for (const line of events) {
    const { event, at, cause } = line;
    const key = [cause, line.package, line.peer, line.net, line.nic, line.address].join();
    if (event === 'node-started') {
      standing.clear();
      raisedSinceFault.clear();
    } else if (event === 'alarm-raised') {
      if (standing.has(key)) yield [`alarm is raised twice (${cause})`, quote(line)];
      if (at > 0 && at < faultAt) yield [`alarm precedes the fault (${cause})`, quote(line)];
      if (isLasting && at > repairAt) yield [`alarm is raised after the repair (${cause})`, quote(line)];
      if (isLasting && at < repairAt && raisedSinceFault.has(key)) {
        yield [`alarm returns within one fault (${cause})`, quote(line)];
      }
      standing.add(key);
      if (at >= faultAt) raisedSinceFault.add(key);
    } else if (event === 'alarm-cleared') {
      if (!standing.delete(key)) yield [`alarm is resolved without being raised (${cause})`, quote(line)];
      const isDuringFault = isLasting && at > faultAt && at < repairAt - SAMPLE_MS;
      const looksHealthy = samples.find((it) => it.at > at)?.problems.length === 0;
      // A move ends the alarms about a package, although their cause remains.
      const isCured = line.package !== undefined && covered(outages, at, at + SAMPLE_MS) === 0;
      if (isDuringFault && looksHealthy && !isCured) {
        yield [`alarm is resolved while the fault lasts (${cause})`, quote(line)];
      }
    }
  }
}

function* judgeTimeline(truth: Truth, { bars }: Claims, { nodeTimeoutMs }: Timing, nodes: string[]): Disagreements {
  for (const bar of bars.filter(({ toMs }) => toMs > 0)) {
    const { text, fromMs, toMs } = bar;
    const downMs = covered(truth.outages, fromMs, toMs);
    const said = `"${text}" from ${ms(fromMs)} to ${ms(toMs)}`;
    if (nodes.includes(text)) {
      if (lengthOf(bar) - ownedMs(truth, text, fromMs, toMs) > 2 * nodeTimeoutMs) {
        yield ['timeline names the wrong node', said];
      } else if (downMs > LAG_MS) {
        yield ['timeline shows a node during an outage', said];
      }
    } else if (text !== 'unknown' && lengthOf(bar) - downMs > nodeTimeoutMs) {
      yield [`timeline shows "${text}" while clients are served`, said];
    }
  }
}

/** Maps each kind of disagreement to one example. */
export function findDisagreements(truth: Truth, claims: Claims[], timing: Timing): Map<string, string> {
  const nodes = claims.map(({ node }) => node);
  const found = new Map(judgeSilence(truth, claims));
  for (const ofNode of claims) {
    const disagreements = [
      ...judgeReport(truth, ofNode, timing),
      ...judgeEvents(truth, ofNode, timing),
      ...judgeStatus(truth, ofNode),
      ...judgeAlarms(truth, ofNode),
      ...judgeTimeline(truth, ofNode, timing, nodes),
    ];
    for (const [kind, detail] of disagreements) found.set(kind, `${ofNode.node}: ${detail}`);
  }
  return found;
}
