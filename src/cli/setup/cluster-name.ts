import { randomInt } from 'node:crypto';

/** Without vowels, a suffix spells no word. It is short because it appears in the subject of each notification. */
const SUFFIX_CHARACTERS = '0123456789bcdfghjkmnpqrstvwxz';
const SUFFIX_LENGTH = 5;

/**
 * Names a new cluster after its virtual IP, or a link monitor after its first subnet. The name of a host would be confusing: "[alpha] alpha is offline". The keys of alerts
 * derive from the name, so a random suffix tells apart sites that have the same addresses, host names and disk image.
 */
export function newClusterName(address: string, kind: 'vip' | 'links' = 'vip'): string {
  const parts = address.split(/[.:]/).filter((part) => part !== '');
  const suffix = Array.from({ length: SUFFIX_LENGTH }, () => SUFFIX_CHARACTERS[randomInt(SUFFIX_CHARACTERS.length)]);
  return [kind, ...parts, suffix.join('')].join('-');
}
