/** Tests the verdict that the reachability stage draws from the clients of each port and from the probes. */
import { describe, expect, test } from 'vitest';
import { StagePair, VIP, type Conditions } from './stage-pair.js';

const TCP = 'checks: [{ tcp: 80 }]';
const HTTP = "checks: [{ http: 'http://127.0.0.1/health' }]";
const DNS = 'checks: [{ dns: example.lan }]';
const CONFIGURED = `reachability: { checks: [{ http: 'http://${VIP}/' }] }`;

const SERVED = { attempts: 2, replies: 2, answered: 2, hasProgress: true };
const PROGRESS = { hasProgress: true };
const ONE_FAILS = { attempts: 2, waitingClients: 1 };
const MANY_FAIL = { attempts: 9, waitingClients: 3 };
const UNBOUND = { ...ONE_FAILS, isListening: false };
const HALF_OPEN = { attempts: 5000, replies: 5000 };
const UDP = { protocol: 'udp', port: 53 } as const;
const UDP_SERVED = { ...SERVED, ...UDP, hasProgress: false };
const SSH = { port: 22 };

type Reading = NonNullable<Conditions['readings']>[number];

function started(keys: string, ...readings: Reading[]): StagePair {
  const pair = new StagePair(keys);
  pair.run(8, { readings });
  return pair;
}

/** Returns the state, its code and the faults of its ports, as one string. */
function verdictOn(pair: StagePair, node: 'alpha' | 'beta'): string {
  const { state, code, ports = [] } = pair.known(node).finding;
  return [state, code, ...ports.flatMap(({ fault }) => fault ?? [])].join(' ');
}

test.each([
  [TCP, 2049, [2049]],
  [TCP, 35_945, []],
  ['ports: [35945]', 35_945, [35_945]],
])('with %s, a move after which port %i has no listener loses the ports %j', (keys, port, lost) => {
  const pair = started(keys, { ...SERVED, port });
  pair.moveTo('beta');
  pair.run(12, { readings: [{ port, isListening: false }] });
  expect(pair.known('alpha').facts.lostPorts.map((it) => it.port)).toEqual(lost);
});

describe('an outage is proven within 15 seconds', () => {
  test.each<[string, string, Reading[], Conditions, string]>([
    ['the listener is gone', TCP, [SERVED], { readings: [UNBOUND] }, 'unreachable clients no-listener'],
    [
      'a declared port never had a listener',
      'ports: [80]',
      [],
      { readings: [UNBOUND] },
      'unreachable clients no-listener',
    ],
    [
      'many clients fail, and the observer does not',
      HTTP,
      [SERVED],
      { readings: [MANY_FAIL] },
      'unreachable clients no-reply',
    ],
    [
      'one client and the observer fail',
      TCP,
      [SERVED],
      { readings: [ONE_FAILS], observer: 'blocked' },
      'unreachable clients no-reply',
    ],
    [
      'a switch drops the replies',
      TCP,
      [SERVED],
      { readings: [HALF_OPEN], observer: 'blocked' },
      'unreachable clients replies-lost',
    ],
    [
      'a resolver replies from another address',
      DNS,
      [UDP_SERVED],
      { readings: [{ ...ONE_FAILS, ...UDP }], observer: 'refused' },
      'unreachable clients no-reply',
    ],
    [
      'one of two declared ports fails',
      'ports: [80, 443]',
      [],
      { readings: [SERVED, { ...MANY_FAIL, port: 443 }] },
      'partial clients no-reply',
    ],
    [
      'only a noted port still serves',
      TCP,
      [SERVED],
      { readings: [MANY_FAIL, { ...SERVED, ...SSH }] },
      'unreachable clients no-reply',
    ],
    ['nothing answers on an idle address', TCP, [], { ping: false, observer: 'blocked' }, 'unreachable probed'],
    ['the ping fails, and no port is known', '', [], { ping: false }, 'unreachable probed'],
    ['a configured check fails on an idle service', CONFIGURED, [], { observer: 'refused' }, 'unreachable probed'],
  ])('%s', (_, keys, before, conditions, expected) => {
    const pair = started(keys, ...before);
    expect(pair.known('beta').finding.state).toBe('reachable');
    pair.run(15, conditions);
    for (const node of ['alpha', 'beta'] as const)
      expect([verdictOn(pair, node), pair.known(node).facts.failingOn]).toEqual([expected, 'alpha']);
  });
});

describe('baton must not act', () => {
  test.each<[string, string, Reading[], Conditions, string, string[]]>([
    ['an idle service', TCP, [SERVED], {}, 'reachable address-only', []],
    ['a repeated check passes', HTTP, [], {}, 'reachable probed', []],
    [
      'the ping is blocked',
      HTTP,
      [SERVED],
      { readings: [PROGRESS], ping: false },
      'reachable clients',
      ['probe-overruled'],
    ],
    [
      'the health URL is private',
      HTTP,
      [SERVED],
      { readings: [PROGRESS], observer: 'refused' },
      'reachable clients',
      ['probe-overruled'],
    ],
    [
      'only clients are admitted',
      HTTP,
      [SERVED],
      { readings: [SERVED], ping: false, observer: 'blocked' },
      'reachable clients',
      ['probe-overruled'],
    ],
    ['only the ping fails on an idle service', TCP, [], { ping: false }, 'doubtful probed', ['unreachable']],
    [
      'the ping fails, and a declared UDP port is idle',
      'ports: [53/udp]',
      [],
      { ping: false },
      'doubtful probed',
      ['unreachable'],
    ],
    [
      'only the repeated check fails on an idle service',
      HTTP,
      [],
      { observer: 'blocked' },
      'doubtful probed',
      ['unreachable'],
    ],
    ['the only client is banned', TCP, [SERVED], { readings: [ONE_FAILS] }, 'reachable address-only', []],
    [
      'a client is banned beside established ones',
      TCP,
      [SERVED],
      { readings: [{ ...ONE_FAILS, ...PROGRESS }] },
      'reachable clients',
      [],
    ],
    [
      'one client fails, and no observer exists',
      TCP,
      [SERVED],
      { readings: [ONE_FAILS], observer: 'offline' },
      'doubtful clients no-reply',
      ['unreachable'],
    ],
    [
      'only established connections work',
      TCP,
      [SERVED],
      { readings: [{ ...MANY_FAIL, ...PROGRESS }], observer: 'blocked' },
      'doubtful clients no-reply',
      ['unreachable'],
    ],
    ['a SYN flood', TCP, [SERVED], { readings: [HALF_OPEN] }, 'reachable address-only', []],
    [
      'a SYN flood without an observer',
      TCP,
      [SERVED],
      { readings: [HALF_OPEN], observer: 'offline' },
      'reachable address-only',
      [],
    ],
    ['syslog', 'ports: [53/udp]', [], { readings: [{ ...MANY_FAIL, ...UDP }] }, 'reachable address-only', []],
    [
      'IPVS direct routing',
      'ports: [80]',
      [],
      { readings: [{ ...MANY_FAIL, ...PROGRESS, isListening: false }], observer: 'blocked' },
      'reachable clients',
      [],
    ],
    [
      'a published port without a listener',
      TCP,
      [],
      { readings: [{ ...SERVED, isListening: false }] },
      'reachable clients',
      [],
    ],
    ['a closed health port', TCP, [], { readings: [MANY_FAIL] }, 'reachable address-only', ['port-unanswered']],
    [
      'a health port beside declared ports',
      `ports: [443], ${TCP}`,
      [SERVED],
      { readings: [MANY_FAIL] },
      'reachable address-only',
      ['port-unanswered'],
    ],
    [
      'a retired port',
      TCP,
      [{ ...SERVED, ...SSH }],
      { readings: [SERVED, { ...UNBOUND, ...SSH }] },
      'reachable clients',
      ['port-unanswered'],
    ],
    ['a port that has never answered', TCP, [], { readings: [{ ...MANY_FAIL, ...SSH }] }, 'reachable address-only', []],
    [
      'the listener of an idle port is gone',
      TCP,
      [SERVED],
      { readings: [{ isListening: false }] },
      'doubtful clients no-listener',
      ['unreachable'],
    ],
    [
      'the local check fails as well',
      TCP,
      [SERVED],
      { readings: [UNBOUND], localCheck: false },
      'unverified inconclusive',
      [],
    ],
    [
      'clients are not counted',
      TCP,
      [SERVED],
      { readings: [MANY_FAIL], isCounting: false },
      'reachable address-only',
      [],
    ],
  ])('%s', (_, keys, before, conditions, expected, alarms) => {
    const pair = started(keys, ...before);
    for (let second = 0; second < 40; second++) {
      pair.run(1, conditions);
      expect(pair.known('alpha').facts.failedOn).toEqual([]);
    }
    for (const node of conditions.observer === 'offline' ? (['alpha'] as const) : (['alpha', 'beta'] as const))
      expect([verdictOn(pair, node), pair.alarms(node)]).toEqual([expected, alarms]);
  });

  test('an observer that has never connected confirms nothing', () => {
    const pair = new StagePair(HTTP);
    pair.run(8, { readings: [SERVED], observer: 'blocked' });
    pair.run(20, { readings: [ONE_FAILS], observer: 'blocked' });
    expect([verdictOn(pair, 'beta'), pair.known('beta').facts.failedOn]).toEqual(['doubtful clients no-reply', []]);
  });

  test('a probe stays overruled after the last client has left', () => {
    const pair = started(HTTP, SERVED);
    pair.run(20, { readings: [SERVED], ping: false, observer: 'blocked' });
    pair.run(60, { ping: false, observer: 'blocked' });
    expect([pair.alarms('beta'), pair.known('beta').facts.failedOn]).toEqual([['probe-overruled'], []]);
  });

  test('a filtered ping confirms neither a SYN flood nor a pause of the clients after a move', () => {
    const pair = started(TCP, SERVED);
    pair.run(15, { readings: [SERVED], ping: false });
    pair.run(15, { readings: [HALF_OPEN], ping: false, observer: 'offline' });
    pair.run(10, { readings: [SERVED], ping: false });
    expect(pair.known('alpha').facts).toMatchObject({ failedOn: [], servedOn: 'alpha' });
    pair.moveTo('beta');
    pair.run(15, { readings: [{}], ping: false });
    expect(pair.known('alpha').facts).toMatchObject({ failedOn: [], servedOn: 'beta' });
  });

  test('a restart of two seconds raises nothing', () => {
    const pair = started('ports: [80]', SERVED);
    pair.run(2, { readings: [UNBOUND], observer: 'blocked' });
    pair.run(15, { readings: [SERVED] });
    expect([verdictOn(pair, 'beta'), pair.actions.filter(({ kind }) => kind === 'journal')]).toEqual([
      'reachable clients',
      [],
    ]);
  });
});

describe('a failure', () => {
  function failing(): StagePair {
    const pair = started(TCP, SERVED);
    pair.run(10, { readings: [MANY_FAIL], observer: 'blocked' });
    return pair;
  }

  test.each<[string, Conditions, string]>([
    ['outlasts its clients', { observer: 'blocked' }, 'unreachable'],
    ['ends when a client is answered', { readings: [SERVED], observer: 'blocked' }, 'reachable'],
    ['ends when the observer connects again', {}, 'reachable'],
  ])('%s', (_, conditions, expected) => {
    const pair = failing();
    pair.run(30, conditions);
    expect(pair.known('beta').finding.state).toBe(expected);
  });

  test.each(['alpha', 'beta'] as const)('outlasts a restart of %s', (node) => {
    const pair = failing();
    pair.restart(node);
    for (let second = 0; second < 20; second++) {
      pair.run(1, { observer: 'blocked' });
      expect([pair.alarms('alpha'), pair.alarms('beta')]).toEqual([['unreachable'], ['unreachable']]);
    }
  });

  test('is not attributed to the next node, and a ping alone does not show that the move has helped', () => {
    const pair = failing();
    pair.moveTo('beta');
    pair.run(2);
    expect(pair.known('beta')).toMatchObject({ finding: { state: 'unreachable' }, facts: { failingOn: null } });
    pair.run(20);
    expect([verdictOn(pair, 'beta'), pair.known('beta').facts.failedOn]).toEqual(['reachable address-only', ['alpha']]);
    pair.run(2, { readings: [SERVED] });
    expect(pair.known('beta').facts).toMatchObject({ failedOn: [], avoided: ['alpha'] });
  });
});

describe('after a move', () => {
  test.each<[string, Conditions, string[]]>([
    ['a port serves again', { readings: [SERVED] }, []],
    ['a port is idle', { readings: [{}] }, []],
    ['DNAT serves a port', { readings: [{ ...SERVED, isListening: false }] }, []],
    ['a port has no listener', { readings: [{ isListening: false }] }, ['no-listener']],
    ['a port is blocked', { readings: [MANY_FAIL] }, ['no-reply']],
    ['the router still sends to the old node', { readings: [{}], ping: false }, ['no-attempts']],
  ])('%s', (_, conditions, faults) => {
    const pair = started('', SERVED);
    pair.moveTo('beta');
    pair.run(8, conditions);
    const { lostPorts, servedOn, isVerifying } = pair.known('alpha').facts;
    expect(lostPorts.map(({ fault }) => fault)).toEqual(faults);
    expect([servedOn, isVerifying]).toEqual(faults.length > 0 ? ['alpha', true] : ['beta', false]);
  });
});

test('a standby node shows the counts, and the active node knows which listeners it lacks', () => {
  const pair = started(TCP, SERVED);
  const port = { address: VIP, protocol: 'tcp', port: 80 } as const;
  const reading = {
    ...port,
    attempts: 0,
    replies: 0,
    answered: 0,
    hasProgress: false,
    waitingClients: 0,
    isListening: false,
  };
  pair.deliver('beta', { kind: 'clients-counted', isCounting: true, ports: [reading] });
  pair.run(10, { readings: [{ ...SERVED, attempts: 3 }] });
  pair.run(0.9);
  expect(pair.ports('beta')).toMatchObject([
    { ...port, origin: 'check', state: 'serving', isDecisive: true, attempts: 30, answered: 20 },
  ]);
  expect(pair.known('alpha').facts.missingListeners).toEqual({ beta: [port] });
});

test('at most eight ports are noted, and a retired one is forgotten with its warning', () => {
  const pair = started('', ...Array.from({ length: 20 }, (_, i) => ({ ...SERVED, port: 80 + i })));
  expect(pair.ports('beta')).toHaveLength(8);
  pair.run(10, { readings: [UNBOUND], observer: 'blocked' });
  expect(pair.alarms('beta')).toEqual(['port-unanswered']);
  pair.run(610, { observer: 'blocked' });
  expect([pair.ports('alpha').length, pair.ports('beta').length, pair.alarms('beta')]).toEqual([7, 7, []]);
});

test('idle ports need no judgment and no action, and an observer connects only once', () => {
  const pair = started(TCP, SERVED);
  pair.run(70);
  const { report } = pair.known('alpha').clients;
  pair.run(60);
  expect(pair.known('alpha').clients.report).toBe(report);
  expect(pair.actions.filter(({ kind }) => kind === 'watch-clients' || kind === 'run-check')).toMatchObject([
    { addresses: [VIP], ports: [{ port: 80 }], ignored: ['10.0.0.1', '10.0.0.2', VIP] },
    { addresses: [], ports: [{ port: 80 }] },
    { check: { kind: 'tcp', host: VIP, port: 80 } },
  ]);
});
