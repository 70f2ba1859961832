/** Translates the relayed moves into the rules that the gate needs for them. */

import type { GateRelay } from '../../io/relay.js';
import type { TakeoverContext } from '../context.js';
import { floatingAddressesOfPackage, routableAddressesOfPackage } from '../floating/floating-address.js';
import { isJobServing, jobNeedsAddresses } from '../floating/job.js';
import { areAddressesInPlace } from '../floating/placing.js';
import { activeNicForNet, otherObservedNics } from '../host/own-nets.js';
import { areProgramsUp } from '../program/start-order.js';
import { isReturningSegments } from './reversal.js';
import { relayId, type IncomingRelay, type OutgoingRelay } from './state.js';
import { rulesIn } from './written-rules.js';

type Rule = Pick<GateRelay, 'step' | 'drains' | 'returns'>;

export function netsOfPackage({ env }: TakeoverContext, name: string): string[] {
  return [...new Set(routableAddressesOfPackage(env.cluster, name).map(({ net }) => net))];
}

/** Returns this node's active interface on the network with its MAC address, or null if there is none. */
export function activeInterface(context: TakeoverContext, net: string): { nic: string; mac: string } | null {
  const nic = activeNicForNet(context, net);
  return nic === null ? null : { nic, mac: context.env.host[nic]!.mac };
}

function idleInterfaces({ env }: TakeoverContext, net: string, active: string): { nic: string; mac: string }[] {
  const own = env.self.nets.find((one) => one.net === net)!;
  return otherObservedNics(env, own, active).map(({ nic, mac }) => ({ nic, mac }));
}

function sourceRule(context: TakeoverContext, name: string, { step, drainMs }: OutgoingRelay): Rule | null {
  if (step === 'offered') return null;
  if (step === 'tracking' || step === 'listing') {
    return { step: 'tracking', drains: true, ...(isReturningSegments(context, name) && { returns: true }) };
  }
  return { step: 'forwarding', drains: drainMs !== undefined && step !== 'forwarding' };
}

function destinationRule(context: TakeoverContext, name: string, { peerStep, drainMs }: IncomingRelay): Rule | null {
  const { env } = context;
  const drains = drainMs !== undefined;
  const job = env.jobs[name]!;
  // The addresses of a stopping package answer until its programs have stopped, and the source node may still drain.
  if (peerStep === 'switched' && drains && jobNeedsAddresses(job)) return { step: 'returning', drains };
  if (!isJobServing(job) || peerStep !== 'offered' || !areProgramsUp(context, name)) return null;
  const isReady = areAddressesInPlace(context, floatingAddressesOfPackage(env.cluster, name));
  return isReady ? { step: 'armed', drains } : null;
}

/** Returns the relay rules that the gate should have now. */
export function desiredGateRelays(context: TakeoverContext): GateRelay[] {
  const { env, state } = context;
  const wanted: GateRelay[] = [];
  const add = (name: string, relay: OutgoingRelay | IncomingRelay, rule: Rule | null): void => {
    if (rule === null || relay.isRefused) return;
    const all = routableAddressesOfPackage(env.cluster, name);
    // Rule M8: on the active interface, the tracking rules of a move back also return the segments.
    const outgoing = state.relays?.outgoing[name];
    const isTracking = outgoing !== undefined && sourceRule(context, name, outgoing)?.returns === true;
    for (const net of netsOfPackage(context, name)) {
      const own = activeInterface(context, net);
      const peerMac = relay.peerMacs[net];
      if (own === null || peerMac === undefined || peerMac === own.mac) continue;
      const addresses = all.filter((one) => one.net === net).map(({ prefix }) => prefix.address);
      // After an interface failover, segments can reach a standby before the gate is written again, and would be reset.
      const interfaces = rule.step === 'returning' ? [own, ...idleInterfaces(context, net, own.nic)] : [own];
      for (const device of interfaces.slice(isTracking && rule.step === 'returning' ? 1 : 0)) {
        wanted.push({ id: relayId(name, relay), ...rule, addresses, ...device, peerMac });
      }
    }
  };
  for (const [name, relay] of Object.entries(state.relays?.outgoing ?? {})) {
    add(name, relay, sourceRule(context, name, relay));
  }
  for (const [name, relay] of Object.entries(state.relays?.incoming ?? {})) {
    add(name, relay, destinationRule(context, name, relay));
  }
  return wanted;
}

/** Returns whether the kernel has confirmed this step of the move on all of the package's networks. */
export function isStepInEffect(
  context: TakeoverContext,
  name: string,
  relay: OutgoingRelay | IncomingRelay,
  step: GateRelay['step'],
): boolean {
  const id = relayId(name, relay);
  const rules = rulesIn(context.state.floating.gate.known, name).filter((rule) => rule.id === id && rule.step === step);
  return rules.length === netsOfPackage(context, name).length;
}
