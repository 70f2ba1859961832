/**
 * A test bench for virtual IPs, with a model kernel, a model gate, and a serving permission that the test sets.
 * The netlink worker and the gate each process their queue in order, when the test allows it. Like the kernel's gate,
 * the model gate closes by itself when its lease ends.
 */

import type { Cluster, Package } from '../../../../src/base/cluster.js';
import { formatIp } from '../../../../src/base/ip.js';
import type { Ms } from '../../../../src/base/time.js';
import type { Action, RunDirectoryRecord, KernelNetworkChange } from '../../../../src/core/action.js';
import type { LocalPackageState, NodeEnvironment } from '../../../../src/core/environment.js';
import type { NicHealthVerdict } from '../../../../src/core/health/interfaces/nic-state.js';
import type { GateOutcome, Input } from '../../../../src/core/input.js';
import type { ClusterState, StateVersion } from '../../../../src/core/membership/replication/cluster-state.js';
import type { HealthReason, JournalEntry, NicHealth } from '../../../../src/core/status.js';
import type { PermissionToServePackages } from '../../../../src/core/takeover/context.js';
import { findFloatingAddress } from '../../../../src/core/takeover/floating/floating-address.js';
import { nextFloatingAddressWorkAt } from '../../../../src/core/takeover/floating/floating.js';
import { initializePackageJobs } from '../../../../src/core/takeover/floating/job.js';
import { initialTakeoverState, type TakeoverState } from '../../../../src/core/takeover/state.js';
import { nextTakeoverStepAt, runTakeoverStep } from '../../../../src/core/takeover/step.js';
import type { HeartbeatPart } from '../../../../src/core/wire/part.js';
import { PACKAGE_DEFAULTS } from '../../../bare-cluster.js';
import {
  applyUnlessRefused,
  makeBenchCluster,
  recordHostObservation,
  makeTypicalKernel,
  makeBenchWorld,
} from '../bench.js';
import type { ModelKernel } from '../model-kernel.js';

export const FLOATING_V4 = '10.77.0.100';
export const FLOATING_V6 = 'fd77::100';
export const LEASE_MS: Ms = 900;

export function packageWithAddresses(name: string, ...addresses: string[]): Package {
  return {
    name,
    nodes: ['alpha', 'beta'],
    ...PACKAGE_DEFAULTS,
    resources: addresses.map((text) => {
      const [address = '', length] = text.split('/');
      const family = address.includes(':') ? 6 : 4;
      const prefixLength = length === undefined ? (family === 6 ? 128 : 32) : Number(length);
      return { kind: 'address', address: { family, address, prefixLength }, net: 'public', source: false };
    }),
  };
}

export interface FloatingBenchOptions {
  packages?: Package[];
  /** The node's own addresses. */
  addresses?: string[];
  fence?: Cluster['fence'];
  routed?: true;
  announceRate?: number;
  announceEveryMs?: Ms;
}

export interface GateOrder {
  id: number;
  held: string[];
  leaseEnd: Ms | null;
  ungated?: string[];
}

export class FloatingBench {
  now: Ms = 10_000;
  state: TakeoverState;
  readonly env: NodeEnvironment;
  readonly servingPermission: { -readonly [K in keyof PermissionToServePackages]: PermissionToServePackages[K] } = {
    may: {},
    leaseEnd: null,
    clusterState: null,
    mayGo: false,
    passesRequiredChecks: () => true,
    isCommitted: () => true,
  };
  readonly verdicts: Record<string, NicHealthVerdict> = {};
  readonly journal: JournalEntry[] = [];
  /** The announcements of virtual IPs that were sent. */
  readonly frames: { nic: string; at: Ms; address: string; until: Ms | undefined }[] = [];
  /** The ARP probes and neighbor solicitations that were sent. */
  readonly probes: { nic: string; at: Ms; address: string }[] = [];
  readonly sentToPeers: { node: string; part: HeartbeatPart }[] = [];
  peers: string[] = [];
  /** When the peer last reported that it has not started the packages, or null if it has not. */
  haltedReportAt: Ms | null = null;
  /** The packages that another node may also be serving. */
  alsoServed: string[] = [];
  /** Every host change and gate write that was requested, in order. */
  readonly orders: string[] = [];
  readonly pendingChanges: Extract<Action, { kind: 'change-host' }>[] = [];
  readonly gateOrders: GateOrder[] = [];
  netlinkWorkerIdle = true;
  gateIdle = true;
  /** The addresses that the model gate currently allows, and until when. */
  gate: { held: string[]; leaseEnd: Ms | null } = { held: [], leaseEnd: null };
  gateAnswer: (order: GateOrder) => GateOutcome = () => ({ ok: true });
  refuses: (step: KernelNetworkChange) => boolean = () => false;
  exited: number | null = null;
  /** The contents of the run directory. */
  run: (Input & { kind: 'started' })['run'] = null;
  /** Called after every input, to check invariants. */
  check: () => void = () => undefined;

  constructor(
    options: FloatingBenchOptions = {},
    readonly kernel: ModelKernel = makeTypicalKernel(),
  ) {
    const file = makeBenchCluster(options.addresses ? { addresses: options.addresses } : {});
    file.packages = options.packages ?? [packageWithAddresses('web', FLOATING_V4, FLOATING_V6)];
    if (options.routed) file.nets[0]!.routed = true;
    if (options.fence) file.fence = options.fence;
    if (options.announceRate !== undefined) file.nets[0]!.announceRate = options.announceRate;
    if (options.announceEveryMs !== undefined) file.nets[0]!.announceEveryMs = options.announceEveryMs;
    file.nodes.push({ name: 'beta', nets: [{ net: 'public', primary: 'eth0', standby: ['eth1'], addresses: [] }] });
    this.env = makeBenchWorld(file);
    for (const nic of ['eth0', 'eth1']) this.health(nic, 'up');
    this.state = initialTakeoverState(this.env, this.now);
  }

  health(nic: string, health: NicHealth, reason?: HealthReason): void {
    const rank = { up: 0, suspect: 3, down: 4 }[health];
    this.verdicts[nic] = { health, since: this.now, rank, ...(reason && { reason }) };
  }

  /** Starts a new run of the daemon. The gate and the kernel keep their state. */
  start(inherited?: string[]): this {
    for (const name of Object.keys(this.env.jobs)) delete this.env.jobs[name];
    for (const nic of Object.keys(this.env.host)) delete (this.env.host as Record<string, unknown>)[nic];
    this.pendingChanges.length = 0;
    this.gateOrders.length = 0;
    this.exited = null;
    Object.assign(this.servingPermission, { may: {}, leaseEnd: null, mayGo: false });
    initializePackageJobs(this.env, this.now);
    this.state = initialTakeoverState(this.env, this.now);
    const { run } = this;
    this.handleInput({
      kind: 'started',
      run,
      durable: null,
      damaged: false,
      hostUpMs: 0,
      ...(inherited && { inherited }),
    });
    this.observe();
    this.work();
    return this;
  }

  /** Places these packages on this node with the given epochs, and grants a lease that allows serving them. */
  grant(epoch: Record<string, number>, leaseMs: Ms = LEASE_MS): void {
    this.place(epoch);
    this.servingPermission.may = Object.fromEntries(
      Object.entries(epoch).map(([name, revision]) => [name, versionInFirstTerm(revision)]),
    );
    this.servingPermission.leaseEnd = this.now + leaseMs;
    this.wake();
  }

  /** Changes only the cluster state. The listed packages are placed on this node, and the others on `elsewhere`. */
  place(epoch: Record<string, number>, elsewhere: string | null = 'beta', state: 'run' | 'halt' = 'run'): void {
    const names = this.env.cluster.packages.map(({ name }) => name);
    const newest = (this.servingPermission.clusterState?.version.revision ?? 0) + 1;
    const clusterState: ClusterState = {
      version: { term: 1, revision: newest },
      voters: { next: [] },
      placements: Object.fromEntries(
        names.map((name) => {
          const here = epoch[name];
          return [
            name,
            { node: here === undefined ? elsewhere : 'alpha', epoch: versionInFirstTerm(here ?? 1), state },
          ];
        }),
      ),
      orders: { clusterHalted: false, haltedNodes: [], removedNodes: [], packages: {} },
      digest: '00',
    };
    this.servingPermission.clusterState = clusterState;
  }

  /** Extends the lease and changes nothing else. */
  renew(leaseMs: Ms = LEASE_MS): void {
    this.servingPermission.leaseEnd = this.now + leaseMs;
    this.wake();
  }

  /** Ends the lease, as the membership stage would report it. */
  loseLease(): void {
    this.servingPermission.may = {};
    this.servingPermission.leaseEnd = null;
    this.wake();
  }

  /** Installs a cluster state that stops all packages on this node. */
  halt(): void {
    this.place({}, 'alpha', 'halt');
    this.servingPermission.may = {};
    this.wake();
  }

  wake(): void {
    this.handleInput({ kind: 'woke' });
  }

  /** Advances the clock. If there is a lease and `renewing` is set, the lease is extended at each heartbeat. */
  pass(ms: Ms, renewing = true): void {
    const until = this.now + ms;
    for (let i = 0; i < 100_000 && this.exited === null; i++) {
      const beat =
        renewing && this.servingPermission.leaseEnd !== null ? Math.floor(this.now / 200) * 200 + 200 : Infinity;
      const at = Math.min(nextTakeoverStepAt(this.env, this.state), beat);
      if (at > until) break;
      if (at < this.now) throw new Error(`deadline ${at} is behind ${this.now}`);
      this.now = at;
      if (at === beat) this.renew();
      else this.expire();
      if (nextFloatingAddressWorkAt(this.env, this.state) < this.now) throw new Error('the deadline does not move');
    }
    this.now = until;
    this.expire();
  }

  private expire(): void {
    if (this.servingPermission.leaseEnd !== null && this.servingPermission.leaseEnd <= this.now) this.loseLease();
    else this.wake();
  }

  observe(): void {
    this.handleInput(this.kernel.observeHost(['eth0', 'eth1']));
  }

  handleInput(input: Input): void {
    const actions: Action[] = [];
    recordHostObservation(this.env, input);
    const { env, state, now, servingPermission } = this;
    const verdict = (nic: string): NicHealthVerdict => this.verdicts[nic]!;
    const peers = {
      isCutOff: () => false,
      askable: () => this.peers,
      tell: (node: string, part: HeartbeatPart) => void this.sentToPeers.push({ node, part }),
      nodeOf: (mac: string) => (mac.endsWith(':bb') ? 'beta' : null),
      heardAt: () => this.haltedReportAt ?? 0,
      reportsHalted: () => this.haltedReportAt !== null,
      mayShareAny: () => env.cluster.quorum === 'none',
      mayServeUnleased: () => false,
      mayShare: ({ name }: Package) => this.alsoServed.includes(name),
    };
    runTakeoverStep({ env, state, now, verdict, servingPermission, peers, out: actions }, input);
    this.state = JSON.parse(JSON.stringify(this.state)) as TakeoverState;
    for (const action of actions) this.perform(action);
    this.check();
    this.work();
  }

  /** Lets the netlink worker and the gate process their queues, unless they are paused. */
  work(): void {
    for (let i = 0; i < 1000; i++) {
      if (this.netlinkWorkerIdle && this.pendingChanges.length > 0) this.change();
      else if (this.gateIdle && this.gateOrders.length > 0) this.writeGate();
      else return;
    }
    throw new Error('the netlink worker is never done');
  }

  private perform(action: Action): void {
    switch (action.kind) {
      case 'change-host':
        this.orders.push(...action.steps.map((step) => `${step.do} ${'nic' in step ? step.nic : ''} ${subject(step)}`));
        this.pendingChanges.push(action);
        this.#keep(action.record);
        return;
      case 'persist':
        this.#keep(action.record);
        return;
      case 'write-gate':
        this.orders.push(`gate ${action.leaseEnd === null ? 'closed' : action.held.join(' ')}`);
        this.gateOrders.push(action);
        return;
      case 'observe':
        this.observe();
        return;
      case 'journal':
        this.journal.push(action.entry);
        return;
      case 'send-frame':
        this.sent(action.nic, action.bytes, action.until);
        return;
      case 'exit':
        this.exited = action.code;
        return;
      default:
        return;
    }
  }

  #keep(record: RunDirectoryRecord | undefined): void {
    if (record) this.run = { switch: record.switch, ledger: record.ledger };
  }

  private sent(nic: string, bytes: Uint8Array, until?: Ms): void {
    const isArp = bytes[13] === 0x06;
    const address = formatIp(isArp ? bytes.subarray(38, 42) : bytes.subarray(62, 78));
    if (!findFloatingAddress(this.env.cluster, address)) return;
    const asks = isArp ? bytes.subarray(28, 32).every((octet) => octet === 0) : bytes[54] === 135;
    if (asks) this.probes.push({ nic, at: this.now, address });
    else this.frames.push({ nic, at: this.now, address, until });
  }

  /** Applies the oldest queued host change. */
  change(): void {
    this.handleInput(this.kernel.change(this.pendingChanges.shift()!, (step) => applyUnlessRefused(this, step)));
    this.observe();
  }

  /** Applies the newest queued gate write and discards the older ones. */
  writeGate(): void {
    const order = this.gateOrders.splice(0).at(-1)!;
    const outcome = this.gateAnswer(order);
    if (outcome.ok) this.gate = { held: order.held, leaseEnd: order.leaseEnd };
    this.handleInput({ kind: 'gate-written', id: order.id, outcome, tookMs: 1 });
  }

  job(name = 'web'): LocalPackageState {
    return this.env.jobs[name]!;
  }

  addresses(nic = 'eth0'): string[] {
    return this.kernel.nics[nic]!.addresses.map((x) => x.local)
      .filter((x) => findFloatingAddress(this.env.cluster, x) !== undefined)
      .sort();
  }

  /** Returns whether a client would get an answer from this node: the address is configured and the gate allows it. */
  answersClients(address: string): boolean {
    const there = Object.values(this.kernel.nics).some((nic) => nic.addresses.some((x) => x.local === address));
    const { held, leaseEnd } = this.gate;
    return there && held.includes(address) && leaseEnd !== null && leaseEnd > this.now;
  }

  events(...names: string[]): string[] {
    return this.journal.filter((x) => names.includes(x.event)).map((x) => `${x.event} ${x.cause}`);
  }
}

export function versionInFirstTerm(revision: number): StateVersion {
  return { term: 1, revision };
}

function subject(step: KernelNetworkChange): string {
  return 'address' in step ? step.address.local : '';
}
