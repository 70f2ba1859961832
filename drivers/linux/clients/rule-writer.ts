/**
 * Adds the rules that count clients to the gate's table, and removes them. It uses the gate's session, which owns the
 * table, but transactions of its own, so that the gate works whether or not the kernel accepts them.
 */
import { dumpChains, dumpSets } from '../gate/inspection.js';
import { addressKeys } from '../gate/relay-rules.js';
import { IP_FAMILIES } from '../gate/rule-parts.js';
import { INET_GATE_TABLE as TABLE } from '../gate/rules.js';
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
import type { NftablesSession } from '../netlink/nftables-session.js';
import { portKeyBytes, type PortKey } from './port-key.js';
import { belongsToClientRules, clientRules, clientsName, rulesWhileCounting } from './rules.js';

export interface ClientLists {
  watched: readonly PortKey[];
  ignored: readonly string[];
}

/** The gate's service to `ClientWatcher`. */
export interface ClientRulePort {
  hasTable(): boolean;
  /** Returns false before the first write, and after the gate has rewritten its table. */
  isInstalled(): boolean;
  /** Installs the rules if necessary, and updates their lists. Rejects if the kernel refuses. */
  write(lists: ClientLists): Promise<void>;
  logFailure(error: unknown): void;
}

/** The keys of each set that batond fills, in hex. */
type Elements = Map<string, Set<string>>;

export class ClientRuleWriter {
  readonly #session: NftablesSession;
  readonly #commit: (messages: readonly NftMessage[]) => Promise<void>;
  #written: Elements | null = null;
  #isEnded = false;

  constructor(session: NftablesSession, commit: (messages: readonly NftMessage[]) => Promise<void>) {
    this.#session = session;
    this.#commit = commit;
  }

  get isInstalled(): boolean {
    return this.#written !== null;
  }

  /** Records that the rules may be gone. */
  forget(): void {
    this.#written = null;
  }

  async write(lists: ClientLists): Promise<void> {
    if (this.#isEnded) return;
    const [before, wanted] = [this.#written, elementsOf(lists)];
    const rules = before === null ? [...(await this.#removal()), ...installation()] : [];
    const messages = [...rules, ...[...wanted].flatMap(([set, keys]) => changesOf(set, before?.get(set), keys))];
    if (messages.length === 0) return;
    this.#written = null;
    await this.#commit(messages);
    this.#written = wanted;
  }

  /** Removes the rules for good. An earlier version of batond would not adopt a table that has them. */
  async end(): Promise<void> {
    this.#isEnded = true;
    this.#written = null;
    const messages = await this.#removal();
    if (messages.length > 0) await this.#commit(messages);
  }

  /** Returns the messages that remove what this or another run has installed. */
  async #removal(): Promise<NftMessage[]> {
    const chains = (await dumpChains(this.#session, TABLE)).filter(belongsToClientRules);
    const sets = (await dumpSets(this.#session, TABLE)).filter(belongsToClientRules);
    if (chains.length + sets.length === 0) return [];
    return [
      ...rewriteGateChains({ isCounting: false }),
      ...chains.map(({ name }) => flushRules(TABLE, name)),
      ...chains.map(({ name }) => deleteChain(TABLE, name)),
      ...sets.map(({ name }) => deleteSet(TABLE, name)),
    ];
  }
}

function installation(): NftMessage[] {
  const { sets, chains } = clientRules();
  return [
    ...sets.map((set, i) => newSet(TABLE, set, i + 1)),
    ...chains.map((chain) => newChain(TABLE, chain)),
    ...chains.flatMap(({ name, rules }) => rules.map((rule) => newRule(TABLE, name, rule))),
    ...rewriteGateChains({ isCounting: true }),
  ];
}

function rewriteGateChains({ isCounting }: { isCounting: boolean }): NftMessage[] {
  return TABLE.chains.flatMap((chain) => {
    const counting = rulesWhileCounting(chain);
    if (counting === null) return [];
    const rules = isCounting ? counting : chain.rules;
    return [flushRules(TABLE, chain.name), ...rules.map((rule) => newRule(TABLE, chain.name, rule))];
  });
}

function elementsOf({ watched, ignored }: ClientLists): Elements {
  const elements: Elements = new Map();
  for (const ip of IP_FAMILIES) {
    elements.set(clientsName('watched', ip), new Set(watched.filter((key) => key.length === 2 * portKeyBytes(ip))));
    elements.set(clientsName('ignored', ip), new Set(addressKeys(ignored, ip).map((key) => key.toString('hex'))));
  }
  return elements;
}

function changesOf(set: string, before: ReadonlySet<string> = new Set(), after: ReadonlySet<string>): NftMessage[] {
  const onlyIn = (keys: ReadonlySet<string>, others: ReadonlySet<string>): Buffer[] =>
    [...keys].filter((key) => !others.has(key)).map((key) => Buffer.from(key, 'hex'));
  const added = onlyIn(after, before).map((key) => ({ key }));
  const removed = onlyIn(before, after);
  const messages = addElements(TABLE, set, added);
  for (let at = 0; at < removed.length; at += ELEMENTS_MAX)
    messages.push(deleteElements(TABLE, set, removed.slice(at, at + ELEMENTS_MAX)));
  return messages;
}
