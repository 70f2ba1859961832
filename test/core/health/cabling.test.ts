/** Swapped cables, a cable in the wrong switch, and joined nets, told from each other by all nodes alike. */
import { describe, expect, it } from 'vitest';
import { Fabric, type FabricOptions } from './fabric.js';

const FINE = { eth0: 'A', hb0: 'private:C' };
const SWAPPED = { eth0: 'C', hb0: 'private:A' };

/** What each node says after some seconds; the switches A and C have nothing to do with each other. */
function said(options: FabricOptions): Record<string, string[]> {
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
const joined = 'the nets private and public are joined: a cable or a switch port connects them';
const swapped = (node: string, nic = 'eth0'): string =>
  `the cables of two cards of ${node} are swapped: ${nic} (net public) and hb0 (net private)`;

describe('alarm cabling', () => {
  it.each<[string, FabricOptions, Record<string, string[]>]>([
    ['three nodes: whose are swapped', { nodes: { alpha: SWAPPED, beta: FINE, gamma: FINE } }, all(swapped('alpha'))],
    [
      'two nodes: a target tells whose are swapped',
      { nodes: { alpha: SWAPPED, beta: FINE }, targets: ['10.77.0.254'], aimed: 'public' },
      both(swapped('alpha')),
    ],
    [
      'two nodes and nothing to tell by',
      { nodes: { alpha: SWAPPED, beta: FINE } },
      both(
        'the cables of two cards are swapped: either at alpha: eth0 (net public) and hb0 (net private), ' +
          'or at beta: eth0 (net public) and hb0 (net private)',
      ),
    ],
    [
      'two nodes: a standby in place of the private card',
      {
        nodes: {
          alpha: { eth0: 'A', eth1: 'C', hb0: 'private:A' },
          beta: { eth0: 'A', eth1: 'A', hb0: 'private:C' },
        },
      },
      both(swapped('alpha', 'eth1')),
    ],
    [
      'one cable in the wrong switch',
      { nodes: { alpha: { eth0: 'A', hb0: 'private:A' }, beta: FINE, gamma: FINE } },
      all('hb0 (net private) of alpha is plugged into net public'),
    ],
    [
      'all in one switch, two nodes',
      { nodes: { alpha: { eth0: 'A', hb0: 'private:A' }, beta: { eth0: 'A', hb0: 'private:A' } } },
      both(joined),
    ],
    [
      'all in one switch, three nodes with a standby',
      {
        nodes: {
          alpha: { eth0: 'A', eth1: 'A', hb0: 'private:A' },
          beta: { eth0: 'A', eth1: 'A', hb0: 'private:A' },
          gamma: { eth0: 'A', eth1: 'A', hb0: 'private:A' },
        },
      },
      all(joined),
    ],
    ['none where all is well', { nodes: { alpha: FINE, beta: FINE } }, { alpha: [], beta: [] }],
  ])('%s', (_what, options, expected) => expect(said(options)).toEqual(expected));

  it('says it once, and ends when the cables are right', () => {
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
