import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Package } from '../../config/cluster.js';
import type { Ms } from '../../input.js';
import type { Orders } from '../../membership/document.js';
import { allProgramsMs } from '../../package/programs.js';
import { canServe } from '../explorer/losses.js';
import type { Fault } from '../fault.js';
import type { NicRef } from '../fault-argument.js';
import { addressesOf } from '../../takeover/floating-address.js';
import type { Facts, Invariant, Told } from './invariant.js';

/**
 * Of `nodeTimeout`: an election that fails once or twice, the end of all old leases, the start. An operator's request may live
 * longer, and nothing may wait for that.
 */
const WITHIN_TIMEOUTS = 7;
/** A planned move makes a package dark, too: it has to be so at each of some looks, or between them. */
const LOOKS = 4;
const LOOK_EVERY_MS: Ms = 500;

/** What the blows in force have taken. */
interface Struck {
  nodes: ReadonlySet<string>;
  /** `alpha.eth0`: no frame comes through, whatever its carrier says. */
  deaf: ReadonlySet<string>;
}

/**
 * L1: a package is up within the bound while nodes that nothing befell could serve it, if need be with the arbiter: no matter
 * what the others reach, and whose vote they have. One that comes and goes all the time is not up. Judged where nothing has changed
 * in the world for so long, and where blows took whole nodes or their cables only; of half a fault, such as loss, nobody can say what
 * should come of it.
 */
export class Served implements Invariant {
  readonly name = 'L1';
  readonly #facts: Facts;
  readonly #lab: SimulatorLab;
  readonly #withinMs: Ms;
  #disturbances = -1;
  /** Package → how often it was placed. */
  readonly #placed = new Map<string, number>();
  /** Address → since when somebody answers for it; Infinity: nobody does. */
  readonly #upSince = new Map<string, Ms>();

  constructor(facts: Facts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
    const { quorum, timing } = facts.cluster;
    const startWaitMs = typeof quorum === 'object' ? quorum.startWaitMs : 0;
    this.#withinMs = WITHIN_TIMEOUTS * timing.nodeTimeoutMs + startWaitMs + allProgramsMs(facts.cluster);
  }

  changed(): void {
    for (const address of this.#facts.floating) {
      const isUp = this.#facts.answering(address).length > 0;
      if (isUp !== (this.#upSince.get(address) ?? Infinity) < Infinity)
        this.#upSince.set(address, isUp ? this.#facts.now() : Infinity);
    }
    if (this.#lab.disturbances === this.#disturbances) return;
    this.#disturbances = this.#lab.disturbances;
    this.#wait(this.#withinMs, new Map());
  }

  journalled({ event, package: name }: Told): void {
    if (event === 'placed' && name !== undefined) this.#placed.set(name, (this.#placed.get(name) ?? 0) + 1);
  }

  /** `dark`: package → at how many looks in a row. */
  #wait(forMs: Ms, dark: Map<string, number>): void {
    const { disturbances } = this.#lab;
    this.#facts.after(forMs, () => {
      if (this.#lab.disturbances === disturbances) this.#look(dark);
    });
  }

  #look(before: ReadonlyMap<string, number>): void {
    const struck = struckBy(this.#lab.blows, this.#facts);
    const core = struck === null ? [] : this.#facts.nodes.filter((name) => !struck.nodes.has(name));
    const dark = new Map<string, number>();
    if (struck !== null && core.length > 0 && this.#areWell(core) && canServe(this.#lab.network, core))
      for (const one of this.#facts.cluster.packages)
        if (this.#mustRun(one, core) && !this.#isServed(one, struck))
          dark.set(one.name, (before.get(one.name) ?? 0) + 1);
    for (const [name, looks] of dark)
      if (looks === LOOKS)
        this.#facts.violated(
          'L1',
          `${name} is down, or comes and goes, for ${this.#withinMs.toFixed(0)} ms, though ${core.join(', ')} could serve it`,
        );
    this.#wait(dark.size > 0 ? LOOK_EVERY_MS : this.#withinMs, dark);
  }

  /** Awake for so long, with the same cluster file and keys, and nothing that an operator ordered. */
  #areWell(core: readonly string[]): boolean {
    const since = this.#facts.now() - this.#withinMs;
    const { daemons } = this.#lab.network;
    const keys = daemons.get(core[0]!)!.node?.keys.join();
    return core.every((name) => {
      const node = daemons.get(name)!.node;
      const isAwake = this.#facts.host(name).awakeSince <= since && node !== null && node !== undefined;
      if (!isAwake || node.cluster.digest !== this.#facts.cluster.digest) return false;
      const { document } = node.state.membership.record;
      return node.keys.join() === keys && document?.restarts === undefined && isUnordered(document?.orders);
    });
  }

  /** One that others stand in the way of may have no place, and an exclusive one waits for its old holder. */
  #mustRun(
    { name, nodes, enabled, failover, dependsOn, excludes, movesMax, exclusive }: Package,
    core: readonly string[],
  ): boolean {
    const { packages, nodes: all, fenceAgents, quorum } = this.#facts.cluster;
    const isFree =
      dependsOn.length === 0 && excludes.length === 0 && !packages.some((one) => one.excludes.includes(name));
    const hasRoom = all.every(({ capacity }) => capacity === undefined);
    const goes = enabled && failover !== 'manual' && failover !== 'never' && (this.#placed.get(name) ?? 0) < movesMax;
    return (
      !exclusive &&
      isFree &&
      hasRoom &&
      goes &&
      fenceAgents.length === 0 &&
      quorum !== 'none' &&
      nodes.some((node) => core.includes(node))
    );
  }

  #isServed({ name }: Package, { deaf }: Struck): boolean {
    const lastLook = this.#facts.now() - LOOK_EVERY_MS;
    return addressesOf(this.#facts.cluster, name).every(
      ({ prefix: { address } }) =>
        this.#upSince.get(address)! <= lastLook &&
        this.#facts.answering(address).some((node) => {
          for (const { name: nic, addresses } of this.#facts.host(node).nics())
            if (deaf.has(`${node}.${nic}`) && addresses.some(({ local }) => local === address)) return false;
          return true;
        }),
    );
  }
}

function isUnordered(orders: Orders | undefined): boolean {
  if (orders === undefined || orders.locks || orders.kept) return false;
  const { clusterHalted, haltedNodes, removedNodes, packages } = orders;
  // Where an operator put a package is no reason for it to be down.
  const mayRun = Object.values(packages).every(({ enabled, halted }) => enabled !== false && halted !== true);
  return !clusterHalted && haltedNodes.length + removedNodes.length === 0 && mayRun;
}

/** Null: one of them is of another kind. */
function struckBy(blows: readonly Fault[], { cluster }: Facts): Struck | null {
  const nodes = new Set<string>();
  const deaf = new Set<string>();
  // Of a port that is silent and has its carrier only a target can tell whose fault it is.
  const hasTargets = cluster.packages.every((one) =>
    one.resources.every(
      (it) => it.kind !== 'address' || cluster.nets.find(({ name }) => name === it.net)!.targets.length > 0,
    ),
  );
  const strike = ({ node, nic }: NicRef): void => {
    nodes.add(node);
    deaf.add(`${node}.${nic}`);
  };
  for (const blow of blows) {
    switch (blow.fault) {
      case 'power-off':
      case 'kill':
      case 'freeze':
      case 'stop':
        nodes.add(blow.node);
        break;
      // Heard as before, it may serve on or not: the others can.
      case 'disk-read-only':
      case 'disk-full':
        nodes.add(blow.node);
        break;
      case 'delay':
        if (blow.at === undefined) return null;
        nodes.add(blow.at.node);
        break;
      case 'cut':
      case 'admin-down':
        strike(blow.at);
        break;
      case 'drop':
        if (blow.direction !== 'both' || !hasTargets) return null;
        strike(blow.at);
        break;
      default:
        return null;
    }
  }
  const isUsed = (net: string): boolean =>
    cluster.nets.find(({ name }) => name === net)!.heartbeat !== undefined ||
    cluster.packages.some(({ resources }) => resources.some((it) => it.kind === 'address' && it.net === net));
  // Who is half heard has a say in whose fault it is.
  const isWhole = [...nodes].every((name) => {
    const nets = cluster.nodes.find((node) => node.name === name)!.nets.filter(({ net }) => isUsed(net));
    const nics = nets.flatMap(({ primary, standby }) => [primary, ...standby]);
    const lost = nics.filter((nic) => deaf.has(`${name}.${nic}`)).length;
    return lost === 0 || lost === nics.length;
  });
  return isWhole ? { nodes, deaf } : null;
}
