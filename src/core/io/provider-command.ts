/**
 * Defines the contract between baton and the two commands that move an address through a provider's API.
 * docs/configuring/cloud-providers.md describes it for the authors of such commands.
 */

import { secretsInCommand } from '../../base/configured/secret.js';
import type { ProviderAddress } from '../../base/model/provider-address.js';
import type { Ms } from '../../base/time.js';
import type { RunAgentOptions } from '../action.js';
import type { AgentOutcome } from '../input.js';
import { lastOutputLineAsErrorSuffix } from '../reporting/journal.js';
import type { Wording } from '../reporting/wording.js';

/** The ID of each `run-agent` action for a provider command begins with this. */
export const PROVIDER_RUN_PREFIX = 'provider ';
/** The exit code that means that the provider has limited the request rate. It is EX_TEMPFAIL of sysexits.h. */
export const RATE_LIMITED_EXIT_CODE = 75;
const OUTPUT_MAX = 4000;

export type ProviderCommand = keyof ProviderAddress['commands'];

export type ProviderAnswer =
  | { is: 'accepted' }
  /** `id` is empty if the address is assigned to nobody. */
  | { is: 'holder'; id: string }
  | { is: 'rate-limited'; retryAfterMs: Ms; text: string }
  | { is: 'failed'; text: string };

export function providerCommandOptions(
  entry: ProviderAddress,
  does: ProviderCommand,
  names: { cluster: string; package: string; node: string },
): RunAgentOptions {
  const command = entry.commands[does];
  const secrets = secretsInCommand(command);
  const ids = Object.values(entry.ids).map((id) => id.replace(/\W/g, '\\$&'));
  return {
    command,
    stdin: '',
    environment: {
      BATON_CLUSTER: names.cluster,
      BATON_PACKAGE: names.package,
      BATON_NODE: names.node,
      BATON_ACTION: does,
      BATON_ADDRESS: entry.address,
      BATON_PROVIDER_ID: entry.ids[names.node] ?? '',
      ...(entry.routeTable && { BATON_ROUTE_TABLE: entry.routeTable }),
      ...(entry.environmentFile && { BATON_ENVIRONMENT_FILE: entry.environmentFile }),
    },
    withinMs: entry.timeoutMs,
    outputMax: OUTPUT_MAX,
    secrets,
    // Only the configured IDs are known to hold no secret. Any other holder is merely displayed.
    ...(secrets.length > 0 && { answers: `holder=[ \\t]*(?:${ids.join('|')})?|retry-after=[\\d.]+` }),
  };
}

/** Interprets the result of a command. Results are marked lines, because the output also contains standard error. */
export function parseProviderAnswer(
  wording: Wording,
  does: ProviderCommand,
  outcome: AgentOutcome,
  output: string,
): ProviderAnswer {
  const lines = output.split('\n').map((line) => line.trim());
  const valueOf = (name: string): string | undefined =>
    lines.findLast((line) => line.startsWith(`${name}=`))?.slice(name.length + 1);
  const detail = lastOutputLineAsErrorSuffix(lines.filter((line) => !line.startsWith('retry-after=')).join('\n'));
  const code = outcome.how === 'exited' ? outcome.code : null;
  if (code === RATE_LIMITED_EXIT_CODE) {
    const seconds = Number(valueOf('retry-after'));
    const text = `the ${does} command was rate limited${detail}`;
    return { is: 'rate-limited', retryAfterMs: seconds > 0 ? seconds * 1000 : 0, text };
  }
  if (code !== 0) return { is: 'failed', text: `the ${does} command ${wording.agentOutcome(outcome)}${detail}` };
  if (does === 'claim') return { is: 'accepted' };
  const id = valueOf('holder');
  if (id !== undefined) return { is: 'holder', id: id.trim() };
  return { is: 'failed', text: `the holder command printed no line of the form holder=ID${detail}` };
}
