/** Takes from a fence agent's metadata what is needed to run it: its actions, and how long its parameters let it take. */
import type { AgentMetadata } from '../../drivers/agent/metadata.js';
import type { FenceAgent } from '../config/cluster.js';
import type { AgentTraits } from '../input.js';

/**
 * The time is reckoned as the fence-agents library goes through its parameters: `delay` (and a second), the login, a look at
 * the plug and the order, then `power_wait`, and up to `power_timeout` looks whether it has happened, `stonith_status_sleep`
 * apart. `on` is tried once more than `retry_on`, and `reboot` ends with it.
 */
export function traitsOf({ run }: FenceAgent, { parameters, actions, opensItself }: AgentMetadata): AgentTraits {
  const given = 'agent' in run ? run.parameters : {};
  const valueOf = (name: string): number => {
    const found = parameters.find((one) => one.name === name);
    const text = given[name] ?? (found?.obsoletes && given[found.obsoletes]) ?? found?.preset;
    const value = Number.parseFloat(text ?? '0');
    return Number.isFinite(value) && value > 0 ? value : 0;
  };
  const delay = valueOf('delay');
  const session = valueOf('login_timeout') + 2 * valueOf('shell_timeout');
  const looks = valueOf('power_timeout') * Math.max(1, valueOf('stonith_status_sleep'));
  // Agents that find out by ping, or by listening, whether it worked have parameters of their own for that time.
  const pings = Math.max(0, valueOf('ping_count') - 1) * valueOf('ping_interval') + valueOf('ping_timeout');
  const once = valueOf('power_wait') + Math.max(looks, pings) + valueOf('timeout');
  const before = (delay > 0 ? delay + 1 : 0) + session;
  const tries = 1 + valueOf('retry_on');
  const seconds = { off: before + once, on: session + tries * once, reboot: before + once * tries, monitor: session };
  const needsMs = Object.fromEntries(Object.entries(seconds).map(([action, s]) => [action, Math.ceil(s * 1000)]));
  return { actions, opensItself, needsMs: needsMs as AgentTraits['needsMs'] };
}
