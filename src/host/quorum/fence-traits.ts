/**
 * Extracts what is needed to run a fence agent from its metadata: its actions, and the time that its parameters allow
 * it.
 */

import type { AgentMetadata } from '../../../drivers/agent/metadata.js';
import type { FenceAgent } from '../../base/cluster.js';
import type { FenceAgentMetadata } from '../../core/input.js';

/**
 * Derives a fence agent's actions and the time that it may take from its metadata. The time follows the fence-agents
 * library's sequence: `delay` plus one second, the login, a status query and the command, then `power_wait`, and then
 * up to `power_timeout` status checks that are `stonith_status_sleep` apart. `on` is tried `retry_on` + 1 times, and
 * `reboot` ends with `on`.
 */
export function fenceAgentTraits(
  { run }: FenceAgent,
  { parameters, actions, opensItself }: AgentMetadata,
): FenceAgentMetadata {
  const given = 'agent' in run ? run.parameters : {};
  const parameterValue = (name: string): number => {
    const found = parameters.find((one) => one.name === name);
    const text = given[name] ?? (found?.obsoletes && given[found.obsoletes]) ?? found?.preset;
    const value = Number.parseFloat(text ?? '0');
    return Number.isFinite(value) && value > 0 ? value : 0;
  };
  const delay = parameterValue('delay');
  const session = parameterValue('login_timeout') + 2 * parameterValue('shell_timeout');
  const statusChecks = parameterValue('power_timeout') * Math.max(1, parameterValue('stonith_status_sleep'));
  // Agents that verify the result by ping or by listening have their own parameters for that time.
  const pings =
    Math.max(0, parameterValue('ping_count') - 1) * parameterValue('ping_interval') + parameterValue('ping_timeout');
  const once = parameterValue('power_wait') + Math.max(statusChecks, pings) + parameterValue('timeout');
  const before = (delay > 0 ? delay + 1 : 0) + session;
  const tries = 1 + parameterValue('retry_on');
  const seconds = { off: before + once, on: session + tries * once, reboot: before + once * tries, monitor: session };
  const needsMs = Object.fromEntries(Object.entries(seconds).map(([action, s]) => [action, Math.ceil(s * 1000)]));
  return { actions, opensItself, needsMs: needsMs as FenceAgentMetadata['needsMs'] };
}
