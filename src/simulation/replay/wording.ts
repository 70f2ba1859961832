/**
 * Explains, for the terminal and the HTML report, which part of a replay was simulated and which part was not. It also
 * formats a recorded operator request as the command that sends it.
 */

import type { Ms } from '../../base/time.js';
import { packageVersion } from '../../config/version.js';
import type { OperatorRequest } from '../../core/request.js';
import type { ReplayReport } from './replay.js';

export function secondsText(ms: Ms): string {
  return `${(ms / 1000).toFixed(3)} s`;
}

/** Returns one sentence for each thing that the replay cannot tell. The list is empty if it simulated everything. */
export function describeReplayLimitations({ recordings, simulatedToMs, violation, clock }: ReplayReport): string[] {
  const current = packageVersion();
  const others = [...new Set(recordings.map(({ version }) => version))].filter((version) => version !== current);
  const origin = `The events were recorded by baton ${others.join(' and ')}, and this is baton ${current}.`;
  const limits: string[] = [];
  if (recordings.some(({ differs }) => differs !== undefined)) {
    limits.push(
      `After ${secondsText(simulatedToMs)}, the replay shows the recorded events only. It cannot tell whether the invariants held, or which node answered for a virtual IP.`,
    );
    if (clock.kind === 'estimated') {
      limits.push(
        'The clocks of the nodes were aligned only until the simulation diverged from the recordings, so later timestamps may be less accurate.',
      );
    }
    if (others.length > 0) {
      limits.push(`${origin} Versions can decide differently, so the difference does not indicate a failure.`);
    }
  }
  if (violation !== undefined && others.length > 0) {
    limits.push(`${origin} To confirm the violation, replay the files with the version that recorded them.`);
  }
  return limits;
}

/** Returns the command for a request, such as `package move web --to beta`. */
export function requestText(request: OperatorRequest): string {
  const words = [request.ask.replace('-', ' ')];
  if ('node' in request) words.push(request.node);
  if ('package' in request) words.push(request.package);
  if ('nic' in request) words.push(request.nic);
  if ('net' in request && request.net !== undefined) words.push('--net', request.net);
  if ('to' in request && request.to !== undefined) words.push('--to', request.to);
  if ('force' in request && request.force === true) words.push('--force');
  return words.join(' ');
}
