/**
 * Keeps secrets out of the messages about an invalid configuration, which reach the log and other nodes. The line and
 * column still identify the place.
 */

import { REDACTED_PLACEHOLDER, holdsCredential } from '../../base/configured/secret.js';
import { closestMatch, describeConfigValue, type ConfigKeyPath } from '../problem.js';
import { CONFIG_FILE_SECRECY_RULES, USER_CHOSEN_KEY_WILDCARD, type SecrecyRule } from '../secret-fields.js';
import { hasSecrets } from './secrets.js';

/** This is far more of a value than a message quotes. */
const EXAMINED_LENGTH_MAX = 1000;

function ruleAt(path: ConfigKeyPath): SecrecyRule {
  return path.reduce<SecrecyRule>((rule, key) => {
    if (typeof rule === 'string') return rule;
    if (Array.isArray(rule)) return rule[0];
    return rule[Object.hasOwn(rule, key) ? key : USER_CHOSEN_KEY_WILDCARD] ?? 'public';
  }, CONFIG_FILE_SECRECY_RULES);
}

/** Describes an invalid value. A line that is indented too far becomes part of the value above it, so any key can hold a secret. */
export function describeValueWithoutSecrets(path: ConfigKeyPath, value: unknown): string {
  if (typeof value !== 'string' || value === '') return describeConfigValue(value);
  const [rule, start] = [ruleAt(path), value.slice(0, EXAMINED_LENGTH_MAX)];
  // A plain word in the place of a whole section is a mistaken keyword, as in `quorum: majority`.
  const isKeyword = typeof rule !== 'string' && /^[a-z]+$/.test(start);
  const isHidden =
    (hasSecrets(rule) && !isKeyword) || holdsCredential('', start) || /:\/\/.*[@/?]|:.*@|pass\w*:/i.test(start);
  return isHidden ? 'a value that is not shown because it may be secret' : describeConfigValue(value);
}

/**
 * Masks a rejected key of the mapping at `path` if it may be part of a secret. YAML reads both `{ password:word }` and
 * `{ password: one,two }` as having a key without a value.
 */
export function keyWithoutSecrets(
  path: ConfigKeyPath,
  key: string,
  hasValue: boolean,
  known: readonly string[] = [],
): string {
  const rule = ruleAt(path);
  const isBesideSecret = typeof rule === 'string' || !(USER_CHOSEN_KEY_WILDCARD in rule);
  const isFragment = !hasValue && closestMatch(key, known) === null && isBesideSecret;
  return hasSecrets(rule) && (isFragment || /[:=@/]/.test(key)) ? REDACTED_PLACEHOLDER : key;
}

/** Masks the last key of the path if it is an agent parameter or a header that has no value. */
export function pathWithoutSecrets(path: ConfigKeyPath, hasValue: boolean): ConfigKeyPath {
  const [parent, key] = [path.slice(0, -1), path.at(-1)];
  if (typeof key !== 'string' || typeof ruleAt(parent) !== 'string') return path;
  return [...parent, keyWithoutSecrets(parent, key, hasValue, ['password'])];
}

/** Removes the source text that some messages of the YAML library quote. */
export function yamlErrorWithoutSource(message: string): string {
  return message
    .replace(
      /(extra characters|YAML token|YAML stream|YAML document|tag): (?!"[\]},]"$).*|(escape sequence) .*/,
      '$1$2',
    )
    .replace(/^The .* tag has/, 'The tag has');
}
