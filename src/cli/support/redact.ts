/** Takes secrets out of any text: those that are known, and whatever looks like one. JSON stays JSON. */
import { escape, unescape } from 'node:querystring';
import { HIDDEN } from '../secret.js';

/** These give nothing away, and would be found on every line. `use_password: true` has the name of a secret, and is none. */
const UNTELLING = /^\s*(?:.{0,2}|true|false|null|yes|off|none|\*+)\s*$/i;
/** A shorter one is hidden only where it is a word of its own. */
const LENGTH_ANYWHERE = 8;

/** The first group of each stays. No secret of these runs over a quote or a backslash, which may belong to the JSON around it. */
const LOOKS: readonly RegExp[] = [
  /(:\/\/[^/@\s:"\\]*:)[^/@\s"\\]+(?=@)/g,
  /((?:passw(?:or)?d|passphrase|secret|token|community|api[-_]?key)=(?:\\"|'|"(?![,:}\]]))?)[^\s"'\\,&]+/gi,
  /(\b(?:Bearer|Authorization: Basic) )[\w.~+/=-]+/g,
  // The tokens of the live page.
  /((?:watch|steer)-)[0-9a-f]{40}/g,
  /(-----BEGIN [A-Z ]*PRIVATE KEY-----)(?:[\w\s+/=]|\\n)+/g,
];

export function censorOf(secrets: readonly string[]): (text: string) => string {
  const forms = [...new Set(secrets.filter((secret) => !UNTELLING.test(secret)).flatMap(formsOf))];
  // The longest first, since one secret may begin with another.
  const patterns = forms.sort((a, b) => b.length - a.length).map(patternOf);
  const known = patterns.length === 0 ? null : new RegExp(patterns.join('|'), 'g');
  return (text) =>
    LOOKS.reduce((rest, look) => rest.replace(look, `$1${HIDDEN}`), known ? text.replace(known, HIDDEN) : text);
}

/** As it stands in plain text, in JSON, in JSON within JSON, in YAML's single quotes, and in an URL or taken out of one. */
function formsOf(secret: string): string[] {
  const inJson = (text: string): string => JSON.stringify(text).slice(1, -1);
  const plain = [secret, unescape(secret)];
  return [...plain, ...plain.map(inJson), inJson(inJson(secret)), secret.replaceAll("'", "''"), escape(secret)];
}

function patternOf(form: string): string {
  const literal = form.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  if (form.length >= LENGTH_ANYWHERE) return literal;
  // Digits may as well be a number of JSON, or a part of one.
  if (/^\d+$/.test(form)) return `(?<![\\w.]|":)${literal}(?!\\w|\\.\\d)`;
  // In JSON a word may begin right after the letter of an escaped line break or tab.
  return `(?<=^|\\W|\\\\[nt])${literal}(?!\\w)`;
}
