import { expect, test } from 'vitest';
import { Fabric } from '../fabric.js';

function routedPair(targets: string[]): Fabric {
  const fabric = new Fabric({ nodes: { alpha: { eth0: 'A' }, beta: { eth0: 'A' } }, net: { routed: true }, targets });
  fabric.recording = true;
  fabric.run(3000);
  return fabric;
}

const verdicts = ({ hosts }: Fabric): string[] => Object.values(hosts).map((host) => host.verdict('eth0'));

test.each([[[]], [['10.77.0.254']]])(
  'with the targets %j, NICs on a routed network are up and send no frames',
  (targets) => {
    const fabric = routedPair(targets);
    expect(verdicts(fabric)).toEqual(['up', 'up']);
    expect(fabric.frames).toEqual([]);
  },
);

test('no NIC is marked down if the targets of all nodes fail', () => {
  const fabric = routedPair(['10.77.0.254']);
  fabric.targetAlive = false;
  fabric.run(5000);
  expect(verdicts(fabric)).toEqual(['up unproven', 'up unproven']);
  fabric.targetAlive = true;
  fabric.run(1000);
  expect(verdicts(fabric)).toEqual(['up', 'up']);
  expect(fabric.frames).toEqual([]);
});
