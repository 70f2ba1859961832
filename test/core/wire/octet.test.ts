import { describe, expect, it } from 'vitest';
import { cutBytes } from '../../src/frame/octet.js';

describe('bytes of frames and datagrams', () => {
  it('are zeros, and nobody else writes into them', () => {
    const all = Array.from({ length: 200 }, (_, i) => {
      const bytes = cutBytes(1000 + i);
      expect(bytes.length).toBe(1000 + i);
      expect(bytes.every((byte) => byte === 0)).toBe(true);
      return bytes.fill(i);
    });
    all.forEach((bytes, i) => expect(bytes.every((byte) => byte === i)).toBe(true));
  });
});
