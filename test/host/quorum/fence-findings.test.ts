/** What agents say of themselves against what the cluster file wants of them: no agent is run here. */
import { describe, expect, test } from 'vitest';
import type { AgentMetadata, AgentParameter } from '../../drivers/agent/metadata.js';
import type { Cluster, FenceAgent } from '../../src/config/cluster.js';
import { judge, reaches } from '../../src/daemon/fence-findings.js';
import { traitsOf } from '../../src/daemon/fence-traits.js';
import { withinMsOf } from '../../src/membership/fence-agent.js';

const parameter = (name: string, preset?: string, change: Partial<AgentParameter> = {}): AgentParameter => ({
  name,
  required: false,
  deprecated: false,
  description: '',
  ...(preset !== undefined && { preset }),
  ...change,
});

/** The times that most agents have. */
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

describe('the time that an agent gets', () => {
  const more = (name: string, value: string) =>
    metadata({ parameters: [...TIMES.filter((one) => one.name !== name), parameter(name, value)] });
  test.each([
    // login 5, two answers of 3 each, 20 looks a second apart.
    ['its own defaults', agent(), metadata(), { off: 31_000, on: 51_000, reboot: 51_000, monitor: 11_000 }],
    ['a longer default', agent(), more('power_timeout', '300'), { off: 311_000 }],
    ['a parameter of the file', agent({ power_timeout: '60' }), metadata(), { off: 71_000 }],
    ['a delay, which takes a second more', agent({ delay: '10' }), metadata(), { off: 42_000, on: 51_000 }],
    [
      'pings',
      agent({ ping_count: '61' }),
      metadata({ parameters: [...TIMES, parameter('ping_interval', '1')] }),
      { off: 71_000 },
    ],
    ['one that listens', agent(), metadata({ parameters: [parameter('timeout', '60')] }), { off: 60_000 }],
    ['nonsense', agent({ power_timeout: 'soon' }), metadata(), { off: 11_000 }],
  ])('%s', (_, one, said, needsMs) => expect(traitsOf(one, said).needsMs).toMatchObject(needsMs));

  test('a time of the file is kept, and the default is never cut short', () => {
    const traits = traitsOf(agent(), metadata());
    const fixed = agent();
    delete fixed.mayTakeLonger;
    expect(withinMsOf(agent(), 'off', traits)).toBe(31_000);
    expect(withinMsOf(agent(), 'monitor', traits)).toBe(20_000);
    expect(withinMsOf(agent(), 'off', null)).toBe(20_000);
    expect(withinMsOf(fixed, 'off', traits)).toBe(20_000);
  });
});

describe('what is wrong with one', () => {
  const both = { nodes: ['alpha', 'beta'] };
  const ip = parameter('ip', undefined, { obsoletes: 'ipaddr' });
  const alias = metadata({ parameters: [ip, parameter('ipaddr'), parameter('plug'), parameter('port_as_ip')] });
  const plugs = { alpha: '10.0.0.1', beta: '10.0.0.2' };
  const withPlugs = (parameters: Record<string, string>) =>
    agent({}, { ...both, run: { agent: 'fence_x', parameters, plugs } });
  const cycle = metadata({ parameters: [parameter('method', 'onoff')] });
  test.each<[string, FenceAgent, AgentMetadata, string[]]>([
    ['nothing', agent(), metadata(), []],
    ['an older name', agent({ ipaddr: 'x' }), alias, ['warning older-name']],
    ['no address at all', agent(), alias, ['error required']],
    ['the plug as address', withPlugs({ port_as_ip: '1' }), alias, []],
    ['plugs that it does not heed', withPlugs({ ip: 'x' }), alias, ['warning every-node']],
    ['one address for two nodes', agent({ ip: 'x' }, both), alias, ['warning every-node']],
    ['an address for each', agent({ ip: 'bmc-{node}' }, both), alias, []],
    ['reboot only', agent(), metadata({ actions: ['reboot', 'status'] }), ['warning action']],
    ['no reboot', agent({}, { action: 'reboot' }), metadata({ actions: ['on', 'off', 'status'] }), ['warning action']],
    ['neither', agent(), metadata({ actions: ['monitor', 'status'] }), ['error action']],
    ['no on', agent(), metadata({ actions: ['off', 'status'] }), ['warning action']],
    ['no on, and none wanted', agent({}, { unfence: 'manual' }), metadata({ actions: ['off', 'status'] }), []],
    ['an on for the node itself', agent(), metadata({ opensItself: true }), ['warning action']],
    ['no status', agent(), metadata({ actions: ['on', 'off', 'reboot'] }), ['warning unseen']],
    ['a cycle', agent({ method: 'cycle' }, { action: 'reboot' }), cycle, ['warning unseen']],
    ['off by a cycle is off', agent({ method: 'cycle' }), cycle, []],
  ])('%s', (_, one, said, expected) => {
    const found = judge(one, said, traitsOf(one, said));
    expect(found.map(({ severity, what }) => `${severity} ${what}`)).toEqual(expected);
  });

  test('one that shuts nobody needs one after it that does, for each of its nodes', () => {
    const ping = agent({}, both, 'fence_heuristics_ping');
    const scsi = agent({}, both, 'fence_scsi');
    const told = (...fenceAgents: FenceAgent[]) =>
      reaches({ fenceAgents } as unknown as Cluster).map(({ text }) => /no agent shuts .*/.exec(text)![0]);
    expect(told(ping, agent({}, both))).toEqual([]);
    expect(told(agent({}, both), ping)).toEqual(['no agent shuts alpha, beta after it']);
    expect(told(ping, agent())).toEqual(['no agent shuts alpha after it']);
    expect(told(ping, scsi)).toHaveLength(2);
  });
});
