/**
 * One input through all rooms of this stage: first each takes in what the input says, then every net that it may concern is
 * looked at, then the floating addresses, which follow the NICs of their nets. Announcements leave last.
 */
import { hasNic, nicNames } from '../health/place.js';
import { type Input, type Ms, tellsOfNics } from '../input.js';
import type { World } from '../world.js';
import { journal } from './account.js';
import { announceDeadline, takeAnnouncements } from './announce/announce.js';
import type { Context } from './context.js';
import { parseLedger, parseRunSwitch } from './earlier-run.js';
import { floatingOf } from './floating-address.js';
import {
  absorbFloating,
  adoptFloating,
  floatingChanged,
  floatingDeadline,
  forgetNic,
  guardLease,
  lookAtFloating,
  mayAnnounce,
} from './floating/floating.js';
import { clearFormerFile, formerFileCleared } from './floating/former-file.js';
import { withoutNic } from './ledger.js';
import { clearMacvlans, macvlanChanged } from './mac/macvlan.js';
import { rightPlaceOf } from './mac/right-place.js';
import { absorbMacTests } from './mac/mac-test.js';
import { netsConcerned, nicsOf } from './own-nets.js';
import { answered, isAwaited } from './pending-changes.js';
import { placesOf } from './places.js';
import { absorbPrograms } from './program/told.js';
import { persist } from './run-record.js';
import { settingsSet, setUp } from './setting-up.js';
import { drop, type TakeoverState } from './state.js';
import { askStop, cleaned, beginSurrender, goOn, stopDeadline } from './stopping.js';
import { adopt, clearUnnamedNics } from './switch/adoption.js';
import { finish } from './switch/change.js';
import { learnMacs, macMoved } from './switch/mac-follow.js';
import { isQuiet, lookAtNet } from './switch/net-switch.js';
import { expireLocks, operate } from './switch/operator.js';
import { noteLoss } from './switch/set-down.js';

export function takeTurn(context: Context, input: Input): void {
  const { world, state, now, out } = context;
  if (hasLeft(context)) return;
  absorbPrograms(context, input);
  guardLease(context);
  absorb(context, input);
  if (hasLeft(context)) return;
  absorbMacTests(context, input);
  absorbFloating(context, input);
  expireLocks(context);
  const looked = state.ready && look(context, input);
  beginSurrender(context);
  // What tells of NICs is most of what comes: it matters to floating addresses by what the local switch makes of it.
  if (looked || !tellsOfNics(input) || floatingDeadline(world, state.floating) <= now) lookAtFloating(context, input);
  goOn(context);
  takeAnnouncements(
    world,
    state.announcer,
    now,
    (nic, address) => isOurs(context, nic, address),
    out,
    (nic, address) => macOf(context, nic, address),
  );
}

/** When this stage has something to do though nothing happens; Infinity: never. */
export function nextTurnAt(world: World, state: TakeoverState): Ms {
  if (state.stopping?.phase === 'done') return Infinity;
  if (state.stalledAt !== null) return state.stalledAt;
  const stopAt = Math.min(stopDeadline(world, state.stopping), state.restartBy ?? Infinity);
  // Nets and floating addresses wait for the first look.
  if (!state.ready) return Math.min(stopAt, announceDeadline(world, state.announcer));
  let unlockAt = Infinity;
  for (const nic in state.locks) unlockAt = Math.min(unlockAt, state.locks[nic]!.until ?? Infinity);
  return Math.min(
    state.lookAt ?? Infinity,
    unlockAt,
    stopAt,
    announceDeadline(world, state.announcer),
    floatingDeadline(world, state.floating),
  );
}

function hasLeft({ state }: Context): boolean {
  return state.stopping?.phase === 'done';
}

/** False: no net had anything to look at. */
function look(context: Context, input: Input): boolean {
  const { world, state } = context;
  // What the NICs were like before a stall decides nothing. They are looked at next, one after the other, and `woke` comes after that.
  if (input.kind === 'stalled') state.stalledAt = context.now;
  if (input.kind === 'woke') state.stalledAt = null;
  if (state.stalledAt !== null) return false;
  let looked = false;
  for (const own of netsConcerned(world.self, input)) {
    const net = state.nets[own.net];
    if (!net || isQuiet(context.now, own, net, context.verdict(net.active))) continue;
    lookAtNet(context, own, net);
    looked = true;
  }
  if (!looked) return false;
  state.lookAt = null;
  for (const { lookAt } of Object.values(state.nets)) {
    if (lookAt !== null && (state.lookAt === null || lookAt < state.lookAt)) state.lookAt = lookAt;
  }
  return true;
}

function absorb(context: Context, input: Input): void {
  switch (input.kind) {
    case 'started':
      return remember(context, input.run);
    case 'host-observed':
      return observe(context, input);
    case 'host-changed':
      return changed(context, input);
    case 'operator-asked':
      return operate(context, input.id, input.request);
    case 'stop-asked':
      return askStop(context, input.how);
    case 'carrier-changed':
      return noteLoss(context, input);
    case 'counters-read':
    case 'frame-received':
    case 'echo-answered':
    case 'stalled':
    case 'datagram-received':
    case 'persisted':
    case 'arbiter-answered':
    case 'gate-written':
    case 'gate-lost':
    case 'agent-exited':
    case 'agents-described':
    case 'check-answered':
    case 'program-changed':
    case 'program-unsent':
    case 'watchdog-changed':
    case 'equipment-seen':
    case 'listeners-changed':
    case 'listeners-ready':
    case 'keys-read':
    case 'file-read':
    case 'file-taken':
    case 'serial-changed':
    case 'serial-received':
    case 'woke':
      return;
  }
}

function remember(context: Context, run: (Input & { kind: 'started' })['run']): void {
  const { world, state, now } = context;
  if (run === null) return;
  const left = parseRunSwitch(run.switch, now);
  const ledger = parseLedger(run.ledger);
  const damaged = (run.switch != null && left === null) || (run.ledger != null && ledger === null);
  if (damaged)
    journal(context, {
      event: 'adopted',
      cause: 'record-damaged',
      evidence: { switch: left !== null, ledger: ledger !== null },
    });
  if (left?.floating) state.former = left.floating;
  if (left && (left.cluster !== world.cluster.name || left.node !== world.self.name)) {
    journal(context, {
      event: 'adopted',
      cause: 'record-of-other-node',
      evidence: { cluster: left.cluster, node: left.node },
    });
    return;
  }
  if (ledger) state.ledger = ledger;
  if (!left) return;
  state.run = left;
  for (const [nic, { owner, reason, leftMs }] of Object.entries(left.locks)) {
    if (!hasNic(world.self, nic)) continue;
    state.locks[nic] = leftMs === undefined ? { owner, reason } : { owner, reason, until: now + leftMs };
  }
}

function observe(context: Context, { nics, missing }: Input & { kind: 'host-observed' }): void {
  const { world, state, now } = context;
  const looked = [...nics.map((seen) => seen.nic), ...missing];
  for (const nic of looked) state.seenAt[nic] = now;
  if (state.ready) for (const nic of missing) state.ledger = withoutNic(state.ledger, nic);
  for (const own of world.self.nets) {
    const net = state.nets[own.net];
    if (!net || !nicsOf(own).some((nic) => looked.includes(nic))) continue;
    net.dirty = true;
    net.unseen = net.unseen.filter((nic) => !looked.includes(nic));
  }
  if (state.ready) {
    learnMacs(context);
    markNewCards(context, nics);
    setUp(context, nics);
  } else if (nicNames(world.self).every((nic) => nic in state.seenAt)) {
    // What the file before has ordered must be seen, or an address that is still on its way would stay.
    if (isAwaited(state, () => true)) return;
    lookFirst(context);
  }
}

/** The first look at all NICs under this cluster file: what an earlier run or file has left is taken over, or removed. */
function lookFirst(context: Context): void {
  const { world, state } = context;
  const { newNets } = state;
  state.ready = true;
  delete state.newNets;
  for (const own of world.self.nets) {
    const net = state.nets[own.net];
    if (net && (newNets?.includes(own.net) ?? true)) adopt(context, own, net);
  }
  if (newNets === undefined) adoptFloating(context);
  clearUnnamedNics(context);
  clearMacvlans(context);
  learnMacs(context);
  setUp(context, Object.values(world.host));
  clearFormerFile(context);
  persist(context);
}

/** A new card under the name of an active NIC has nothing of its portfolio, which nobody took off on purpose. */
function markNewCards(context: Context, nics: (Input & { kind: 'host-observed' })['nics']): void {
  const { state } = context;
  for (const { nic, ifindex } of nics) {
    const known = state.settingsDone.find((key) => key.startsWith(`${nic} `));
    if (known === undefined || known === `${nic} ${ifindex}`) continue;
    forgetNic(context, nic);
    for (const net of Object.values(state.nets)) {
      if (net.active !== nic || net.change) continue;
      net.unfinished = nic;
      net.retries = 0;
    }
  }
}

/** The kernel's answer goes to whoever asked. */
function changed(context: Context, input: Input & { kind: 'host-changed' }): void {
  const { world, state } = context;
  const { id, failed, undone } = input;
  const asker = answered(state, id);
  if (asker === undefined) return drop(state, 'host-changed-unknown');
  // The NICs of this change may have left the cluster file, and then no look follows by itself.
  if (state.newNets !== undefined) context.out.push({ kind: 'observe', nics: [...placesOf(world)] });
  const failure = failed ? `${failed.code} ${failed.text}`.trim() : null;
  switch (asker.for) {
    case 'net':
    case 'mac': {
      const own = world.self.nets.find(({ net }) => net === asker.net);
      const net = state.nets[asker.net];
      if (!own || !net) return;
      if (asker.for === 'net') return finish(context, own, net, failed, undone);
      return macMoved(context, own, net, failure);
    }
    case 'settings':
      return settingsSet(context, asker.records, failure);
    case 'macvlan':
      return macvlanChanged(context, asker.name, failure);
    case 'floating':
      return floatingChanged(context, input);
    case 'leftovers':
      // Told once: what bears no mark of ours stays.
      if (failure !== null) journal(context, { event: 'mended', cause: 'refused', evidence: { failure } });
      return asker.of === 'former-file' ? formerFileCleared(context) : undefined;
    case 'stop':
      return cleaned(context, asker, failure);
  }
}

/** A floating address on its macvlan is known under that one's MAC. */
function macOf(context: Context, nic: string, address: string): string | undefined {
  const floating = floatingOf(context.world.cluster, address);
  if (floating?.mac !== undefined && rightPlaceOf(context, floating) !== nic) return floating.mac;
  // One that a switch has just given it is not seen yet.
  const fresh = Object.values(context.state.nets).find((net) => net.active === nic && net.unseen.includes(nic));
  return fresh?.macSet ?? undefined;
}

/** Until the NICs were looked at after a change, its outcome is the newest truth there is. */
function isOurs(context: Context, nic: string, address: string): boolean | Ms {
  const { world, state } = context;
  if (floatingOf(world.cluster, address))
    return mayAnnounce(context, nic, address) && (context.mandate.leaseEnd ?? false);
  const net = Object.values(state.nets).find(
    (x) => x.active === nic && x.portfolio.addresses.some(({ local }) => local === address),
  );
  if (!net || (net.change?.kind === 'switch' && net.change.from === nic)) return false;
  return net.unseen.length > 0 || (world.host[nic]?.addresses.some(({ local }) => local === address) ?? false);
}
