/** Compares the metadata of fence agents with what the configuration file asks of them. No agent is run here. */

import { describe, expect, test } from 'vitest';
import type { AgentMetadata, AgentParameter } from '../../../drivers/agent/metadata.js';
import type { Cluster, FenceAgent } from '../../../src/base/cluster.js';
import { fenceAgentTimeoutMs } from '../../../src/core/membership/fencing/fence-agent.js';
import { checkFenceAgent, checkFenceChainsFullyIsolate } from '../../../src/host/quorum/fence-findings.js';
import { fenceAgentTraits } from '../../../src/host/quorum/fence-traits.js';

const parameter = (name: string, preset?: string, change: Partial<AgentParameter> = {}): AgentParameter => ({
  name,
  required: false,
  deprecated: false,
  description: '',
  ...(preset !== undefined && { preset }),
  ...change,
});

/** The timeout parameters that most fence agents have. */
const TIMES = [
  parameter('delay', '0'),
  parameter('login_timeout', '5'),
  parameter('shell_timeout', '3'),
  parameter('power_timeout', '20'),
  parameter('power_wait', '0'),
  parameter('stonith_status_sleep', '1'),
  parameter('retry_on', '1'),
];
const ALL = ['on', 'off', 'reboot', 'status', 'monitor'];

function metadata(change: Partial<AgentMetadata> = {}): AgentMetadata {
  return { name: 'fence_x', description: '', parameters: TIMES, actions: ALL, opensItself: false, ...change };
}

function agent(
  parameters: Record<string, string> = {},
  change: Partial<FenceAgent> = {},
  name = 'fence_x',
): FenceAgent {
  const run = { agent: name, parameters, plugs: {} };
  return { nodes: ['beta'], run, action: 'off', unfence: 'heard', timeoutMs: 20_000, mayTakeLonger: true, ...change };
}

describe('fence agent timeouts', () => {
  const more = (name: string, value: string) =>
    metadata({ parameters: [...TIMES.filter((one) => one.name !== name), parameter(name, value)] });
  test.each([
    // The login takes 5 s, two replies take 3 s each, and 20 status polls are one second apart.
    ['its own defaults', agent(), metadata(), { off: 31_000, on: 51_000, reboot: 51_000, monitor: 11_000 }],
    ['a longer default', agent(), more('power_timeout', '300'), { off: 311_000 }],
    ['a configured parameter', agent({ power_timeout: '60' }), metadata(), { off: 71_000 }],
    ['a delay plus one second', agent({ delay: '10' }), metadata(), { off: 42_000, on: 51_000 }],
    [
      'its ping count and interval',
      agent({ ping_count: '61' }),
      metadata({ parameters: [...TIMES, parameter('ping_interval', '1')] }),
      { off: 71_000 },
    ],
    ['its single timeout parameter', agent(), metadata({ parameters: [parameter('timeout', '60')] }), { off: 60_000 }],
    ['the other parameters if one is not a number', agent({ power_timeout: 'soon' }), metadata(), { off: 11_000 }],
  ])('the time that a fence agent needs is computed from %s', (_, one, agentMetadata, needsMs) =>
    expect(fenceAgentTraits(one, agentMetadata).needsMs).toMatchObject(needsMs),
  );

  test('an explicit fence timeout is kept, and the default is extended to the time that the agent needs', () => {
    const traits = fenceAgentTraits(agent(), metadata());
    const fixed = agent();
    delete fixed.mayTakeLonger;
    expect(fenceAgentTimeoutMs(agent(), 'off', traits)).toBe(31_000);
    expect(fenceAgentTimeoutMs(agent(), 'monitor', traits)).toBe(20_000);
    expect(fenceAgentTimeoutMs(agent(), 'off', null)).toBe(20_000);
    expect(fenceAgentTimeoutMs(fixed, 'off', traits)).toBe(20_000);
  });
});

describe('fence agent findings', () => {
  const both = { nodes: ['alpha', 'beta'] };
  const ip = parameter('ip', undefined, { obsoletes: 'ipaddr' });
  const alias = metadata({ parameters: [ip, parameter('ipaddr'), parameter('plug'), parameter('port_as_ip')] });
  const plugs = { alpha: '10.0.0.1', beta: '10.0.0.2' };
  const withPlugs = (parameters: Record<string, string>) =>
    agent({}, { ...both, run: { agent: 'fence_x', parameters, plugs } });
  const cycle = metadata({ parameters: [parameter('method', 'onoff')] });
  test.each<[string, FenceAgent, AgentMetadata, string[]]>([
    ['a correct agent', agent(), metadata(), []],
    ['an obsolete parameter name', agent({ ipaddr: 'x' }), alias, ['warning older-name']],
    ['no address at all', agent(), alias, ['error required']],
    ['the plug as address', withPlugs({ port_as_ip: '1' }), alias, []],
    ['plugs that the agent ignores', withPlugs({ ip: 'x' }), alias, ['warning every-node']],
    ['one address for two nodes', agent({ ip: 'x' }, both), alias, ['warning every-node']],
    ['one address per node', agent({ ip: 'bmc-{node}' }, both), alias, []],
    ['an agent that can only reboot', agent(), metadata({ actions: ['reboot', 'status'] }), ['warning action']],
    [
      'an agent without reboot',
      agent({}, { action: 'reboot' }),
      metadata({ actions: ['on', 'off', 'status'] }),
      ['warning action'],
    ],
    ['an agent without off or reboot', agent(), metadata({ actions: ['monitor', 'status'] }), ['error action']],
    ['an agent without on', agent(), metadata({ actions: ['off', 'status'] }), ['warning action']],
    [
      'an agent without on and manual unfencing',
      agent({}, { unfence: 'manual' }),
      metadata({ actions: ['off', 'status'] }),
      [],
    ],
    ['an agent whose on must run on the node itself', agent(), metadata({ opensItself: true }), ['warning action']],
    ['an agent without status', agent(), metadata({ actions: ['on', 'off', 'reboot'] }), ['warning unseen']],
    ['reboot with method cycle', agent({ method: 'cycle' }, { action: 'reboot' }), cycle, ['warning unseen']],
    ['off with method cycle', agent({ method: 'cycle' }), cycle, []],
  ])(
    "the fence agent check reports only settings that do not suit the agent's metadata (case: %s)",
    (_, one, agentMetadata, expected) => {
      const found = checkFenceAgent(one, agentMetadata, fenceAgentTraits(one, agentMetadata));
      expect(found.map(({ severity, what }) => `${severity} ${what}`)).toEqual(expected);
    },
  );

  test('an agent that does not really fence must be followed by one that does, for each of its nodes', () => {
    const ping = agent({}, both, 'fence_heuristics_ping');
    const scsi = agent({}, both, 'fence_scsi');
    const gaps = (...fenceAgents: FenceAgent[]) =>
      checkFenceChainsFullyIsolate({ fenceAgents } as unknown as Cluster).map(
        ({ text }) => /no agent listed after it fences .*/.exec(text)![0],
      );
    expect(gaps(ping, agent({}, both))).toEqual([]);
    expect(gaps(agent({}, both), ping)).toEqual(['no agent listed after it fences alpha, beta']);
    expect(gaps(ping, agent())).toEqual(['no agent listed after it fences alpha']);
    expect(gaps(ping, scsi)).toHaveLength(2);
  });
});
