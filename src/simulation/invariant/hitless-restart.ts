import type { Action, Step } from '../../action.js';
import { macvlanName } from '../../frame/macvlan.js';
import type { Address, Input, Ms, ProgramRun } from '../../input.js';
import type { Node } from '../../node.js';
import { addressesOf, type FloatingAddress, floatingOf } from '../../takeover/floating-address.js';
import { ADDRESS_PROTOCOL } from '../../takeover/identity.js';
import { isBroken, isUnderWay, programsIn } from '../../takeover/program/stack.js';
import type { Facts, Invariant, Told } from './invariant.js';

/** Time-outs of the kernel end on a whole jiffy, and a clock may run wrong. */
const ROUNDING_MS: Ms = 12;

interface Kept {
  floating: FloatingAddress;
  /** The lease that the former run wrote into the kernel. */
  endsAt: Ms;
  powerLosses: number;
  machine: Node;
}

/**
 * S13: a daemon restarted within its lease: not one lost packet, no script run. What a node answers for as its daemon starts
 * it goes on answering for until the lease in the kernel is over, unless the document that its disk has places the package
 * elsewhere by then, or the cluster has decided that it is to leave, though that be taken back in the next moment; and a package that goes on without a gap is adopted, not started. A daemon that came back with another
 * cluster file knows of no lease longer than its own timing has, and nobody grants it one by the old file. An
 * address with a MAC of its own may leave a NIC that its net was switched away from: no MAC is sent from two ports (S8), so it
 * is off the one before it is tried on the other.
 */
export class HitlessRestart implements Invariant {
  readonly name = 'S13';
  readonly #facts: Facts;
  /** `alpha 10.77.0.100` */
  readonly #kept = new Map<string, Kept>();
  /** Net of a node → NIC that it was switched to last. */
  readonly #switchedTo = new Map<string, string>();
  /** Package → its newest committed placement. */
  readonly #placed: Record<string, string> = {};

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  stepping(node: string, input: Input, machine: Node): void {
    if (input.kind === 'program-changed') this.#excuse(node, input.run);
    // Another cluster file may take any address from it.
    if (input.kind === 'file-taken')
      for (const address of this.#facts.floating) this.#kept.delete(`${node} ${address}`);
    if (input.kind !== 'started') return this.#excuseHalts(node, machine);
    const host = this.#facts.host(node);
    for (const address of this.#facts.floating) {
      const key = `${node} ${address}`;
      this.#kept.delete(key);
      const floating = floatingOf(machine.cluster, address);
      if (!floating || input.durable === null || !host.gateStands || host.leaseLeftMs <= ROUNDING_MS) continue;
      if (!this.#facts.answering(address).includes(node)) continue;
      // What somebody else put there while no daemon ran is taken off, and put anew if it belongs there.
      if (!this.#owns(node, address, ({ protocol }) => protocol === ADDRESS_PROTOCOL)) continue;
      // That was decided before this start, and may not have reached this node's disk.
      if (isToLeave(node, this.#placed[floating.package])) continue;
      if (!areAllRunning(machine, floating.package, input.runs ?? [])) continue;
      const { nodeTimeoutMs, marginMs } = machine.cluster.timing;
      const knownMs = Math.min(host.leaseLeftMs, nodeTimeoutMs - marginMs);
      const endsAt = this.#facts.now() + knownMs - ROUNDING_MS;
      this.#kept.set(key, { floating, endsAt, powerLosses: host.powerLosses, machine });
    }
  }

  stepped(node: string, _input: Input, actions: readonly Action[]): void {
    if (this.#kept.size === 0) return;
    for (const action of actions) {
      if (action.kind !== 'run-program' || action.run.does === 'monitor') continue;
      for (const { prefix } of addressesOf(this.#facts.cluster, action.run.package))
        this.#end(node, prefix.address, `runs the ${action.run.does} of ${action.run.name}`, () => true);
    }
  }

  /** Something has become of a program, which is not the restart's doing. */
  #excuse(node: string, run: ProgramRun): void {
    for (const [key, { floating }] of this.#kept)
      if (floating.package === run.package && key.startsWith(`${node} `)) this.#kept.delete(key);
  }

  /** An order to halt may reach its disk with a new coordinator's first document, and be taken back in the next. */
  #excuseHalts(node: string, { state }: Node): void {
    if (this.#kept.size === 0) return;
    for (const [key, { floating }] of this.#kept) {
      const isHalted = state.membership.record.document?.placements[floating.package]?.state === 'halt';
      if (isHalted && key.startsWith(`${node} `)) this.#kept.delete(key);
    }
  }

  made(node: string, step: Step): void {
    if (step.do !== 'delete-address') return;
    const { local } = step.address;
    const isOff = ({ floating }: Kept): boolean => !this.#owns(node, local) && !this.#isLeft(node, step.nic, floating);
    this.#end(node, local, `takes ${local} off`, isOff);
  }

  changed(): void {
    if (this.#kept.size === 0) return;
    for (const [key, { powerLosses }] of [...this.#kept]) {
      const [node, address] = key.split(' ') as [string, string];
      const host = this.#facts.host(node);
      if (host.powerLosses !== powerLosses || !host.gateStands) this.#kept.delete(key);
      else this.#end(node, address, `closes its gate to ${address}`, () => !host.lets(address));
    }
  }

  journalled({ event, node, net = '', package: name, to = '', cause, evidence }: Told): void {
    if (event === 'switch-started') this.#switchedTo.set(this.#netKey(node, net), to);
    if (event === 'committed') this.#letGo((evidence?.['placed'] ?? {}) as Record<string, string>);
    if (event !== 'package' || to !== 'running') return;
    for (const [key, kept] of this.#kept) {
      if (kept.floating.package !== name || !key.startsWith(`${node} `)) continue;
      this.#kept.delete(key);
      if (this.#facts.now() < kept.endsAt && cause !== 'adopted')
        this.#facts.violated('S13', `${node} starts ${name} anew (${cause}) within its lease`);
    }
  }

  #letGo(placed: Readonly<Record<string, string>>): void {
    Object.assign(this.#placed, placed);
    for (const [key, { floating }] of this.#kept)
      if (isToLeave(key.split(' ')[0]!, placed[floating.package])) this.#kept.delete(key);
  }

  /** After a loss of power a net lies where the host's own configuration puts it. */
  #netKey(node: string, net: string): string {
    return `${node} ${this.#facts.host(node).powerLosses} ${net}`;
  }

  /** Must that address be off that NIC, or that macvlan, before it can follow its net to another? */
  #isLeft(node: string, nic: string, { net, mac }: FloatingAddress): boolean {
    const to = this.#switchedTo.get(this.#netKey(node, net));
    return to !== undefined && mac !== undefined && nic !== to && nic !== macvlanName(to, mac);
  }

  #owns(node: string, address: string, isOurs: (one: Address) => boolean = () => true): boolean {
    for (const { addresses } of this.#facts.host(node).nics())
      if (addresses.some((one) => one.local === address && isOurs(one))) return true;
    return false;
  }

  #end(node: string, address: string, how: string, isOver: (kept: Kept) => boolean): void {
    const key = `${node} ${address}`;
    const kept = this.#kept.get(key);
    if (kept === undefined || !isOver(kept)) return;
    this.#kept.delete(key);
    const leftMs = kept.endsAt - this.#facts.now();
    if (leftMs <= 0 || this.#isTakenAway(node, kept)) return;
    this.#facts.violated(
      'S13',
      `${node} was restarted within its lease, and ${how} ${leftMs.toFixed(1)} ms before its end`,
    );
  }

  #isTakenAway(node: string, { floating, machine }: Kept): boolean {
    const { membership, takeover } = machine.state;
    const placement = membership.record.document?.placements[floating.package];
    // F4: it has gone to another package in a file that was taken just before the restart.
    if (membership.record.document?.file?.barred?.includes(floating.prefix.address)) return true;
    return takeover.stopping !== null || placement?.node !== node || placement.state !== 'run';
  }
}

/** `placed`: `alpha halt 1.3`, or `beta run 1.3`, by which every other node lets go of the package. */
function isToLeave(node: string, placed = ''): boolean {
  const [to, state] = placed.split(' ');
  return state === (to === node ? 'halt' : 'run');
}

/** Do the programs of that package run, with no command under way or waiting to be judged? */
function areAllRunning({ cluster }: Node, name: string, runs: readonly ProgramRun[]): boolean {
  const own = runs.filter((run) => run.package === name);
  const programs = programsIn(cluster, name);
  const isRunning = (run: ProgramRun): boolean =>
    run.does === 'start' &&
    run.program === programs[run.rank]?.id &&
    !(isUnderWay(run) || isBroken(run) || run.endedBy);
  return own.length === programs.length && own.every(isRunning);
}
