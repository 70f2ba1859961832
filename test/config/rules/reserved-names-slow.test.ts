/** A node named `arbiter` cannot be created, but a cluster that already has one keeps running. */

import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { draftNewConfig, addNodeToConfig } from '../../../src/cli/setup/draft.js';
import { whyChangeIsRefused } from '../../../src/config/change.js';
import { parseCluster, parseClusterFile } from '../../../src/config/parse.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';
import { TWO_NODE_CONFIG } from '../two-nodes.js';

const RESERVED = TWO_NODE_CONFIG.replaceAll('beta', 'arbiter');
const MESSAGE = 'the node name arbiter is reserved';
const folder = directoryForSuite('reserved');

test.each([[['check']], [['what-if', 'power-off alpha']], [['audit']]])(
  'baton %j rejects the reserved node name "arbiter"',
  (words) => {
    const path = join(folder, 'cluster.yaml');
    writeFileSync(path, RESERVED);
    const { status, stderr } = spawnSync(process.execPath, ['bin/baton.js', ...words, '--config', path], {
      encoding: 'utf8',
    });
    expect([status, stderr]).toEqual([2, expect.stringContaining(MESSAGE)]);
  },
  30_000,
);

test('batond can still load a configuration with a node named "arbiter"', () => {
  expect(parseClusterFile(RESERVED, 'c.yaml').warnings).toMatchObject([{ at: 'nodes.arbiter', failsCheck: true }]);
});

test('apply refuses to add a node named "arbiter", but accepts other changes to a cluster that has one', () => {
  const [usual, reserved] = [parseCluster(TWO_NODE_CONFIG), parseCluster(RESERVED)];
  expect(whyChangeIsRefused(usual, reserved)).toEqual([expect.stringContaining(MESSAGE)]);
  expect(whyChangeIsRefused(reserved, parseCluster(`${RESERVED}record: true\n`))).toEqual([]);
  expect(whyChangeIsRefused(reserved, usual)).toEqual([]);
});

test('discover, import and join refuse to write a node named "arbiter"', () => {
  const survey = { nets: [], notes: [] };
  expect(() => draftNewConfig('shop', '/key', 'arbiter', survey)).toThrow(MESSAGE);
  expect(() => addNodeToConfig(TWO_NODE_CONFIG, parseCluster(TWO_NODE_CONFIG), 'arbiter', survey)).toThrow(MESSAGE);
});

test('packages and networks may be named "arbiter"', () => {
  const text = TWO_NODE_CONFIG.replace('web:', 'arbiter:').replaceAll('private1', 'arbiter');
  expect(parseClusterFile(text, 'c.yaml').warnings).toEqual([]);
});
