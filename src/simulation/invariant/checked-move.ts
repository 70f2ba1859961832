import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Check } from '../../config/cluster.js';
import type { Ms } from '../../input.js';
import type { Node } from '../../node.js';
import type { Facts, Invariant, Told } from './invariant.js';

/**
 * L6: for the sake of a check no package leaves a node where its service has run for long in a calm world, nor goes to one where it has not
 * run since it died on the first. What changed lately nobody can know yet: the check has to be due, to rise, and to be told.
 */
export class CheckedMove implements Invariant {
  readonly name = 'L6';
  readonly #facts: Facts;
  readonly #lab: SimulatorLab;

  constructor(facts: Facts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
  }

  journalled({ event, from = '', to = '', cause, package: name = '' }: Told, { cluster }: Node): void {
    if (event !== 'placed' || cause !== 'check-failed' || from === to) return;
    const { packages, timing } = cluster;
    const checks = packages.find((one) => one.name === name)?.checks ?? [];
    const knownMs = Math.max(0, ...checks.map(risesMs)) + 2 * timing.nodeTimeoutMs;
    const left = this.#service(from, name);
    const next = this.#service(to, name);
    if (left.isOn && this.#facts.now() - Math.max(left.since, this.#facts.calmSince()) > knownMs)
      this.#facts.violated('L6', `${name} leaves ${from} because of a check, and its service runs well there`);
    if (!left.isOn && !next.isOn && next.since <= left.since)
      this.#facts.violated('L6', `${name} goes to ${to} because of a check, and its service died there before`);
  }

  #service(node: string, name: string): { isOn: boolean; since: Ms } {
    return this.#lab.network.hosts.get(node)?.services.get(name) ?? { isOn: true, since: -Infinity };
  }
}

const risesMs = ({ everyMs, timeoutMs, rise }: Check): Ms => (rise + 1) * (everyMs + timeoutMs);
