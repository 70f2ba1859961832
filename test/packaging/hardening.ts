/** Inspects the built binaries, because a flag that the build ignores protects nothing. */

import { execFileSync } from 'node:child_process';
import { expect } from 'vitest';

export function expectHardened(path: string): void {
  const args = ['--wide', '--segments', '--dynamic', '--dyn-syms', path];
  const elf = execFileSync('readelf', args, { encoding: 'utf8', env: { ...process.env, LC_ALL: 'C' } });
  const protections = {
    'stack protector': /__stack_chk_fail/,
    // Only glibc has the checked variants of its functions.
    ...(elf.includes('GLIBC_') && { 'fortified functions': /__[a-z]+_chk@/ }),
    'read-only relocations': /GNU_RELRO/,
    'immediate binding': /BIND_NOW/,
    'position independence': /file type is DYN/,
    'non-executable stack': /GNU_STACK.* RW /,
  };
  const missing = Object.entries(protections).flatMap(([name, pattern]) => (pattern.test(elf) ? [] : name));
  expect(missing).toEqual([]);
}
