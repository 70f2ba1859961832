/** Checks that this host can claim its packages' provider addresses, because a standby does not try before a failover. */

import { whyProgramCannotRun } from '../../../drivers/agent/expected-refusal.js';
import { runConfiguredCommand } from '../../../drivers/agent/run-once.js';
import { CLEAN_ENVIRONMENT } from '../../../drivers/agent/runner.js';
import { readEnvironmentFile } from '../../../drivers/provider/environment-file.js';
import { findCli } from '../../../drivers/provider/provider-cli.js';
import { resolveShippedCommand, SHIPPED_COMMANDS } from '../../../drivers/provider/shipped.js';
import type { Cluster, Package } from '../../base/cluster.js';
import type { ProviderAddress } from '../../base/model/provider-address.js';
import { parseProviderAnswer, providerCommandOptions } from '../../core/io/provider-command.js';
import { ENGLISH } from '../../render/wording/english.js';
import type { ProgramFinding } from './program-finding.js';

const FIX = 'see docs/configuring/cloud-providers.md';

/** Checks the commands, the provider's CLI and the environment file, without calling the provider. */
export function checkProviderCommands({ name, providerAddresses = [] }: Package): ProgramFinding[] {
  const reasons = new Set(providerAddresses.flatMap((entry) => whyCommandsCannotRun(entry) ?? []));
  return [...reasons].map((reason) => ({
    severity: 'error',
    text: `the provider commands of package ${name} cannot be run: ${reason}`,
    fix: FIX,
  }));
}

function whyCommandsCannotRun({ provider, commands, environmentFile }: ProviderAddress): string | null {
  if (provider === undefined) {
    return whyProgramCannotRun(commands.claim[0]!) ?? whyProgramCannotRun(commands.holder[0]!);
  }
  try {
    const variables = environmentFile === undefined ? {} : readEnvironmentFile(environmentFile);
    return whyProgramCannotRun(findCli(SHIPPED_COMMANDS[provider].cli, variables['PATH'] ?? CLEAN_ENVIRONMENT.PATH));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    // The commands run with root's normal rights, which the caller may lack.
    if (code === 'EACCES') return null;
    return code === 'ENOENT' ? `${environmentFile} does not exist` : message;
  }
}

/**
 * Asks the providers about each address, which tests the credentials and changes nothing. An address, route or ID that
 * does not exist is an error. A failure is only a warning, because the API may be down, and the remaining addresses of
 * that command are then skipped.
 */
export async function askProviders(cluster: Cluster, node: string): Promise<ProgramFinding[]> {
  if (process.getuid?.() !== 0) return [];
  const found: ProgramFinding[] = [];
  const failing = new Set<string>();
  const checkedIds = new Set<string>();
  for (const pkg of cluster.packages.filter(({ nodes }) => nodes.includes(node))) {
    for (const entry of pkg.providerAddresses ?? []) {
      const program = entry.commands.holder[0]!;
      if (failing.has(program) || whyCommandsCannotRun(entry) !== null) continue;
      const options = providerCommandOptions(entry, 'holder', { cluster: cluster.name, package: pkg.name, node });
      if (entry.provider !== undefined) {
        const keyOf = (id: string): string => `${entry.environmentFile} ${id}`;
        const ids = Object.values(entry.ids).filter((id) => !checkedIds.has(keyOf(id)));
        for (const id of ids) checkedIds.add(keyOf(id));
        Object.assign(options.environment, { BATON_ACTION: 'check', BATON_PROVIDER_IDS: ids.join(' ') });
      }
      const { outcome, output } = await runConfiguredCommand(resolveShippedCommand(options.command), options);
      const subject = `the provider of ${entry.label} (package ${pkg.name})`;
      if (entry.provider !== undefined) found.push(...findingsOfCheck(subject, output));
      const answer = parseProviderAnswer(ENGLISH, 'holder', outcome, output);
      if (!('text' in answer)) continue;
      failing.add(program);
      const text = `${subject} cannot be asked: ${answer.text}`;
      found.push({ severity: 'warning', text, fix: `check the credentials and the path to the API; ${FIX}` });
    }
  }
  return found;
}

function findingsOfCheck(subject: string, output: string): ProgramFinding[] {
  return [...output.matchAll(/^(missing|unchecked)=(.*)/gm)].map(([, kind, text]) =>
    kind === 'missing'
      ? {
          severity: 'error',
          text: `${subject} rejects the configuration: ${text}`,
          fix: `correct providerAddresses; ${FIX}`,
        }
      : { severity: 'warning', text: `${subject} cannot look up ${text}`, fix: `check the permissions; ${FIX}` },
  );
}
