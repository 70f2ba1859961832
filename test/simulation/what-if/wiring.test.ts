import { describe, expect, it } from 'vitest';
import { inferWiring } from '../../../src/simulation/what-if/wiring.js';
import { sampleSituation, TWO_SWITCH_CONFIG } from './sample.js';

const SWITCHES = /^switches: .*$/m;

describe('inferred cabling', () => {
  it('the inferred cabling follows the switch names in the configuration and gives each of several switches an uplink', () => {
    const { wiring } = sampleSituation();
    expect(wiring.switches['left']).toEqual({ bridges: ['left'], nics: ['alpha.eth0', 'beta.eth0'], nets: ['public'] });
    expect(wiring.trunks).toEqual({ 'left-core': ['left-core'], 'right-core': ['right-core'] });
    expect(wiring.segments.map(({ hub }) => hub)).toEqual(['core', 'private1']);
  });

  it('if the configuration names no switches, the inferred cabling assumes one switch per network and states that assumption', () => {
    const { wiring } = sampleSituation(TWO_SWITCH_CONFIG, [SWITCHES, '']);
    expect(Object.keys(wiring.switches)).toEqual(['public', 'private1']);
    expect(wiring.trunks).toEqual({});
    expect(wiring.assumed).toEqual([
      'alpha.eth0, alpha.eth1, beta.eth0, beta.eth1 are assumed to be connected to one switch (public), because the configuration file has no "switches" entry for them',
      'alpha.hb0, beta.hb0 are assumed to be connected to one switch (private1), because the configuration file has no "switches" entry for them',
    ]);
  });

  it('separate switches are inferred from the connectivity matrix', () => {
    const { cluster } = sampleSituation(TWO_SWITCH_CONFIG, [SWITCHES, '']);
    const wiring = inferWiring(cluster, [
      { from: 'alpha/eth0', to: 'beta/eth0' },
      { from: 'alpha/eth1', to: 'beta/eth1' },
      { from: 'beta/hb0', to: 'alpha/hb0' },
    ]);
    expect(wiring.switches['public1']?.nics).toEqual(['alpha.eth0', 'beta.eth0']);
    expect(wiring.switches['public2']?.nics).toEqual(['alpha.eth1', 'beta.eth1']);
    expect(wiring.switches['private1']?.nics).toEqual(['alpha.hb0', 'beta.hb0']);
  });

  it('a NIC that no other NIC receives from is not assumed to be on a separate switch', () => {
    const { cluster } = sampleSituation(TWO_SWITCH_CONFIG, [SWITCHES, '']);
    const wiring = inferWiring(cluster, [
      { from: 'alpha/eth0', to: 'beta/eth0' },
      { from: 'alpha/eth0', to: 'beta/eth1' },
    ]);
    expect(Object.keys(wiring.switches)).toEqual(['public', 'private1']);
  });

  it('a switch that carries several networks is modeled as one bridge per network', () => {
    const { wiring } = sampleSituation(TWO_SWITCH_CONFIG, [
      SWITCHES,
      'switches: { lan: [alpha.eth0, beta.eth0, alpha.hb0, beta.hb0], right: [alpha.eth1, beta.eth1] }',
    ]);
    expect(wiring.switches['lan']?.bridges).toEqual(['lan/public', 'lan/private1']);
    expect(wiring.trunks['lan-core']).toEqual(['lan/public-core']);
  });
});
