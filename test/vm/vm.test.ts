/** Tests the parts of the VM harness that need no virtual machine. */

import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { encodeCpioEntry, writeCpioArchive } from './archive.js';
import { VM_CASE_NAMES } from './cases.js';
import { GATE_SELECTIONS } from './gate-case.js';
import { hostProgram } from './kernel.js';

describe('cpio archive', () => {
  it('a cpio entry follows buffer-format.rst: 13 fields of 8 hex digits, with name and content padded to 4 bytes', () => {
    const entry = encodeCpioEntry('a', 0o100644, Buffer.from('hello'), 7);
    const fields = ['00000007', '000081A4', ...Array<string>(2).fill('00000000'), '00000001', '00000000', '00000005'];
    const header = `070701${[...fields, ...Array<string>(4).fill('00000000'), '00000002', '00000000'].join('')}`;
    expect(entry.toString('latin1')).toBe(`${header}a\0hello\0\0\0`);
    expect(entry.length % 4).toBe(0);
  });

  it('the cpio archive contains the parent folders of each entry, before their contents', () => {
    const folder = createTempDirectory('archive');
    try {
      writeFileSync(join(folder, 'here'), 'content');
      const target = join(folder, 'image');
      writeCpioArchive(
        target,
        new Map([
          ['a/b/file', { file: join(folder, 'here'), mode: 0o600 }],
          ['a/link', { link: 'b' }],
        ]),
      );
      const names = [...readFileSync(target, 'latin1').matchAll(/070701[0-9A-F]{104}([^\0]+)\0/g)].map((m) => m[1]);
      expect(names).toEqual(['a', 'a/b', 'a/b/file', 'a/link', 'TRAILER!!!']);
    } finally {
      removeDirectory(folder);
    }
  });
});

it.each(['init', 'command-loop', 'power-switch'])("the guest's script %s is valid bash", (name) => {
  expect(() => execFileSync('bash', ['-n', fileURLToPath(new URL(`guest/${name}`, import.meta.url))])).not.toThrow();
});

it('every VM case has a unique name', () => {
  expect(new Set(VM_CASE_NAMES).size).toBe(VM_CASE_NAMES.length);
});

it.each(Object.values(GATE_SELECTIONS))('the tests that the guest selects from $file exist', ({ file, titles }) => {
  const source = readFileSync(new URL(`../../${file}.ts`, import.meta.url), 'utf8');
  expect(titles.filter((title) => !source.includes(title))).toEqual([]);
});

it('a missing program is an error that says how to install it', () => {
  expect(() => hostProgram('no-such-program')).toThrow(/need no-such-program.*--kernel-tests/);
});
