import { expect, test } from 'vitest';
import { IP_PROTOCOL, type TrackedFlow } from '../../../drivers/linux/netlink/conntrack.js';
import { isBypassing } from '../../../src/daemon/connections/bypassing-flows.js';

const [OWN, OTHER] = ['10.77.0.2', '10.77.0.254'];
const untranslated = {
  protocol: IP_PROTOCOL.udp,
  isInbound: true,
  isDestinationNat: false,
  reply: { destination: OWN },
};

test.each([
  { why: 'this node sent it', flow: { remoteAddress: OWN }, isDeleted: true },
  { why: 'this node masqueraded it', flow: { remoteAddress: OTHER, isSourceNat: true }, isDeleted: true },
  { why: 'another host sent it', flow: { remoteAddress: OTHER, reply: { destination: OTHER } }, isDeleted: false },
  { why: 'it reaches the container', flow: { isDestinationNat: true }, isDeleted: false },
  { why: 'the virtual IP opened it', flow: { isInbound: false }, isDeleted: false },
  { why: 'a TCP connection is reset', flow: { protocol: IP_PROTOCOL.tcp }, isDeleted: false },
])('a tracking entry is deleted after a takeover ($isDeleted): $why', ({ flow, isDeleted }) => {
  expect(isBypassing({ ...untranslated, ...flow } as TrackedFlow, new Set([OWN]))).toBe(isDeleted);
});
