import { describe, expect, it } from 'vitest';
import { allocateFromSlab } from '../../../src/core/wire/octet.js';

describe('buffer allocation for frames and datagrams', () => {
  it('allocated frame buffers are zero-filled and do not overlap', () => {
    const all = Array.from({ length: 200 }, (_, i) => {
      const bytes = allocateFromSlab(1000 + i);
      expect(bytes.length).toBe(1000 + i);
      expect(bytes.every((byte) => byte === 0)).toBe(true);
      return bytes.fill(i);
    });
    all.forEach((bytes, i) => expect(bytes.every((byte) => byte === i)).toBe(true));
  });
});
