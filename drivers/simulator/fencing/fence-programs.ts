/**
 * Simulates fence agents named `/lab/NAME` on every host, each of which controls the fence device of that name. The
 * last two arguments are the action and the node, as for the commands in `fenceAgents`.
 */

import type { Ms } from '../../../src/base/time.js';
import type { AgentOutcome } from '../../../src/core/input.js';
import type { AgentExitedInput, AgentChannel, FenceAgentAction, RunFenceAgentAction } from '../../agent/agent-port.js';
import type { FenceFault } from '../../scenario/scenario.js';
import type { Network } from '../network/network.js';
import type { HealFault } from '../wire.js';
import type { FenceDeviceFault } from './fence-device.js';

const FOLDER = '/lab/';
/**
 * Matches the heuristics agents of the fence-agents package, which only check whether other hosts respond and never
 * fence a node.
 */
const HEURISTICS_AGENT = /^\/usr\/sbin\/fence_heuristics_/;
const HEURISTICS_MS: Ms = 20;

export function injectFenceFault(network: Network, fault: FenceFault): HealFault {
  const device = network.fences.get(fault.device);
  if (!device) throw new Error(`the topology has no fence device "${fault.device}"`);
  device.fault = toDeviceFault(fault);
  return () => (device.fault = null);
}

function toDeviceFault(fault: FenceFault): FenceDeviceFault {
  switch (fault.fault) {
    case 'fence-slow':
      return { how: 'slow', forMs: fault.forMs };
    case 'fence-hang':
      return { how: 'hang' };
    case 'fence-fail':
      return { how: 'fail' };
    case 'fence-lie':
      return { how: 'lie' };
  }
}

interface Run {
  action: RunFenceAgentAction;
  begunAt: Ms;
}

/** Runs the fence agents for one run of a daemon. The agents outlive the daemon, and their results are then discarded. */
export class SimulatedFenceAgents implements AgentChannel<FenceAgentAction> {
  readonly #network: Network;
  readonly #runs = new Map<string, Run>();
  #handleInput: (input: AgentExitedInput) => void = () => undefined;

  constructor(network: Network) {
    this.#network = network;
  }

  onInput(handleInput: (input: AgentExitedInput) => void): void {
    this.#handleInput = handleInput;
  }

  post(action: FenceAgentAction): void {
    const { clock } = this.#network.sim;
    if (action.kind === 'end-agent') return void this.#finish(action.id, { how: 'ended' });
    const { command, withinMs } = action;
    const [program, verb, node] = [command[0]!, command.at(-2) ?? '', command.at(-1) ?? ''];
    const device = program.startsWith(FOLDER) ? this.#network.fences.get(program.slice(FOLDER.length)) : undefined;
    this.#runs.set(action.id, { action, begunAt: clock.now });
    if (HEURISTICS_AGENT.test(program)) {
      clock.after(HEURISTICS_MS, () => this.#finish(action.id, { how: 'exited', code: 0 }));
      return;
    }
    if (!device) {
      clock.after(0, () => this.#finish(action.id, { how: 'refused', text: `${program} cannot be accessed: ENOENT` }));
      return;
    }
    const { tookMs } = device;
    if (tookMs !== null && tookMs < withinMs) {
      clock.after(tookMs, () => {
        if (this.#runs.has(action.id)) this.#finish(action.id, { how: 'exited', code: device.act(verb, node) });
      });
    }
    clock.after(withinMs, () => this.#finish(action.id, { how: 'timed-out' }));
  }

  #finish(id: string, outcome: AgentOutcome): void {
    const run = this.#runs.get(id);
    if (!run) return;
    this.#runs.delete(id);
    const tookMs = this.#network.sim.clock.now - run.begunAt;
    this.#handleInput({ kind: 'agent-exited', id, outcome, output: '', tookMs });
  }
}
