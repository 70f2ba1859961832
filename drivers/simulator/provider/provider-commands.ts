/**
 * Simulates the claim and holder commands of provider addresses for one run of a daemon. A command calls the simulated
 * provider's API through the router, and keeps trying while the node cannot reach it.
 */

import type { Ms } from '../../../src/base/time.js';
import type { AgentOutcome } from '../../../src/core/input.js';
import type { AgentChannel, AgentExitedInput, FenceAgentAction, RunFenceAgentAction } from '../../agent/agent-port.js';
import type { Host } from '../host/host.js';
import type { SimulatedRouter } from '../network/router.js';
import type { SimulatedProvider } from './provider.js';

/** The initial TCP retransmission timeout (RFC 6298 section 2.1). */
const RETRANSMIT_MS: Ms = 1000;

export class SimulatedProviderCommands implements AgentChannel<FenceAgentAction> {
  readonly #host: Host;
  readonly #provider: SimulatedProvider;
  readonly #router: SimulatedRouter | null;
  /** Maps each running command to its start time and the number of the host's boot. */
  readonly #runs = new Map<string, { begunAt: Ms; boot: number }>();
  #handleInput: (input: AgentExitedInput) => void = () => undefined;

  constructor(host: Host, provider: SimulatedProvider, router: SimulatedRouter | null) {
    this.#host = host;
    this.#provider = provider;
    this.#router = router;
  }

  onInput(handleInput: (input: AgentExitedInput) => void): void {
    this.#handleInput = handleInput;
  }

  post(action: FenceAgentAction): void {
    const { clock } = this.#host.sim;
    if (action.kind === 'run-agent') this.#start(action);
    else clock.after(0, () => this.#finish(action.id, { how: 'ended' }));
  }

  #start({ id, environment = {}, withinMs }: RunFenceAgentAction): void {
    const { sim, name, boot } = this.#host;
    const { BATON_ACTION: action = '', BATON_ADDRESS: address = '', BATON_ROUTE_TABLE: routeTable } = environment;
    const request = { action, address: routeTable === undefined ? address : `${address} in ${routeTable}`, node: name };
    this.#runs.set(id, { begunAt: sim.clock.now, boot });
    this.#provider.onRequest(request);
    sim.clock.after(withinMs, () => this.#finish(id, { how: 'timed-out' }));
    this.#whenConnected(id, () =>
      this.#provider.receive(request, ({ code, output }) =>
        this.#whenConnected(id, () => this.#finish(id, { how: 'exited', code }, output)),
      ),
    );
  }

  /** Runs the callback as soon as the node can reach the API, unless the command has ended by then. */
  #whenConnected(id: string, run: () => void): void {
    const host = this.#host;
    if (this.#runs.get(id)?.boot !== host.boot) return;
    if (this.#router?.sessionOf(host.name)?.passesTraffic() ?? true) run();
    else host.sim.clock.after(RETRANSMIT_MS, () => this.#whenConnected(id, run));
  }

  #finish(id: string, outcome: AgentOutcome, output = ''): void {
    const run = this.#runs.get(id);
    if (!run) return;
    this.#runs.delete(id);
    this.#handleInput({ kind: 'agent-exited', id, outcome, output, tookMs: this.#host.sim.clock.now - run.begunAt });
  }
}
