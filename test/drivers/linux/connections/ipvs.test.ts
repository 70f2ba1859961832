import { expect, it } from 'vitest';
import { hasIpvsService } from '../../../../drivers/linux/connections/ipvs.js';

const HEADER = `IP Virtual Server version 1.2.1 (size=4096)
Prot LocalAddress:Port Scheduler Flags
  -> RemoteAddress:Port Forward Weight ActiveConn InActConn
`;
const SERVICES = `${HEADER}TCP  0A4D0064:0050 rr
  -> 0A4D0065:0050      Masq    1      0          0
UDP  [fd77:0000:0000:0000:0000:0000:0000:0100]:0035 wlc
`.replaceAll(/(rr|wlc)$/gm, '$1 ');

it.each([
  ['an IPv4 service', '10.77.0.100', SERVICES, true],
  ['an IPv6 service', 'fd77::100', SERVICES, true],
  ['a real server', '10.77.0.101', SERVICES, false],
  ['any address, with a firewall mark', '10.77.0.101', `${HEADER}FWM  00000001 rr \n`, true],
  ['an empty table', '10.77.0.100', HEADER, false],
  ['a host without IPVS', '10.77.0.100', '', false],
])('hasIpvsService judges %s', (_, address, table, expected) => {
  expect(hasIpvsService([address], table)).toBe(expected);
});
