/** Reads a command line, the scripts that it names, and the scripts that those name. None of them is run. */

import type { ImportHost } from './host.js';
import { splitCommandLine } from './syntax.js';

const FILES_TO_INSPECT_MAX = 8;
/** Matches a path that follows a shell, or has the extension of a script. */
const SCRIPT_PATH = /(?<=\/(?:ba|da)?sh (?:-c )?)\/[\w./@+-]+|(?<![^\s"'])\/[\w./@+-]+\.(?:sh|py|pl)\b/g;

/** Maps the path of each script to its text. The command line itself has the empty path. */
export function readScripts(host: ImportHost, line: string): Map<string, string> {
  const texts = new Map([['', `${host.locate(splitCommandLine(line)[0] ?? '')}\n${line}`]]);
  for (const [path, text] of texts) {
    const code = text.split('\n').flatMap(commandsOnLine).join(' ');
    for (const [named] of code.matchAll(/(?<![\w./-])\/[\w./@+-]+/g)) {
      if (texts.size > FILES_TO_INSPECT_MAX || texts.has(named) || /^\/(?:proc|sys|dev)\//.test(named)) continue;
      const inner = host.inspect(named);
      // A file that a script merely names may be a log or a configuration file.
      if (inner?.text && (path === '' || inner.isExecutable || named.endsWith('.sh')) && !isSystemScript(named)) {
        texts.set(named, inner.text);
      }
    }
  }
  return texts;
}

/** Returns the command's program, or a script that it names, if that is missing or unreadable on this host. */
export function findUnreadScript(host: ImportHost, command: readonly string[]): string | undefined {
  const lines = [...readScripts(host, command.join(' ')).values()].flatMap((text) => text.split('\n'));
  const named = lines.flatMap(commandsOnLine).flatMap((code) => code.match(SCRIPT_PATH) ?? []);
  return [...command.slice(0, 1), ...named].find((path) => {
    const found = host.inspect(path);
    return found === null || found.isUnreadable;
  });
}

/** Splits a line of a shell script into commands, without its comment. */
export function commandsOnLine(code: string): string[] {
  return code.replace(/(?:^|\s)#.*/, '').split(/;|&&|\|\|/);
}

function isSystemScript(path: string): boolean {
  return /\/init\.d\/|\/sbin\/service$|\.(?:conf|log)$/.test(path);
}
