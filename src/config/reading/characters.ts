/** Characters that are invisible, or that a terminal takes for commands. */

/** Controls, and what shows nothing or turns the direction of a text. Joiners (U+200C, U+200D) belong to words and pictures. */
const CONTROLS =
  /[\p{Cc}\u00ad\u061c\u180e\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb\u{e0000}-\u{e007f}]/gu;

const SHORT: Record<string, string> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/** `cable \x1b[2J`, with a backslash, for what would clear the screen. */
export function visible(text: string): string {
  return text.replace(CONTROLS, (found) => {
    const code = found.codePointAt(0)!;
    if (code < 0x100) return SHORT[found] ?? `\\x${hex(code, 2)}`;
    return code < 0x10000 ? `\\u${hex(code, 4)}` : `\\u{${hex(code, 5)}}`;
  });
}

/** The same of all texts in it. */
export function allVisible<T>(value: T): T {
  if (typeof value === 'string') return visible(value) as T;
  if (Array.isArray(value)) return value.map(allVisible) as T;
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [visible(key), allVisible(inner)])) as T;
}

/** JSON that says the same, with escapes for what a terminal would take for orders: JSON itself escapes only some of it. */
export function jsonOf(value: unknown, indent = 0): string {
  const escaped = (found: string): string =>
    found === '\n' ? found : [...Array(found.length).keys()].map((i) => `\\u${hex(found.charCodeAt(i), 4)}`).join('');
  return JSON.stringify(value, null, indent).replace(CONTROLS, escaped);
}

const hex = (code: number, digits: number): string => code.toString(16).padStart(digits, '0');

/** Invisible characters. They are usually in a file by mistake, copied from a web page, a chat or a text processor. */
const UNSEEN =
  /[^\P{Cc}\t\n]|[\u00a0\u00ad\u061c\u1680\u180e\u2000-\u200f\u2028-\u202f\u205f-\u206f\u3000\ufeff\ufff9-\ufffb\u{e0000}-\u{e007f}]/u;

const NAMES: Record<string, string> = {
  '\u00a0': 'a no-break space',
  '\u202f': 'a no-break space',
  '\u00ad': 'a soft hyphen',
  '\u200b': 'a zero-width space',
  '\u2060': 'a zero-width space',
  '\ufeff': 'a byte order mark',
};

/** The first one: where it stands in the text, and what it is. Null: all can be seen. */
export function firstUnseen(text: string): { index: number; name: string } | null {
  const match = UNSEEN.exec(text);
  if (match === null) return null;
  const [found] = match;
  const kind = NAMES[found] ?? (/\s/.test(found) ? 'an unusual space' : 'an invisible character');
  return { index: match.index, name: `${kind} (U+${hex(found.codePointAt(0)!, 4).toUpperCase()})` };
}
