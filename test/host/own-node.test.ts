import { expect, test, vi } from 'vitest';
import { parseCluster } from '../../src/config/parse.js';
import { findOwnNode } from '../../src/host/own-node.js';
import { storageConfigText } from '../config/storage-file.js';

const host = vi.hoisted(() => ({ name: '' }));
vi.mock('node:os', async (original) => ({ ...(await original<object>()), hostname: () => host.name }));
vi.mock('../../src/host/host-files.js', () => ({ readFileOrNull: () => 'beta\n' }));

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
