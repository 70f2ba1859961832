/** The cluster files of docs/coming-from.md and docs/storage.md do what those pages say. */
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { readClusterFile } from '../../src/config/parse.js';
import { programLab } from '../takeover/program-lab.js';

function sample(name: string) {
  const { text, warnings } = readClusterFile(`docs/samples/${name}.yaml`);
  expect(warnings).toEqual([]);
  const { nets, nodes, packages } = parse(text) as Record<string, unknown>;
  return programLab({}, { standby: true, privates: 0, file: { nets, nodes, packages } });
}

test('keepalived: both addresses follow the checks, there and back, and the notify script is told', async () => {
  const it = await sample('keepalived');
  await it.strike('service-off alpha web');
  await it.wait(8000);
  expect([it.holder(), it.lab.holder('10.77.0.101')]).toEqual(['beta', 'beta']);
  await it.heal('service-off alpha web');
  await it.wait(12_000);
  expect(it.ran.map(({ node, command }) => `${node} ${command!.at(-1)}`).join()).toBe(
    'alpha MASTER,alpha BACKUP,beta MASTER,beta BACKUP,alpha MASTER',
  );
});

test('Pacemaker: group, colocation and order move as one; the address of the clone goes where it runs, but not to web', async () => {
  const it = await sample('pacemaker');
  it.commands();
  await it.operate('package move web --to beta');
  expect(it.commands()).toEqual([
    ...['stats', 'nginx', 'php-fpm'].map((unit) => `alpha halt ${unit}.service`),
    ...['php-fpm', 'nginx', 'stats'].map((unit) => `beta start ${unit}.service`),
  ]);
  await it.strike('service-off gamma dns');
  await it.wait(10_000);
  expect(it.lab.holder('10.77.0.53')).toBe('alpha');
});

test('Serviceguard: the service is restarted once, then the control script halts here and starts there', async () => {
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
  ['postgresql', 'db', ['pgsql']],
  ['nfs', 'files', ['nfsserver', 'exportfs']],
])('%s: activate, mount, address, application, export; halted in the reverse', async (name, one, served) => {
  const it = await sample(name);
  it.commands();
  await it.operate(`package move ${one}`);
  const order = ['LVM-activate', 'Filesystem', ...served];
  for (const { run, hasAddress } of it.ran) expect(hasAddress).toBe(served.includes(run.name));
  expect(it.commands()).toEqual([
    ...order.map((agent) => `alpha halt ${agent}`).reverse(),
    ...order.map((agent) => `beta start ${agent}`),
  ]);
});
