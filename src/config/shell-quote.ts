/** Quotes a string as one argument for a POSIX shell. */
export const shellQuote = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;

/** Quotes a string only if a shell would interpret it. Use it for the values in a command that a message suggests. */
export const shellWord = (word: string): string => (/^[\w@%+=:,./-]+$/.test(word) ? word : shellQuote(word));

/** Splits a line at the spaces outside quotes, as a POSIX shell does, but expands nothing. Returns null if a quote is not closed. */
export function splitShellWords(line: string): string[] | null {
  const word = /(?:[^\s'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+/gs;
  const quoted = /\\(.)|'([^']*)'|"((?:[^"\\]|\\.)*)"/gs;
  if (line.replace(word, '').trim() !== '') return null;
  const unquote = (_: string, escaped?: string, single?: string, double?: string): string =>
    escaped ?? single ?? double!.replace(/\\([$`"\\])/g, '$1');
  return (line.match(word) ?? []).map((it) => it.replace(quoted, unquote));
}
