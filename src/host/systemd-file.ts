/** Reads the `Key=value` lines that systemd's units, network files and state files have in common. */

/** Returns the values of the key in their order, from all sections. */
export function valuesOf(text: string, key: string): string[] {
  return Array.from(text.matchAll(new RegExp(`^[ \\t]*${key}[ \\t]*=(.*)$`, 'gm')), ([, value]) => value!.trim());
}
