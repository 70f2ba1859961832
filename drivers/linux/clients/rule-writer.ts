/**
 * Adds the rules that count clients to the gate's table, and removes them. It uses the gate's session, but
 * transactions of its own, so that the gate works whether or not the kernel accepts them.
 */

import { isDeepEqual } from '../../../src/base/equality.js';
import { familiesOf, type GateConfigLists } from '../gate/hook-rules.js';
import { dumpChains, dumpSets } from '../gate/inspection.js';
import { addressKeys } from '../gate/relay-rules.js';
import { nicKey, type IpFamily } from '../gate/rule-parts.js';
import { INET_GATE_TABLE as TABLE, rewriteHookRules } from '../gate/rules.js';
import type { NftablesSession } from '../netlink/nftables-session.js';
import {
  addElements,
  deleteChain,
  deleteElements,
  deleteSet,
  ELEMENTS_MAX,
  flushRules,
  newChain,
  newRule,
  newSet,
  type NftMessage,
} from '../netlink/nftables.js';
import { isOfFamily, isUdpPort, toDatagramKey, type PortKey } from './port-key.js';
import { belongsToClientRules, clientRules, clientsName, DATAGRAM_COUNTERS, type ClientRuleLayout } from './rules.js';

export interface ClientLists {
  watched: readonly PortKey[];
  ignored: readonly string[];
  /** The interfaces that carry clients although the gate does not list them. */
  unlistedNics?: readonly string[];
}

/** The gate's service to `ClientWatcher`. */
export interface ClientRulePort {
  hasTable(): boolean;
  /** Returns false before the first write, and after the gate has rewritten its table. */
  isInstalled(): boolean;
  /** Returns the families for which the rules were installed, which are those that have a virtual IP. */
  families(): readonly IpFamily[];
  /** Installs the rules if necessary, and updates their lists. Rejects if the kernel refuses. */
  write(lists: ClientLists): Promise<void>;
  /** Removes the rules until the next write, even if an earlier run installed them. Rejects if the kernel refuses. */
  remove(): Promise<void>;
  logFailure(error: unknown): void;
}

interface GateAccess {
  session: NftablesSession;
  commit(messages: readonly NftMessage[]): Promise<void>;
  lists(): GateConfigLists;
}

/** The keys of each set that batond fills, in hex. */
type Elements = Map<string, Set<string>>;

export class ClientRuleWriter {
  readonly #gate: GateAccess;
  #written: Elements | null = null;
  #layout: ClientRuleLayout = { families: [], onlyNic: undefined };
  #unlistedNics: readonly string[] = [];

  constructor(gate: GateAccess) {
    this.#gate = gate;
  }

  get isInstalled(): boolean {
    return this.#written !== null;
  }

  get families(): readonly IpFamily[] {
    return this.#layout.families;
  }

  /** Records that the rules may be gone. */
  forget(): void {
    this.#written = null;
  }

  /** Makes the next write replace the rules, if they do not suit these lists of the gate. */
  forgetIfOutdated(lists: GateConfigLists): void {
    if (!isDeepEqual(layoutFor(lists, this.#unlistedNics), this.#layout)) this.forget();
  }

  async write(lists: ClientLists): Promise<void> {
    const { unlistedNics = [] } = lists;
    if (!isDeepEqual(unlistedNics, this.#unlistedNics)) this.forget();
    this.#unlistedNics = unlistedNics;
    const before = this.#written;
    const messages: NftMessage[] = [];
    if (before === null) {
      this.#layout = layoutFor(this.#gate.lists(), unlistedNics);
      messages.push(...(await this.#removal()), ...this.#installation());
    }
    const wanted = elementsOf(lists, this.#layout);
    for (const [set, keys] of wanted) messages.push(...changesOf(set, before?.get(set), keys));
    if (messages.length === 0) return;
    this.#written = null;
    await this.#gate.commit(messages);
    this.#written = wanted;
  }

  async remove(): Promise<void> {
    this.#written = null;
    const messages = await this.#removal();
    if (messages.length > 0) await this.#gate.commit(messages);
  }

  #installation(): NftMessage[] {
    const { sets, chains } = clientRules(this.#layout);
    return [
      ...sets.map((set, i) => newSet(TABLE, set, i + 1)),
      ...chains.map((chain) => newChain(TABLE, chain)),
      ...chains.flatMap(({ name, rules }) => rules.map((rule) => newRule(TABLE, name, rule))),
      ...rewriteHookRules(this.#gate.lists(), { isCounting: true }),
    ];
  }

  /** Returns the messages that remove what this or another run has installed. */
  async #removal(): Promise<NftMessage[]> {
    const chains = (await dumpChains(this.#gate.session, TABLE)).filter(belongsToClientRules);
    const sets = (await dumpSets(this.#gate.session, TABLE)).filter(belongsToClientRules);
    if (chains.length + sets.length === 0) return [];
    return [
      ...rewriteHookRules(this.#gate.lists(), { isCounting: false }),
      ...chains.map(({ name }) => flushRules(TABLE, name)),
      ...chains.map(({ name }) => deleteChain(TABLE, name)),
      ...sets.map(({ name }) => deleteSet(TABLE, name)),
    ];
  }
}

function layoutFor(lists: GateConfigLists, unlistedNics: readonly string[]): ClientRuleLayout {
  if (unlistedNics.length > 0) {
    return { families: familiesOf(lists), onlyNic: undefined, nics: [...lists.nic, ...unlistedNics] };
  }
  return { families: familiesOf(lists), onlyNic: lists.nic.length === 1 ? lists.nic[0] : undefined };
}

function elementsOf({ watched, ignored }: ClientLists, { families, nics }: ClientRuleLayout): Elements {
  const elements: Elements = new Map();
  if (nics) elements.set(clientsName('nics'), new Set(nics.map((nic) => nicKey(nic).toString('hex'))));
  for (const ip of families) {
    const ports = watched.filter((key) => isOfFamily(key, ip));
    const nodes = addressKeys(ignored, ip).map((key) => key.toString('hex'));
    const udpPorts = new Set(ports.filter(isUdpPort).map(toDatagramKey));
    elements.set(clientsName('watched', ip), new Set(ports));
    elements.set(clientsName('ignored', ip), new Set(nodes));
    for (const { set } of DATAGRAM_COUNTERS) elements.set(clientsName(set, ip), udpPorts);
  }
  return elements;
}

/** The deletions come first, because the set has a limited size. */
function changesOf(set: string, before: ReadonlySet<string> = new Set(), after: ReadonlySet<string>): NftMessage[] {
  const onlyIn = (keys: ReadonlySet<string>, others: ReadonlySet<string>): Buffer[] =>
    [...keys].filter((key) => !others.has(key)).map((key) => Buffer.from(key, 'hex'));
  const added = onlyIn(after, before).map((key) => ({ key }));
  const removed = onlyIn(before, after);
  const deletions: NftMessage[] = [];
  for (let at = 0; at < removed.length; at += ELEMENTS_MAX) {
    deletions.push(deleteElements(TABLE, set, removed.slice(at, at + ELEMENTS_MAX)));
  }
  return [...deletions, ...addElements(TABLE, set, added)];
}
