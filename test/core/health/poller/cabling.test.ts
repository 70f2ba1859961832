/**
 * Tests that all nodes agree in distinguishing swapped cables, a cable in the wrong switch, and networks that are
 * joined by mistake.
 */

import { describe, expect, it } from 'vitest';
import { Fabric, type FabricOptions } from '../fabric.js';

const FINE = { eth0: 'A', hb0: 'private:C' };
const SWAPPED = { eth0: 'C', hb0: 'private:A' };

/** Returns the cabling alarms of each node after six seconds. Switches A and C are not connected. */
function cablingAlarms(options: FabricOptions): Record<string, string[]> {
  const fabric = new Fabric(options);
  fabric.trunk = false;
  fabric.run(6000);
  return Object.fromEntries(
    Object.entries(fabric.hosts).map(([name, { state }]) => [
      name,
      Object.values(state.alarms).flatMap(({ what, text }) => (what === 'cabling' ? [text] : [])),
    ]),
  );
}

const both = (text: string): Record<string, string[]> => ({ alpha: [text], beta: [text] });
const all = (text: string): Record<string, string[]> => ({ ...both(text), gamma: [text] });
const joined = 'the networks private and public should be separate, but a cable or a switch port connects them';
const swapped = (node: string, nic = 'eth0'): string =>
  `the cables of two interfaces of ${node} are swapped: ${nic} (network public) and hb0 (network private)`;

describe('the cabling alarm', () => {
  it.each<[string, FabricOptions, Record<string, string[]>]>([
    [
      'names the node with swapped cables in a three-node cluster',
      { nodes: { alpha: SWAPPED, beta: FINE, gamma: FINE } },
      all(swapped('alpha')),
    ],
    [
      'uses a ping target to find which of two nodes has swapped cables',
      { nodes: { alpha: SWAPPED, beta: FINE }, targets: ['10.77.0.254'], aimed: 'public' },
      both(swapped('alpha')),
    ],
    [
      'names both of two nodes if nothing shows whose cables are swapped',
      { nodes: { alpha: SWAPPED, beta: FINE } },
      both(
        'the cables of two interfaces are swapped, either on alpha: eth0 (network public) and hb0 (network private), ' +
          'or on beta: eth0 (network public) and hb0 (network private)',
      ),
    ],
    [
      'reports a standby NIC that is swapped with the private NIC',
      {
        nodes: {
          alpha: { eth0: 'A', eth1: 'C', hb0: 'private:A' },
          beta: { eth0: 'A', eth1: 'A', hb0: 'private:C' },
        },
      },
      both(swapped('alpha', 'eth1')),
    ],
    [
      'reports a single cable in the wrong switch',
      { nodes: { alpha: { eth0: 'A', hb0: 'private:A' }, beta: FINE, gamma: FINE } },
      all('hb0 (network private) of alpha is plugged into the wrong network, public'),
    ],
    [
      'reports joined networks when all NICs of two nodes share a switch',
      { nodes: { alpha: { eth0: 'A', hb0: 'private:A' }, beta: { eth0: 'A', hb0: 'private:A' } } },
      both(joined),
    ],
    [
      'reports joined networks when all NICs of three nodes with standbys share a switch',
      {
        nodes: {
          alpha: { eth0: 'A', eth1: 'A', hb0: 'private:A' },
          beta: { eth0: 'A', eth1: 'A', hb0: 'private:A' },
          gamma: { eth0: 'A', eth1: 'A', hb0: 'private:A' },
        },
      },
      all(joined),
    ],
    ['is not raised when the cabling is correct', { nodes: { alpha: FINE, beta: FINE } }, { alpha: [], beta: [] }],
  ])('the alarm for cables plugged into the wrong network %s', (_what, options, expected) =>
    expect(cablingAlarms(options)).toEqual(expected),
  );

  it('the cabling alarm is raised once and clears when the cables are corrected', () => {
    const fabric = new Fabric({ nodes: { alpha: SWAPPED, beta: FINE, gamma: FINE } });
    fabric.trunk = false;
    fabric.run(6000);
    fabric.card('alpha/eth0').switch = 'A';
    fabric.card('alpha/hb0').switch = 'C';
    fabric.run(8000);
    for (const host of Object.values(fabric.hosts)) {
      expect(Object.values(host.state.alarms).filter(({ what }) => what === 'cabling')).toEqual([]);
      expect(host.events('alarm-raised').filter(({ cause }) => cause === 'cabling').length).toBe(1);
      expect(host.state.miscabled).toBeNull();
    }
  });
});
