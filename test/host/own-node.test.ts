import { expect, test, vi } from 'vitest';
import { parseCluster } from '../../src/config/parse.js';
import { recordNodeName } from '../../src/host/last-name.js';
import { findOwnNode } from '../../src/host/own-node.js';
import { storageConfigText } from '../config/storage-file.js';

const host = vi.hoisted(() => ({ name: '', files: new Map([['/etc/hostname', 'beta\n']]) }));
vi.mock('node:os', async (original) => ({ ...(await original<object>()), hostname: () => host.name }));
vi.mock('../../src/host/host-files.js', () => ({ readFileOrNull: (path: string) => host.files.get(path) ?? null }));
vi.mock('../../src/config/replace-file.js', () => ({
  replaceFileSync: (path: string, text: string) => host.files.set(path, text),
}));

const cluster = parseCluster(storageConfigText('{ hostname: db.example.net }', 'exclusive: false'));

test.each([
  ['alpha', undefined, 'alpha'],
  ['alpha.example.net', undefined, 'alpha'],
  ['alpha', 'beta', 'beta'],
  // A package has set this host name, and the node's own name is in /etc/hostname.
  ['db.example.net', undefined, 'beta'],
])('a host named %s with --node %s identifies as node %s', (name, named, node) => {
  host.name = name;
  expect(findOwnNode(cluster, named).name).toBe(node);
});

test('a host that matches no node gets an error that lists the configured nodes', () => {
  host.name = 'mail';
  expect(() => findOwnNode(cluster, undefined)).toThrow('--node alpha|beta');
});

test('a renamed host keeps the name of its last run, but its clone does not', () => {
  const beta = findOwnNode(cluster, 'beta');
  const address = `/sys/class/net/${beta.nets[0]!.primary}/address`;
  const nameOf = (hostname: string) => {
    host.name = hostname;
    return findOwnNode(cluster, undefined, '/state').name;
  };
  host.files.set(address, '02:00:00:00:00:01\n');
  recordNodeName('/state', beta);
  expect([nameOf('lb2'), nameOf('alpha')]).toEqual(['beta', 'alpha']);
  host.files.set(address, '02:00:00:00:00:02\n');
  expect(() => nameOf('lb2')).toThrow('--node alpha|beta');
  host.files.delete(address);
  expect(() => nameOf('lb2')).toThrow('--node alpha|beta');
  host.files.set('/state/node.json', '{');
  expect(() => nameOf('lb2')).toThrow('--node alpha|beta');
});
