/**
 * May this node speak under the MAC of a floating address? Switches with port security and hypervisors take frames under
 * one MAC a port only. Before an address is put on its macvlan a test frame goes out, and peers tell whether they heard it.
 *
 *   holder ──test────────────────────────▶ peer
 *          ──ARP probe, solicitation from ::─▶ net ──▶ peer ──heard──▶ holder
 *
 *   wait ──heard──▶ mac        no answer from anybody, nobody to ask ──▶ mac, asked again later
 *     └──heard nothing──▶ plain: on the NIC itself, under its MAC, with an alarm; asked again later
 *
 * With nobody to ask the MAC is used: clients believe in it, and what speaks against it is a guess.
 */
import type { Cause } from '../../cause.js';
import { arpProbe } from '../../frame/arp.js';
import { ipFamily } from '../../frame/ip.js';
import { readMac } from '../../frame/mac.js';
import { macvlanName } from '../../frame/macvlan.js';
import { neighbourProbe } from '../../frame/ndp.js';
import { PART } from '../../frame/part.js';
import { decodeMacTest, encodeMacTest, type MacTest as TestWords } from '../../frame/mac-test.js';
import type { Input, Ms } from '../../input.js';
import { barredIn } from '../../membership/cluster-file.js';
import { clear, journal, raise, record } from '../account.js';
import { claimIn } from '../claim.js';
import type { Context } from '../context.js';
import {
  type FloatingAddress,
  floatingAddresses,
  floatingMacs,
  floatingOf,
  isRaisedByUs,
} from '../floating-address.js';
import { nicFor } from '../net-nic.js';
import { placesOf } from '../places.js';
import { netOf } from '../own-nets.js';
import { drop } from '../state.js';
import { isInUse, isSilentElsewhere } from './macvlan.js';
import type { MacTest, MacTestState } from './state.js';
import { beginListening, endListening, noteTest } from './test-listener.js';

/** Test frames after the first question: one may be lost. */
const ROUNDS: readonly Ms[] = [0, 50, 150];
const ANSWER_WITHIN: Ms = 400;
const ASK_AGAIN: Ms = 30_000;
const ASK_SOON: Ms = 5000;
/** Targets and nodes that a test frame asks. */
const ASKED_NEIGHBOURS = 4;

/** Begins and ends tests, as the addresses of `served` packages come and go. */
export function followMacTests(context: Context, served: ReadonlySet<string>): void {
  const { world, state } = context;
  if (floatingMacs(world.cluster).size === 0) return;
  const { own } = state.floating.macTests;
  const wanted = new Map<string, FloatingAddress>();
  const barred = barredIn(world, context.mandate.document);
  for (const floating of floatingAddresses(world.cluster)) {
    // F4: its MAC may still be in use on another node.
    if (barred.includes(floating.prefix.address)) continue;
    const nic = served.has(floating.package) && floating.mac !== undefined ? nicFor(context, floating.net) : null;
    const name = nic === null ? null : macvlanName(nic, floating.mac ?? '');
    // A package runs on for a moment where a new cluster file does not want it, and has no macvlan there.
    if (name !== null && placesOf(world).includes(name)) wanted.set(name, floating);
  }
  for (const [name, test] of Object.entries(own)) {
    if (test.of === 'follow' || wanted.has(name)) continue;
    delete own[name];
    clear(context, alarmOf(test));
  }
  for (const [name, { net, mac, prefix }] of wanted) {
    const nic = nicFor(context, net);
    if (name in own || nic === null || mac === undefined || !isSilentElsewhere(context, mac, name)) continue;
    const use = usedBefore(context, name, nic, mac);
    const { address } = probedOf(context, mac, net) ?? prefix;
    // S13: its addresses stay where they are for as long as the lease of that run may last.
    const nextAt = use === 'plain' ? context.now + Math.max(ASK_SOON, world.cluster.timing.nodeTimeoutMs) : context.now;
    own[name] = { of: 'floating', net, nic, mac, address, use, asking: null, nextAt };
    journal(context, {
      event: 'mac-taken',
      net,
      nic,
      cause: use === 'wait' ? 'placed' : 'left-by-earlier-run',
      evidence: { mac },
    });
  }
}

/** What an earlier run left on the macvlan was proven then; what it left on the NIC itself was not. */
function usedBefore(context: Context, name: string, nic: string, mac: string): MacTest['use'] {
  if (isInUse(context, name)) return 'mac';
  const { cluster, host } = context.world;
  const isLeft = host[nic]?.addresses.some(
    (address) => isRaisedByUs(address) && floatingOf(cluster, address.local)?.mac === mac,
  );
  return isLeft === true ? 'plain' : 'wait';
}

/** One of IPv4 if there is one. */
function probedOf({ world }: Context, mac: string, net: string): FloatingAddress['prefix'] | undefined {
  const mine = floatingAddresses(world.cluster).filter((x) => x.mac === mac && x.net === net);
  return mine.find(({ prefix }) => prefix.family === 4)?.prefix;
}

/** The primary's MAC on a standby that takes its place, and has it already. */
export function beginMacTest(
  context: Context,
  key: string,
  { net, nic, mac }: Pick<MacTest, 'net' | 'nic' | 'mac'>,
): void {
  const { own } = context.state.floating.macTests;
  own[key] = { of: 'follow', net, nic, mac, address: '', use: 'wait', asking: null, nextAt: context.now };
  takeMacTests(context);
}

/** Its outcome is taken over. The alarm of one that failed stays until the MAC moves. */
export function endMacTest(context: Context, key: string): void {
  delete context.state.floating.macTests.own[key];
}

export function alarmOf({ of, net, mac, nic }: Pick<MacTest, 'of' | 'net' | 'mac' | 'nic'>): string {
  return of === 'follow' ? `mac ${net}` : `mac ${mac} ${nic}`;
}

export function isTested({ state }: Context, name: string): boolean {
  return name in state.floating.macTests.own;
}

/** Null: not yet. */
export function macUseOf({ state }: Context, name: string): 'mac' | 'plain' | null {
  const use = state.floating.macTests.own[name]?.use;
  return use === undefined || use === 'wait' ? null : use;
}

/** What is due: test frames, questions, and their ends. */
export function takeMacTests(context: Context): void {
  const { state, now } = context;
  for (const [name, test] of Object.entries(state.floating.macTests.own)) {
    if (test.asking === null && test.nextAt !== null && test.nextAt <= now) ask(context, name, test);
    if (test.asking !== null) goOn(context, name, test, test.asking);
  }
  endListening(context);
}

function ask(context: Context, name: string, test: MacTest): void {
  const { state, now, peers } = context;
  const asked = peers.askable(test.net);
  if (asked.length === 0 && (test.of === 'floating' || neighboursOf(context, test.net).length === 0)) {
    test.nextAt = now + ASK_SOON;
    if (test.use === 'wait') settle(context, name, test, 'mac', 'nobody-to-ask', {});
    return;
  }
  const { macTests } = state.floating;
  macTests.token = (macTests.token + 1) % 2 ** 32;
  test.asking = { token: macTests.token, since: now, sent: 0, deafTo: [], asked };
}

type Asking = NonNullable<MacTest['asking']>;

function goOn(context: Context, name: string, test: MacTest, asking: Asking): void {
  const { now } = context;
  if (asking.deafTo.length > 0 && asking.deafTo.length === asking.asked.length)
    return refuse(context, name, test, asking);
  if (now >= asking.since + ANSWER_WITHIN) {
    if (asking.deafTo.length > 0 || test.of === 'follow') return refuse(context, name, test, asking);
    test.asking = null;
    test.nextAt = now + ASK_SOON;
    if (test.use === 'wait') settle(context, name, test, 'mac', 'nobody-answers', { asked: asking.asked });
    return;
  }
  const due = ROUNDS[asking.sent];
  if (due === undefined || now < asking.since + due) return;
  asking.sent++;
  const bytes = encodeMacTest({ token: asking.token, macs: [test.mac] });
  for (const node of asking.asked) context.peers.tell(node, { kind: PART.macTest, bytes });
  sendTest(context, test);
}

/** A probe for one of the addresses: it enters no cache, and a fabric that carries addresses carries it. */
function sendTest(context: Context, { of, nic, mac, net, address }: MacTest): void {
  const { mandate, out } = context;
  if (of === 'follow') {
    for (const one of neighboursOf(context, net)) out.push({ kind: 'send-frame', nic, bytes: probeFor(mac, one) });
    return;
  }
  const until = mandate.leaseEnd;
  out.push({ kind: 'send-frame', nic, bytes: probeFor(mac, address), ...(until !== null && { until }) });
}

function probeFor(mac: string, address: string): Uint8Array {
  return ipFamily(address) === 4 ? arpProbe(mac, address) : neighbourProbe(mac, address);
}

/** Who can answer a test frame itself, to the MAC that it came from: other nodes and targets. Of a dead NIC no heartbeat asks. */
function neighboursOf({ world }: Context, net: string): string[] {
  const others = world.cluster.nodes.filter(({ name }) => name !== world.self.name);
  const nodes = others.flatMap(({ nets }) => nets.filter((own) => own.net === net).flatMap((own) => own.addresses));
  const known = [...(netOf(world, net)?.targets ?? []), ...nodes];
  const sorted = [...known.filter(({ family }) => family === 4), ...known.filter(({ family }) => family === 6)];
  return sorted.slice(0, ASKED_NEIGHBOURS).map(({ address }) => address);
}

/** An answer to a test frame came in on that NIC. */
function noteAnswer(context: Context, nic: string, bytes: Uint8Array): void {
  const own = Object.entries(context.state.floating.macTests.own);
  const found = own.find(([, { of, asking, nic: tested }]) => of === 'follow' && asking !== null && tested === nic);
  const claim = found && claimIn(bytes);
  if (!found || !claim?.answers || !neighboursOf(context, found[1].net).includes(claim.address)) return;
  const [name, test] = found;
  // A neighbour answers a solicitation from :: to all nodes (RFC 4861 section 7.2.4).
  const isMine = readMac(bytes, 0) === test.mac || ipFamily(claim.address) === 6;
  if (isMine) pass(context, name, test, { address: claim.address });
}

function refuse(context: Context, name: string, test: MacTest, asking: Asking): void {
  const { mac, nic, net } = test;
  test.asking = null;
  test.nextAt = context.now + ASK_AGAIN;
  const who = asking.deafTo.length > 0 ? asking.deafTo.join(', ') : 'nobody';
  const heard = asking.deafTo.length > 0 ? 'did not hear' : 'answered';
  const text = `${who} ${heard} ${mac} from ${nic} on ${net}: announced is the NIC's own MAC; does a switch or hypervisor bind the port to one MAC?`;
  raise(context, alarmOf(test), 'mac-refused', text);
  if (test.use !== 'plain') settle(context, name, test, 'plain', 'unheard', { by: asking.deafTo });
}

function settle(
  context: Context,
  name: string,
  test: MacTest,
  use: 'mac' | 'plain',
  cause: Cause,
  evidence: Record<string, unknown>,
): void {
  const { net, nic, mac } = test;
  test.use = use;
  journal(context, { event: 'mac-tested', net, nic, to: use, cause, evidence: { mac, macvlan: name, ...evidence } });
  record(context, nic, use === 'mac' ? `speaks under ${mac}` : `does not speak under ${mac}`, cause, evidence);
}

/** A peer's answer. */
function heardBy(context: Context, node: string, { token, macs }: TestWords): void {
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

function pass(context: Context, name: string, test: MacTest, evidence: Record<string, unknown>): void {
  const tookMs = Math.round((context.now - (test.asking?.since ?? context.now)) * 1000) / 1000;
  test.asking = null;
  test.nextAt = null;
  clear(context, alarmOf(test));
  settle(context, name, test, 'mac', 'heard', { ...evidence, tookMs });
}

/** Parts of beats that came with this input, and test frames. */
export function absorbMacTests(context: Context, input: Input): void {
  const { world, state } = context;
  if (input.kind === 'frame-received') {
    noteTest(context, input.nic, input.bytes);
    noteAnswer(context, input.nic, input.bytes);
  }
  for (const { node, parts } of world.heard) {
    for (const { kind, bytes } of parts) {
      if (kind !== PART.macTest && kind !== PART.heard) continue;
      const told = decodeMacTest(bytes);
      if (told === null) drop(state, 'trial-damaged');
      else if (kind === PART.macTest) beginListening(context, node, told);
      else heardBy(context, node, told);
    }
  }
  takeMacTests(context);
}

export function macTestsDeadline({ own, listening }: MacTestState): Ms {
  let at = listening.reduce((earliest, { endAt }) => Math.min(earliest, endAt), Infinity);
  for (const { asking, nextAt } of Object.values(own)) {
    if (asking === null) at = Math.min(at, nextAt ?? Infinity);
    else at = Math.min(at, asking.since + Math.min(ROUNDS[asking.sent] ?? Infinity, ANSWER_WITHIN));
  }
  return at;
}
