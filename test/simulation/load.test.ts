import { describe, expect, it } from 'vitest';
import { parseFault } from '../../drivers/scenario/scenario.js';
import { summarizeScenarios } from '../../src/simulation/included-scenarios.js';
import { listScenarios, loadScenario, parseScenario } from '../../src/simulation/load.js';

const minimal = `
title: t
topology: { switches: [left], nodes: { alpha: { eth0: left } } }
cluster: {}
steps: []
until: 1s
`;

describe('scenario files', () => {
  it.each(listScenarios())('the bundled scenario %s parses', (name) => {
    expect(loadScenario(name).name).toBe(name);
  });

  it('the scenario parser fills in defaults and converts durations to milliseconds', () => {
    const scenario = parseScenario(minimal, 'x/small.yaml');
    expect(scenario).toMatchObject({
      name: 'small',
      until: 1000,
      labs: ['simulator', 'kernel'],
      always: { tcp: true, still: false },
    });
  });

  it.each([
    ['a wrong duration', minimal.replace('1s', 'soon'), /x\.yaml:6:1: until: a duration/],
    ['an unknown key', minimal + 'untill: 2s\n', /x\.yaml:7:1: untill: unknown key/],
    [
      'an unknown fault',
      minimal.replace('steps: []', 'steps: [{ at: 1s, fault: explode alpha }]'),
      /unknown fault "explode"/,
    ],
    [
      'a fault without its NIC',
      minimal.replace('steps: []', 'steps: [{ at: 1s, fault: cut alpha }]'),
      /"alpha" is not a valid interface/,
    ],
    [
      'a step after the end',
      minimal.replace('steps: []', 'steps: [{ at: 2s, fault: kill alpha }]'),
      /x\.yaml:5:11: steps\.0\.at: this step comes after the end of the scenario/,
    ],
    [
      'names that the topology does not have',
      minimal.replace('steps: []', 'steps: [{ at: 1s, fault: kill alfa }, { at: 1s, heal: switch-off lefd }]'),
      /x\.yaml:5:19: .*unknown node "alfa"; known: alpha\nx\.yaml:5:49: .*did you mean "left"\?/,
    ],
    ['a step that does nothing', minimal.replace('steps: []', 'steps: [{ at: 1s }]'), /a step needs/],
    ['broken YAML', 'title: [', /^x\.yaml:1:9: not valid YAML/],
    [
      'an alias without an anchor',
      minimal.replace('1s', '*soon'),
      /^x\.yaml:6:8: this YAML alias \(\*\) has no matching anchor/,
    ],
    [
      'an invalid node name',
      minimal.replace('alpha:', 'web_1:'),
      /^x\.yaml:3:40: topology\.nodes\.web_1: expected a name of at most 63 letters, digits and dashes/,
    ],
    [
      'a configuration file given as a scenario',
      'cluster: shop\nkey: /k\n',
      /^x\.yaml is a configuration file, not a scenario\. .*baton what-if FAULT --config x\.yaml$/,
    ],
  ])('the scenario parser reports %s with its position', (_, text, message) => {
    expect(() => parseScenario(text, 'x.yaml')).toThrow(message);
  });

  it('the scenario parser reports at most 50 errors and counts the rest', () => {
    const steps = Array.from({ length: 60 }, () => '{ at: 1s }').join();
    const wrong = minimal.replace('steps: []', `steps: [${steps}]`);
    expect(() => parseScenario(wrong, 'x.yaml')).toThrow(/^(?:x\.yaml:5:.*\n){50}and 10 more$/);
  });

  it('the summaries of the included scenarios agree with the loaded files', () => {
    const summaries = summarizeScenarios().map(({ summary }) => summary);
    const loaded = listScenarios().map((it) => loadScenario(it));
    expect(summaries).toEqual(loaded.map(({ name, title, labs, why }) => ({ name, title, labs, why })));
  }, 60_000);

  it('an unknown scenario name gets a suggestion or a hint to list the scenarios', () => {
    expect(() => loadScenario('cable-pulled.yaml')).toThrow(/did you mean cable-pulled\?/);
    expect(() => loadScenario('no-such-thing')).toThrow(/baton scenario list/);
  });
});

describe('fault grammar', () => {
  it.each([
    ['cut alpha.eth0', { fault: 'cut', at: { node: 'alpha', nic: 'eth0' } }],
    ['drop in alpha.eth0', { fault: 'drop', direction: 'in', at: { node: 'alpha', nic: 'eth0' } }],
    ['loss 30%', { fault: 'loss', percent: 30 }],
    ['loss 5% beta.eth1', { fault: 'loss', percent: 5, at: { node: 'beta', nic: 'eth1' } }],
    [
      'flap alpha.eth0 50ms 1s 4',
      { fault: 'flap', at: { node: 'alpha', nic: 'eth0' }, downMs: 50, upMs: 1000, times: 4 },
    ],
    ['loss 0.1% large', { fault: 'loss', percent: 0.1, frames: 'large' }],
    ['loss 5% left-right in', { fault: 'loss', percent: 5, trunk: 'left-right', direction: 'in' }],
    ['loss 5% for 1.5s', { fault: 'loss', percent: 5, forMs: 1500 }],
    [
      'loss 5% db-1.eth0 out large for 1s every 1m',
      {
        fault: 'loss',
        percent: 5,
        at: { node: 'db-1', nic: 'eth0' },
        direction: 'out',
        frames: 'large',
        forMs: 1000,
        everyMs: 60_000,
      },
    ],
    ['kill-at alpha 3', { fault: 'kill-at', node: 'alpha', step: 3 }],
    ['rename alpha.eth0 net7', { fault: 'rename', at: { node: 'alpha', nic: 'eth0' }, to: 'net7' }],
  ])('the fault description "%s" parses', (text, fault) => {
    expect(parseFault(text)).toEqual(fault);
  });

  it.each([
    'drop sideways alpha.eth0',
    'loss much',
    'loss 101%',
    'loss 5% alpha',
    'loss 5% out',
    'loss 5% alpha.eth0 left-right',
    'loss 5% alpha.eth0 large out',
    'loss 5% for',
    'loss 5% every 1s',
    'loss 5% for 1s every 1s',
    'kill',
    'flap alpha.eth0 50ms',
    'split alpha | beta',
    'split alpha',
    'kill alpha beta',
  ])('the invalid fault description "%s" is rejected', (text) => {
    expect(() => parseFault(text)).toThrow();
  });
});
