import { expect, test } from 'vitest';
import type { NicStatus } from '../../../src/core/status.js';
import { diagnose, type Problem } from '../../../src/render/diagnosis/diagnose.js';
import { daemonWithQuality, LOSSY } from '../text/lossy-status.js';

/** Diagnoses a node that uses its standby interface, with the given state of the primary. */
function problemsWith(primary: Partial<NicStatus>): Problem[] {
  const { status } = daemonWithQuality(LOSSY);
  Object.assign(status.nics[0]!, primary);
  if (primary.reason === 'lossy') {
    status.alarms = [
      { since: 0, what: 'link-degraded', about: { nic: 'eth0' }, text: 'eth0 on alpha loses 5%', details: {} },
    ];
  }
  return diagnose(status);
}

test('the use of the standby is folded under the alarm of a primary that loses frames', () => {
  expect(problemsWith({ reason: 'lossy', heldUntil: 0 })).toMatchObject([
    { title: 'Interface loses frames', related: [{ text: expect.stringContaining('using its standby') as string }] },
  ]);
});

test('the advice to move back to the primary is given only after its hold', () => {
  expect(problemsWith({ heldUntil: 1000 }).map(({ fix }) => fix?.command)).toEqual([undefined]);
  expect(problemsWith({ heldUntil: 0 })[0]?.fix?.command).toBe('baton link switch --net public --to eth0');
});

test('the advice for a missing primary names the card that has its address, if there is one', () => {
  const missing = { health: 'down', reason: 'missing' } as const;
  const renamedTo = { nic: 'enp1s0', address: '10.77.0.1' };
  expect(problemsWith({ ...missing, renamedTo })[0]?.action).toContain('eth0 was probably renamed to enp1s0');
  expect(problemsWith(missing)[0]?.action).toContain('Check the device and the driver');
});
