/**
 * The takeover stage goes on under another cluster file. It does what a daemon does that is restarted with it, and keeps what that
 * would have to find out: it looks at all NICs, removes what only the file before had, and writes the gate when that is gone.
 * What stands in both files is not touched.
 */
import type { Action, Step } from '../action.js';
import type { Cluster, NodeNet } from '../config/cluster.js';
import { isSame } from '../equality.js';
import { goneFrom, keepOnly } from '../gone.js';
import { hasNic } from '../health/place.js';
import type { Ms } from '../input.js';
import { clear, clearAbout } from '../journal.js';
import { barredIn } from '../membership/cluster-file.js';
import type { Document } from '../membership/document.js';
import { packagesWithPrograms, programsOf } from '../package/programs.js';
import type { World } from '../world.js';
import { floatingOf, floatingTexts } from './floating-address.js';
import { hasGate, lets, mayPass } from './floating/gate-order.js';
import { startJobs } from './floating/job.js';
import { mayBeThere } from './floating/placing.js';
import { addressOnNic, routeOnNic } from './identity.js';
import { booked } from './ledger.js';
import { alarmOf } from './mac/mac-test.js';
import { nicsOf } from './own-nets.js';
import { placesOf } from './places.js';
import { beginLooking } from './program/looking.js';
import { programsIn } from './program/stack.js';
import { courseIn } from './program/state.js';
import { floatingRecord, ledgerWithChanges } from './run-record.js';
import type { TakeoverState } from './state.js';
import { withFile } from './switch/learning.js';
import { startNet, type NetState } from './switch/state.js';

interface Turn {
  world: World;
  state: TakeoverState;
  now: Ms;
  out: Action[];
}

/** `world` has the next file. */
export function followFile(turn: Turn, before: Cluster): void {
  const { world, state, out } = turn;
  const self = before.nodes.find(({ name }) => name === world.self.name)!;
  const places = placesOf(world);
  state.former = floatingRecord({ cluster: before, self }, state.former);
  // What a switch under way adds is in the ledger from now on: its NICs may have left the file when it ends.
  state.ledger = ledgerWithChanges({ self }, state);
  followNets(turn, self.nets);
  followJobs(turn, before);
  followFloating(turn, before);
  for (const byNic of [state.seenAt, state.locks, state.unfit]) keepOnly<unknown>(byNic, (nic) => places.includes(nic));
  // Nobody looks at the others any more.
  for (const byNic of [world.host, world.moving]) keepOnly<unknown>(byNic, (nic) => places.includes(nic));
  // A NIC may have another role now.
  state.settingsDone = [];
  const goneMacvlans = placesOf({ cluster: before, self }).filter((place) => !places.includes(place));
  clearAbout(turn, new Set([...goneFrom(before, world.cluster, self.name), ...goneMacvlans]));
  state.ready = false;
  out.push({ kind: 'observe', nics: [...places] });
}

/** A net with another primary begins anew, and is found where its addresses lie, unless nobody will look there. */
function followNets(turn: Turn, former: readonly NodeNet[]): void {
  const { world, state, now } = turn;
  const nets: Record<string, NetState> = {};
  const newNets = state.newNets ?? [];
  for (const own of world.self.nets) {
    const known = state.nets[own.net];
    const was = former.find(({ net }) => net === own.net);
    if (known !== undefined && was?.primary === own.primary) nets[own.net] = keptNet(known, own);
    else if (known !== undefined && was !== undefined && isStranded(world, known))
      nets[own.net] = keptNet(rehomed(turn, known, was.primary, own.primary), own);
    else {
      nets[own.net] = startNet(own.net, own.primary, now);
      newNets.push(own.net);
    }
  }
  state.nets = nets;
  // A daemon that has not had its first look yet goes by what the run before it left.
  if (state.ready) state.run = null;
  if (state.ready || state.newNets !== undefined) state.newNets = newNets;
}

/** The NICs that have the net's addresses, or are getting them. */
function nicsInUse({ active, change, unfinished }: NetState): string[] {
  return [active, change?.from, change?.to, unfinished].filter((nic) => nic != null);
}

/** Do its addresses lie on a NIC that leaves the file? `plan` refuses that, but the node may be away, or a switch may come in between. */
function isStranded(world: World, net: NetState): boolean {
  return nicsInUse(net).some((nic) => nic in world.host && !hasNic(world.self, nic));
}

/** With its portfolio in terms of the next primary. What lies on a former one that leaves the file is booked, and so will be removed. */
function rehomed({ world, state }: Turn, net: NetState, from: string, to: string): NetState {
  const { addresses, routes } = net.portfolio;
  if (!hasNic(world.self, from)) {
    const steps = [
      ...addresses.map((address): Step => ({ do: 'add-address', nic: from, address })),
      ...routes.filter(({ nic }) => nic === from).map((route): Step => ({ do: 'append-route', route })),
    ];
    state.ledger = booked(state.ledger, steps, []);
  }
  net.portfolio = {
    ...net.portfolio,
    addresses: addresses.map((address) => addressOnNic(address, from, to)),
    routes: routes.map((route) => routeOnNic(route, from, to)),
  };
  return net;
}

function keptNet(net: NetState, own: NodeNet): NetState {
  const nics = nicsOf(own);
  // Stranded addresses are put on the primary anew.
  if (nicsInUse(net).some((nic) => !nics.includes(nic)))
    Object.assign(net, { active: own.primary, unfinished: own.primary, change: null, following: null, retries: 0 });
  net.unseen = net.unseen.filter((nic) => nics.includes(nic));
  net.portfolio = withFile(net.portfolio, own);
  net.dirty = true;
  return net;
}

/** Programs of a package that is gone are halted as those that an earlier run has left. */
function followJobs(turn: Turn, before: Cluster): void {
  const { world, state, now } = turn;
  const names = world.cluster.packages.map(({ name }) => name);
  keepOnly(world.jobs, (name) => names.includes(name));
  startJobs(world, now);
  for (const { name } of packagesWithPrograms(world.cluster)) courseIn(state.programs, name);
  const changed = world.cluster.packages.filter((one) => !isSame(programsOf(one), programsIn(before, one.name)));
  const isChanged = (name: string): boolean => !names.includes(name) || changed.some((one) => one.name === name);
  for (const [name, course] of Object.entries(state.programs)) if (isChanged(name)) course.unseen = [];
  beginLooking(turn, isChanged);
}

function followFloating(turn: Turn, before: Cluster): void {
  const { world, state } = turn;
  const { floating, announcer } = state;
  const places = placesOf(world);
  const isFloating = (address: string): boolean => floatingOf(world.cluster, address) !== undefined;
  const isOwned = (address: string): boolean =>
    isFloating(address) && floatingOf(world.cluster, address)!.package === floatingOf(before, address)?.package;
  const staysAt = (key: string): boolean => {
    const [nic = '', address = ''] = key.split(/[ /]/);
    return places.includes(nic) && isFloating(address);
  };
  for (const byPlace of [floating.until, floating.ordered, floating.refusals]) keepOnly<unknown>(byPlace, staysAt);
  for (const byAddress of [floating.tampering, floating.rivals]) keepOnly<unknown>(byAddress, isFloating);
  floating.verification.unconfirmed = { ...floating.verification.unconfirmed };
  keepOnly(floating.verification.unconfirmed, isOwned);
  for (const byNet of [floating.refresh, floating.seeking ?? {}]) keepOnly(byNet, (net) => net in state.nets);
  keepOnly(floating.macvlans, (name) => places.includes(name));
  const follows = (net: string): boolean =>
    world.cluster.nets.some(({ name, mac }) => name === net && mac === 'follow');
  for (const [name, test] of Object.entries(floating.macTests.own)) {
    if (test.of === 'follow' ? places.includes(test.nic) && follows(test.net) : places.includes(name)) continue;
    delete floating.macTests.own[name];
    clear(turn, alarmOf(test), { evidence: { about: alarmOf(test) } });
  }
  for (const key of ['adopting', 'shared'] as const) floating[key] = floating[key].filter((name) => name in world.jobs);
  announcer.bursts = { ...announcer.bursts };
  keepOnly(announcer.bursts, (_, { nic, net }) => places.includes(nic) && net in state.nets);
  const untold = floating.newcomers ?? [];
  floating.newcomers = floatingTexts(world.cluster).filter((address) => !isOwned(address) || untold.includes(address));
  // As after a restart the gate is not written until what has left the file is off the NICs: that write makes it forget them.
  floating.gate = { ...floating.gate, known: null, pending: [], doubtful: [...new Set(lets(floating.gate).flat())] };
  floating.facts = [];
  floating.lastMandate = null;
}

/** F5: does nothing answer here any more that only a former file gave this node? */
export function isClearOfFormerFile(world: World, state: TakeoverState, document: Document | null): boolean {
  const { gate } = state.floating;
  if (!state.ready || state.former.places.length > 0 || (hasGate(world.cluster) && gate.known === null)) return false;
  const barred = barredIn(world, document);
  const addresses = barred.flatMap((address) => floatingOf(world.cluster, address) ?? []);
  return !mayBeThere({ world, state }, addresses) && !barred.some((address) => mayPass(gate, address));
}
