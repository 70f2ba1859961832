/** Counts and resets the connections of a drain through the driver, runs the `onDrain` command and reports progress. */

import { secretsInCommand } from '../../../base/configured/secret.js';
import { findPackage } from '../../../base/lookup.js';
import type { Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { Input } from '../../input.js';
import { DRAIN_HOOK_PREFIX, type ConnectionsCounted, type DrainAction } from '../../io/relay.js';
import { hasMoveInProgress } from '../../membership/moves/move.js';
import { compareVersions, type ClusterState } from '../../membership/replication/cluster-state.js';
import { lastOutputLineAsErrorSuffix } from '../../reporting/journal.js';
import type { PackageStatus } from '../../status.js';
import { logEvent } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { routableAddressesOfPackage } from '../floating/floating-address.js';
import { packageOfRelayId, relayId, type OutgoingRelay, type RelayState } from './state.js';

const COUNT_INTERVAL_MIN_MS: Ms = 250;
const COUNT_INTERVAL_MAX_MS: Ms = 2000;
/** Each count lists all sockets, so the interval grows with their number to keep the cost near constant. */
const CONNECTIONS_PER_MS = 20;
const HOOK_OUTPUT_MAX = 1000;

export function askAboutConnections(
  { env, out }: TakeoverContext,
  name: string,
  relay: OutgoingRelay,
  does: DrainAction['does'],
): void {
  const floating = routableAddressesOfPackage(env.cluster, name);
  const addresses = floating.map(({ prefix }) => prefix.address);
  const peerAddresses = env.cluster.nodes
    .find((node) => node.name === relay.peer)!
    .nets.filter(({ net }) => floating.some((one) => one.net === net))
    .flatMap((net) => net.addresses.map(({ address }) => address));
  relay.countAt = null;
  out.push({ kind: 'drain-connections', relay: relayId(name, relay), addresses, peerAddresses, does });
}

/** Records the driver's count. If counting fails, the drain assumes that connections remain, and ends at its deadline. */
export function handleConnectionsCounted(
  context: TakeoverContext,
  { relay: id, does, count, seen = count, cut, waits, uncovered, harm, error }: ConnectionsCounted,
): void {
  const { state, now } = context;
  const name = packageOfRelayId(id);
  const relay = state.relays?.outgoing[name];
  if (relay === undefined || relayId(name, relay) !== id || (does === 'reset') !== (relay.step === 'resetting')) return;
  relay.countAt = now + Math.min(Math.max(count / CONNECTIONS_PER_MS, COUNT_INTERVAL_MIN_MS), COUNT_INTERVAL_MAX_MS);
  if (error === undefined) {
    relay.connections = count;
    relay.seen = Math.max(relay.seen ?? 0, seen);
    Object.assign(relay, uncovered && { uncovered }, harm && { harm });
    if (cut) relay.cut = cut;
    else delete relay.cut;
    if (waits) relay.waits = waits;
    else delete relay.waits;
    delete relay.countError;
  } else if (error !== relay.countError) {
    relay.countError = error;
    const text = `the connections cannot be ${does === 'reset' ? 'reset' : 'listed'}: ${error}`;
    logEvent(context, { event: 'relay', package: name, peer: relay.peer, cause: 'failed', evidence: { text } });
  }
}

/** Starts the package's `onDrain` command, if it has one. The drain does not wait for it. */
export function runDrainHook({ env, out }: TakeoverContext, name: string, relay: OutgoingRelay): void {
  const command = findPackage(env.cluster, name)?.onDrain;
  if (command === undefined) return;
  const withinMs = relay.drainMs!;
  out.push({
    kind: 'run-agent',
    id: `${DRAIN_HOOK_PREFIX}${relayId(name, relay)}`,
    command,
    stdin: '',
    environment: {
      BATON_CLUSTER: env.cluster.name,
      BATON_PACKAGE: name,
      BATON_NODE: env.self.name,
      BATON_TO: relay.peer,
      BATON_DRAIN_MS: String(withinMs),
    },
    withinMs,
    outputMax: HOOK_OUTPUT_MAX,
    secrets: secretsInCommand(command),
  });
}

export function handleDrainHookExited(
  context: TakeoverContext,
  { id, outcome, output }: Input & { kind: 'agent-exited' },
): void {
  if (!id.startsWith(DRAIN_HOOK_PREFIX) || (outcome.how === 'exited' && outcome.code === 0)) return;
  const text = `the onDrain command ${context.env.wording.agentOutcome(outcome)}${lastOutputLineAsErrorSuffix(output)}`;
  const name = packageOfRelayId(id.slice(DRAIN_HOOK_PREFIX.length));
  logEvent(context, { event: 'relay', package: name, cause: 'failed', evidence: { text } });
}

/** Returns the drains that are in progress on this node or on another one, by package. */
export function drainStatuses(
  { self }: NodeEnvironment,
  relays: RelayState | undefined,
  clusterState: ClusterState | null,
  now: Ms,
): Record<string, PackageStatus['drain']> {
  const found: Record<string, PackageStatus['drain']> = {};
  const remaining = (endsAt: Ms): Ms => Math.max(0, Math.round(endsAt - now));
  for (const [name, { epoch, endsAt, ...progress }] of Object.entries(relays?.drains ?? {})) {
    const placement = clusterState?.placements[name];
    if (hasMoveInProgress(placement) && compareVersions(placement.epoch, epoch) === 0) {
      found[name] = { node: placement.giver.node, ...progress, remainingMs: remaining(endsAt) };
    }
  }
  for (const [name, { step, connections, since, drainMs = 0, uncovered }] of Object.entries(relays?.outgoing ?? {})) {
    if (step === 'draining') {
      found[name] = {
        node: self.name,
        connections,
        remainingMs: remaining(since + drainMs),
        ...(uncovered && { uncovered }),
      };
    }
  }
  return found;
}
