import { expect, test } from 'vitest';
import { stableAddressFor } from '../../../src/cli/setup/stable-address.js';
import { parseHostNics } from '../../../src/host/host.js';

const STATIC = { family: 'inet6', local: '2001:db8::3', prefixlen: 64 };
const AUTOCONFIGURED = { ...STATIC, local: '2001:db8::ff:fe00:3', valid_life_time: 86_400 };
const TEMPORARY = { ...AUTOCONFIGURED, local: '2001:db8::abcd', temporary: true };
const DEPRECATED = { ...AUTOCONFIGURED, preferred_life_time: 0 };
const ELSEWHERE = { ...STATIC, local: 'fd00::3' };
const LEASED = { family: 'inet', local: '192.0.2.9', prefixlen: 24, valid_life_time: 3600 };
const VIRTUAL_IPV4 = { family: 'inet', local: '192.0.2.100', prefixlen: 24 };
const SINGLE = { ...STATIC, local: '2001:db8::100', prefixlen: 128 };
const LEASED_SINGLE = { ...SINGLE, valid_life_time: 3600 };
const TAGGED = { ...STATIC, local: '2001:db8::101' };

test.each([
  { why: 'a static address is best', has: [TEMPORARY, AUTOCONFIGURED, STATIC], kind: 'static', chosen: STATIC },
  { why: 'it also beats an autoconfigured source', has: [AUTOCONFIGURED, STATIC], kind: 'static', chosen: STATIC },
  { why: 'an autoconfigured one lasts', has: [TEMPORARY, AUTOCONFIGURED], kind: 'assigned', chosen: AUTOCONFIGURED },
  { why: 'a deprecated one does not', has: [TEMPORARY, DEPRECATED], kind: 'none' },
  { why: 'another subnet may be unreachable', has: [TEMPORARY, ELSEWHERE], kind: 'none' },
  { why: 'a static source is kept', has: [ELSEWHERE, STATIC], kind: 'static', chosen: ELSEWHERE },
  { why: 'the family is kept', has: [LEASED, STATIC], kind: 'assigned', chosen: LEASED },
  { why: 'an IPv4 source is kept', has: [LEASED, VIRTUAL_IPV4], kind: 'assigned', chosen: LEASED },
  { why: 'a /128 may be virtual', has: [AUTOCONFIGURED, SINGLE], kind: 'assigned', chosen: AUTOCONFIGURED },
  { why: 'it is no last resort either', has: [TEMPORARY, LEASED_SINGLE], kind: 'none' },
  { why: 'a /128 source from DHCPv6 is kept', has: [LEASED_SINGLE], kind: 'assigned', chosen: LEASED_SINGLE },
  { why: "baton's addresses are skipped", has: [TEMPORARY, TAGGED, STATIC], kind: 'static', chosen: STATIC },
])('the stable address for a connection from the first one: $why', ({ has, kind, chosen }) => {
  const host = parseHostNics([{ ifname: 'eth0', ifindex: 2, addr_info: has }]);
  expect(stableAddressFor(has[0]!.local, host, [TAGGED.local])).toEqual({ kind, address: chosen?.local });
});

test('a translated source address is kept', () => {
  expect(stableAddressFor('192.0.2.1', [], [])).toEqual({ kind: 'static', address: '192.0.2.1' });
});
