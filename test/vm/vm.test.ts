/**
 * Tests the parts of the VM harness that need no virtual machine: the archive, the module order, and the reason for
 * skipping.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { encodeCpioEntry, writeCpioArchive } from './archive.js';
import { VM_CASES } from './cases.js';
import { readModuleDependencies, inModuleLoadOrder, vmSkipReason } from './kernel.js';

describe('cpio archive', () => {
  it('a cpio entry follows buffer-format.rst: 13 fields of 8 hex digits, with name and content padded to 4 bytes', () => {
    const entry = encodeCpioEntry('a', 0o100644, Buffer.from('hello'), 7);
    const fields = ['00000007', '000081A4', ...Array<string>(2).fill('00000000'), '00000001', '00000000', '00000005'];
    const header = `070701${[...fields, ...Array<string>(4).fill('00000000'), '00000002', '00000000'].join('')}`;
    expect(entry.toString('latin1')).toBe(`${header}a\0hello\0\0\0`);
    expect(entry.length % 4).toBe(0);
  });

  it('the cpio archive contains the parent folders of each entry, before their contents', () => {
    const folder = mkdtempSync(join(tmpdir(), 'baton-archive-'));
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
      rmSync(folder, { recursive: true });
    }
  });
});

describe('kernel modules', () => {
  it('each kernel module is loaded once, after its dependencies', () => {
    const needs: Record<string, string[]> = {
      bonding: ['tls'],
      team: [],
      virtio_net: ['virtio', 'ring'],
      virtio: ['ring'],
    };
    expect(inModuleLoadOrder(['bonding', 'virtio_net', 'virtio'], (name) => needs[name] ?? [])).toEqual([
      ...['tls', 'bonding', 'ring', 'virtio', 'virtio_net'],
    ]);
  });

  it('the dependencies of a kernel module are read from its .modinfo section', () => {
    expect(readModuleDependencies(Buffer.from('x\0license=GPL\0depends=nf-tables,tls\0y'))).toEqual([
      'nf_tables',
      'tls',
    ]);
    expect(readModuleDependencies(Buffer.from('x\0depends=\0'))).toEqual([]);
    expect(readModuleDependencies(Buffer.from('nothing'))).toEqual([]);
  });
});

it("the guest's init script is valid bash", () => {
  expect(() => execFileSync('bash', ['-n', fileURLToPath(new URL('guest/init', import.meta.url))])).not.toThrow();
});

it('every VM case has a unique name, and the reason for skipping the VM tests is readable text', () => {
  const names = VM_CASES.map(({ name }) => name);
  expect(new Set(names).size).toBe(names.length);
  expect(vmSkipReason() ?? 'it can run').toMatch(/\w+ \w+/);
});
