import { expect, it } from 'vitest';
import type { SwitchPort } from '../../../src/core/reporting/link-status.js';
import { isSameSwitch, nameSwitches } from '../../../src/core/reporting/switch-identity.js';

function heard(name: string, port: string, macEnd: string, managementAddress?: string): SwitchPort {
  return { switch: name, port, chassisId: `02:00:00:${macEnd}`, ...(managementAddress && { managementAddress }) };
}

// prettier-ignore
it.each<[string, SwitchPort, SwitchPort, boolean]>([
  ['one chassis ID', heard('Switch', '1', '00:00:01'), heard('Switch', '2', '00:00:01'), true],
  ['a chassis ID for each port', heard('n9k', '1', '00:00:ff'), heard('n9k', '2', '00:01:00'), true],
  ['line cards with one address', heard('n7k', '1', '10:00:01', '10.0.0.9'), heard('n7k', '2', '70:00:01', '10.0.0.9'), true],
  ['a name with a domain', heard('n7k.example.com', '1', '10:00:01'), heard('n7k.example.com', '2', '70:00:01'), true],
  ['different names', heard('sw-a', '1', '00:00:01'), heard('sw-b', '2', '00:00:02'), false],
  ['a factory name', heard('Switch', '1', '00:00:01'), heard('Switch', '2', '00:00:02'), false],
  ['a model name', heard('GS108T', '1', '10:00:01'), heard('GS108T', '2', '70:00:01'), false],
  ['different addresses', heard('tor', '1', '00:00:01', '10.0.0.8'), heard('tor', '2', '00:00:02', '10.0.0.9'), false],
  ['the same port of two chassis', heard('tor', '1', '00:00:01'), heard('tor', '1', '00:00:02'), false],
])('whether two neighbors with %s are one switch', (_, a, b, isSame) => {
  expect([isSameSwitch(a, b), isSameSwitch(b, a)]).toEqual([isSame, isSame]);
  const nameOf = nameSwitches([a, b]);
  expect(nameOf(a) === nameOf(b)).toBe(isSame);
});

it('a name is extended only if it is ambiguous, whatever the order of the ports', () => {
  const ports = [
    heard('n9k', '1', '00:00:01'),
    heard('n9k', '2', '00:00:02'),
    heard('Switch', '1', '00:00:03'),
    heard('Switch', '2', '00:00:04'),
    heard('constructor', '1', '00:00:05'),
  ];
  const names = [
    'n9k',
    'n9k',
    'Switch (02:00:00:00:00:03)',
    'Switch (02:00:00:00:00:04)',
    'constructor (02:00:00:00:00:05)',
  ];
  for (const order of [ports, [...ports].reverse()]) expect(ports.map(nameSwitches(order))).toEqual(names);
});

it('two switches of one model stay apart when both have a port of the same name', () => {
  const ports = [heard('tor', '1', '00:00:01'), heard('tor', '2', '00:00:01'), heard('tor', '1', '00:00:40')];
  const more = [...ports, heard('tor', '0', '00:00:40')];
  expect(new Set(more.map(nameSwitches(more))).size).toBe(2);
});
