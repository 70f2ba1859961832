/** Generates bash and zsh completion scripts with oclif's per-user plugin, and adapts them for system-wide installation. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runTool } from './tools.js';

/**
 * Returns the completion scripts. `root` is a compiled baton, and `scratch` is a directory that the plugin may write
 * to.
 */
export function generateShellCompletions(root: string, scratch: string): { bash: string; zsh: string } {
  const env = { PATH: process.env['PATH'], HOME: scratch, XDG_CACHE_HOME: scratch, SHELL: '/bin/bash' };
  runTool(process.execPath, [join(root, 'bin/baton.js'), 'autocomplete', '--refresh-cache'], { env });
  const written = (path: string): string => readFileSync(join(scratch, 'baton/autocomplete/functions', path), 'utf8');
  const bash = written('bash/baton.bash')
    // The shebang is removed because the script is sourced rather than executed.
    .replace(/^#!.*\n+/, '')
    // The function gets a prefix because it is defined in the user's shell, where its name may already be in use.
    .replaceAll('join_by', '_baton_join_by')
    // Completion falls back to file names if no command or flag matches.
    .replace(/^complete -F/m, 'complete -o default -F');
  return { bash, zsh: written('zsh/_baton') };
}
