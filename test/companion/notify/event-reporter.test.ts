import { describe, expect, test } from 'vitest';
import type { JournalLine } from '../../src/client/document.js';
import type { Message } from '../../src/notify/message.js';
import { isWanted } from '../../src/notify/outbox.js';
import { emptyBook, Teller, type Book } from '../../src/notify/teller.js';
import type { NodeStatus } from '../../src/status.js';

interface Sight {
  /** Undefined: the cluster has no packages. */
  coordinator?: string | null;
  lost?: string[];
  unheard?: string[];
  alarms?: [what: string, text: string][];
}

function statusOf(node: string, now: number, since: number, sight: Sight): NodeStatus {
  const { coordinator, lost = [], unheard = [], alarms = [] } = sight;
  const healthOf = (peer: string) => (lost.includes(peer) ? 'lost' : unheard.includes(peer) ? 'unheard' : 'alive');
  const others = ['alpha', 'beta', 'gamma'].filter((it) => it !== node);
  return {
    ...{ node, now, nics: [], nets: [], halted: [], packages: [{ name: 'web' }, { name: 'db' }] },
    peers: others.map((peer) => ({ node: peer, health: healthOf(peer), since })),
    alarms: alarms.map(([what, text]) => ({ what, text, since })),
    membership: coordinator === undefined ? null : { coordinator, quorum: coordinator !== null },
  } as unknown as NodeStatus;
}

/** A node that has seen nothing wrong for its first second, unless its book says otherwise. */
function nodeCalled(node: string, book: Book = emptyBook()) {
  const teller = new Teller(book, { cluster: 'shop', sender: node }, 1000);
  let now = 0;
  const sees = (sight: Sight, forMs: number): Message[] => {
    const [since, told] = [now, [] as Message[]];
    for (; now < since + forMs; now += 250) told.push(...teller.look(statusOf(node, now, since, sight), now));
    return told;
  };
  const reads = (
    event: JournalLine['event'],
    cause: string,
    text: string,
    more: Partial<JournalLine> = {},
  ): Message[] => {
    const line = { at: now, time: new Date(now).toISOString(), node, event, cause, evidence: { text }, ...more };
    return teller.read(line, statusOf(node, now, 0, {}));
  };
  sees({ coordinator: 'alpha' }, Object.keys(book.troubles).length > 0 ? 0 : 1000);
  return { sees, reads, stored: () => JSON.parse(JSON.stringify(book)) as Book };
}

const words = (told: Message[]): string[] => told.map(({ event, node, state }) => `${event} ${node ?? '-'} ${state}`);

describe('what several nodes see', () => {
  const gammaLost = { coordinator: 'alpha', lost: ['gamma'] };
  const bothLost = { coordinator: 'beta', lost: ['gamma', 'alpha'] };

  test('is told again, under the same id, if the coordinator dies as it is due', () => {
    const [first] = nodeCalled('alpha').sees(gammaLost, 2500);
    const beta = nodeCalled('beta');
    expect(beta.sees(gammaLost, 3000)).toEqual([]);
    const told = beta.sees(bothLost, 5000);
    expect(words(told)).toEqual(['node-lost gamma raised', 'node-lost alpha raised']);
    expect(told[0]!.id).toBe(first!.id);
  });

  test('is not told again if the coordinator dies later, but its end is', () => {
    const [first] = nodeCalled('alpha').sees(gammaLost, 2500);
    const beta = nodeCalled('beta');
    beta.sees(gammaLost, 10_000);
    expect(words(beta.sees(bothLost, 5000))).toEqual(['node-lost alpha raised']);
    expect(beta.sees({ coordinator: 'beta', lost: ['alpha'] }, 5000)).toMatchObject([
      { ends: first!.id, text: 'gamma is heard again, after 15 s', severity: 'critical' },
    ]);
  });

  test('is told by the first node that is left where there are no packages', () => {
    expect(words(nodeCalled('beta').sees({ lost: ['alpha'] }, 5000))).toEqual(['node-lost alpha raised']);
    expect(nodeCalled('gamma').sees({ lost: ['alpha'] }, 5000)).toEqual([]);
  });

  test('has another id each time', () => {
    const alpha = nodeCalled('alpha');
    const told = [gammaLost, { coordinator: 'alpha' }, gammaLost].flatMap((sight) => alpha.sees(sight, 2500));
    expect(new Set(told.map(({ id }) => id)).size).toBe(3);
  });

  test('is not repeated, nor called over, by a restart', () => {
    const alpha = nodeCalled('alpha');
    const down: Sight = { ...gammaLost, alarms: [['package-down', 'web is down: it did not start']] };
    expect(alpha.sees(down, 5000)).toHaveLength(2);
    const again = nodeCalled('alpha', alpha.stored());
    expect(again.sees({ coordinator: 'alpha', unheard: ['gamma'] }, 4000)).toEqual([]);
    expect(again.sees({ ...down, alarms: [['package-down', 'web is down: for another reason']] }, 20_000)).toEqual([]);
    expect(words(nodeCalled('alpha', again.stored()).sees(gammaLost, 20_000))).toEqual(['package-down - over']);
  });

  test('a node that never came is told of after a minute', () => {
    const sight = { coordinator: 'alpha', unheard: ['gamma'] };
    expect(nodeCalled('alpha').sees(sight, 61_000)).toEqual([]);
    expect(words(nodeCalled('alpha').sees(sight, 70_000))).toEqual(['node-lost gamma raised']);
  });

  test('a follower that misses the arbiter says so after ten minutes, once', () => {
    const beta = nodeCalled('beta');
    const sight: Sight = { coordinator: 'alpha', alarms: [['arbiter-unreachable', 'no word of the arbiter']] };
    expect(beta.sees(sight, 590_000)).toEqual([]);
    expect(beta.sees(sight, 60_000)).toMatchObject([{ text: 'beta reports: no word of the arbiter' }]);
  });
});

test('one alarm of two packages is two messages, and one that passes at once is none', () => {
  const alpha = nodeCalled('alpha');
  const alarms: Sight['alarms'] = ['web', 'db'].map((name) => ['package-down', `${name} is down`]);
  expect(alpha.sees({ coordinator: 'alpha', alarms }, 1000)).toEqual([]);
  expect(alpha.sees({ coordinator: 'alpha' }, 5000)).toEqual([]);
  expect(alpha.sees({ coordinator: 'alpha', alarms }, 5000).map((it) => it.package)).toEqual(['web', 'db']);
});

test.each([
  ['drill', 'announced', ['drill-announced info']],
  ['drill', 'failed', ['drill-failed warning']],
  ['copy', 'drift', ['copy-drift warning']],
  ['console', 'package-move', ['console-action info']],
  ['copy', 'done', []],
  ['copy', 'unknown', []],
  ['notify', 'sent', []],
] as const)('a line of the duty %s with the cause %s', (event, cause, expected) => {
  const told = nodeCalled('beta').reads(event, cause, 'one\r\nBcc: two\u001b[2J');
  expect(told.map((it) => `${it.event} ${it.severity}`)).toEqual(expected);
  for (const { text } of told) expect(text).toBe('one\\r\\nBcc: two\\x1b[2J');
});

test('a copy that both notes its failure and raises its alarm is told once, and then its end', () => {
  const beta = nodeCalled('beta');
  const [failed] = beta.reads('copy', 'failed', 'web is not copied');
  expect(beta.sees({ alarms: [['copy', 'web is not copied']] }, 5000)).toEqual([]);
  const ended = beta.sees({}, 5000);
  expect(ended).toMatchObject([{ state: 'over', ends: failed!.id }]);
  for (const event of ['copy', 'copy-failed'] as const)
    expect([failed!, ...ended].map((it) => isWanted({ events: [event] }, it))).toEqual([true, true]);
  expect(beta.reads('copy', 'done', '', { evidence: { ends: 'failed' } })).toMatchObject([{ event: 'copy-done' }]);
});

test('an action on the page is told once, with who did it', () => {
  const beta = nodeCalled('beta');
  expect(beta.reads('console', 'package-move', '', { to: 'asked', evidence: { by: 'ann' } })).toEqual([]);
  const told = beta.reads('console', 'package-move', '', { to: 'done', evidence: { by: 'ann', text: 'it goes' } });
  expect(told).toMatchObject([{ text: 'by ann on the page of beta: it goes' }]);
});
