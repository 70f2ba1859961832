/** Completion for bash and zsh, as oclif's plugin writes it for one user, but installed for all. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runTool } from './tools.js';

/** `root`: a compiled baton. `scratch`: a folder for the plugin to write in. */
export function completions(root: string, scratch: string): { bash: string; zsh: string } {
  const env = { PATH: process.env['PATH'], HOME: scratch, XDG_CACHE_HOME: scratch, SHELL: '/bin/bash' };
  runTool(process.execPath, [join(root, 'bin/baton.js'), 'autocomplete', '--refresh-cache'], { env });
  const written = (path: string): string => readFileSync(join(scratch, 'baton/autocomplete/functions', path), 'utf8');
  const bash = written('bash/baton.bash')
    // It is sourced, not run.
    .replace(/^#!.*\n+/, '')
    // The function lands in the user's shell, where the name may be taken.
    .replaceAll('join_by', '_baton_join_by')
    // Where no command or flag fits, names of files are offered.
    .replace(/^complete -F/m, 'complete -o default -F');
  return { bash, zsh: written('zsh/_baton') };
}
