import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parseClusterFile } from '../../../src/config/parse.js';
import { isErrorForCheck } from '../../../src/config/problem.js';

const SAMPLE = readFileSync('docs/samples/dns.yaml', 'utf8');
const CHECK = '- dns: dns.home.arpa';
const PORTS = 'ports: [53/udp, 53/tcp]';

test.each([
  [CHECK, CHECK, []],
  [CHECK, '- { dns: dns.home.arpa, server: 10.77.0.100 }', ['packages.dns.checks[0].server']],
  [CHECK, "- { dns: dns.home.arpa, server: '[fd77:0::100]:53' }", ['packages.dns.checks[0].server']],
  [CHECK, '- { dns: dns.home.arpa, server: 10.77.0.1, nodes: [alpha] }', []],
  [PORTS, 'ports: [853, 53]', ['packages.dns.ports[1]']],
  [PORTS, 'ports: [53/udp]', []],
  [PORTS, 'ports: [443]', []],
  [PORTS, '', []],
])('if "%s" in the DNS sample becomes "%s", the warnings are at %j', (from, to, expected) => {
  expect(SAMPLE).toContain(from);
  const { warnings } = parseClusterFile(SAMPLE.replace(from, to), 'dns.yaml');
  expect(warnings.map(({ at }) => at)).toEqual(['quorum', ...expected]);
  expect(warnings.filter(isErrorForCheck)).toEqual([]);
});
