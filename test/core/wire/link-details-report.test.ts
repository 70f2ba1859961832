import { expect, it } from 'vitest';
import { encodeJsonPart } from '../../../src/core/wire/json-part.js';
import { decodeLinkDetailsReport, encodeLinkDetailsReport } from '../../../src/core/wire/link-details-report.js';

const neighbor = { switch: 'sw-a', port: 'Gi1/0/7', chassisId: '02:00:00:00:00:aa' };

it('the ports of a bond are reported unless they exceed the size of a part', () => {
  const portsAfterTransfer = (count: number): unknown => {
    const ports = Object.fromEntries(Array.from({ length: count }, (_, i) => [`eth${i}`, { neighbor }]));
    const { details } = decodeLinkDetailsReport(encodeLinkDetailsReport('bond0', { speedMbps: 10, ports })!.bytes)!;
    expect(details.speedMbps).toBe(10);
    return details.ports;
  };
  expect(portsAfterTransfer(2)).toEqual({ eth0: { neighbor }, eth1: { neighbor } });
  expect(portsAfterTransfer(16)).toBeUndefined();
});

it('invalid and unknown fields are left out, and text is sanitized again', () => {
  const report = { nic: 'eth0', speedMbps: -1, duplex: 1, later: 1, neighbor: { ...neighbor, switch: '\x1bc\u202e' } };
  expect(decodeLinkDetailsReport(encodeJsonPart(report)!)?.details).toEqual({
    neighbor: { ...neighbor, switch: '?c?' },
  });
  expect(decodeLinkDetailsReport(encodeJsonPart([])!)).toBeNull();
});

it('descriptions are left out before the ports of a bond are', () => {
  const described = { ...neighbor, portDescription: 'ü'.repeat(64), managementAddress: '10.0.0.9' };
  const ports = { eth0: { neighbor: described }, eth1: { neighbor: described } };
  const { details } = decodeLinkDetailsReport(encodeLinkDetailsReport('bond0', { ports })!.bytes)!;
  expect(details.ports?.['eth1']?.neighbor).toEqual({ ...neighbor, managementAddress: '10.0.0.9' });
});
