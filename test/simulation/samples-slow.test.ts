/**
 * Checks that the configuration files in docs/reference/equivalents.md, docs/deploying/pacemaker.md and
 * docs/configuring/storage.md behave as those pages describe.
 */

import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { readClusterFile } from '../../src/config/parse.js';
import { startProgramLab } from '../core/takeover/program-lab.js';

function sample(name: string) {
  const { text, warnings } = readClusterFile(`docs/samples/${name}.yaml`);
  expect(warnings).toEqual([]);
  const { nets, nodes, packages } = parse(text) as Record<string, unknown>;
  return startProgramLab({}, { standby: true, privates: 0, file: { nets, nodes, packages } });
}

test('in the keepalived sample, both addresses follow the health checks there and back, and the notify script is called', async () => {
  const it = await sample('keepalived');
  await it.strike('service-off alpha web');
  await it.wait(8000);
  expect([it.holder(), it.lab.currentOwner('10.77.0.101')]).toEqual(['beta', 'beta']);
  await it.heal('service-off alpha web');
  await it.wait(12_000);
  expect(it.ran.map(({ node, command }) => `${node} ${command!.at(-1)}`).join()).toBe(
    'alpha MASTER,alpha BACKUP,beta MASTER,beta BACKUP,alpha MASTER',
  );
});

test("in the Pacemaker sample, grouped resources move together in order, and the clone's address avoids the web node", async () => {
  const it = await sample('pacemaker');
  it.commands();
  await it.operate('package move web --to beta');
  expect(it.commands()).toEqual([
    ...['stats', 'nginx', 'php-fpm'].map((unit) => `alpha halt ${unit}.service`),
    ...['php-fpm', 'nginx', 'stats'].map((unit) => `beta start ${unit}.service`),
  ]);
  await it.strike('service-off gamma dns');
  await it.wait(10_000);
  expect(it.lab.currentOwner('10.77.0.53')).toBe('alpha');
});

test('in the Serviceguard sample, the service is restarted once and then fails over through the control script', async () => {
  const it = await sample('serviceguard');
  for (const holder of ['alpha', 'beta']) {
    it.commands();
    await it.strike('program-die alpha web 2');
    await it.wait(2000);
    expect(it.holder()).toBe(holder);
  }
  expect(it.ran.map(({ node, command }) => `${node} ${command!.join(' ')}`)).toEqual([
    'alpha /etc/baton/warm-cache halt',
    'alpha /etc/baton/web.cntl halt',
    'beta /etc/baton/web.cntl start',
    'beta /usr/sbin/nginx -g daemon off;',
    'beta /etc/baton/warm-cache start',
  ]);
});

test.each([
  ['postgresql', 'db', [], ['pgsql']],
  ['nfs', 'files', ['nfsserver', 'exportfs'], ['nfsnotify']],
])(
  'the %s sample starts the volume, mount, address and services in order, and stops them in reverse',
  async (name, one, beforeAddress, served) => {
    const it = await sample(name);
    it.commands();
    await it.operate(`package move ${one}`);
    const order = ['LVM-activate', 'Filesystem', ...beforeAddress, ...served];
    for (const { run, hasAddress } of it.ran) expect(hasAddress).toBe(served.includes(run.name));
    expect(it.commands()).toEqual([
      ...order.map((agent) => `alpha halt ${agent}`).reverse(),
      ...order.map((agent) => `beta start ${agent}`),
    ]);
  },
);
