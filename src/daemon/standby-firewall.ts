/** Watches the host's firewall for rules that block packets on a primary interface, but not on its standby. */

import type { NodeNet } from '../base/cluster.js';
import { isDeepEqual } from '../base/equality.js';
import type { Ms } from '../base/time.js';
import type { FirewallGap } from '../core/input.js';
import { describeFirewallRule, findUnpairedRules } from '../host/network/firewall-twins.js';
import { readLegacyRules, readNftablesRules, type FirewallRule } from '../host/network/firewall.js';

const CHECK_EVERY_MS: Ms = 5000;
/** iptables-legacy has no generation, so its rules are read once a minute. */
const CHECKS_PER_LEGACY_READ = 12;
const RULE_TEXT_MAX = 300;

export interface FirewallSources {
  /** Returns a number that changes when another program changes nftables, or null if that cannot be told. */
  version: () => Promise<number | null>;
  nftables?: () => Promise<FirewallRule[] | null>;
  legacy?: () => Promise<FirewallRule[] | null>;
}

/** Calls `report` after the first reading, and whenever the result changes. Returns a function that ends the watch. */
export function watchStandbyFirewall(
  nets: readonly NodeNet[],
  { version, nftables = readNftablesRules, legacy = readLegacyRules }: FirewallSources,
  report: (gaps: FirewallGap[]) => void,
): () => void {
  if (nets.every(({ standby }) => standby.length === 0)) return () => undefined;
  const fromNftables = new GapSource(nets, nftables);
  const fromLegacy = new GapSource(nets, legacy);
  let reported: FirewallGap[] | undefined;
  let timer: NodeJS.Timeout | undefined;
  let isEnded = false;
  const check = async (count: number): Promise<void> => {
    const minute = Math.floor(count / CHECKS_PER_LEGACY_READ);
    await fromNftables.update((await version()) ?? minute);
    await fromLegacy.update(minute);
    if (isEnded) return;
    const gaps = [...(fromNftables.gaps ?? []), ...(fromLegacy.gaps ?? [])];
    // Rules that have never been read do not show that an earlier daemon's findings are gone.
    const isKnown = gaps.length > 0 || (fromNftables.gaps !== null && fromLegacy.gaps !== null);
    if (isKnown && !isDeepEqual(gaps, reported)) report((reported = gaps));
    timer = setTimeout(() => void check(count + 1), CHECK_EVERY_MS).unref();
  };
  void check(0);
  return () => {
    isEnded = true;
    clearTimeout(timer);
  };
}

/** The findings in one kind of firewall. They stay in force while its rules cannot be read. */
class GapSource {
  gaps: FirewallGap[] | null = null;
  readonly #nets: readonly NodeNet[];
  readonly #read: () => Promise<FirewallRule[] | null>;
  #version: number | undefined;

  constructor(nets: readonly NodeNet[], read: () => Promise<FirewallRule[] | null>) {
    this.#nets = nets;
    this.#read = read;
  }

  async update(version: number): Promise<void> {
    const rules = version === this.#version ? null : await this.#read();
    if (rules === null) return;
    this.#version = version;
    this.gaps = this.#nets.flatMap(({ primary, standby }) =>
      standby.flatMap((nic) => {
        const found = findUnpairedRules(rules, primary, nic).find(({ opensStandby }) => opensStandby);
        if (found === undefined) return [];
        const listed = found.rule.listed.slice(0, RULE_TEXT_MAX);
        return { primary, standby: nic, rule: describeFirewallRule({ ...found.rule, listed }) };
      }),
    );
  }
}
