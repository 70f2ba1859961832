import { expect, test } from 'vitest';
import { stableAddressFor } from '../../../src/cli/setup/stable-address.js';
import { parseHostNics } from '../../../src/host/host.js';

const STATIC = { family: 'inet6', local: '2001:db8::3', prefixlen: 64 };
const AUTOCONFIGURED = { ...STATIC, local: '2001:db8::ff:fe00:3', valid_life_time: 86_400 };
const TEMPORARY = { ...AUTOCONFIGURED, local: '2001:db8::abcd', temporary: true };
const DEPRECATED = { ...AUTOCONFIGURED, preferred_life_time: 0 };
const ELSEWHERE = { ...STATIC, local: 'fd00::3' };
const LEASED = { family: 'inet', local: '192.0.2.9', prefixlen: 24, valid_life_time: 3600 };

test.each([
  { why: 'a static address is best', has: [TEMPORARY, AUTOCONFIGURED, STATIC], kind: 'static', chosen: STATIC },
  { why: 'it also beats an autoconfigured source', has: [AUTOCONFIGURED, STATIC], kind: 'static', chosen: STATIC },
  { why: 'an autoconfigured one lasts', has: [TEMPORARY, AUTOCONFIGURED], kind: 'assigned', chosen: AUTOCONFIGURED },
  { why: 'a deprecated one does not', has: [TEMPORARY, DEPRECATED], kind: 'none' },
  { why: 'another subnet may be unreachable', has: [TEMPORARY, ELSEWHERE], kind: 'none' },
  { why: 'a static source is kept', has: [ELSEWHERE, STATIC], kind: 'static', chosen: ELSEWHERE },
  { why: 'the family is kept', has: [LEASED, STATIC], kind: 'assigned', chosen: LEASED },
])('the stable address for a connection from the first one: $why', ({ has, kind, chosen }) => {
  const host = parseHostNics([{ ifname: 'eth0', ifindex: 2, addr_info: has }]);
  expect(stableAddressFor(has[0]!.local, host)).toEqual({ kind, address: chosen?.local });
});

test('a translated source address is kept', () => {
  expect(stableAddressFor('192.0.2.1', [])).toEqual({ kind: 'static', address: '192.0.2.1' });
});
