/** Removes secrets from any text: both the known ones and anything that looks like one. Valid JSON stays valid. */

import { escape, unescape } from 'node:querystring';
import { REDACTED_PLACEHOLDER } from '../../base/configured/secret.js';

/**
 * These values reveal nothing and would match on every line. For example, `use_password: true` has a secret-like name
 * but is not a secret.
 */
const TRIVIAL_VALUE = /^\s*(?:.{0,2}|true|false|null|yes|off|none|\*+)\s*$/i;
/** A secret shorter than this is redacted only where it appears as a whole token. */
const LENGTH_ANYWHERE = 8;

/**
 * The patterns of likely secrets. The first capture group of each is kept. No match extends over a quote or backslash,
 * which may belong to the surrounding JSON.
 */
const SECRET_PATTERNS: readonly RegExp[] = [
  /(:\/\/[^/@\s:"\\]*:)[^/@\s"\\]+(?=@)/g,
  /((?:passw(?:or)?d|passphrase|secret|token|community|api[-_]?key)=(?:\\"|'|"(?![,:}\]]))?)[^\s"'\\,&]+/gi,
  /(\b(?:Bearer|Authorization: Basic) )[\w.~+/=-]+/g,
  // This pattern matches the web console's tokens.
  /((?:watch|steer)-)[0-9a-f]{40}/g,
  /(-----BEGIN [A-Z ]*PRIVATE KEY-----)(?:[\w\s+/=]|\\n)+/g,
];

export function createRedactor(secrets: readonly string[]): (text: string) => string {
  const forms = [...new Set(secrets.filter((secret) => !TRIVIAL_VALUE.test(secret)).flatMap(encodedForms))];
  // The longest secrets are matched first, because one secret may be a prefix of another.
  const patterns = forms.sort((a, b) => b.length - a.length).map(toPattern);
  const known = patterns.length === 0 ? null : new RegExp(patterns.join('|'), 'g');
  return (text) =>
    SECRET_PATTERNS.reduce(
      (rest, pattern) => rest.replace(pattern, `$1${REDACTED_PLACEHOLDER}`),
      known ? text.replace(known, REDACTED_PLACEHOLDER) : text,
    );
}

/**
 * Returns the forms in which a secret may appear: plain, in JSON, in JSON nested in JSON, in YAML single quotes, and
 * URL-encoded or URL-decoded.
 */
function encodedForms(secret: string): string[] {
  const inJson = (text: string): string => JSON.stringify(text).slice(1, -1);
  const plain = [secret, unescape(secret)];
  return [...plain, ...plain.map(inJson), inJson(inJson(secret)), secret.replaceAll("'", "''"), escape(secret)];
}

function toPattern(form: string): string {
  const literal = RegExp.escape(form);
  if (form.length >= LENGTH_ANYWHERE) return literal;
  // A numeric secret must not match a JSON number or part of one.
  if (/^\d+$/.test(form)) return `(?<![\\w.]|":)${literal}(?!\\w|\\.\\d)`;
  // In JSON, a token may start directly after the letter of an escaped newline or tab.
  return `(?<=^|\\W|\\\\[nt])${literal}(?!\\w)`;
}
