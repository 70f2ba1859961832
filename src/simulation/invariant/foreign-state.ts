import type { Cluster, ClusterNode } from '../../base/cluster.js';
import type { Action, KernelNetworkChange } from '../../core/action.js';
import type { Address, Input } from '../../core/input.js';
import type { Node } from '../../core/node.js';
import { floatingAddressStrings } from '../../core/takeover/floating/floating-address.js';
import { requiredMacvlans } from '../../core/takeover/floating/floating-interfaces.js';
import { BATON_ADDRESS_PROTOCOL } from '../../core/takeover/nic-config/identity.js';
import { maxKernelChangeMs } from './bounds.js';
import type { ClusterFacts, Invariant, InvariantName } from './invariant.js';
import { ConditionTimeLimitTracker } from './overdue.js';

/** The per-NIC sysctls that baton sets. */
const SETTINGS = [
  ...['ipv4/conf/*/arp_ignore', 'ipv4/conf/*/arp_announce', 'ipv4/conf/*/rp_filter'],
  'ipv4/conf/*/promote_secondaries',
  ...['ipv6/conf/*/keep_addr_on_down', 'ipv6/conf/*/accept_ra', 'ipv6/conf/*/autoconf'],
];

/** The parts of a host that baton manages, according to its daemon's current and earlier configuration files. */
class ManagedScope {
  readonly nics: ReadonlySet<string>;
  readonly macvlans: ReadonlySet<string>;
  readonly followers: ReadonlySet<string>;
  readonly floating: ReadonlySet<string>;
  readonly ours: ReadonlySet<string>;
  readonly self: ClusterNode;
  /** The NICs and macvlans on which baton may have left something under an earlier configuration. */
  readonly #left: ReadonlySet<string>;
  /** The node's own addresses in this and all earlier configurations. */
  readonly everStationary: ReadonlySet<string>;

  constructor(cluster: Cluster, node: string, before: ManagedScope | undefined) {
    this.self = cluster.nodes.find(({ name }) => name === node)!;
    const cards = this.self.nets.flatMap(({ net, primary, standby }) =>
      [primary, ...standby].map((nic) => [nic, cluster.nets.find(({ name }) => name === net)?.mac] as const),
    );
    this.nics = new Set(cards.map(([nic]) => nic));
    this.followers = new Set(cards.filter(([, mac]) => mac === 'follow').map(([nic]) => nic));
    this.macvlans = new Set(requiredMacvlans(cluster, this.self).map(({ name }) => name));
    const stationary = this.self.nets.flatMap(({ addresses }) => addresses.map(({ address }) => address));
    this.floating = new Set([...floatingAddressStrings(cluster), ...(before?.floating ?? [])]);
    this.#left = new Set(before === undefined ? [] : [...before.nics, ...before.macvlans, ...before.#left]);
    this.everStationary = new Set([...stationary, ...(before?.everStationary ?? [])]);
    this.ours = new Set([...stationary, ...this.floating]);
  }

  /** Returns the reason why baton must not make this change, or null if the change is allowed. */
  explainViolation(step: KernelNetworkChange): string | null {
    const nics = 'route' in step ? (step.route.nextHops ?? [step.route]).map(({ nic }) => nic) : [step.nic];
    const isCleaning = step.do.startsWith('delete-') || (step.do === 'set-sysctl' && !this.nics.has(step.nic));
    if (isCleaning && nics.every((nic) => this.#left.has(nic))) return null;
    if (!nics.some((nic) => this.nics.has(nic) || this.macvlans.has(nic))) {
      return `baton does not manage ${nics.join(' and ')}`;
    }
    const [nic] = nics as [string];
    if (this.macvlans.has(nic)) return null;
    if (step.do === 'set-sysctl' && !SETTINGS.includes(step.name.replace(`/${nic}/`, '/*/'))) {
      return 'baton does not manage that sysctl';
    }
    if (step.do === 'set-mac' && !this.followers.has(nic)) return `the MAC address of ${nic} is not configured to move`;
    if (step.do === 'set-link') return step.up ? null : `baton must not set ${nic} down`;
    if (step.do === 'delete-macvlan' || step.do === 'add-macvlan') {
      return `${nic} is not one of baton's macvlan devices`;
    }
    return null;
  }
}

/**
 * Returns whether the address is absent from the configuration file, and so belongs to an administrator or another
 * program.
 */
function isForeign(address: Address, scope: ManagedScope): boolean {
  if (scope.ours.has(address.local)) return false;
  if (scope.everStationary.has(address.local) && address.protocol === BATON_ADDRESS_PROTOCOL) return false;
  return address.family === 6 ? !/^fe[89ab]/i.test(address.local) : !address.local.startsWith('169.254.');
}

/**
 * Rule S6: baton leaves all host configuration that it did not add exactly as it was. Its netlink worker touches only
 * baton's NICs, macvlans and sysctls. An address that someone else added moves with its network in an interface
 * failover and is never lost. After a clean stop no virtual IP remains. If all addresses are then on their
 * primary NICs, every sysctl is restored and nothing else that baton added remains. Rule S7 covers routes. For
 * recordings, the check uses the kernel state that the daemons observed.
 */
export class UnownedStateUntouchedInvariant implements Invariant {
  readonly name: InvariantName = 'S6';
  readonly #facts: ClusterFacts;
  readonly #scopes = new Map<string, ManagedScope>();
  /** Maps each node to the addresses that other programs added, which must still be present. */
  readonly #foreign = new Map<string, Set<string>>();
  /** Maps each node to the addresses of other programs that disappeared while baton's netlink worker was making changes. */
  readonly #lost = new Map<string, Set<string>>();
  readonly #changedByWorker = new Set<string>();
  /** Maps each node to the original values of the sysctls that the netlink worker sets, from before a daemon first ran. */
  readonly #found = new Map<string, Map<string, string | undefined>>();
  readonly #set = new Map<string, Set<string>>();
  readonly #stopping = new Set<string>();
  /**
   * Maps each node to the addresses that baton removed from their primary NIC. They count as moved away even if another
   * program adds them back.
   */
  readonly #away = new Map<string, Set<string>>();
  /**
   * Maps each kernel change to what baton was allowed to manage when it requested the change. The daemon may have a
   * different configuration by the time the netlink worker makes it.
   */
  readonly #orderedUnder = new WeakMap<KernelNetworkChange, ManagedScope | undefined>();
  readonly #overdue: ConditionTimeLimitTracker;

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
    this.#overdue = new ConditionTimeLimitTracker(facts, maxKernelChangeMs());
  }

  stepping(node: string, input: Input, machine: Node): void {
    if (input.kind === 'stop-asked' && input.how === 'stop') this.#stopping.add(node);
    if (input.kind === 'file-taken') {
      this.#scopes.set(node, new ManagedScope(input.cluster, node, this.#scopes.get(node)));
    }
    if (input.kind !== 'started') return;
    this.#stopping.delete(node);
    const scope = new ManagedScope(machine.cluster, node, this.#scopes.get(node));
    this.#scopes.set(node, scope);
    // Keep the sysctl values that were saved earlier if the daemon found the state of a previous run in its run
    // directory, because that run may have changed them.
    if (input.run !== null && this.#found.has(node)) return;
    const host = this.#facts.host(node);
    const names = [...scope.nics].flatMap((nic) => SETTINGS.map((name) => name.replace('*', nic)));
    this.#found.set(node, new Map(names.map((name) => [name, host.setting(name)])));
    this.#away.delete(node);
    this.#set.set(node, new Set());
  }

  made(node: string, step: KernelNetworkChange): void {
    this.#changedByWorker.add(node);
    const scope = this.#orderedUnder.get(step) ?? this.#scopes.get(node);
    const why = scope?.explainViolation(step) ?? null;
    if (why !== null) this.#facts.violated('S6', `${node} made the forbidden change ${JSON.stringify(step)}: ${why}`);
    if (step.do === 'set-sysctl') this.#set.get(node)?.add(step.name);
    if (step.do === 'add-address' || step.do === 'delete-address') this.#moved(node, step);
  }

  #moved(
    node: string,
    { do: what, nic, address }: Extract<KernelNetworkChange, { do: 'add-address' | 'delete-address' }>,
  ): void {
    const isPrimary = this.#scopes.get(node)?.self.nets.some(({ primary }) => primary === nic);
    if (isPrimary !== true) return;
    const away = this.#away.getOrInsert(node, new Set());
    if (what === 'delete-address') away.add(address.local);
    else away.delete(address.local);
  }

  changed(touched: ReadonlySet<string>): void {
    for (const node of touched) this.#checkForeignAddresses(node);
  }

  stepped(node: string, _input: Input, actions: readonly Action[]): void {
    for (const action of actions) {
      if (action.kind === 'change-host') {
        for (const step of action.steps) this.#orderedUnder.set(step, this.#scopes.get(node));
      }
    }
    if (actions.some((action) => action.kind === 'exit' && action.code === 0) && this.#stopping.has(node)) {
      this.#left(node);
    }
  }

  #checkForeignAddresses(node: string): void {
    const scope = this.#scopes.get(node);
    if (scope === undefined) return;
    const there = new Set<string>();
    for (const { addresses } of this.#facts.host(node).nics()) {
      for (const address of addresses) {
        if (isForeign(address, scope)) there.add(`${address.local}/${address.prefixLength}`);
      }
    }
    const known = this.#foreign.get(node) ?? there;
    const lost = this.#lost.get(node) ?? new Set<string>();
    const changedByWorker = this.#changedByWorker.delete(node);
    // An address stops being foreign when a new configuration lists it.
    for (const address of known) {
      if (!there.has(address) && changedByWorker && !scope.ours.has(address.split('/')[0]!)) lost.add(address);
    }
    for (const address of lost) if (there.has(address)) lost.delete(address);
    this.#lost.set(node, lost);
    this.#foreign.set(node, new Set([...there, ...lost]));
    for (const address of known) {
      this.#overdue.note(node, `${node} ${address}`, lost.has(address), () =>
        this.#facts.violated(
          'S6',
          `a change by baton removed ${address} from ${node}, although baton does not manage that address`,
        ),
      );
    }
  }

  /** Checks what a stopping daemon leaves behind. Its netlink worker has finished all work by the time it exits. */
  #left(node: string): void {
    const host = this.#facts.host(node);
    const scope = this.#scopes.get(node)!;
    const on = new Map([...host.nics()].map(({ name, addresses }) => [name, addresses]));
    const has = (nic: string, address: string): boolean => on.get(nic)?.some(({ local }) => local === address) === true;
    const { nets } = scope.self;
    const isHome = (primary: string, address: string): boolean =>
      has(primary, address) && this.#away.get(node)?.has(address) !== true;
    const allHome = nets.every(({ primary, addresses }) => addresses.every(({ address }) => isHome(primary, address)));
    for (const [name, addresses] of on) {
      const mayKeep = !allHome || nets.some(({ primary }) => primary === name);
      for (const { local, protocol } of addresses) {
        if (protocol === BATON_ADDRESS_PROTOCOL && (scope.floating.has(local) || !mayKeep)) {
          this.#facts.violated('S6', `${node} stopped and left ${local} on ${name}`);
        }
      }
    }
    if (!allHome) return;
    for (const name of this.#set.get(node) ?? []) {
      const found = this.#found.get(node)?.get(name);
      const now = host.setting(name);
      if (found !== undefined && now !== undefined && now !== found) {
        this.#facts.violated('S6', `${node} stopped and left ${name} set to ${now} instead of restoring ${found}`);
      }
    }
  }
}
