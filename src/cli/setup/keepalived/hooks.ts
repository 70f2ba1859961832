/** Translates the notify scripts of an instance or sync group into hooks. */

import type { NodeFile } from './node-file.js';
import { translateScript, type ImportedScript } from './scripts.js';
import type { KeepalivedStatement } from './statement.js';

/** A hook as the configuration file spells it. */
export interface ImportedHook extends ImportedScript {
  on: string | string[];
  keepalivedArguments?: [kind: string, name: string];
}

/** keepalived starts the script for a particular state before the one for all states. */
const HOOK_STATES = {
  notify_master: 'active',
  notify_backup: 'standby',
  notify_fault: 'fault',
  notify_stop: 'stop',
  notify: ['active', 'standby', 'fault', 'stop'],
};

export function translateNotifyScripts(file: NodeFile, part: KeepalivedStatement): ImportedHook[] {
  const kind = part.keyword === 'vrrp_sync_group' ? 'GROUP' : 'INSTANCE';
  return Object.entries(HOOK_STATES).flatMap(([keyword, on]): ImportedHook[] => {
    const [statement, ...repeated] = file.take(part, keyword);
    if (statement === undefined) return [];
    for (const it of repeated) file.skip(it, `keepalived uses only the first ${keyword} of a block`);
    file.noteSurplus(statement, 3);
    const script = translateScript(file, statement, statement.words.slice(1));
    if (script === null) return [];
    file.note(
      statement,
      "notify scripts became hooks, which run one at a time and are killed after 60s; set a hook's timeout if its script needs longer",
    );
    if (keyword !== 'notify') return [{ on, ...script }];
    // A shell would take the appended arguments for its own name and parameters.
    const [shell, option, line] = script.command;
    const isWrapped = option === '-c' && line === statement.words[0]!.trim();
    const command = isWrapped ? [shell!, option, `${line} "$@"`, 'notify'] : script.command;
    return [{ on, ...script, command, keepalivedArguments: [kind, part.words[0]!] }];
  });
}
