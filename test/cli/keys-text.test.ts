import { describe, expect, it } from 'vitest';
import { keyRotationText } from '../../src/cli/output/keys-text.js';
import type { ClusterKeysStatus } from '../../src/core/status.js';
import { keyRotationPhase, type KeyRotationPhase } from '../../src/render/key-rotation.js';
import { colorizerFor } from '../../src/render/text/colors.js';

const A = 'aaaa0000';
const B = 'bbbb1111';
const BETA = { node: 'beta', takes: [A], sends: A, spokenTo: A };
const ONE: ClusterKeysStatus = {
  file: [A],
  taken: [A],
  speaks: A,
  lacking: [],
  unheard: [],
  leaving: [],
  peers: [BETA],
};
const plain = colorizerFor({ isTTY: false });

describe('key rotation status', () => {
  it.each<[KeyRotationPhase, Partial<ClusterKeysStatus>, string | null]>([
    ['none', {}, null],
    ['spreading', { file: [A, B], taken: [A, B], lacking: ['beta'] }, 'beta does not have it'],
    ['spreading', { file: [A, B], taken: [A, B], unheard: ['beta'] }, 'beta has not been reached'],
    ['settling', { file: [A, B], taken: [A, B] }, `${A} is being retired`],
    ['given-up', { file: [A, B], taken: [B] }, '--rotate --finish'],
    ['leaving', { file: [B], taken: [B], leaving: [A] }, `${B} has replaced ${A}`],
  ])('the key rotation stage "%s" is detected and described in the status text', (stage, change, said) => {
    const keys = { ...ONE, ...change };
    expect(keyRotationPhase(keys)).toBe(stage);
    const lines = keyRotationText(keys, 'alpha', plain);
    if (said === null) return expect(lines).toEqual([]);
    expect(lines[1]).toContain(said);
    expect(lines.slice(3).map((line) => line.trim().split(/\s+/)[0])).toEqual(['alpha', 'beta']);
  });

  it('the key table shows a peer that uses a second key even if this node has only one', () => {
    const lines = keyRotationText({ ...ONE, peers: [{ ...BETA, takes: [A, B], sends: B }] }, 'alpha', plain);
    expect(lines.at(-1)).toMatch(new RegExp(`beta +${A} ${B} +${B} +${A}`));
  });
});
