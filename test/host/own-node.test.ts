import { expect, test, vi } from 'vitest';
import { parseCluster } from '../../src/config/parse.js';
import { selfOf } from '../../src/daemon/own-node.js';
import { storageFile } from '../config/storage-file.js';

const host = vi.hoisted(() => ({ name: '' }));
vi.mock('node:os', async (original) => ({ ...(await original<object>()), hostname: () => host.name }));
vi.mock('../../src/daemon/host-files.js', () => ({ readIfAny: () => 'beta\n' }));

const cluster = parseCluster(storageFile('{ hostname: db.example.net }', 'exclusive: false'));

test.each([
  ['alpha', undefined, 'alpha'],
  ['alpha.example.net', undefined, 'alpha'],
  ['alpha', 'beta', 'beta'],
  // A package has lent it that name: its own stands in /etc/hostname.
  ['db.example.net', undefined, 'beta'],
])('the host %s with --node %s is %s', (name, named, node) => {
  host.name = name;
  expect(selfOf(cluster, named).name).toBe(node);
});

test('a host that is no node is told which ones there are', () => {
  host.name = 'mail';
  expect(() => selfOf(cluster, undefined)).toThrow('--node alpha|beta');
});
