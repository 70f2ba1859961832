/** Handles characters that are invisible or that a terminal interprets as commands. */

/**
 * Matches control characters, invisible characters and text direction controls. The joiners U+200C and U+200D are
 * allowed, because words and emoji use them.
 */
const CONTROLS =
  /[\p{Cc}\u00ad\u061c\u180e\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb\u{e0000}-\u{e007f}]/gu;

const SHORT: Record<string, string> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/**
 * Replaces control characters with backslash escapes. For example, the sequence that clears the screen is shown as
 * `\x1b[2J`.
 */
export function escapeControlCharacters(text: string): string {
  return text.replace(CONTROLS, (found) => {
    const code = found.codePointAt(0)!;
    if (code < 0x100) return SHORT[found] ?? `\\x${hex(code, 2)}`;
    return code < 0x10000 ? `\\u${hex(code, 4)}` : `\\u{${hex(code, 5)}}`;
  });
}

/** Escapes the control characters in all strings and keys within a value. */
export function escapeControlCharactersDeep<T>(value: T): T {
  if (typeof value === 'string') return escapeControlCharacters(value) as T;
  if (Array.isArray(value)) return value.map(escapeControlCharactersDeep) as T;
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [escapeControlCharacters(key), escapeControlCharactersDeep(inner)]),
  ) as T;
}

/**
 * Serializes a value as JSON and escapes every character that a terminal could interpret as a command. JSON itself
 * escapes only some of them.
 */
export function toTerminalSafeJson(value: unknown, indent = 0): string {
  const escaped = (found: string): string =>
    found === '\n' ? found : [...Array(found.length).keys()].map((i) => `\\u${hex(found.charCodeAt(i), 4)}`).join('');
  return JSON.stringify(value, null, indent).replace(CONTROLS, escaped);
}

const hex = (code: number, digits: number): string => code.toString(16).padStart(digits, '0');

/**
 * Matches invisible characters. They usually get into a file by mistake, copied from a web page, a chat or a word
 * processor.
 */
const INVISIBLE =
  /[^\P{Cc}\t\n]|[\u00a0\u00ad\u061c\u1680\u180e\u2000-\u200f\u2028-\u202f\u205f-\u206f\u3000\ufeff\ufff9-\ufffb\u{e0000}-\u{e007f}]/u;

const NAMES: Record<string, string> = {
  '\u00a0': 'a no-break space',
  '\u202f': 'a no-break space',
  '\u00ad': 'a soft hyphen',
  '\u200b': 'a zero-width space',
  '\u2060': 'a zero-width space',
  '\ufeff': 'a byte order mark',
};

/** Returns the index and a description of the first invisible character in the text, or null if there is none. */
export function findInvisibleCharacter(text: string): { index: number; name: string } | null {
  const match = INVISIBLE.exec(text);
  if (match === null) return null;
  const [found] = match;
  const kind = NAMES[found] ?? (/\s/.test(found) ? 'an unusual space' : 'an invisible character');
  return { index: match.index, name: `${kind} (U+${hex(found.codePointAt(0)!, 4).toUpperCase()})` };
}
