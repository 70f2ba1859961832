/** Tests the channel to the disk I/O process: responses by the deadline, key rotation, and a disk that hangs. */

import { execFileSync } from 'node:child_process';
import { utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { deriveDiskKey } from '../../../drivers/arbiter/disk/layout.js';
import { initializeArbiterDisks } from '../../../drivers/arbiter/disk/preparation.js';
import type { ArbiterAnswer } from '../../../src/core/membership/arbiter/arbiter-record.js';
import { compiledPathOf } from '../../kit/compiled.js';
import { directoryForTest } from '../../kit/scoped-directory.js';
import { supportsDirectIo } from './direct-io.js';

const CASES = compiledPathOf(new URL('./inside-disk-line.ts', import.meta.url));
const hex = (byte: string): string => byte.repeat(32);

describe.skipIf(!supportsDirectIo)("the disk arbiter's I/O process", { timeout: 120_000 }, () => {
  let folder: string;
  beforeEach(() => {
    folder = directoryForTest('line');
  });

  const keyFile = (...keys: string[]): void => {
    const path = join(folder, 'key');
    writeFileSync(path, keys.map((key) => `${key}\n`).join(''), { mode: 0o600 });
    utimesSync(path, keys.length, keys.length);
  };
  const call = (name: string): ArbiterAnswer[] =>
    JSON.parse(execFileSync(process.execPath, [CASES, name, folder], { encoding: 'utf8' })) as ArbiterAnswer[];

  it('the disk I/O process responds by the deadline while the disk hangs, and accepts every key used since startup, even after a restart', () => {
    keyFile(hex('01'));
    initializeArbiterDisks([join(folder, 'disk')], {
      cluster: 'shop',
      nodes: ['alpha'],
      documentBytes: 65536,
      keys: [deriveDiskKey(Buffer.from(hex('01'), 'hex'))],
    });
    const [first, rotated, hanging, waiting, after, anew] = call('story');
    expect(first).toMatchObject({ outcome: 'blocks', blocks: {} });
    expect(rotated).toMatchObject({ outcome: 'blocks', blocks: { alpha: { writes: 1 } } });
    expect(hanging).toMatchObject({
      outcome: 'unknown',
      text: expect.stringMatching(/has not responded for/) as string,
    });
    expect(waiting).toMatchObject({
      outcome: 'unknown',
      text: expect.stringMatching(/has not responded for/) as string,
    });
    expect(after).toMatchObject({ outcome: 'blocks', blocks: { alpha: { writes: 2 } } });
    expect(anew).toEqual(after);
  });
});
