import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ownPortsOf } from '../../../drivers/scenario/own-ports.js';
import { parseScenario } from '../../../src/simulation/load.js';
import { directoryForTest } from '../../kit/scoped-directory.js';

function ownPorts({ program = '', url = 'http://127.0.0.1/', step = 'say: wait', topology = '' }) {
  const text = `title: t
topology: { switches: [lan], nodes: { alpha: { eth0: lan } }, ${topology} }
cluster:
  nets: { public: {} }
  nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } }
  packages:
    web: { nodes: [alpha], exclusive: false, checks: [{ http: '${url}' }], resources: [${program}, { address: 10.77.0.100 }] }
steps: [{ at: 1s, ${step} }]
until: 2s`;
  return ownPortsOf(parseScenario(text, 't.yaml'));
}

const python = (port: number) => `{ service: [/usr/bin/python3, -m, http.server, '${port}'] }`;

test.each([
  { why: 'a service names port 80', program: python(80), ports: [80] },
  { why: 'a service names another port', program: python(8080), url: 'http://127.0.0.1:8080/', ports: [8080] },
  { why: 'a web server needs no port', program: '{ exec: { start: /usr/sbin/nginx, stop: /bin/true } }', ports: [80] },
  { why: 'a service listens elsewhere', program: python(8080), ports: [] },
  { why: 'a service only sleeps', program: "{ service: [/bin/sleep, '80'] }", ports: [] },
  { why: 'a service is a client', program: "{ service: [/bin/watch, curl, 'http://127.0.0.1:80/'] }", ports: [] },
  { why: "a fault stops the lab's server", program: python(80), step: 'fault: service-off alpha web', ports: [] },
  { why: 'the topology says so', program: python(80), topology: 'ownPorts: [81]', ports: [81] },
])('the lab leaves the ports $ports free if $why', ({ ports, ...given }) => {
  expect(ownPorts(given)).toEqual(ports);
});

test('the port may be in a configuration file that a script names', () => {
  const folder = directoryForTest('ports');
  writeFileSync(join(folder, 'start'), `#!/bin/sh\nexec server --config=${folder}/server.conf\n`);
  writeFileSync(join(folder, 'server.conf'), 'listen *:80;\n');
  expect(ownPorts({ program: `{ service: ${folder}/start }` })).toEqual([80]);
});
