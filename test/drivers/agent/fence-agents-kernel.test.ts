/** Tests agents from the fence-agents package: their metadata, and real runs of fence_dummy. */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseMetadata, readMetadata } from '../../../drivers/agent/metadata.js';
import { runCommandInSandbox } from '../../../drivers/agent/run-once.js';
import type { Cluster, FenceAgent } from '../../../src/base/cluster.js';
import {
  canUnfenceRemotely,
  fenceAgentEffectOnAddresses,
  buildFenceAgentRun,
} from '../../../src/core/membership/fencing/fence-agent.js';
import { checkFenceAgents } from '../../../src/host/quorum/fence-readiness.js';
import { programs, type Programs } from './inside-program.js';

const METADATA = `<?xml version="1.0" ?>
<resource-agent name="fence_x" shortdesc="Fence agent for X" >
<parameters>
  <parameter name="action" unique="0" required="1"><content type="string" default="reboot" /></parameter>
  <parameter name="ip" unique="0" required="1" obsoletes="ipaddr"><shortdesc lang="en">IP address &amp; port</shortdesc></parameter>
  <parameter name="ipaddr" unique="0" required="1" deprecated="1"><content type="string" /></parameter>
  <parameter name="plug" unique="0" required="1"><shortdesc lang="en">Outlet</shortdesc></parameter>
  <parameter name="password" unique="0" required="0"><content type="string" /></parameter>
  <parameter name="ipport" unique="0" required="0"><content type="integer" default="80" /></parameter>
</parameters>
<actions><action name="on" automatic="0"/><action name="off" /><action name="monitor" /></actions>
</resource-agent>`;

function agent(run: FenceAgent['run'], change: Partial<FenceAgent> = {}): FenceAgent {
  return { nodes: ['alpha', 'beta'], run, action: 'off', unfence: 'heard', timeoutMs: 20_000, ...change };
}

const clusterWith = (...fenceAgents: FenceAgent[]): Cluster => ({ name: 'shop', fenceAgents }) as unknown as Cluster;

test('fence agent metadata is parsed into parameters, required flags, defaults, aliases and actions', () => {
  const found = parseMetadata(`a warning of python\n${METADATA}`)!;
  expect(found).toMatchObject({ name: 'fence_x', description: 'Fence agent for X', actions: ['on', 'off', 'monitor'] });
  expect(found.parameters.find(({ name }) => name === 'ip')).toEqual({
    name: 'ip',
    required: true,
    deprecated: false,
    obsoletes: 'ipaddr',
    description: 'IP address & port',
  });
  expect(found.parameters.find(({ name }) => name === 'ipport')).toMatchObject({ preset: '80', required: false });
});

test.each([
  '',
  'no XML',
  '<a>',
  '<resource-agent',
  METADATA.slice(0, 400),
  '<!DOCTYPE a [<!ENTITY b "c">]><resource-agent/>',
])('parsing invalid fence agent metadata returns null: %j', (text) => expect(parseMetadata(text)).toBeNull());

test('fence agent parameters go to stdin with {node} substituted, and secrets are listed for masking', () => {
  const run = { agent: 'fence_x', parameters: { ip: 'bmc-{node}', password: 'hunter2' }, plugs: { beta: '4' } };
  const words = buildFenceAgentRun(clusterWith(), agent(run), 'off', 'beta');
  expect(words.command).toEqual(['/usr/sbin/fence_x']);
  expect(words.stdin).toBe('action=off\nip=bmc-beta\npassword=hunter2\nplug=4\n');
  expect(words.secrets).toEqual(['hunter2']);
  expect(buildFenceAgentRun(clusterWith(), agent({ command: ['/sbin/f', '--now'] }), 'on', 'beta')).toMatchObject({
    command: ['/sbin/f', '--now', 'on', 'beta'],
    stdin: '',
  });
});

describe.skipIf(process.getuid?.() !== 0)('against agents (needs root: only what root owns is run)', () => {
  let made: Programs;
  beforeAll(() => void (made = programs()));
  afterAll(() => made.remove());

  test('a configured fence command is reported if it does not exist', async () => {
    const good = made.write('good', 'exit 0');
    const { findings } = await checkFenceAgents(
      clusterWith(agent({ command: [good] }), agent({ command: [join(made.folder, 'absent')] })),
    );
    expect(findings.map(({ what, severity }) => `${severity} ${what}`)).toEqual(['error missing']);
  });

  describe.skipIf(!existsSync('/usr/sbin/fence_dummy'))(
    'the real agents from the fence-agents package (apt-get install fence-agents)',
    () => {
      test('the fence agent check reports unknown and missing parameters, shows defaults and masks secrets', async () => {
        const dummy = agent({ agent: 'fence_dummy', parameters: { status_fil: '/run/x' }, plugs: {} });
        const apc = agent({ agent: 'fence_apc_snmp', parameters: { ip: '10.0.0.1', password: 'hunter2' }, plugs: {} });
        const { findings, setups } = await checkFenceAgents(clusterWith(dummy, apc));
        const texts = findings.map(({ what, text }) => `${what}: ${text}`);
        expect(texts).toContainEqual(expect.stringMatching(/^parameter: .*status_fil.*status_file/s));
        expect(texts).toContainEqual(
          expect.stringMatching(/^required: fence agent fence_apc_snmp: the required parameter plug is missing/),
        );
        expect(texts).toContainEqual(expect.stringMatching(/^secret: .*contains password in plain text/));
        expect(texts).toContainEqual(
          expect.stringMatching(/^every-node: .*fence_dummy.*gets the same parameters for alpha, beta/),
        );
        expect(setups[0]!.presets).toMatchObject({ status_file: '/tmp/fence_dummy.status', power_timeout: '20' });
        expect(JSON.stringify({ findings, setups })).not.toContain('hunter2');
      });

      test('fence_dummy performs the on and off actions', async () => {
        const status = join(made.folder, 'status');
        const dummy = agent({ agent: 'fence_dummy', parameters: { status_file: status }, plugs: {} });
        expect(await readMetadata('/usr/sbin/fence_dummy')).toMatchObject({ name: 'fence_dummy' });
        for (const action of ['on', 'off'] as const) {
          const { command, stdin, withinMs } = buildFenceAgentRun(clusterWith(dummy), dummy, action, 'beta');
          const { outcome } = await runCommandInSandbox(command, stdin, withinMs);
          expect(outcome).toEqual({ how: 'exited', code: 0 });
          expect(readFileSync(status, 'utf8')).toBe(action);
        }
      });

      test('the metadata of each installed fence agent determines its kind and its timeout', async () => {
        const names = ['fence_heuristics_ping', 'fence_scsi', 'fence_mpath', 'fence_kdump', 'fence_ifmib'];
        const all = names.map((name) => agent({ agent: name, parameters: {}, plugs: {} }, { mayTakeLonger: true }));
        const { traits, setups } = await checkFenceAgents(clusterWith(...all));
        const rows = all.map((one, i) => [
          fenceAgentEffectOnAddresses(one),
          canUnfenceRemotely(one, traits[i]),
          setups[i]!.withinMs >= 20_000,
        ]);
        expect(rows).toEqual([
          ['gate', false, true],
          ['beside', false, true],
          ['beside', false, true],
          ['node', false, true],
          ['node', true, true],
        ]);
        expect(traits.map((each) => each!.opensItself)).toEqual([false, true, true, false, false]);
      });

      test('fence_heuristics_ping succeeds if its target answers, but does not count as fencing', async () => {
        const parameters = { ping_targets: '127.0.0.1', ping_count: '1', ping_good_count: '1' };
        const ping = agent({ agent: 'fence_heuristics_ping', parameters, plugs: {} });
        const { command, stdin, withinMs } = buildFenceAgentRun(clusterWith(ping), ping, 'off', 'beta');
        const { outcome } = await runCommandInSandbox(command, stdin, withinMs);
        expect(outcome).toEqual({ how: 'exited', code: 0 });
        expect(fenceAgentEffectOnAddresses(ping)).toBe('gate');
      });

      test('a failing fence agent returns its exit code and error output', async () => {
        const dummy = agent({
          agent: 'fence_dummy',
          parameters: { status_file: '/nonexistent/status' },
          plugs: {},
        });
        const { command, stdin, withinMs } = buildFenceAgentRun(clusterWith(dummy), dummy, 'on', 'beta');
        const { outcome, output } = await runCommandInSandbox(command, stdin, withinMs);
        expect(outcome).toEqual({ how: 'exited', code: 1 });
        expect(output).not.toBe('');
      });
    },
  );
});
