import { expect, test } from 'vitest';
import type { Route } from '../../../src/core/input.js';
import { PROTOCOL_RA } from '../../../src/core/io/advertised-gateway.js';
import { IFA_F_NOPREFIXROUTE } from '../../../src/core/takeover/nic-config/identity.js';
import { emptyNicConfig } from '../../../src/core/takeover/nic-config/nic-config.js';
import { findReplacements } from '../../../src/core/takeover/nic-config/replaced-routes.js';

const ON_LINK: Route = {
  family: 6,
  destination: 'fd77::/64',
  table: 254,
  protocol: 4,
  scope: 0,
  type: 1,
  tos: 0,
  nic: 'eth0',
  flags: 0,
};
const defaultVia = (gateway: string): Route => ({ ...ON_LINK, destination: '::/0', gateway });

test.each([
  { why: 'is recorded', routes: [ON_LINK], isReplaced: true },
  { why: 'is not recorded', routes: [], isReplaced: false },
  { why: 'is only advertised', routes: [{ ...ON_LINK, protocol: PROTOCOL_RA }], isReplaced: false },
  { why: 'covers only the old gateway', routes: [{ ...ON_LINK, destination: 'fd77::fe/128' }], isReplaced: false },
])('with noprefixroute and an on-link route that $why, a new gateway counts: $isReplaced', ({ routes, isReplaced }) => {
  const address = { family: 6, local: 'fd77::1', prefixLength: 64, scope: 0, flags: IFA_F_NOPREFIXROUTE } as const;
  const record = { ...emptyNicConfig(0), addresses: [address], routes: [...routes, defaultVia('fd77::fe')] };
  const replacement = defaultVia('fd77::fd');
  expect(findReplacements(record, [ON_LINK, replacement])).toEqual(isReplaced ? [replacement] : []);
});
