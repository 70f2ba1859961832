import type { Fault } from '../../../drivers/scenario/fault.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Package } from '../../base/cluster.js';
import { pingTargetsOf } from '../../base/configured/routed.js';
import type { Ms } from '../../base/time.js';
import type { Node } from '../../core/node.js';
import { needsNoReply } from '../../core/reachability/port-state.js';
import { usesGate } from '../../core/takeover/floating/gate-request.js';
import { serviceStates } from '../../render/alarm/service-state.js';
import { maxPromptCheckDetectionMs } from './bounds.js';
import { actualServiceState } from './checked-service.js';
import { addressesOf, type ClientExperience } from './client-experience.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';

const WITHIN_MS: Ms = 10_000;
/** Without an observer, the failing clients may all be banned, which baton assumes for 10 s after the port's last answer. */
const UNOBSERVED_WITHIN_MS: Ms = 12_000;
/** After this time of undisturbed service, every probe of a package has succeeded and all nodes know that. */
const VERIFIED_AFTER_MS: Ms = 3000;
/** The faults that send a virtual IP's packets astray, while the node's own address still works. */
const PATH_FAULTS: readonly Fault['fault'][] = [
  'bgp-off',
  'stale-route',
  'swap-provider-ids',
  'static-neighbor',
  'ignore-announcements',
];
/** The other faults that leave the active node's control pings working. */
const NODE_FAULTS: readonly Fault['fault'][] = ['drift', 'power-off', 'kill', 'stop', 'freeze', 'block-checks'];
/** The faults that close a port, while the pings and the health checks pass. */
const PORT_FAULTS: readonly Fault['fault'][] = ['block-port', 'unbind-service'];

interface OutageCause {
  text: string;
  /** Whether no node answers for one of the package's addresses. */
  isUnanswered?: true;
  /** The time limit, if it differs from the usual one. */
  withinMs?: Ms;
}

/**
 * Rule L12: once clients have been cut off from a package for 10 s by a fault that a node can observe, no node calls the
 * package served. What can be observed follows from the configuration and the simulation, not from the daemons' probes.
 */
export class OutageNoticedInvariant implements Invariant {
  readonly name = 'L12';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  readonly #clients: ClientExperience;
  readonly #outages = new Map<string, OutageCause & { since: Ms; isNoticed?: true }>();
  /** Maps each package to the daemons that were running when its probes could last succeed. */
  readonly #witnesses = new Map<string, Node[]>();
  #faultFreeSince: Ms = 0;

  constructor(facts: ClusterFacts, lab: SimulatorLab, clients: ClientExperience) {
    this.#facts = facts;
    this.#lab = lab;
    this.#clients = clients;
    clients.onSample(() => this.#check());
  }

  /**
   * A node's firewall can be observed only once that node is active, so a start there restarts the limit. It does not
   * excuse forgetting an outage that was already noticed.
   */
  journalled({ event, node, package: name = '', to, at }: NodeEvent): void {
    const outage = this.#outages.get(name);
    // A start on a nearly expired lease can serve the clients for less than the time between two samples.
    if (outage?.isUnanswered && event === 'package' && to === 'running') {
      const pkg = this.#clients.packages.find((it) => it.name === name);
      if (pkg && this.#causeSeenLocally(pkg) === null) this.#outages.delete(name);
    }
    if (outage === undefined || outage.isNoticed) return;
    if (event === 'reachability' && to === 'unreachable') outage.isNoticed = true;
    const isBlocked = this.#lab.activeFaults.some(
      (it) => (it.fault === 'block-service' || PORT_FAULTS.includes(it.fault)) && 'node' in it && it.node === node,
    );
    if (event === 'package' && to === 'running' && isBlocked) outage.since = at;
  }

  #check(): void {
    const now = this.#facts.now();
    const faults = this.#lab.activeFaults.filter(({ fault }) => fault !== 'drift');
    if (faults.length > 0) this.#faultFreeSince = now;
    const { nodeTimeoutMs } = this.#facts.cluster.timing;
    const overdue = new Map<string, string>();
    for (const pkg of this.#clients.packages) {
      const from = now - VERIFIED_AFTER_MS;
      if (this.#faultFreeSince < from && this.#clients.wasServedThroughout(pkg, from, now)) {
        this.#witnesses.set(pkg.name, this.#awakeSince(from));
      }
      const seen = this.#causeSeenByProbes(pkg, faults);
      const cause =
        seen === null ? (this.#causeSeenByClients(pkg, faults) ?? this.#causeSeenLocally(pkg)) : { text: seen };
      const known = this.#outages.get(pkg.name);
      if (cause === null) {
        this.#outages.delete(pkg.name);
      } else if (known?.text !== cause.text) {
        this.#outages.set(pkg.name, { ...cause, since: now });
      } else if (
        now - known.since >=
        Math.max(cause.withinMs ?? WITHIN_MS, maxPromptCheckDetectionMs(pkg.checks) + nodeTimeoutMs)
      ) {
        overdue.set(pkg.name, `clients have been cut off for ${(now - known.since).toFixed(0)} ms: ${cause.text}`);
      }
    }
    if (overdue.size === 0) return;
    // A daemon that has just started or resumed has yet to hear from its peers.
    for (const { options } of this.#awakeSince(now - 2 * nodeTimeoutMs)) {
      for (const { name, state } of serviceStates(this.#lab.network.daemons.get(options.node)!.status()!)) {
        if (state !== 'up' || !overdue.has(name)) continue;
        this.#facts.violated('L12', `${options.node} calls package ${name} served, although ${overdue.get(name)}`);
        this.#outages.delete(name);
      }
    }
  }

  #awakeSince(at: Ms): Node[] {
    return [...this.#lab.network.daemons].flatMap(([name, { node, awake }]) =>
      node && awake && this.#facts.host(name).awakeSince <= at ? node : [],
    );
  }

  #causeSeenLocally(pkg: Package): OutageCause | null {
    for (const address of addressesOf(pkg).filter((it) => this.#facts.floating.includes(it))) {
      const [node, second] = this.#facts.answering(address);
      if (node === undefined) return { text: `no node answers for ${address}`, isUnanswered: true };
      if (second !== undefined) continue;
      const nics = [...this.#lab.network.hosts.get(node)!.nics.values()];
      if (!nics.some((nic) => nic.carrier && nic.has(address))) return { text: `${address} has no link on ${node}` };
      if (!actualServiceState(this.#lab, node, pkg, 'serving').isOn) return { text: `its service is dead on ${node}` };
    }
    return null;
  }

  #causeSeenByProbes(pkg: Package, faults: readonly Fault[]): string | null {
    const causes = faults.filter(({ fault }) => !NODE_FAULTS.includes(fault));
    if (causes.length === 0 || !causes.every(({ fault }) => fault === 'block-service' || PATH_FAULTS.includes(fault))) {
      return null;
    }
    const now = this.#facts.now();
    if (!this.#hasWitness(pkg)) return null;
    const isChecked = causes.length === faults.length && hasOutsideCheck(pkg);
    for (const address of addressesOf(pkg)) {
      const isObservable = (fault: Fault): boolean =>
        fault.fault === 'block-service' ? isChecked : this.#isSeenByPings(pkg, address, fault);
      if (causes.every(isObservable) && this.#clients.clientGaps(address).some(({ toMs }) => toMs === now)) {
        return `${address} is unreachable (${faults.map(({ fault }) => fault).join(', ')})`;
      }
    }
    return null;
  }

  /** Returns the port that has answered clients before, and on which all of them fail. Only the gate counts them. */
  #causeSeenByClients(pkg: Package, faults: readonly Fault[]): OutageCause | null {
    const causes = faults.filter(({ fault }) => !NODE_FAULTS.includes(fault));
    if (causes.length === 0 || !causes.every(({ fault }) => PORT_FAULTS.includes(fault))) return null;
    if (!usesGate(this.#facts.cluster) || !this.#hasWitness(pkg)) return null;
    for (const address of addressesOf(pkg).filter((it) => this.#facts.floating.includes(it))) {
      const [active] = this.#facts.answering(address);
      if (!causes.some((fault) => 'node' in fault && fault.node === active)) continue;
      const tried = this.#clients.triedPorts(address);
      for (const { protocol, port, wasAnswered } of tried) {
        const others = tried.filter((it) => it.protocol === protocol && it.port === port);
        if (!wasAnswered || !others.every(({ isFailing }) => isFailing)) continue;
        // The configuration says that the silence of this port is no fault.
        const isExcused =
          causes.every(({ fault }) => fault === 'block-port') && needsNoReply(pkg, { address, protocol, port });
        if (isExcused) continue;
        const hasObserver = protocol === 'tcp' && pkg.nodes.length > 1 && causes.length === faults.length;
        const withinMs = hasObserver ? WITHIN_MS : UNOBSERVED_WITHIN_MS;
        return { text: `port ${port}/${protocol} of ${address} answers nobody`, withinMs };
      }
    }
    return null;
  }

  /** No daemon stores that a probe has succeeded or that a port has answered, so one that saw it must still run. */
  #hasWitness(pkg: Package): boolean {
    return this.#awakeSince(this.#facts.now()).some((node) => this.#witnesses.get(pkg.name)?.includes(node));
  }

  /** Returns whether every node has a ping target whose replies to the address would meet the fault. */
  #isSeenByPings(pkg: Package, address: string, fault: Fault): boolean {
    const { clients, router } = this.#lab.network;
    const faulty = (('host' in fault && clients.get(fault.host)) || router)?.host;
    const ip = pkg.resources.filter((it) => it.kind === 'address').find((it) => it.address.address === address);
    if (ip === undefined || pkg.reachability?.ping === false) return false;
    return pkg.nodes.every((node) =>
      pingTargetsOf(this.#facts.cluster, node, ip.net).some(
        (target) => target.family === ip.address.family && faulty?.owns(target.address),
      ),
    );
  }
}

/** Returns whether another node repeats an HTTP check of the package at the default pace. */
function hasOutsideCheck({ nodes, checks = [], reachability }: Package): boolean {
  if (reachability?.checks !== undefined) return false;
  const check = checks.find(({ target, weight }) => target.kind === 'http' && weight === undefined);
  return nodes.length > 1 && check !== undefined && check.everyMs <= 4000 && check.timeoutMs <= 1000 && check.fall <= 3;
}
