/** Formats the fence agent details that `baton check --host` and `baton test` show. */

import { formatConfigDuration } from '../../config/values/duration.js';
import type { FenceAgentRunSettings } from '../../host/quorum/fence-readiness.js';
import type { Colorizer } from '../../render/text/colors.js';

function list(values: Record<string, string>): string {
  return Object.entries(values)
    .map(([name, value]) => `${name}=${value}`)
    .join(' ');
}

export function fenceSetupText(
  { agent, nodes, given, presets, withinMs }: FenceAgentRunSettings,
  paint: Colorizer,
): string[] {
  const lines = [
    `fence agent ${paint.bold(agent)} can fence ${nodes.join(', ')} within ${formatConfigDuration(withinMs)}${given ? paint.dim(` ${list(given)}`) : ''}`,
  ];
  if (Object.keys(presets).length > 0) lines.push(paint.dim(`  defaults: ${list(presets)}`));
  return lines;
}
