import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { TEXT_FILE_MAX_BYTES, readTextFile, decodeTextFile } from '../../../src/config/reading/text-file.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';

const TEXT = '# Büro\ncluster: shop\n';
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

describe('text file encodings', () => {
  test.each<[string, Uint8Array]>([
    ['UTF-8', Buffer.from(TEXT)],
    ['UTF-8 with a BOM', Buffer.from(`\ufeff${TEXT}`)],
    ['UTF-16LE with a BOM', utf16(`\ufeff${TEXT}`)],
    ['UTF-16LE without a BOM', utf16(TEXT)],
    ['UTF-16BE with a BOM', utf16(`\ufeff${TEXT}`).swap16()],
    ['UTF-16BE without a BOM', utf16(TEXT).swap16()],
    ['CRLF line endings', Buffer.from(TEXT.replaceAll('\n', '\r\n'))],
    ['CR line endings', Buffer.from(TEXT.replaceAll('\n', '\r'))],
    ['a BOM in the middle, from joining two files', Buffer.from(TEXT.replace('cluster', '\ufeffcluster'))],
  ])('a text file is decoded correctly when it uses %s', (_what, bytes) => {
    expect(decodeTextFile(bytes)).toBe(TEXT);
  });

  test('invalid UTF-8 is decoded as a replacement character instead of being guessed', () => {
    expect(decodeTextFile(Buffer.from('Käse', 'latin1'))).toBe('K\ufffdse');
  });
});

describe('file size limit', () => {
  const folder = directoryForSuite('text');
  const sized = (bytes: number): string => {
    const path = join(folder, String(bytes));
    writeFileSync(path, Buffer.alloc(bytes, '#'));
    return path;
  };

  test('a file of one megabyte is read, and a larger or endless file is rejected', () => {
    expect(readTextFile(sized(TEXT_FILE_MAX_BYTES))).toHaveLength(TEXT_FILE_MAX_BYTES);
    for (const path of [sized(TEXT_FILE_MAX_BYTES + 1), '/dev/zero']) {
      expect(() => readTextFile(path)).toThrow(expect.objectContaining({ code: 'EFBIG' }) as Error);
    }
  });
});
