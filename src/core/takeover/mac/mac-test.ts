/**
 * Tests whether this node can send from a virtual IP's own MAC. Switches with port security and some hypervisors
 * allow only one MAC per port. Before an address is put on its macvlan, a test frame is sent and the peers report
 * whether they received it.
 *
 *   owner ──test request─────────────────────────────▶ peer
 *         ──ARP probe, solicitation from ::──▶ network ──▶ peer ──report──▶ owner
 *
 *   wait ──received──▶ mac        no report, or no peer to ask ──▶ mac, tested again later
 *     └──not received──▶ plain: the address uses the NIC and its MAC, with an alarm; tested again later
 *
 * If no peer can be asked, the MAC is used, because clients expect it and there is no evidence against it. For the same
 * reason, a MAC that moves between this node's NICs is used during its test.
 */

import { ipFamily, linkLocalAddressOfMac, isLinkLocal } from '../../../base/ip.js';
import { macvlanName } from '../../../base/macvlan.js';
import type { Ms } from '../../../base/time.js';
import { ownSenderAddress, unownedSenderAddress } from '../../health/targets/target-frames.js';
import type { Input } from '../../input.js';
import { addressesBlockedByConfigChange } from '../../membership/leases/lease-config.js';
import type { AlarmKey } from '../../reporting/alarm-key.js';
import type { Cause } from '../../reporting/cause.js';
import { arpProbe, arpRequest } from '../../wire/arp.js';
import { decodeMacTest, encodeMacTest, type MacTestMessage } from '../../wire/mac-test.js';
import { readMac } from '../../wire/mac.js';
import { neighborProbeFrame, neighborSolicitationFrame } from '../../wire/ndp.js';
import { PART_KIND } from '../../wire/part.js';
import { clearTakeoverAlarm, logEvent, raiseTakeoverAlarm, recordDecision } from '../alarms.js';
import { parseAddressClaim } from '../announce/claim.js';
import type { TakeoverContext } from '../context.js';
import { type FloatingAddress, floatingAddresses, floatingMacs, isAddedByBaton } from '../floating/floating-address.js';
import { floatingInterfaceNames, findFloatingAddressOn } from '../floating/floating-interfaces.js';
import { activeNicForNet, findNetConfig } from '../host/own-nets.js';
import { countDroppedInput } from '../state.js';
import { isMacvlanInUse, isMacUnusedOnOtherNics } from './macvlan.js';
import type { MacReachabilityTest, MacReachabilityTestsState } from './state.js';
import { handleMacTestRequest, answerMacTestRequests, recordMacTestFrame } from './test-listener.js';

/** The times at which test frames are sent after the start of an attempt. There are several because one may be lost. */
const ROUNDS: readonly Ms[] = [0, 50, 150];
const ANSWER_WITHIN: Ms = 400;
const ASK_AGAIN: Ms = 30_000;
const ASK_SOON: Ms = 5000;
/** The maximum number of ping targets and nodes to which test frames are addressed. */
const PROBED_NEIGHBORS_MAX = 4;

/**
 * Starts and ends the tests of whether the network accepts a virtual IP's own MAC, as the addresses of the
 * `served` packages come and go.
 */
export function startOrEndMacReachabilityTests(context: TakeoverContext, served: ReadonlySet<string>): void {
  const { env, state } = context;
  if (floatingMacs(env.cluster).size === 0) return;
  const { macTests } = state.floating;
  const { own } = macTests;
  const wanted = new Map<string, FloatingAddress>();
  const barred = addressesBlockedByConfigChange(env, context.servingPermission.clusterState);
  for (const floating of floatingAddresses(env.cluster)) {
    // Skip an address that a configuration change has put on hold (rule F4), because its MAC may still be in use on
    // another node.
    if (barred.includes(floating.id)) continue;
    const nic =
      served.has(floating.package) && floating.mac !== undefined ? activeNicForNet(context, floating.net) : null;
    const name = nic === null ? null : macvlanName(nic, floating.mac ?? '');
    // Skip a package that briefly keeps running on a node that a new configuration excludes, where it has no macvlan.
    if (name !== null && floatingInterfaceNames(env).includes(name)) wanted.set(name, floating);
  }
  const moving = new Set(macTests.moving);
  for (const [name, test] of Object.entries(own)) {
    if (test.of === 'follow' || wanted.has(name)) continue;
    if (test.use === 'mac') moving.add(test.mac);
    delete own[name];
    clearTakeoverAlarm(context, macTestAlarmKey(test));
  }
  for (const [name, { net, mac, prefix }] of wanted) {
    const nic = activeNicForNet(context, net);
    if (name in own || nic === null || mac === undefined || !isMacUnusedOnOtherNics(context, mac, name)) continue;
    const found = usedBefore(context, name, nic, mac);
    const use = found === 'wait' && moving.has(mac) ? 'mac' : found;
    const { address } = probeAddressFor(context, mac, net) ?? prefix;
    // If the previous daemon fell back to the NIC's own MAC (`plain`), delay the retest for as long as its lease may
    // last, because a daemon restart must not disturb clients (invariant S13).
    const nextAt = use === 'plain' ? context.now + Math.max(ASK_SOON, env.cluster.timing.nodeTimeoutMs) : context.now;
    own[name] = { of: 'floating', net, nic, mac, address, use, asking: null, nextAt };
    logEvent(context, {
      event: 'mac-taken',
      net,
      nic,
      cause: found === 'wait' ? 'placed' : 'left-by-earlier-run',
      evidence: { mac },
    });
  }
  const untested = [...wanted].flatMap(([name, { mac }]) => (name in own ? [] : mac!));
  macTests.moving = untested.filter((mac) => moving.has(mac));
}

/**
 * Infers the previous daemon's MAC test result from where it left the address. An address on the macvlan means that the
 * network accepted the MAC, and one on the NIC itself that it did not.
 */
function usedBefore(context: TakeoverContext, name: string, nic: string, mac: string): MacReachabilityTest['use'] {
  if (isMacvlanInUse(context, name)) return 'mac';
  const { env } = context;
  const isLeft = env.host[nic]?.addresses.some(
    (address) => isAddedByBaton(address) && findFloatingAddressOn(env, nic, address.local)?.mac === mac,
  );
  return isLeft === true ? 'plain' : 'wait';
}

/** Returns a virtual IPv4 address with that MAC to probe for, if there is one. */
function probeAddressFor({ env }: TakeoverContext, mac: string, net: string): FloatingAddress['prefix'] | undefined {
  const mine = floatingAddresses(env.cluster).filter((x) => x.mac === mac && x.net === net);
  return mine.find(({ prefix }) => prefix.family === 4)?.prefix;
}

/**
 * Starts testing whether the network accepts the primary NIC's MAC from the standby NIC that replaces it. The standby
 * already has that MAC.
 */
export function beginMacTest(
  context: TakeoverContext,
  key: string,
  { net, nic, mac }: Pick<MacReachabilityTest, 'net' | 'nic' | 'mac'>,
): void {
  const { own } = context.state.floating.macTests;
  own[key] = { of: 'follow', net, nic, mac, address: '', use: 'wait', asking: null, nextAt: context.now };
  advanceMacTests(context);
}

/** Removes a MAC test whose result has been applied. The alarm of a failed test stays until the MAC does move. */
export function endMacTest(context: TakeoverContext, key: string): void {
  delete context.state.floating.macTests.own[key];
}

export function macTestAlarmKey({
  of,
  net,
  mac,
  nic,
}: Pick<MacReachabilityTest, 'of' | 'net' | 'mac' | 'nic'>): AlarmKey<'mac-refused'> {
  return of === 'follow' ? `mac ${net}` : `mac ${mac} ${nic}`;
}

export function hasMacReachabilityTest({ state }: TakeoverContext, name: string): boolean {
  return name in state.floating.macTests.own;
}

/** Returns whether to use the address's own MAC (`mac`) or the NIC's (`plain`), or null while the test is still running. */
export function macTestResult({ state }: TakeoverContext, name: string): 'mac' | 'plain' | null {
  const use = state.floating.macTests.own[name]?.use;
  return use === undefined || use === 'wait' ? null : use;
}

/** Starts the due tests, sends their requests and frames, and ends the ones that have timed out. */
export function advanceMacTests(context: TakeoverContext): void {
  const { state, now } = context;
  for (const [name, test] of Object.entries(state.floating.macTests.own)) {
    if (test.asking === null && test.nextAt !== null && test.nextAt <= now) startAttempt(context, name, test);
    if (test.asking !== null) advanceAttempt(context, name, test, test.asking);
  }
  answerMacTestRequests(context);
}

function startAttempt(context: TakeoverContext, name: string, test: MacReachabilityTest): void {
  const { state, now, peers } = context;
  const asked = peers.askable(test.net);
  if (asked.length === 0 && (test.of === 'floating' || probeTargets(context, test.net).length === 0)) {
    test.nextAt = now + ASK_SOON;
    if (test.use === 'wait') settle(context, name, test, 'mac', 'nobody-to-ask', {});
    return;
  }
  const { macTests } = state.floating;
  macTests.token = (macTests.token + 1) % 2 ** 32;
  test.asking = { token: macTests.token, since: now, sent: 0, deafTo: [], asked };
}

type Asking = NonNullable<MacReachabilityTest['asking']>;

function advanceAttempt(context: TakeoverContext, name: string, test: MacReachabilityTest, asking: Asking): void {
  const { now } = context;
  if (asking.deafTo.length > 0 && asking.deafTo.length === asking.asked.length) {
    return refuse(context, name, test, asking);
  }
  if (now >= asking.since + ANSWER_WITHIN) {
    if (asking.deafTo.length > 0 || test.of === 'follow') return refuse(context, name, test, asking);
    test.asking = null;
    test.nextAt = now + ASK_SOON;
    if (test.use === 'wait') settle(context, name, test, 'mac', 'nobody-answers', { asked: asking.asked });
    return;
  }
  // After a stall, several rounds are due at once.
  while (now >= asking.since + (ROUNDS[asking.sent] ?? Infinity)) {
    asking.sent++;
    const bytes = encodeMacTest({ token: asking.token, macs: [test.mac] });
    for (const node of asking.asked) context.peers.tell(node, { kind: PART_KIND.macTest, bytes });
    sendTest(context, test);
  }
}

/**
 * Sends a test frame. It is a probe for one of the addresses, so it changes no neighbor cache, and any fabric that
 * carries the addresses forwards it.
 */
function sendTest(context: TakeoverContext, { of, nic, mac, net, address }: MacReachabilityTest): void {
  const { servingPermission, out } = context;
  if (of === 'follow') {
    for (const bytes of followTestFrames(context, net, mac)) out.push({ kind: 'send-frame', nic, bytes });
    return;
  }
  const until = servingPermission.leaseEnd;
  out.push({ kind: 'send-frame', nic, bytes: probeFor(mac, address), ...(until !== null && { until }) });
}

/**
 * Builds the test frames for a MAC address that follows the node's addresses. The neighbors get ordinary requests,
 * because a probe would make one that is testing its address give it up. Their caches already map the node's address to
 * this MAC address. The peers listen for a probe, which therefore names the node's own address.
 */
function followTestFrames(context: TakeoverContext, net: string, mac: string): Uint8Array[] {
  const { env, state } = context;
  const own = (state.nets[net]?.nicConfig.addresses ?? []).filter(({ local }) => !isLinkLocal(local));
  const requests = probeTargets(context, net).map((target) => {
    if (ipFamily(target) === 6) return neighborSolicitationFrame(mac, linkLocalAddressOfMac(mac), target);
    return arpRequest(mac, ownSenderAddress(env, own, target) ?? unownedSenderAddress(env, target), target);
  });
  return [
    ...requests,
    probeFor(mac, (own.find(({ family }) => family === 4) ?? own[0])?.local ?? linkLocalAddressOfMac(mac)),
  ];
}

function probeFor(mac: string, address: string): Uint8Array {
  return ipFamily(address) === 4 ? arpProbe(mac, address) : neighborProbeFrame(mac, address);
}

/**
 * Returns the hosts that can answer a test frame directly at its source MAC: ping targets and other nodes. They are
 * needed because a request by heartbeat cannot be sent over a dead NIC.
 */
function probeTargets({ env }: TakeoverContext, net: string): string[] {
  const others = env.cluster.nodes.filter(({ name }) => name !== env.self.name);
  const nodes = others.flatMap(({ nets }) => nets.filter((own) => own.net === net).flatMap((own) => own.addresses));
  const known = [...(findNetConfig(env, net)?.targets ?? []), ...nodes];
  const sorted = [...known.filter(({ family }) => family === 4), ...known.filter(({ family }) => family === 6)];
  return sorted.slice(0, PROBED_NEIGHBORS_MAX).map(({ address }) => address);
}

/** Handles a frame on that NIC that may be the reply to a test frame. */
function handleProbeReply(context: TakeoverContext, nic: string, bytes: Uint8Array): void {
  const own = Object.entries(context.state.floating.macTests.own);
  const found = own.find(([, { of, asking, nic: tested }]) => of === 'follow' && asking !== null && tested === nic);
  const claim = found && parseAddressClaim(bytes);
  if (!found || !claim?.answers || !probeTargets(context, found[1].net).includes(claim.address)) return;
  const [name, test] = found;
  if (readMac(bytes, 0) === test.mac) pass(context, name, test, { address: claim.address });
}

function refuse(context: TakeoverContext, name: string, test: MacReachabilityTest, asking: Asking): void {
  const { mac, nic, net } = test;
  test.asking = null;
  test.nextAt = context.now + ASK_AGAIN;
  raiseTakeoverAlarm(context, macTestAlarmKey(test), 'mac-refused', { net, nic, mac, deafTo: asking.deafTo });
  if (test.use !== 'plain') settle(context, name, test, 'plain', 'unheard', { by: asking.deafTo });
}

function settle(
  context: TakeoverContext,
  name: string,
  test: MacReachabilityTest,
  use: 'mac' | 'plain',
  cause: Cause,
  evidence: Record<string, unknown>,
): void {
  const { net, nic, mac } = test;
  test.use = use;
  logEvent(context, { event: 'mac-tested', net, nic, to: use, cause, evidence: { mac, macvlan: name, ...evidence } });
  recordDecision(
    context,
    nic,
    use === 'mac' ? `uses the MAC address ${mac}` : `cannot use the MAC address ${mac}`,
    cause,
    evidence,
  );
}

/** Handles a peer's report of whether it received the test frame. */
function handlePeerReport(context: TakeoverContext, node: string, { token, macs }: MacTestMessage): void {
  const found = Object.entries(context.state.floating.macTests.own).find(([, { asking }]) => asking?.token === token);
  if (found === undefined) return;
  const [name, test] = found;
  const { asking } = test;
  if (asking === null) return;
  if (!macs.includes(test.mac)) {
    if (asking.asked.includes(node) && !asking.deafTo.includes(node)) asking.deafTo.push(node);
    return;
  }
  pass(context, name, test, { by: node });
}

function pass(
  context: TakeoverContext,
  name: string,
  test: MacReachabilityTest,
  evidence: Record<string, unknown>,
): void {
  const tookMs = Math.round((context.now - (test.asking?.since ?? context.now)) * 1000) / 1000;
  test.asking = null;
  test.nextAt = null;
  clearTakeoverAlarm(context, macTestAlarmKey(test));
  settle(context, name, test, 'mac', 'heard', { ...evidence, tookMs });
}

/** Handles the test frames and the MAC test messages that came with this input. */
export function applyInputToMacTests(context: TakeoverContext, input: Input): void {
  const { env, state } = context;
  if (input.kind === 'frame-received') {
    recordMacTestFrame(context, input.nic, input.bytes);
    handleProbeReply(context, input.nic, input.bytes);
  }
  for (const { node, parts } of env.heard) {
    for (const { kind, bytes } of parts) {
      if (kind !== PART_KIND.macTest && kind !== PART_KIND.heard) continue;
      const decoded = decodeMacTest(bytes);
      if (decoded === null) countDroppedInput(state, 'trial-damaged');
      else if (kind === PART_KIND.macTest) handleMacTestRequest(context, node, decoded);
      else handlePeerReport(context, node, decoded);
    }
  }
  advanceMacTests(context);
}

export function macTestsDeadline({ own, listening }: MacReachabilityTestsState): Ms {
  let at = listening.reduce((earliest, { endAt }) => Math.min(earliest, endAt), Infinity);
  for (const { asking, nextAt } of Object.values(own)) {
    if (asking === null) at = Math.min(at, nextAt ?? Infinity);
    else at = Math.min(at, asking.since + Math.min(ROUNDS[asking.sent] ?? Infinity, ANSWER_WITHIN));
  }
  return at;
}
