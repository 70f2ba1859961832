import { expect, test } from 'vitest';
import type { PortStatus } from '../../../src/core/reporting/status-details.js';
import type { PackageStatus } from '../../../src/core/status.js';
import { portNotes, portTexts } from '../../../src/render/text/port-text.js';

const IDLE: PortStatus = {
  address: '192.0.2.100',
  protocol: 'tcp',
  port: 80,
  origin: 'check',
  state: 'idle',
  isDecisive: true,
  attempts: 0,
  answered: 0,
  totals: { attempts: 0, answered: 0 },
  isListening: true,
};

test.each<[Partial<PortStatus>, string]>([
  [{}, '192.0.2.100:80/tcp no attempts'],
  [{ state: 'unknown' }, '192.0.2.100:80/tcp not counted'],
  [{ state: 'serving' }, '192.0.2.100:80/tcp established connections only'],
  [{ state: 'serving', attempts: 20, answered: 21 }, '192.0.2.100:80/tcp 20 of 20 answered'],
  [
    { address: '2001:db8::1', protocol: 'udp', port: 53, state: 'failing', fault: 'no-listener', attempts: 7 },
    '[2001:db8::1]:53/udp 0 of 7 answered (failing, no listener)',
  ],
])('a port with %j is described', (fields, text) => {
  expect(portTexts([{ ...IDLE, ...fields }])).toEqual([text]);
});

test('a failing port is shown first, however many others there are', () => {
  const serving = Array.from({ length: 20 }, (_, port): PortStatus => ({ ...IDLE, port, state: 'serving' }));
  const texts = portTexts([...serving, { ...IDLE, port: 443, state: 'failing', attempts: 3 }]);
  expect([texts.length, texts[0], texts.at(-1)]).toEqual([9, expect.stringContaining(':443/tcp'), 'and 13 more']);
});

test('the status mentions only the ports that have clients or a fault', () => {
  const packages = [
    { name: 'old' },
    { name: 'quiet', ports: [IDLE, { ...IDLE, state: 'unknown' }] },
    { name: 'web', ports: [IDLE, { ...IDLE, port: 443, state: 'serving', attempts: 4, answered: 4 }] },
  ] as PackageStatus[];
  expect(portNotes(packages)).toEqual(['clients of web in the last 10 s: 192.0.2.100:443/tcp 4 of 4 answered']);
});
