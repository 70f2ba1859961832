/** Asks `ip` whether it understands the routes of a package. This needs no privileges, and changes no route. */

import { runTool } from '../../../drivers/host-tool.js';
import type { Package } from '../../base/cluster.js';
import { routeOfResource } from '../../config/host-commands.js';
import { parseRoute } from '../../config/values/route.js';
import type { ProgramFinding } from './program-finding.js';

/**
 * No interface can have this name. `ip` looks up the last `dev` after it has parsed the other arguments, so it gives up
 * before it sends the route to the kernel. A scratch namespace is no alternative, because batond may not create one.
 */
const NO_INTERFACE = 'baton/none';
const SYNTAX_ERROR = /^Error: (.*(?:is a garbage|is wrong|is expected).*?)\.?$/m;
const TIMEOUT_MS = 2000;

/** With `any-host`, the names that each host defines in /etc/iproute2, such as those of tables, are not checked. */
type Scope = 'this-host' | 'any-host';

export async function checkRouteSyntax(pkg: Package, scope: Scope): Promise<ProgramFinding[]> {
  const found: ProgramFinding[] = [];
  for (const route of pkg.resources.flatMap((resource) => routeOfResource(resource) ?? [])) {
    const why = await findSyntaxError(route, scope);
    if (why === null) continue;
    const text = `the route "${route}" of package ${pkg.name} cannot be added, because ${why}`;
    found.push({ severity: 'error', text, fix: 'write the route as "ip route" prints it' });
  }
  return found;
}

/** Also returns null if `ip` is missing or fails for another reason. */
async function findSyntaxError(route: string, scope: Scope): Promise<string | null> {
  const { family, words } = parseRoute(route);
  const args = [`-${family}`, 'route', 'append', ...withNeutralNames(words, scope), 'dev', NO_INTERFACE];
  const { stderr } = await runTool('ip', args, { timeoutMs: TIMEOUT_MS });
  const message = SYNTAX_ERROR.exec(stderr)?.[1];
  if (message === undefined) return null;
  const isIncomplete = message.includes(NO_INTERFACE) || message.includes('"dev"');
  return isIncomplete ? 'one of its keywords has no value' : `ip does not understand it (${message})`;
}

/** An interface or a VRF may not exist until the package starts. */
function withNeutralNames(words: readonly string[], scope: Scope): string[] {
  const neutral = [...words];
  for (let i = 0; i < words.length - 1; i++) {
    const key = words[i]!;
    if (['dev', 'oif', 'iif'].includes(key)) neutral[++i] = 'lo';
    else if (key === 'vrf') neutral.splice(i++, 2, 'table', '1');
    else if (scope === 'any-host' && ['table', 'realm', 'realms', 'tos', 'dsfield'].includes(key)) neutral[++i] = '4';
  }
  return neutral;
}
