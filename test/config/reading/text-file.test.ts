import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { BYTES_MAX, readTextFile, textOf } from '../../src/config/text-file.js';

const TEXT = '# Büro\ncluster: shop\n';
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

describe('text as people save it', () => {
  test.each<[string, Uint8Array]>([
    ['UTF-8', Buffer.from(TEXT)],
    ['UTF-8 with a mark', Buffer.from(`\ufeff${TEXT}`)],
    ['UTF-16 of Windows', utf16(`\ufeff${TEXT}`)],
    ['UTF-16 without a mark', utf16(TEXT)],
    ['UTF-16, the other byte first', utf16(`\ufeff${TEXT}`).swap16()],
    ['UTF-16, the other byte first, without a mark', utf16(TEXT).swap16()],
    ['line ends of Windows', Buffer.from(TEXT.replaceAll('\n', '\r\n'))],
    ['line ends of old Macs', Buffer.from(TEXT.replaceAll('\n', '\r'))],
    ['a mark in the middle, where two files were joined', Buffer.from(TEXT.replace('cluster', '\ufeffcluster'))],
  ])('%s', (_what, bytes) => {
    expect(textOf(bytes)).toBe(TEXT);
  });

  test('what is no UTF-8 is not guessed', () => {
    expect(textOf(Buffer.from('Käse', 'latin1'))).toBe('K\ufffdse');
  });
});

describe('size', () => {
  const folder = mkdtempSync(join(tmpdir(), 'baton-text-'));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  const sized = (bytes: number): string => {
    const path = join(folder, String(bytes));
    writeFileSync(path, Buffer.alloc(bytes, '#'));
    return path;
  };

  test('a megabyte is read, a byte more is refused, and so is what has no end', () => {
    expect(readTextFile(sized(BYTES_MAX))).toHaveLength(BYTES_MAX);
    for (const path of [sized(BYTES_MAX + 1), '/dev/zero'])
      expect(() => readTextFile(path)).toThrow(expect.objectContaining({ code: 'EFBIG' }) as Error);
  });
});
