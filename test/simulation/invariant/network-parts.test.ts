/** Tests which real parts S26 finds at the place that baton names. */

import { expect, it } from 'vitest';
import { parseFault } from '../../../drivers/scenario/fault.js';
import type { FaultPlace } from '../../../src/core/reporting/link-status.js';
import { blamedParts, partOf } from '../../../src/simulation/invariant/network-parts.js';
import { ROUTER, TOPOLOGY } from '../../paths/cells.js';

const nics = (...hosts: number[]): string[] => hosts.map((n) => `h${n}/eth0`);
const cable = (host: number): FaultPlace => ({ kind: 'interface', nic: `h${host}/eth0`, direction: 'both' });
const named = (host: number, name: string) => ({ ...cable(host), attachments: [{ switch: name }] });
const ALL = nics(1, 2, 3, 4, 5, 6);

it.each<[string, FaultPlace & { alternatives?: FaultPlace[] }, string[], string[] | null]>([
  ['an interface on a named switch', named(3, 'middle'), ALL, ['cable h3/eth0']],
  ['an interface on an unknown switch', cable(3), ALL, ['cable h3/eth0', 'switch middle']],
  [
    'an interface that is alone on its switch',
    named(5, 'right'),
    nics(1, 3, 5),
    ['cable h5/eth0', 'switch right', 'trunk middle-right'],
  ],
  [
    'a trunk',
    { kind: 'trunk', sides: [nics(1, 2, 3, 4), nics(5, 6)] },
    ALL,
    ['switch middle', 'trunk middle-right', 'switch right'],
  ],
  ['sides that no trunk separates', { kind: 'trunk', sides: [nics(1, 5), nics(2, 6)] }, ALL, []],
  ['a target', { kind: 'target', target: ROUTER }, ALL, ['cable router/eth0']],
  [
    'a node or its cable',
    { kind: 'node', nodes: ['h3'], nics: nics(3), alternatives: [named(3, 'middle')] },
    ALL,
    ['node h3', 'cable h3/eth0'],
  ],
  ['a path', { kind: 'path', from: 'h1/eth0', to: 'h2/eth0' }, ALL, null],
])('S26: the parts of %s', (_, place, members, parts) => {
  expect(blamedParts(TOPOLOGY, members, { ...place, lossRatio: 1 })).toEqual(parts);
});

it.each([
  ['delay 80ms right-middle', 'trunk middle-right'],
  ['client-off router', 'cable router/eth0'],
  ['loss 5% h3.eth0 in', 'cable h3/eth0'],
  ['loss 5%', null],
  ['kill h3', null],
])('S26: the fault %s disturbs %s', (fault, part) => {
  expect(partOf(parseFault(fault))).toBe(part);
});
