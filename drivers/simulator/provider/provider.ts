/**
 * Simulates a hosting provider that assigns addresses to servers. Its API accepts a claim first, and the claim takes
 * effect later, whatever has happened to the node that sent it.
 */

import type { Ms } from '../../../src/base/time.js';
import { RATE_LIMITED_EXIT_CODE } from '../../../src/core/io/provider-command.js';
import type { ProviderFault } from '../../scenario/scenario.js';
import type { Random } from '../random.js';
import type { HealFault, SimulationEnvironment } from '../wire.js';

/** The range of each of the provider's delays, as a factor of its nominal value. */
const JITTER = { from: 0.8, to: 1.2 };

export interface ProviderRequest {
  action: string;
  /** The address, followed by its route table if it has one. */
  address: string;
  node: string;
}

export interface ProviderResponse {
  code: number;
  output: string;
}

export class SimulatedProvider {
  /** Called when a node starts a command. */
  onRequest: (request: ProviderRequest) => void = () => {};
  /** The time that a healthy API takes to answer, and the time from then until an accepted claim takes effect. */
  readonly delays: { answersIn: Ms; takes: Ms };
  /** Maps each address to the provider's ID of each node. */
  readonly ids: ReadonlyMap<string, Readonly<Record<string, string>>>;
  /** The number of accepted claims that have yet to take effect. */
  pendingClaims = 0;
  /** The latest time until which the provider has asked a node to wait. */
  limitedUntil: Ms = -Infinity;
  readonly #sim: SimulationEnvironment;
  readonly #random: Random;
  readonly #assigned = new Map<string, string>();
  readonly #faults = new Set<ProviderFault>();
  /** The claims that a `provider-late` fault holds back. */
  #late: ProviderRequest[] = [];

  constructor(sim: SimulationEnvironment, delays: SimulatedProvider['delays'], ids: SimulatedProvider['ids']) {
    this.#sim = sim;
    this.#random = sim.random.stream('provider');
    this.delays = delays;
    this.ids = ids;
  }

  /** Returns the node that gets the address's traffic: null for none, or undefined if the address is not the provider's. */
  assignedNode(address: string): string | null | undefined {
    return this.#assigned.get(address) ?? (this.ids.has(address) ? null : undefined);
  }

  /** Handles a request that has reached the API. */
  receive(request: ProviderRequest, respond: (response: ProviderResponse) => void): void {
    const slowMs = Math.max(0, ...[...this.#faults].map((it) => (it.fault === 'provider-slow' ? it.byMs : 0)));
    const isClaim = request.action === 'claim';
    if (isClaim) this.pendingClaims++;
    this.#after(this.delays.answersIn, slowMs, () => {
      const refusal = this.#refusal();
      if (isClaim && refusal === null) this.#accept(request);
      else if (isClaim) this.pendingClaims--;
      respond(refusal ?? { code: 0, output: isClaim ? '' : `holder=${this.#holderId(request.address)}\n` });
    });
  }

  injectFault(fault: ProviderFault): HealFault | null {
    if (fault.fault === 'provider-reassign') {
      if (!this.ids.has(fault.address)) throw new Error(`${fault.address} is not a provider address of any package`);
      this.#assign(fault);
      return null;
    }
    this.#faults.add(fault);
    return () => {
      this.#faults.delete(fault);
      for (const claim of this.#late.splice(0)) this.#accept(claim);
    };
  }

  #refusal(): ProviderResponse | null {
    for (const it of this.#faults) {
      if (it.fault === 'provider-fail') return { code: 1, output: '503 Service Unavailable\n' };
      if (it.fault !== 'provider-throttle') continue;
      const seconds = Math.ceil(it.retryAfterMs / 1000);
      this.limitedUntil = Math.max(this.limitedUntil, this.#sim.clock.now + seconds * 1000);
      return { code: RATE_LIMITED_EXIT_CODE, output: `retry-after=${seconds}\n` };
    }
    return null;
  }

  #accept(claim: ProviderRequest): void {
    if ([...this.#faults].some((it) => it.fault === 'provider-late' && it.node === claim.node)) {
      this.#late.push(claim);
    } else {
      this.#after(this.delays.takes, 0, () => {
        this.pendingClaims--;
        this.#assign(claim);
      });
    }
  }

  #assign({ address, node }: Omit<ProviderRequest, 'action'>): void {
    this.#assigned.set(address, node);
    this.#sim.changed();
  }

  #holderId(address: string): string {
    const node = this.#assigned.get(address);
    return node === undefined ? '' : (this.ids.get(address)?.[node] ?? node);
  }

  #after(nominalMs: Ms, extraMs: Ms, run: () => void): void {
    this.#sim.clock.after(nominalMs * this.#random.between(JITTER.from, JITTER.to) + extraMs, run);
  }
}
