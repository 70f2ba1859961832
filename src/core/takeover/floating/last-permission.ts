/** The mandate at the last look at floating addresses: if the membership says the same now, there is no need to look again. */
import type { Ms } from '../../input.js';
import { compareVersions, type Version } from '../../membership/document.js';
import type { Mandate } from '../context.js';
import type { LastMandate } from './state.js';

export function lastMandateOf({ leaseEnd, may, document }: Mandate): LastMandate {
  return { leaseEnd, may, version: document?.version ?? null };
}

/** Until its lease ends nothing of it changes by time. */
export function isInForce({ leaseEnd }: LastMandate, now: Ms): boolean {
  return leaseEnd === null || now < leaseEnd;
}

export function isSameMandate({ leaseEnd, may, version }: LastMandate, now: Mandate): boolean {
  if ((leaseEnd === null) !== (now.leaseEnd === null) || !isSame(version, now.document?.version ?? null)) return false;
  let isIdle = true;
  for (const name in may) {
    isIdle = false;
    if (!isSame(may[name]!, now.may[name] ?? null)) return false;
  }
  for (const name in now.may) if (may[name] === undefined) return false;
  // How long a lease lasts under which nothing may be served is nobody's concern.
  return isIdle || leaseEnd === now.leaseEnd;
}

function isSame(one: Version | null, other: Version | null): boolean {
  return one === null || other === null ? one === other : compareVersions(one, other) === 0;
}
