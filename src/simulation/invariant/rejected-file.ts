import type { Fault } from '../../../drivers/scenario/fault.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Cluster } from '../../base/cluster.js';
import { arbiterHosts } from '../../base/configured/arbiter-location.js';
import { configTextId } from '../../base/configured/revision-record.js';
import type { ConfigTextId } from '../../base/configured/revision.js';
import type { Action } from '../../core/action.js';
import type { Input } from '../../core/input.js';
import type { ClusterFacts, Invariant } from './invariant.js';

/**
 * Rule S28: no node activates a file that was left on its disk if the file names an arbiter that does not exist, or a
 * new interface that a node lacks. Another node's interfaces count if no fault has kept that node from being asked.
 * Nor does the cluster apply a file that only one node has, or apply one a second time, unless an operator asks for that.
 */
export class RejectedFileInvariant implements Invariant {
  readonly name = 'S28';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  /** The nodes on whose disks the scenario's later file was left. */
  readonly #edited = new Set<string>();
  /** The IDs of the texts that were left there, except those that an operator has asked to apply. */
  readonly #left = new Set<ConfigTextId>();
  /** The nodes that have received that file in any way. */
  readonly #holders = new Set<string>();
  readonly #revisions = new Set<number>();

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
  }

  faulted(fault: Fault): void {
    if (fault.fault === 'new-file' || fault.fault === 'draft-file') this.#holders.add(fault.node);
    if (fault.fault !== 'draft-file') return;
    this.#edited.add(fault.node);
    this.#left.add(configTextId(this.#lab.network.daemons.get(fault.node)!.files.onDisk));
  }

  stepped(node: string, input: Input, actions: readonly Action[]): void {
    if (input.kind === 'operator-asked' && input.request.ask === 'file-apply') this.#left.delete(input.request.id);
    for (const action of actions) {
      if (action.kind === 'take-draft' && this.#edited.has(node)) this.#judge(node, [node]);
      if (action.kind !== 'take-file' || action.file.origin?.cause !== 'applied' || !this.#left.has(action.file.id)) {
        continue;
      }
      // Only the first node to activate a revision is judged, because one that was offline follows the others.
      const { number } = action.file.revision!;
      if (this.#revisions.has(number)) continue;
      if (this.#revisions.add(number).size > 1) {
        this.#facts.violated('S28', `the edited file was applied again, as revision ${number}`);
      }
      this.#judge(
        node,
        this.#facts.nodes.filter((name) => this.#isUp(name)),
      );
    }
  }

  /** The file was last checked when the last of the daemons on `checkers` started. */
  #judge(node: string, checkers: readonly string[]): void {
    if (this.#holders.size < 2) this.#facts.violated('S28', `${node} activated a file that only one node has`);
    const file = this.#lab.clusterOf(node, true);
    const isCalm = checkers.some((name) => this.#facts.calmSince() <= this.#facts.host(name).runsSince);
    const asked = this.#facts.nodes.filter((name) => name === node || (isCalm && this.#isUp(name)));
    const [problem] = [...this.#missingArbiters(file), ...asked.flatMap((name) => this.#missingNics(file, name))];
    if (problem !== undefined) this.#facts.violated('S28', `${node} activated its edited file, although ${problem}`);
  }

  #isUp(node: string): boolean {
    return this.#facts.host(node).awakeSince !== Infinity;
  }

  #missingArbiters(file: Cluster): string[] {
    const nics = [...(this.#lab.network.arbiter?.host.nics.values() ?? [])];
    const known = [
      ...arbiterHosts(this.#facts.cluster),
      ...nics.flatMap((nic) => nic.addresses.map(({ local }) => local)),
    ];
    return arbiterHosts(file).flatMap((host) => (known.includes(host) ? [] : `there is no arbiter at ${host}`));
  }

  #missingNics(file: Cluster, node: string): string[] {
    const nicsIn = ({ nodes }: Cluster): string[] =>
      nodes.find(({ name }) => name === node)?.nets.flatMap(({ primary, standby }) => [primary, ...standby]) ?? [];
    const known = [...nicsIn(this.#facts.cluster), ...[...this.#facts.host(node).nics()].map(({ name }) => name)];
    return nicsIn(file).flatMap((nic) => (known.includes(nic) ? [] : `${node} has no interface ${nic}`));
  }
}
