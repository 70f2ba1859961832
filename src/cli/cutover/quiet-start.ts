/**
 * Starts keepalived on the active node without running its notify scripts, which would demote and promote a service
 * that is live. keepalived has no option for that, but it runs no script when a reload leaves its state unchanged.
 *
 *   start with a copy of the configuration that has no notify scripts ──master──▶ the copy includes the original ──▶ reload
 */

import { mkdirSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { replaceFile } from '../../config/replace-file.js';
import { readFileOrNull } from '../../host/host-files.js';
import { expandPattern, INCLUDE_DEPTH_MAX, KEEPALIVED_CONFIG } from '../../host/keepalived-processes.js';
import { keepalivedCommand, startKeepalived, UNIT } from './keepalived.js';
import { run, writeDropIn } from './system.js';

/** keepalived reads this folder at every reload until its next restart, so it cannot be batond's run directory. */
const FOLDER = '/run/baton-keepalived';
const DROP_IN_FILE = `/run/systemd/system/${UNIT}.d/baton-quiet-start.conf`;

const NOTIFY_LINE = /^[ \t]*(?:@\S+[ \t]+)?notify(?:_master|_backup|_fault)?[ \t].*$/gm;
const INCLUDE_LINE = /^([ \t]*(?:@\S+[ \t]+)?)include[a-z]?[ \t]+"?([^\s"]+).*$/gm;
/** Only keepalived can expand a parameter, and `expandPattern` matches too much for braces, brackets and `?`. */
const UNCERTAIN_PATTERN = /[$[{~?]/;
const FILE_OPTION = /[\s"'=](?:-[a-zA-Z]*f|--use-file)/;

/**
 * Returns copies of the file and of those that it includes, without their notify scripts, by their paths in `folder`.
 * The first is the main file. Returns null if there is no such script, or if an exact copy is not possible.
 */
export function copiesWithoutNotifyScripts(config: string, folder: string): Map<string, string> | null {
  const copies = new Map<string, string>();
  const found = { hasScripts: false, isExact: true };
  const copy = (path: string, depth: number): string => {
    const copyPath = join(folder, copies.size === 0 ? 'keepalived.conf' : `included-${copies.size}.conf`);
    copies.set(copyPath, '');
    const original = depth <= INCLUDE_DEPTH_MAX && found.isExact ? readFileOrNull(path) : null;
    // The parameter _PWD is the folder of the file.
    if (original === null || original.includes('_PWD')) found.isExact = false;
    const text = (original ?? '').replace(NOTIFY_LINE, (line) => {
      found.hasScripts = true;
      // The line may also open or close a block, or continue on the next line.
      if (/[{}]|\\\s*$/.test(line.replace(/"[^"]*"|'[^']*'|\$\{\w+\}/g, ''))) found.isExact = false;
      return '';
    });
    const withCopies = text.replace(INCLUDE_LINE, (_, condition: string, pattern: string) => {
      if (UNCERTAIN_PATTERN.test(pattern)) found.isExact = false;
      const paths = expandPattern(resolve(dirname(path), pattern)).filter((it) => !/\/\.[^/]*$/.test(it));
      return paths
        .sort()
        .map((included) => `${condition}include ${copy(included, depth + 1)}`)
        .join('\n');
    });
    copies.set(copyPath, withCopies);
    return copyPath;
  };
  copy(config, 0);
  return found.hasScripts && found.isExact ? copies : null;
}

/** Returns whether keepalived's unit names a configuration file, on its command line or in its environment. */
async function hasOwnConfigOption(): Promise<boolean> {
  const settings = await run('systemctl', 'show', '--property=ExecStart,Environment,EnvironmentFiles', UNIT);
  const files = [...settings.matchAll(/^EnvironmentFiles=(\S+)/gm)].map(([, path]) => readFileOrNull(path!) ?? '');
  return FILE_OPTION.test([settings, ...files].join('\n').replace(/#.*/g, ''));
}

/** Starts keepalived, runs `untilMaster`, and then gives keepalived its notify scripts. */
export async function startKeepalivedQuietly(untilMaster: () => Promise<void>): Promise<void> {
  const copies = (await hasOwnConfigOption()) ? null : copiesWithoutNotifyScripts(KEEPALIVED_CONFIG, FOLDER);
  if (copies === null) return startKeepalived().then(untilMaster);
  const [main] = copies.keys();
  rmSync(FOLDER, { recursive: true, force: true });
  mkdirSync(FOLDER, { mode: 0o700 });
  for (const [path, text] of copies) await replaceFile(path, text, { mode: 0o600 });
  try {
    await startKeepalived(async () =>
      writeDropIn(DROP_IN_FILE, `ExecStart=\nExecStart=${await keepalivedCommand()} --use-file ${main}`),
    );
    await untilMaster();
  } finally {
    await replaceFile(main!, `# Written by "baton cutover --back".\ninclude ${KEEPALIVED_CONFIG}\n`, { mode: 0o600 });
    await writeDropIn(DROP_IN_FILE, null);
  }
  await run('systemctl', 'reload', UNIT);
}
