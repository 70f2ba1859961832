/**
 * Validates every YAML example in the manual with baton's own parsers. The opening fence says what an example is:
 *
 *   yaml            a whole configuration file, or top-level keys that are merged into BASE
 *   yaml scenario   a whole scenario file
 *   yaml other      anything else, such as a Prometheus configuration; only its syntax is checked
 */

import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { scenarioSchema } from '../../drivers/scenario/scenario.js';
import { parseClusterFile } from '../../src/config/parse.js';
import { manualPages, type CodeBlock } from './markdown.js';

const BASE = `
cluster: shop
key: /etc/baton/cluster.key
quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
  private: { heartbeat: private }
nodes:
  alpha:
    public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] }
    private: { primary: hb0, address: 10.78.0.1/24 }
  beta:
    public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] }
    private: { primary: hb0, address: 10.78.0.2/24 }
packages:
  web:
    nodes: [alpha, beta]
    resources: [{ address: 10.77.0.100, net: public }]
`;

type Mapping = Record<string, unknown>;

function isMapping(value: unknown): value is Mapping {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Merges mappings key by key. A list or a scalar replaces the value in the base, and so does an arbiter. */
function merge(base: unknown, fragment: unknown): unknown {
  if (!isMapping(base) || !isMapping(fragment)) return fragment;
  const merged = Object.entries(fragment).map(([key, value]): [string, unknown] => [
    key,
    key === 'arbiter' ? value : merge(base[key], value),
  ]);
  return { ...base, ...Object.fromEntries(merged) };
}

/** Throws if the example is not valid. */
function validate({ info, text }: Pick<CodeBlock, 'info' | 'text'>): void {
  const value: unknown = parse(text);
  if (info === 'yaml other') return;
  // A scenario that names a configuration file needs that file, so scenario-guide-slow.test.ts runs it instead.
  if (info === 'yaml scenario' && isMapping(value) && typeof value['cluster'] === 'string') return;
  if (info === 'yaml scenario') return void scenarioSchema.parse(value);
  if (info !== 'yaml') throw new Error(`"${info}" is not one of: yaml, yaml scenario, yaml other`);
  const isWhole = isMapping(value) && ['cluster', 'nets', 'nodes'].every((key) => key in value);
  parseClusterFile(isWhole ? text : stringify(merge(parse(BASE), value)), isWhole ? 'example' : 'merged example');
}

test('every YAML example in the manual is valid', () => {
  const examples = manualPages().flatMap(({ path, blocks }) =>
    blocks.filter(({ info }) => /^ya?ml\b/.test(info)).map((block) => ({ path, ...block })),
  );
  const invalid = examples.flatMap((example) => {
    try {
      validate(example);
      return [];
    } catch (error) {
      return [`${example.path}:${example.line}: ${(error as Error).message}`];
    }
  });
  expect(examples.length).toBeGreaterThan(5);
  expect(invalid.join('\n')).toBe('');
});

test.each([
  ['yaml', 'packages: { web: { failbak: manual } }', /failbak/],
  ['yaml', 'packages: { web: { nodes: [alpha, gamma] } }', /gamma/],
  ['yaml scenario', 'title: no topology', /topology/],
  ['yaml other', 'a: [', /line 1/],
])('the example validator finds a mistake in a "%s" block: %s', (info, text, message) => {
  expect(() => validate({ info, text })).toThrow(message);
});
