import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { addAddress } from '../../drivers/simulator/kernel/addresses.js';
import { loadScenario } from '../../src/simulation/load.js';
import { allowViolation, startLab } from './simulator.js';

const VIOLATION = /^S3 is violated at \d+ ms: 10\.77\.0\.1 belongs to alpha, but is configured on beta\.eth0$/;

/** Gives alpha's own address to beta, which S3 forbids. */
async function misplaceAddress(): Promise<void> {
  const lab = await startLab(loadScenario('newcomer-yields'));
  const beta = lab.network.hosts.get('beta')!;
  const address = { family: 4, local: '10.77.0.1', prefixLength: 24, scope: 0, flags: 0 } as const;
  expect(addAddress(beta, beta.nics.get('eth0')!, address)).toBeNull();
  await lab.runUntil(10);
}

test('a test may violate the invariant that it names', async () => {
  allowViolation('S3', 'The test misplaces an address.');
  await misplaceAddress();
});

describe.each([undefined, 'S1'] as const)('a test that allows a violation of %s', (allowed) => {
  let messages: string[] = [];
  // Any error satisfies `test.fails`, so this checks that it was the right one.
  afterAll(() => expect(messages).toEqual([expect.stringMatching(VIOLATION)]));

  test.fails('fails if it violates S3', async () => {
    onTestFinished(({ task }) => {
      messages = (task.result?.errors ?? []).map(({ message }) => message);
    });
    if (allowed) allowViolation(allowed, 'The test does not violate this invariant.');
    await misplaceAddress();
  });
});

describe('outside a test', () => {
  let error: unknown;
  beforeAll(async () => {
    error = await misplaceAddress().catch((thrown: unknown) => thrown);
  });

  test('a violation throws an error at once', () => {
    expect((error as Error).message).toMatch(VIOLATION);
  });
});
