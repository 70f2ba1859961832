import { Port } from '../../../drivers/simulator/bridge.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Nic } from '../../../drivers/simulator/nic.js';
import type { NodeNet } from '../../config/cluster.js';
import { nicNames } from '../../health/place.js';
import type { Ms } from '../../input.js';
import { switchMs } from './bounds.js';
import type { Facts, Invariant } from './invariant.js';
import { Overdue } from './overdue.js';

/** Windows of polling after a start in which links come up and verdicts are reached. */
const START_WINDOWS = 5;
/** Light polls in which a NIC that passes small frames only is found out: of 25 one is as long as the MTU, and some have to be lost. */
const LONG_POLLS = 6 * 25;

/**
 * L2: a local switch is done within its bound; L6: addresses are never left on a NIC without carrier while a better one is
 * there. Better: a standby with carrier whose cable and switch pass frames both ways, and has been so for as long as a
 * verdict takes. Not judged, as long as it is so: NICs that an operator locked, a standby that a switch to it has failed on lately,
 * and nets that are not served; nor where the MAC moves along, which is tried out first. A NIC that passes small frames only is
 * left as well, though later, if another node is there whose long frames tell it from the standby. Cables and switches are facts of
 * the simulator only.
 */
export class SwitchInTime implements Invariant {
  readonly name = 'L2';
  readonly #facts: Facts;
  readonly #lab: SimulatorLab;
  readonly #overdue: Overdue;
  readonly #overdueSmall: Overdue;
  readonly #nets: { node: string; own: NodeNet }[] = [];

  constructor(facts: Facts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
    const { timing, nets, nodes } = facts.cluster;
    const upDelayMs = Math.max(0, ...nets.map((net) => net.upDelayMs));
    const startMs: Ms = START_WINDOWS * timing.pollMs * timing.pollMisses;
    this.#overdue = new Overdue(facts, switchMs(timing) + upDelayMs + startMs);
    this.#overdueSmall = new Overdue(facts, LONG_POLLS * timing.pollMs + switchMs(timing) + upDelayMs);
    const follow = new Set(nets.flatMap(({ name, mac }) => (mac === 'follow' ? [name] : [])));
    for (const { name, nets: owned } of nodes)
      for (const own of owned)
        if (own.standby.length > 0 && own.addresses.length > 0 && !follow.has(own.net))
          this.#nets.push({ node: name, own });
  }

  changed(): void {
    for (const { node, own } of this.#nets) {
      const host = this.#lab.network.hosts.get(node)!;
      const [address] = own.addresses;
      const { nodes } = this.#lab.network.daemons.get(node)?.cluster ?? this.#facts.cluster;
      const named = nicNames(nodes.find(({ name }) => name === node)!);
      const nics = [own.primary, ...own.standby].flatMap((nic) => (named.includes(nic) && host.nics.get(nic)) || []);
      const on = nics.find((nic) => nic.has(address!.address));
      const isDead = on !== undefined && host.powered && !(on.admin && on.carrier);
      const better = isDead ? nics.filter((nic) => nic !== on && isSound(nic)) : [];
      const isLeft = better.length > 0 && this.#maySwitch(node, own.net, on!, better);
      this.#overdue.note(node, `${node} ${own.net}`, isLeft, () =>
        this.#facts.violated(
          'L2',
          `${own.net} of ${node} is left on ${on!.name}, which has no carrier, beside a standby that has`,
        ),
      );
      const isHanging = on !== undefined && this.#passesSmall(node, own.net, on, nics);
      this.#overdueSmall.note(node, `${node} ${own.net}`, isHanging, () =>
        this.#facts.violated(
          'L6',
          `${own.net} of ${node} is left on ${on!.name}, which passes small frames only, beside a better standby`,
        ),
      );
    }
  }

  /** Nothing but that, and a better one is there, and somebody by whom it shows. */
  #passesSmall(node: string, net: string, on: Nic, nics: readonly Nic[]): boolean {
    if (!isSound(on) || isWhole(on) || !this.#lab.blows.every(({ fault }) => fault === 'small-frames')) return false;
    const better = nics.filter((nic) => isSound(nic) && isWhole(nic));
    const isTold = this.#facts.cluster.nodes.some(({ name, nets }) => {
      const primary = nets.find((other) => other.net === net)?.primary ?? '';
      const nic = this.#lab.network.hosts.get(name)!.nics.get(primary);
      return name !== node && nic !== undefined && isSound(nic) && isWhole(nic);
    });
    return isTold && better.length > 0 && this.#maySwitch(node, net, on, better);
  }

  /** Has its daemon nothing else to go by? */
  #maySwitch(node: string, name: string, on: Nic, better: readonly Nic[]): boolean {
    const daemon = this.#lab.network.daemons.get(node)!;
    if (daemon.node === null) return true;
    const { stopping, locks, unfit, nets } = daemon.node.state.takeover;
    const net = nets[name];
    if (stopping !== null || on.name in locks || net === undefined || net.unsuitable !== null) return false;
    const now = daemon.now();
    return now >= net.retryAt && better.some((nic) => !(nic.name in locks) && now >= (unfit[nic.name]?.until ?? 0));
  }
}

function isSound(nic: Nic): boolean {
  const { cable } = nic;
  if (!nic.admin || !nic.carrier || !cable?.passes(0) || !cable.passes(1)) return false;
  return cable.ends.every((end) => !(end instanceof Port) || (end.bridge.powered && !end.bridge.mute));
}

function isWhole({ cable }: Nic): boolean {
  return cable?.longest === Infinity;
}
