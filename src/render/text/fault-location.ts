/**
 * Locates faults from the connectivity matrix. Full polling shows for each pair of NICs whether frames get through, and
 * each kind of fault leaves its own pattern:
 *
 *        a  b  c  d          an empty row     no NIC receives from a: it cannot send
 *     a  ·  .  .  .          an empty column  no frame reaches the NIC: it cannot receive
 *     b  x  ·  x  x          both             the NIC can neither send nor receive
 *     c  x  x  ·  x          two blocks       the trunk between two switches has failed
 *     d  x  x  x  ·          (rows are senders, columns are receivers)
 */

export interface NicSenderReceiverPair {
  /** The sending NIC, as `node/nic`. */
  from: string;
  /** The receiving NIC, as `node/nic`. */
  to: string;
}

export interface SuspectedFault {
  what: 'node' | 'silent' | 'deaf' | 'mute' | 'switch' | 'trunk' | 'trunk-one-way' | 'one-way' | 'nothing-heard';
  /** The NICs that the fault concerns. */
  nics: string[];
  text: string;
}

/** Maps each switch to its NICs, as `node/nic`. The mapping comes from `switches` in the configuration file. */
export type NicsBySwitch = Readonly<Record<string, readonly string[]>>;

class ConnectivityMatrix {
  readonly #pairs: Set<string>;
  constructor(
    readonly nics: readonly string[],
    heard: readonly NicSenderReceiverPair[],
  ) {
    this.#pairs = new Set(heard.map(({ from, to }) => `${from} ${to}`));
  }

  has(from: string, to: string): boolean {
    return this.#pairs.has(`${from} ${to}`);
  }

  /** Returns how many other NICs receive frames from this NIC. */
  receiverCount(nic: string): number {
    return this.nics.filter((other) => other !== nic && this.has(nic, other)).length;
  }

  senderCount(nic: string): number {
    return this.nics.filter((other) => other !== nic && this.has(other, nic)).length;
  }

  without(gone: readonly string[]): ConnectivityMatrix {
    const heard = [...this.#pairs].map((pair) => pair.split(' ')).map(([from, to]) => ({ from: from!, to: to! }));
    return new ConnectivityMatrix(
      this.nics.filter((nic) => !gone.includes(nic)),
      heard,
    );
  }

  /**
   * Groups the NICs that are connected to each other: in both directions if `both` is set, and otherwise in either
   * direction.
   */
  groups(both: boolean): string[][] {
    const groups: string[][] = [];
    const left = new Set(this.nics);
    for (const first of this.nics) {
      if (!left.delete(first)) continue;
      const group = [first];
      for (const member of group) {
        for (const other of left) {
          const [there, back] = [this.has(member, other), this.has(other, member)];
          if (both ? there && back : there || back) {
            left.delete(other);
            group.push(other);
          }
        }
      }
      groups.push(group.sort());
    }
    return groups;
  }
}

function findNicFaults(nics: readonly string[], matrix: ConnectivityMatrix): SuspectedFault[] {
  const found: SuspectedFault[] = [];
  for (const nic of nics) {
    const [senderCount, receiverCount] = [matrix.senderCount(nic) > 0, matrix.receiverCount(nic) > 0];
    if (senderCount && receiverCount) continue;
    if (!senderCount && !receiverCount) {
      found.push({
        what: 'silent',
        nics: [nic],
        text: `${nic} can neither send nor receive. Check the interface, its cable and its switch port.`,
      });
    } else if (!senderCount) {
      found.push({
        what: 'deaf',
        nics: [nic],
        text: `${nic} can send but receives nothing. Check the inbound direction of the interface, its cable and its switch port.`,
      });
    } else {
      found.push({
        what: 'mute',
        nics: [nic],
        text: `${nic} can receive, but its frames do not arrive. Check the outbound direction of the interface, its cable and its switch port.`,
      });
    }
  }
  return found;
}

/** Attributes the fault to a configured switch if the silent NICs are exactly the NICs of that switch. */
function findSwitchFault(silent: readonly string[], hints: NicsBySwitch): SuspectedFault | null {
  if (silent.length < 2) return null;
  for (const [name, ports] of Object.entries(hints)) {
    if (ports.every((port) => silent.includes(port)) && silent.every((nic) => ports.includes(nic))) {
      return {
        what: 'switch',
        nics: [...silent],
        text: `${silent.join(', ')} can neither send nor receive, and all are connected to switch ${name}. Check that switch.`,
      };
    }
  }
  return null;
}

const list = (nics: readonly string[]): string => nics.join(', ');

function findFaultsBetweenNics(matrix: ConnectivityMatrix): SuspectedFault[] {
  const apart = matrix.groups(false);
  if (apart.length > 1) {
    const text = `The network is split into groups that cannot reach each other (${apart.map(list).join(' | ')}). Check the trunk between their switches.`;
    return [{ what: 'trunk', nics: [...matrix.nics], text }];
  }
  const mutual = matrix.groups(true);
  if (mutual.length === 2) {
    const [first, second] = mutual as [string[], string[]];
    const crossing = (from: string[], to: string[]) => from.flatMap((a) => to.map((b) => matrix.has(a, b)));
    for (const [from, to] of [
      [first, second],
      [second, first],
    ] as const) {
      if (from.length < 2 || to.length < 2) continue;
      if (crossing(from, to).every((it) => !it) && crossing(to, from).every((it) => it)) {
        const text = `No frames get from ${list(from)} to ${list(to)}, but the opposite direction works. Check the trunk between their switches.`;
        return [{ what: 'trunk-one-way', nics: [...matrix.nics], text }];
      }
    }
  }
  return matrix.nics.flatMap((from) =>
    matrix.nics
      .filter((to) => to !== from && !matrix.has(from, to))
      .map((to): SuspectedFault => ({
        what: 'one-way',
        nics: [from, to],
        text: `${to} receives nothing from ${from}. The fault could be at either end.`,
      })),
  );
}

/**
 * Returns the suspected faults, with the most certain first. The list is empty if all NICs receive from each other, or
 * if there are too few NICs to compare. `nics` lists all NICs of the network, and `heard` lists the sender and receiver
 * pairs whose frames got through when every NIC last polled every other.
 */
export function locateFaults(
  nics: readonly string[],
  heard: readonly NicSenderReceiverPair[],
  hints: NicsBySwitch = {},
): SuspectedFault[] {
  const matrix = new ConnectivityMatrix(nics, heard);
  if (nics.length < 2) return [];
  if (heard.length === 0) {
    return [
      {
        what: 'nothing-heard',
        nics: [...nics],
        text: "No interface receives from any other. Either the whole network is down, or it drops baton's poll frames (EtherType 0x88B5).",
      },
    ];
  }
  if (nics.length === 2) {
    return findFaultsBetweenNics(matrix).map((it) => ({
      ...it,
      text: `${it.text}${it.what === 'one-way' ? '' : ' The fault could also be in either interface.'}`,
    }));
  }
  const bad = findNicFaults(nics, matrix);
  const silent = bad.filter(({ what }) => what === 'silent').flatMap((it) => it.nics);
  const atSwitch = findSwitchFault(silent, hints);
  const named = atSwitch ? [atSwitch, ...bad.filter(({ what }) => what !== 'silent')] : bad;
  const rest = matrix.without(bad.flatMap((it) => it.nics));
  return [...named, ...(rest.nics.length > 1 ? findFaultsBetweenNics(rest) : [])];
}
