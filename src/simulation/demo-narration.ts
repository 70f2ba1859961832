/** Turns the events and measurements of one step of the demo into plain sentences. */

import type { OwnershipInterval, ClientProbeReport } from '../../drivers/lab.js';
import { parseFault } from '../../drivers/scenario/scenario.js';
import type { Ms } from '../base/time.js';
import type { ScenarioLayout } from '../render/charts/site-layout.js';
import { pluralize } from '../render/text/words.js';
import { joinWithAnd } from '../render/text/words.js';
import type { TimelineLine } from './report.js';

/** Everything that was recorded during one step of the demo, which lasts from one printed headline to the next. */
export interface DemoStep {
  fromMs: Ms;
  toMs: Ms;
  /** The timeline lines in chronological order. The first step includes the start of the daemons, which precedes time 0. */
  lines: TimelineLine[];
  /**
   * The ping measurements of the whole run so far, not only of this step. The same is true of `ownerships`.
   */
  probes: Pick<ClientProbeReport, 'address' | 'gaps'>[];
  ownerships: OwnershipInterval[];
  layout: ScenarioLayout;
}

export interface NarrationSentence {
  at: Ms;
  text: string;
}

type Entry = NonNullable<TimelineLine['entry']>;

/** A node whose last answer is more recent than this may still be answering. */
const STILL_ANSWERING_MS: Ms = 200;

/** Formats a package with its addresses, such as `web (10.77.0.100, fd77::100)`. */
export function packageLabel({ packages }: ScenarioLayout, name: string): string {
  return `${name} (${packages.find((one) => one.name === name)?.addresses.join(', ')})`;
}

/** Returns the package that an event concerns, whether the event names the package or one of its addresses. */
export function findPackageForEvent({ packages }: ScenarioLayout, entry: Entry): string | undefined {
  return entry.package ?? packages.find(({ addresses }) => addresses.includes(entry.address ?? ''))?.name;
}

/** Describes what baton did, in chronological order. An event that several nodes log is reported once. */
export function describeActions(step: DemoStep): NarrationSentence[] {
  const entries = step.lines.flatMap(({ entry }) => entry ?? []);
  const fromEvents = entries.flatMap((entry) => {
    const text =
      interfaceSentence(entry, step) ??
      clusterSentence(entry, step) ??
      relaySentence(entry) ??
      packageSentence(entry, step);
    return text === undefined ? [] : [{ at: entry.at, text }];
  });
  return [...describeSelfFencing(step), ...fromEvents]
    .sort((a, b) => a.at - b.at)
    .filter(({ text }, i, all) => all.findIndex((other) => other.text === text) === i);
}

function interfaceSentence(entry: Entry, { layout }: DemoStep): string | undefined {
  const { event, node, nic, from, to, cause } = entry;
  if (event === 'nic-health' && to?.startsWith('down')) {
    return `${node} detected that ${nic} is down (${cause === 'carrier' ? 'no carrier' : cause}).`;
  }
  if (event === 'nic-health' && to === 'up lossy') {
    return `${node} compared the paths between all interfaces, and found that ${nic} loses frames.`;
  }
  if (event === 'nic-health' && cause === 'carrier-returned') {
    return `${node} detected a carrier on ${nic} and began to test the link.`;
  }
  if (event === 'switch-done') {
    const addresses = (entry.evidence?.['addresses'] ?? []) as string[];
    return `${node} moved its own addresses (${addresses.join(', ')}) from ${from} to ${to}.`;
  }
  const name = event === 'announced' && cause === 'local-switch' ? findPackageForEvent(layout, entry) : undefined;
  return name === undefined ? undefined : `${node} moved ${packageLabel(layout, name)} to ${nic}.`;
}

function clusterSentence(entry: Entry, { lines }: DemoStep): string | undefined {
  const { node, peer = '', from, to } = entry;
  switch (entry.event) {
    case 'formed':
      return `${joinWithAnd((entry.evidence?.['voters'] ?? [node]) as string[])} formed a cluster.`;
    case 'node-started':
      return lines.some(({ what }) => what === 'heal') ? `The baton daemon started on ${node}.` : undefined;
    case 'coordinator':
      return to === node ? `${node} was elected coordinator.` : undefined;
    case 'rerouted':
      return `Heartbeats between ${joinWithAnd([node, peer].sort())} switched to the ${to} network.`;
    case 'peer-health':
      if (to === 'lost') return `${peer} was declared offline because its heartbeats had stopped.`;
      return from === 'lost' && to === 'alive' ? `${peer} rejoined the cluster.` : undefined;
    case 'lease':
      return to === 'over' ? `${node} found that its lease had expired.` : undefined;
    default:
      return undefined;
  }
}

function relaySentence({ event, node, peer, package: name, cause, evidence = {} }: Entry): string | undefined {
  if (event !== 'relay') return undefined;
  const connections = pluralize(Number(evidence['connections'] ?? 0), 'open connection');
  if (cause === 'switched') return `${node} began to forward ${name} to ${peer}, and kept serving its ${connections}.`;
  if (cause === 'drained') return `The last connection to ${name} on ${node} ended by itself.`;
  return cause === 'drain-timeout' ? `The drain time was over, so ${node} reset its ${connections}.` : undefined;
}

function packageSentence(entry: Entry, { lines, layout }: DemoStep): string | undefined {
  const { event, node, to, package: name } = entry;
  if (event !== 'package' || name === undefined) return undefined;
  const label = packageLabel(layout, name);
  if (to === 'halted') return `${node} released ${label}.`;
  if (to !== 'running') return undefined;
  if (entry.from === 'suspended') return `${node} resumed ${label}.`;
  const previous = lines.find(
    ({ entry: other }) => other?.event === 'placed' && other.package === name && other.to === node,
  )?.entry?.from;
  return previous === undefined ? `${node} started ${label}.` : `${node} took over ${label} from ${previous}.`;
}

/**
 * Describes how a frozen node stopped answering when its lease expired. A frozen daemon logs nothing, so that time is
 * taken from the node's last answer on the network.
 */
function describeSelfFencing({ lines, ownerships, layout, fromMs, toMs }: DemoStep): NarrationSentence[] {
  const faults = lines.filter(({ what }) => what === 'fault').map(({ text }) => parseFault(text));
  const frozen = faults.flatMap((fault) => (fault.fault === 'freeze' ? [fault.node] : []));
  return frozen.flatMap((node) =>
    layout.packages.flatMap(({ name, addresses }) => {
      const own = ownerships.filter((hold) => hold.node === node && addresses.includes(hold.address));
      const at = Math.max(...own.map((hold) => hold.toMs));
      if (at < fromMs || at > toMs - STILL_ANSWERING_MS) return [];
      return [{ at, text: `${node}'s lease ran out, so its kernel stopped answering for ${name}.` }];
    }),
  );
}

/** Returns the total length of the outages of one address that ended in the given period. */
export function outageBetween({ gaps }: Pick<ClientProbeReport, 'gaps'>, fromMs: Ms, toMs: Ms): Ms {
  return gaps
    .filter((gap) => gap.toMs > fromMs && gap.toMs <= toMs)
    .reduce((sum, gap) => sum + gap.toMs - gap.fromMs, 0);
}

/** Describes what the client saw, with one sentence for each package that was interrupted. */
export function describeClientOutages({ lines, probes, layout, fromMs }: DemoStep): string[] {
  const sentences = layout.packages.flatMap(({ name, addresses }) => {
    const outages = probes
      .filter(({ address }) => addresses.includes(address))
      // An outage that is still in progress ends at the time of the measurement, just after the step.
      .map((probe) => ({ address: probe.address, ms: outageBetween(probe, fromMs, Infinity) }))
      .filter(({ ms }) => ms > 0)
      .map(({ address, ms }) => `${ms.toFixed(1)} ms on ${address}`);
    return outages.length === 0 ? [] : [`The client could not reach ${name} for ${joinWithAnd(outages)}.`];
  });
  if (sentences.length > 0) return sentences;
  const isStartup = lines.some(({ entry }) => entry?.event === 'formed');
  return [isStartup ? 'The client measures each address from its first reply.' : 'The client saw no outage.'];
}
