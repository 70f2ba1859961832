/** Tests the verdict that the reachability stage draws from the clients of each port and from the probes. */

import { describe, expect, test } from 'vitest';
import { StagePair, VIP, type Conditions } from './stage-pair.js';

const TCP = 'checks: [{ tcp: 80 }]';
const HTTP = "checks: [{ http: 'http://127.0.0.1/health' }]";
const DNS = 'checks: [{ dns: example.lan }]';
const CONFIGURED = `reachability: { checks: [{ http: 'http://${VIP}/' }] }`;

const SERVED = { attempts: 2, replies: 2, answered: 2, hasProgress: true };
const PROGRESS = { hasProgress: true };
const ONE_FAILS = { attempts: 2 };
const MANY_FAIL = { attempts: 9 };
const UNBOUND = { ...ONE_FAILS, isListening: false };
const HALF_OPEN = { attempts: 5000, replies: 5000 };
const UDP = { protocol: 'udp', port: 53 } as const;
const UDP_SERVED = { ...SERVED, ...UDP, hasProgress: false };
const SSH = { port: 22 };
const BLOCKED: Conditions = { readings: [MANY_FAIL], observer: 'blocked' };
const PORT_80_CLOSED: Conditions = { readings: [MANY_FAIL, { ...SERVED, port: 443 }], observer: 'blocked' };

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
      { readings: [SERVED, { ...MANY_FAIL, port: 443 }], observer: 'blocked' },
      'partial clients no-reply',
    ],
    [
      'only SSH and monitoring still serve',
      TCP,
      [SERVED],
      {
        readings: [MANY_FAIL, { ...SERVED, ...SSH }, { ...SERVED, port: 9100 }, { ...SERVED, port: 10_050 }],
        observer: 'blocked',
      },
      'unreachable clients no-reply',
    ],
    ['only an undeclared port still serves', 'ports: [80]', [SERVED], PORT_80_CLOSED, 'unreachable clients no-reply'],
    [
      'another port serves, but the file asks for a failover',
      `${TCP}, reachability: { failover: true }`,
      [SERVED],
      PORT_80_CLOSED,
      'partial clients no-reply',
    ],
    [
      'the route is lost, and only SSH still serves',
      TCP,
      [SERVED],
      { readings: [{ ...SERVED, ...SSH }], ping: false, observer: 'blocked' },
      'unreachable probed',
    ],
    ['nothing answers on an idle address', TCP, [], { ping: false, observer: 'blocked' }, 'unreachable probed'],
    ['the ping fails, and no port is known', '', [], { ping: false }, 'unreachable probed'],
    ['a configured check fails on an idle service', CONFIGURED, [], { observer: 'refused' }, 'unreachable probed'],
  ])('%s', (_, keys, before, conditions, expected) => {
    const pair = started(keys, ...before);
    expect(pair.known('beta').finding.state).toBe('reachable');
    pair.run(15, conditions);
    for (const node of ['alpha', 'beta'] as const) {
      expect([verdictOn(pair, node), pair.known(node).facts.failingOn]).toEqual([expected, 'alpha']);
    }
  });
});

test('a lost route is proven although the service has long been idle', () => {
  const pair = started(TCP, SERVED);
  pair.run(120);
  pair.run(15, { ping: false, observer: 'blocked' });
  expect(pair.known('beta').facts.failingOn).toBe('alpha');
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
    [
      'strangers are refused, and the observer is not',
      HTTP,
      [SERVED],
      { readings: [MANY_FAIL] },
      'reachable probed',
      [],
    ],
    [
      'a resolver has lost its upstream server',
      DNS,
      [UDP_SERVED],
      { readings: [{ ...MANY_FAIL, ...UDP }] },
      'reachable probed',
      [],
    ],
    [
      'a VPN ignores old sessions',
      'ports: [53/udp]',
      [UDP_SERVED],
      { readings: [{ ...MANY_FAIL, ...UDP }] },
      'doubtful clients no-reply',
      ['unreachable'],
    ],
    [
      "the check's port is closed, and another serves",
      TCP,
      [SERVED],
      PORT_80_CLOSED,
      'reachable clients',
      ['port-unanswered'],
    ],
    [
      'the only service is SSH',
      '',
      [],
      { readings: [{ ...SERVED, ...SSH }], ping: false, observer: 'blocked' },
      'reachable clients',
      ['probe-overruled'],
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
      BLOCKED,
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
    for (const node of conditions.observer === 'offline' ? (['alpha'] as const) : (['alpha', 'beta'] as const)) {
      expect([verdictOn(pair, node), pair.alarms(node)]).toEqual([expected, alarms]);
    }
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

describe('an address that answers on another port', () => {
  test.each([
    ['ports: [80, 443]', 'partial', true],
    [`ports: [80, 443], ${HTTP}`, 'partial', true],
    [`ports: [80, 443], ${CONFIGURED}`, 'unreachable', false],
    [CONFIGURED, 'unreachable', false],
  ])('with %s is %s, and its clients prevent a move: %s', (keys, state, isAnswering) => {
    const pair = started(keys, SERVED);
    pair.run(30, PORT_80_CLOSED);
    expect(pair.known('beta')).toMatchObject({ finding: { state }, facts: { failingOn: 'alpha', isAnswering } });
  });

  test('does without the closed port through a quiet night, a restart and a move, until that port answers again', () => {
    const pair = started(HTTP, SERVED);
    pair.run(20, PORT_80_CLOSED);
    pair.run(30, BLOCKED);
    pair.restart('beta');
    pair.run(5, BLOCKED);
    pair.moveTo('beta');
    pair.run(30, BLOCKED);
    expect(pair.known('beta').facts).toMatchObject({ failedOn: [], servedOn: 'beta' });
    pair.run(15, { readings: [SERVED] });
    pair.run(15, BLOCKED);
    expect(pair.known('beta').facts.failingOn).toBe('beta');
  });
});

describe('an observer that is shut out', () => {
  /** Refuses the observer and some strangers for a while, and returns the node on which the package then fails. */
  function refuse(pair: StagePair, port: Reading = {}): string | null {
    pair.run(15, { readings: [{ ...MANY_FAIL, ...port }], observer: 'blocked' });
    return pair.known('beta').facts.failingOn;
  }

  test.each<[string, Reading]>([
    [TCP, {}],
    [HTTP, {}],
    [DNS, { ...UDP, hasProgress: false }],
  ])('with %s is no witness until it connects again', (keys, port) => {
    const pair = started(keys, { ...SERVED, ...port });
    expect(refuse(pair, port)).toBe('alpha');
    pair.run(1, { readings: [{ ...SERVED, ...port }], observer: 'blocked' });
    expect([refuse(pair, port), refuse(pair, port)]).toEqual([null, null]);
    pair.run(15);
    expect(refuse(pair, port)).toBe('alpha');
  });

  function shutOut(): StagePair {
    const pair = started(HTTP, SERVED);
    pair.run(90);
    pair.run(15, { observer: 'blocked' });
    pair.run(1, { readings: [SERVED], observer: 'blocked' });
    pair.run(3, { observer: 'blocked' });
    return pair;
  }

  test.each<[string, (pair: StagePair) => void]>([
    ['the first strangers', () => undefined],
    ['a restart of the active node', (pair) => pair.restart('alpha')],
    ['a restart of the observer', (pair) => pair.restart('beta')],
    ['a move', (pair) => pair.moveTo('beta')],
  ])('is known by its repeated check, and confirms nothing after %s', (_, change) => {
    const pair = shutOut();
    change(pair);
    expect([refuse(pair), verdictOn(pair, 'beta')]).toEqual([null, 'doubtful clients no-reply']);
  });

  test('is known by the first client after the move that it has caused', () => {
    const pair = started(TCP, SERVED);
    expect(refuse(pair)).toBe('alpha');
    pair.moveTo('beta');
    pair.run(1, { readings: [SERVED], observer: 'blocked' });
    expect(refuse(pair)).toBeNull();
  });

  test('does not hide a lost route', () => {
    const pair = shutOut();
    pair.run(15, { ping: false, observer: 'blocked' });
    expect(pair.known('beta').facts.failingOn).toBe('alpha');
  });

  test('does not hide that a move has lost a busy port', () => {
    const pair = shutOut();
    pair.run(10, { readings: [SERVED], observer: 'blocked' });
    pair.moveTo('beta');
    expect(refuse(pair)).toBe('beta');
  });

  test.each<[string, Conditions]>([
    ['only the health URL is refused', { readings: [SERVED], observer: 'refused' }],
    ['only established connections work', { readings: [PROGRESS], observer: 'blocked' }],
  ])('is not assumed if %s', (_, conditions) => {
    const pair = started(HTTP, SERVED);
    pair.run(30, conditions);
    expect(refuse(pair)).toBe('alpha');
  });
});

test.each<[string, number, number, Conditions, boolean]>([
  ['one answered client', 1, 15, BLOCKED, true],
  ['steady service', 8, 15, BLOCKED, false],
  ['a whole movesWindow', 1, 60, BLOCKED, false],
  ['a lost route', 1, 15, { ping: false, observer: 'blocked' }, false],
])('whether a move that did not help prevents the next after %s', (_, served, idle, conditions, isRecurring) => {
  const pair = started(`${TCP}, movesWindow: 1m`, SERVED);
  pair.run(10, BLOCKED);
  pair.moveTo('beta');
  pair.run(15, BLOCKED);
  pair.run(served, { readings: [SERVED] });
  pair.run(idle);
  pair.run(15, conditions);
  expect(pair.known('beta').facts).toMatchObject({ failingOn: 'beta', failedOn: ['beta'], isRecurring });
});

describe('after a move', () => {
  test.each<[string, Conditions, string[]]>([
    ['a port serves again', { readings: [SERVED] }, []],
    ['a port is idle', { readings: [{}] }, []],
    ['DNAT serves a port', { readings: [{ ...SERVED, isListening: false }] }, []],
    ['a port has no listener', { readings: [{ isListening: false }] }, ['no-listener']],
    ['a port is blocked', BLOCKED, ['no-reply']],
    ['a port refuses only strangers', { readings: [MANY_FAIL] }, []],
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

test.each([
  ['reachability: false', true],
  [`reachability: false, ${TCP}`, true],
  ['reachability: { ping: false }', false],
  [TCP, false],
])('with %s, the counting rules are to be removed: %s', (keys, isOff) => {
  const watches = started(keys).actions.filter((action) => action.kind === 'watch-clients');
  expect(watches).not.toEqual([]);
  for (const watch of watches) expect(watch.isOff ?? false).toBe(isOff);
});

test('idle ports need no judgment and no action, and an observer connects only once', () => {
  const pair = started(TCP, SERVED);
  pair.run(70);
  const { report } = pair.known('alpha').clients;
  pair.run(60);
  expect(pair.known('alpha').clients.report).toBe(report);
  expect(pair.actions.filter(({ kind }) => kind === 'watch-clients' || kind === 'run-check')).toMatchObject([
    { addresses: [VIP], ports: [{ port: 80 }], ignored: ['10.0.0.1', '10.0.0.2', VIP] },
    { addresses: [], ports: [{ port: 80 }], ignored: ['10.0.0.1', '10.0.0.2', VIP] },
    { check: { kind: 'tcp', host: VIP, port: 80 } },
  ]);
});
