/** The shell scripts with which `baton join` reads and replaces files on another node. */

import { createHash } from 'node:crypto';
import { dirname } from 'node:path';
import { shellQuote } from '../../config/shell-quote.js';

const digestOf = (content: Buffer | string): string => createHash('sha256').update(content).digest('hex');

/**
 * Returns a shell script that prints the file, or explains why it cannot. `createCommand` is the command to suggest if
 * the file is missing.
 */
export function readFileScript(path: string, createCommand: string): string {
  const refuse = (why: string): string => `{ echo ${shellQuote(why)} >&2; exit 1; }`;
  const denied = refuse(`this user cannot read ${path}. Log in as root, or add --sudo.`);
  return [
    `f=${shellQuote(path)}; d=${shellQuote(dirname(path))}`,
    `[ ! -d "$d" ] || [ -x "$d" ] || ${denied}`,
    `[ -e "$f" ] || ${refuse(`${path} does not exist yet. Run on that host: ${createCommand}`)}`,
    `[ -r "$f" ] || ${denied}`,
    'cat "$f"',
  ].join('; ');
}

/**
 * Returns a shell script that replaces the file with its standard input, provided that the file is unchanged. Like
 * `replaceFile`, it follows a symbolic link and keeps the mode, owner and group.
 */
export function replaceFileScript(path: string, before: Buffer): string {
  return [
    `f=${shellQuote(path)}`,
    `{ sha256sum < "$f" | grep -q ${digestOf(before)} || { echo "$f was changed while baton join was running. Run the command again." >&2; exit 1; }; }`,
    'cp -p "$f" "$f.before"',
    'f=$(readlink -f "$f")',
    'rm -f "$f.new"',
    '{ cp -p "$f" "$f.new" && cat > "$f.new" && sync "$f.new" && mv "$f.new" "$f" || { rm -f "$f.new"; exit 1; }; }',
  ].join(' && ');
}

/** Returns a shell script that undoes `replaceFileScript`, unless the file has changed again or was never replaced. */
export function restoreFileScript(path: string, before: Buffer, written: string): string {
  const has = (file: string, content: Buffer | string): string => `sha256sum < ${file} | grep -q ${digestOf(content)}`;
  return [
    `f=${shellQuote(path)}`,
    `! ${has('"$f"', before)} || exit 0`,
    `${has('"$f"', written)} && ${has('"$f.before"', before)} || { echo "$f was edited meanwhile" >&2; exit 1; }`,
    'mv "$f.before" "$(readlink -f "$f")"',
  ].join('; ');
}
