import { expect, test } from 'vitest';
import { diagnoseUnheardPorts } from '../../../src/cli/doctor/bonds.js';
import { portDiagram } from '../../../src/companion/console/view/port-diagram.js';
import { topologyView } from '../../../src/companion/console/view/topology.js';
import { NIC_METRICS } from '../../../src/companion/metrics/nic-metrics.js';
import { diagnose } from '../../../src/render/diagnosis/diagnose.js';
import { noColors } from '../../../src/render/text/colors.js';
import { portDetailText } from '../../../src/render/text/links-text.js';
import { findBondPort } from '../../../src/render/text/subject.js';
import { snapshotOf } from '../../companion/console/simulated-page.js';
import { isolatePorts, startBondedPair } from '../../core/health/bonds/bonded-pair.js';

test('both nodes name a dead LACP member until it is repaired', async () => {
  const { play, status } = await startBondedPair('lacp-member-dead');
  await play('drop both alpha.eth1', 'wait 8');
  const problem = { key: 'port-down alpha eth1', fix: { command: 'ip link set eth1 down', node: 'alpha' } };
  for (const node of ['alpha', 'beta']) expect(diagnose(status(node))).toMatchObject([problem]);
  expect(diagnose(status('alpha'))[0]!.effect).toMatch(/^Some clients/);

  const withVlan = structuredClone(status('alpha'));
  withVlan.nics.push({ ...structuredClone(withVlan.nics[0]!), name: 'bond0.7' });
  withVlan.nets[0]!.quality.attachments = { 'alpha/bond0': [{ switch: 'lan', port: 'Gi7', bondPort: 'eth1' }] };
  expect(diagnose(withVlan).map(({ text }) => text)).toEqual([expect.stringContaining('switch lan, port Gi7')]);
  // Each member is now the last that works in one VLAN.
  withVlan.nics[1]!.ports = [
    { nic: 'eth0', state: 'active', health: 'failed', reason: 'mute' },
    { nic: 'eth1', state: 'active', health: 'up' },
  ];
  expect(diagnose(withVlan).map(({ fix }) => fix)).toEqual([undefined, undefined]);

  await play('heal drop both alpha.eth1', 'wait 8');
  for (const node of ['alpha', 'beta']) expect(diagnose(status(node))).toEqual([]);
});

test('no node advises taking down a member that min_links needs', async () => {
  const { play, status } = await startBondedPair('lacp-member-dead', { bond: { minLinks: 2 } });
  await play('drop both alpha.eth1', 'wait 8');
  for (const node of ['alpha', 'beta']) {
    const [problem] = diagnose(status(node));
    expect([problem!.fix, problem!.action]).toEqual([undefined, expect.stringContaining('min_links 2')]);
  }
});

test('a member that drops the heartbeats explains the silence of a running peer, but not of a dead one', async () => {
  const { play, status } = await startBondedPair('lacp-member-dead');
  await play('drop both alpha.eth0', 'wait 8');
  const [first] = diagnose(status('alpha'));
  expect(first!.key).toBe('port-down alpha eth0');
  expect(first!.related.map(({ kind }) => kind)).toContain('heartbeats-blocked');
  expect(
    diagnose(status('beta'))
      .map(({ action }) => action)
      .join(),
  ).toMatch(/on alpha, because a failed member/);
  await play('power-off beta', 'wait 8');
  expect(status('alpha').nics[0]!.bond!.heardNodes).toEqual([]);
});

test('under watch, a failed active port comes first, with the command that activates the backup', async () => {
  const { play, status } = await startBondedPair('bond-uplink-lost', { net: { bondPorts: 'watch' } });
  await play('drop both alpha.eth0', 'wait 8');
  expect(diagnose(status('alpha'))[0]!.fix?.command).toBe('ip link set bond0 type bond active_slave eth1');
});

test('a port that steering has left appears in the explanations, the diagrams and the metrics', async () => {
  const { lab, play, status } = await startBondedPair('bond-uplink-lost');
  await play('drop out alpha.eth0', 'wait 4');
  const why = portDetailText(findBondPort('alpha/eth0', status('beta')), status('beta'), noColors);
  expect(why.join(' ')).toMatch(/backup \(failed\).*active_slave eth0/);
  const snapshot = snapshotOf(lab.clusterOf('alpha'), status('alpha'));
  expect(topologyView(snapshot).source).toMatch(/cable broken[^>]*><title>cable from alpha.eth0/);
  expect(portDiagram(snapshot).source.match(/patch marked dead/g)).toHaveLength(1);
  const samples = NIC_METRICS.find(({ name }) => name === 'baton_nic_port_health')!.samples(
    snapshot.daemon,
    snapshot.cluster,
  );
  expect(samples.filter(([, value]) => value).map(([labels]) => labels['health'])).toEqual(['failed', 'up']);
});

test('only the doctor names a backup port that has never heard a poll', async () => {
  const { lab, status } = await startBondedPair('bond-uplink-lost', { before: [isolatePorts] });
  expect(diagnose(status('alpha')).map(({ kind }) => kind)).not.toContain('port-down');
  expect(diagnoseUnheardPorts(snapshotOf(lab.clusterOf('alpha'), status('alpha')))).toMatchObject([
    { what: 'bond-port-unheard' },
  ]);
});
