/** Gives the simulated node beta a new address, on the host and in the configuration, in either order. */

import { expect, test } from 'vitest';
import { createChangeFixture, labAddress, nodesConfig, THREE_NODES } from '../reconfig/fixture.js';

const [OLD, NEW, FOREIGN] = [2, 12, 50].map(labAddress) as [string, string, string];
const STANDBY = { standby: ['eth1'] };
const nodes = nodesConfig(THREE_NODES, STANDBY);
const renumbered = { nodes: { ...nodes, beta: { public: { primary: 'eth0', address: `${NEW}/24`, ...STANDBY } } } };

const HOST = [`add-address beta.eth0 ${NEW}/24`, `remove-address beta ${OLD}`];
const RESTART = THREE_NODES.flatMap((node) => [`draft-file ${node}`, `restart ${node}`]);
const OTHER = `add-address beta.eth0 ${FOREIGN}/24`;

test.each([
  ['the host first', [...HOST, OTHER, 'apply renumbered'], [NEW, FOREIGN]],
  ['the host first, and then a restart', [...HOST, ...RESTART], [NEW]],
  ['the host first, with the network on a standby', [...HOST, 'cut beta.eth0', 'apply renumbered'], [NEW]],
  ['baton first', ['apply renumbered', `remove-address beta ${OLD}`], [NEW]],
  ['baton alone, which leaves the address of the host', [OTHER, 'apply renumbered'], [OLD, NEW, FOREIGN]],
  ['baton alone, with the network on a standby', ['cut beta.eth0', 'apply renumbered'], [OLD, NEW]],
  ['baton alone, and back', ['apply renumbered', 'apply first'], [OLD]],
])('S6: renumbering %s', async (_, steps, expected) => {
  const it = await createChangeFixture(
    { renumbered },
    { cluster: { nodes }, nics: { eth0: 'left', eth1: 'left' }, story: { later: renumbered } },
  );
  for (const step of steps) {
    if (step.startsWith('apply')) expect(await it.do('alpha', step)).toMatchObject({ code: 0 });
    else await it.inflict(step);
    await it.pass(step.startsWith('apply') ? 3000 : 1000);
  }
  await it.pass(3000);
  const beta = it.lab.network.hosts.get('beta')!;
  expect([OLD, NEW, FOREIGN].filter((address) => beta.owns(address))).toEqual(expected);
});
