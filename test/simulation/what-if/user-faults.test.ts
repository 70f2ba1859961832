import { describe, expect, it } from 'vitest';
import { buildSimulationModel } from '../../../src/simulation/what-if/model.js';
import { validateUserFault, toLabFaults } from '../../../src/simulation/what-if/user-faults.js';
import { sampleSituation, TWO_SWITCH_CONFIG } from './sample.js';

describe('fault descriptions entered by a user', () => {
  it.each([
    ['power-off alpha'],
    ['cut beta.eth1'],
    ['drop in alpha.hb0'],
    ['switch-mute right'],
    ['trunk left-core'],
    ['loss 0.5% alpha.eth0 out large'],
    ['loss 20% left-core'],
    ['saturate in beta.eth0'],
    ['client-off 10.77.0.254'],
    ['client-off target1'],
    ['cut client.eth0'],
    ['switch-off core'],
    ['arbiter-freeze'],
    ['split alpha,arbiter|beta'],
    ['freeze-for beta 3s'],
  ])('what-if accepts the fault "%s"', (text) => {
    expect(() => validateUserFault(sampleSituation(), text)).not.toThrow();
  });

  it.each([
    ['power-off alpa', /unknown node "alpa"; did you mean "alpha"\?/],
    ['cut alpha.eth7', /unknown interface "alpha\.eth7"/],
    ['switch-off lefd', /did you mean "left"\?/],
    ['trunk left-right', /unknown trunk/],
    ['loss 5% left-right', /unknown trunk/],
    ['loss 5% alpha', /Use the form loss N%/],
    ['client-off 10.77.0.1', /unknown target/],
    ['serial-cut', /no serial line/],
    ['arbiter-torn alpha', /needs a disk arbiter, but this cluster uses etcd/],
    ['cpu-busy 4', /is available only in scenario files/],
    ['certificate-over server', /is available only in scenario files/],
    ['flap alpha.eth0 1s 1s many', /whole number of at least 1, not "many"/],
    ['kill-at alpha soon', /whole number of at least 1, not "soon"/],
    ['drift alpha much', /a number \(parts per million\), not "much"/],
    ['freeze-for alpha 5', /: "5" is not a valid time\. Use a duration/],
    ['explode alpha', /unknown fault "explode"/],
    ['drop sideways alpha.eth0', /in, out or both/],
  ])('what-if rejects the fault "%s" with an explanation', (text, why) => {
    expect(() => validateUserFault(sampleSituation(), text)).toThrow(why);
  });

  it('the error for an invalid fault lists the components that can fail in this cluster', () => {
    expect(() => validateUserFault(sampleSituation(), 'power-off nobody')).toThrow(
      /nodes: alpha, beta\n +interfaces: alpha\.eth0, .*\n +switches: left, right, private1\n +trunks: left-core, right-core\n +targets: 10\.77\.0\.254\n +arbiter: etcd/,
    );
  });

  it('loss on an uplink keeps its other arguments, and applies to each network that the uplink carries', () => {
    const one = sampleSituation(TWO_SWITCH_CONFIG, [
      /^switches: .*$/m,
      'switches: { a: [alpha.eth0, alpha.eth1, alpha.hb0], b: [beta.eth0, beta.eth1, beta.hb0] }',
    ]);
    expect(toLabFaults(one, buildSimulationModel(one).topology, 'loss 5% a-core in large')).toEqual([
      'loss 5% a/public-core/public in large',
      'loss 5% a/private1-core/private1 in large',
    ]);
  });

  it('a fault on a switch that carries several networks expands to one fault per bridge', () => {
    const one = sampleSituation(TWO_SWITCH_CONFIG, [
      /^switches: .*$/m,
      'switches: { lan: [alpha.eth0, beta.eth0, alpha.hb0, beta.hb0] }',
    ]);
    const { topology } = buildSimulationModel(one);
    expect(toLabFaults(one, topology, 'switch-off lan')).toEqual(['switch-off lan/public', 'switch-off lan/private1']);
    expect(toLabFaults(one, topology, 'client-off 10.77.0.254')).toEqual(['client-off target1']);
  });
});
