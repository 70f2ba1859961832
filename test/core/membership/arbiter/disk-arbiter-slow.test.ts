/**
 * Tests rule A7: when two candidates ask a shared disk for its vote in one term, at most one gets it, regardless of the
 * order of their reads and writes, of crashes, and of how late a write completes. Small scenarios are explored
 * exhaustively, and larger ones randomly.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type {
  ArbiterDiskBlock,
  ArbiterDiskReadResult,
} from '../../../../src/core/membership/arbiter/arbiter-record.js';
import { checkDiskWriteForConflicts } from '../../../../src/core/membership/arbiter/disk-arbiter.js';
import type { ClusterState } from '../../../../src/core/membership/replication/cluster-state.js';
import { makeClusterState, MembershipBench, makeVersion } from '../bench.js';

const RUN = '0123456789abcdef';
const DOCUMENT = { version: { term: 0, revision: 0 } } as ClusterState;

interface Contender {
  name: string;
  /** The index of the candidate's next step. Past the end, it has nothing left to do. */
  step: number;
  /** The block of the write that was sent but has not completed. */
  flying: ArbiterDiskBlock | null;
  written: ArbiterDiskBlock | null;
  seen: ArbiterDiskReadResult['blocks'] | null;
  /** The term of the candidate's latest attempt. */
  term: number;
  writes: number;
  stoodIn: number;
  wonIn: number;
  /** A deliberate bug: after a restart, the candidate still assumes that it lost the term in which it campaigned. */
  remembers: boolean;
}

interface ModelState {
  disk: ArbiterDiskReadResult['blocks'];
  rivals: Contender[];
  /** The winners of each term. */
  won: Record<number, string[]>;
  crashes: number;
}

/** The order of a candidate's steps. `write` and `read` form one request to the disk. `BUGGY_ORDER` reads first. */
type Order = readonly ('write' | 'read' | 'judge')[];
const CORRECT_ORDER: Order = ['write', 'read', 'judge'];
const BUGGY_ORDER: Order = ['read', 'write', 'judge'];

function newContender(name: string): Contender {
  return {
    name,
    step: 0,
    flying: null,
    written: null,
    seen: null,
    term: 1,
    writes: 0,
    stoodIn: -1,
    wonIn: -1,
    remembers: false,
  };
}

/** Copies the model. A shallow copy of the blocks is enough, because they are replaced and never mutated. */
function copy({ disk, rivals, won, crashes }: ModelState): ModelState {
  return { disk: { ...disk }, rivals: rivals.map((it) => ({ ...it })), won: { ...won }, crashes };
}

/** Returns every possible next move, each as a function that applies it to a model. */
function next(model: ModelState, order: Order, tries: number): ((model: ModelState) => void)[] {
  const moves: ((model: ModelState) => void)[] = [];
  for (const [i, { flying, step }] of model.rivals.entries()) {
    const at = (now: ModelState): Contender => now.rivals[i]!;
    // A node has only one I/O at a time. While its write is in flight, the only possible move is for that write to
    // complete.
    if (flying !== null) {
      moves.push((now) => land(now, at(now)));
      continue;
    }
    if (step < order.length) moves.push((now) => advance(now, at(now), order));
    // The candidate abandons its request, or it restarts and forgets everything except its term and its block.
    if (step > 0 && step < order.length) moves.push((now) => giveUp(at(now)));
    if (model.crashes > 0) moves.push((now) => crash(now, at(now)));
    if (step >= order.length && at(model).term < tries) moves.push((now) => campaignAgain(at(now)));
    if (mayWithdraw(model, at(model), order)) moves.push((now) => withdraw(at(now)));
  }
  return moves;
}

function advance({ disk, won }: ModelState, it: Contender, order: Order): void {
  const block: ArbiterDiskBlock = {
    term: it.term,
    role: 'candidate',
    beat: 0,
    run: RUN,
    writes: it.writes + 1,
    version: DOCUMENT.version,
  };
  switch (order[it.step++]!) {
    case 'write':
      it.writes++;
      it.stoodIn = it.term;
      it.flying = it.written = block;
      return;
    case 'read':
      it.seen = { ...disk };
      return;
    case 'judge': {
      const shown = order === BUGGY_ORDER ? { ...it.seen!, [it.name]: it.written } : it.seen!;
      if (checkDiskWriteForConflicts(it.name, { block: it.written!, document: DOCUMENT }, shown).is !== 'won') return;
      it.wonIn = it.term;
      won[it.term] = [...(won[it.term] ?? []), it.name];
    }
  }
}

function land({ disk }: ModelState, it: Contender): void {
  disk[it.name] = it.flying;
  it.flying = null;
}

function giveUp(it: Contender): void {
  it.step = CORRECT_ORDER.length;
}

/**
 * Restarts the candidate. The next run waits for any write that is still in flight, and the term survives on the node's
 * own disk.
 */
function crash(model: ModelState, it: Contender): void {
  model.crashes--;
  Object.assign(it, { step: CORRECT_ORDER.length, seen: null, wonIn: -1, ...(!it.remembers && { stoodIn: -1 }) });
}

function campaignAgain(it: Contender): void {
  it.term++;
  it.step = 0;
}

/** Returns whether the candidate may withdraw, as in `amendment`: this run requested the vote and did not count it. */
function mayWithdraw({ disk }: ModelState, it: Contender, order: Order): boolean {
  const own = disk[it.name];
  const failed = own?.role === 'candidate' && own.term === it.stoodIn && own.term !== it.wonIn;
  return failed && it.step >= order.length;
}

function withdraw(it: Contender): void {
  it.writes++;
  it.flying = { term: it.stoodIn, role: 'none', beat: 0, run: RUN, writes: it.writes, version: DOCUMENT.version };
}

function begin(names: readonly string[], crashes: number): ModelState {
  return { disk: {}, rivals: names.map(newContender), won: {}, crashes };
}

const twoWinners = ({ won }: ModelState): boolean => Object.values(won).some((names) => new Set(names).size > 1);

/**
 * Explores every order of moves. Returns the number of states, and a state in which two candidates win the same term if
 * there is one.
 */
function explore(first: ModelState, order: Order, tries: number): { states: number; bad: ModelState | null } {
  const known = new Set<string>();
  const open = [first];
  for (let model = open.pop(); model !== undefined; model = open.pop()) {
    for (const move of next(model, order, tries)) {
      const after = copy(model);
      move(after);
      if (twoWinners(after)) return { states: known.size, bad: after };
      const key = JSON.stringify(after);
      if (known.has(key)) continue;
      known.add(key);
      open.push(after);
    }
  }
  return { states: known.size, bad: null };
}

describe('A7: a shared disk gives at most one vote per term', () => {
  it('no term has two winners in any interleaving of two candidates over two terms with one crash', () => {
    const { states, bad } = explore(begin(['alpha', 'beta'], 1), CORRECT_ORDER, 2);
    expect(bad).toBeNull();
    expect(states).toBeGreaterThan(1000);
  });

  it('no term has two winners in any interleaving of three candidates in one term', () => {
    expect(explore(begin(['alpha', 'beta', 'gamma'], 0), CORRECT_ORDER, 1).bad).toBeNull();
  });

  it("a candidate without competition wins the disk's vote", () => {
    const model = begin(['alpha'], 0);
    for (let moves = 0; moves < 4; moves++) next(model, CORRECT_ORDER, 1)[0]!(model);
    expect(model.won).toEqual({ 1: ['alpha'] });
  });

  it("a candidate wins the disk's vote after the other candidate lost and withdrew in the same term", () => {
    const model = begin(['alpha', 'beta'], 0);
    const [alpha, beta] = model.rivals as [Contender, Contender];
    const moves: [Contender, () => void][] = [
      ...[alpha, beta].map((it): [Contender, () => void] => [it, () => advance(model, it, CORRECT_ORDER)]),
      ...[alpha, beta].map((it): [Contender, () => void] => [it, () => land(model, it)]),
      ...[alpha, alpha].map((it): [Contender, () => void] => [it, () => advance(model, it, CORRECT_ORDER)]),
      [alpha, () => withdraw(alpha)],
      [alpha, () => land(model, alpha)],
      ...[beta, beta].map((it): [Contender, () => void] => [it, () => advance(model, it, CORRECT_ORDER)]),
    ];
    for (const [, move] of moves) move();
    expect(model.won).toEqual({ 1: ['beta'] });
  });

  it('the model checker finds two winners if a node withdraws a vote from its previous run, which may have elected it', () => {
    const model = begin(['alpha', 'beta'], 1);
    for (const it of model.rivals) it.remembers = true;
    expect(explore(model, CORRECT_ORDER, 1).bad).not.toBeNull();
  });

  it('the model checker finds two winners if candidates read the disk before writing', () => {
    expect(explore(begin(['alpha', 'beta'], 0), BUGGY_ORDER, 1).bad).not.toBeNull();
  });

  it('no term has two winners in random interleavings of three candidates over four terms with crashes', async () => {
    const draw = fc.array(fc.nat({ max: 1000 }), { minLength: 20, maxLength: 120 });
    await fc.assert(
      fc.property(draw, (choices) => {
        const model = begin(['alpha', 'beta', 'gamma'], 3);
        for (const choice of choices) {
          const moves = next(model, CORRECT_ORDER, 4);
          if (moves.length === 0) break;
          moves[choice % moves.length]!(model);
          expect(twoWinners(model)).toBe(false);
        }
      }),
      { numRuns: 1000 },
    );
  });
});

describe('A7: evaluating the blocks read from the disk', () => {
  const block = (part: Partial<ArbiterDiskBlock> = {}): ArbiterDiskBlock => ({
    term: 3,
    role: 'candidate',
    beat: 0,
    run: RUN,
    writes: 7,
    version: { term: 2, revision: 4 },
    ...part,
  });
  const clusterState = { version: { term: 2, revision: 4 } } as ClusterState;
  const judged = (others: ArbiterDiskReadResult['blocks'], own: ArbiterDiskBlock | null = block()): string =>
    checkDiskWriteForConflicts('alpha', { block: block(), document: clusterState }, { alpha: own, ...others }).is;

  it.each([
    ['no other block', {}, 'won'],
    ['a block from an older term', { beta: block({ term: 2, role: 'coordinator' }) }, 'won'],
    ['this term without a role', { beta: block({ role: 'none' }) }, 'won'],
    ['a candidate of this term', { beta: block() }, 'lost'],
    ['a coordinator of this term', { beta: block({ role: 'coordinator' }) }, 'lost'],
    ['a higher term without a role', { beta: block({ term: 4, role: 'none' }) }, 'lost'],
    ['a newer cluster state', { beta: block({ term: 2, role: 'none', version: { term: 2, revision: 5 } }) }, 'lost'],
    ['a damaged block', { beta: null }, 'unclear'],
    ['a competing candidate among three nodes', { beta: block({ term: 1 }), gamma: block() }, 'lost'],
  ] as const)('when the arbiter disk shows %s, the outcome of the vote is `%s`', (_, others, expected) => {
    expect(judged(others)).toBe(expected);
  });

  it("the arbiter disk's vote is undecided if the candidate's own block is not read back as it was written", () => {
    expect(judged({}, block({ writes: 6 }))).toBe('unclear');
    expect(judged({}, null)).toBe('unclear');
  });
});

describe('damaged blocks on the arbiter disk', () => {
  const STORAGE = 'f'.repeat(32);
  const clusterState = makeClusterState(makeVersion(0, 0), {}, ['alpha', 'beta', '@arbiter']);
  const block: ArbiterDiskBlock = {
    term: 0,
    role: 'none',
    beat: 0,
    run: RUN,
    writes: 1,
    version: clusterState.version,
  };

  /** Returns the requests that alpha sends to the disk after it has read these blocks. */
  function asksAfter(blocks: ArbiterDiskReadResult['blocks'], voters = ['alpha', 'beta', '@arbiter']): string[] {
    const bench = new MembershipBench({
      mode: 'd2',
      record: { document: makeClusterState(makeVersion(0, 0), {}, voters) },
    });
    bench.wakeUntil(bench.now + 5);
    while (bench.asked.at(-1)?.request.ask !== 'look') bench.wakeUntil(bench.now + 100);
    const isBlank = Object.values(blocks).every((one) => one === null);
    bench.answerArbiter({ outcome: 'blocks', storageId: STORAGE, blocks, document: isBlank ? null : clusterState });
    const before = bench.asked.length;
    bench.wakeUntil(bench.now + 100);
    return bench.asked.slice(before - 1).map(({ request }) => request.ask);
  }

  it.each<[string, ArbiterDiskReadResult['blocks'], boolean]>([
    ['its own', { alpha: null, beta: block }, true],
    ['both', { alpha: null, beta: null }, true],
    ["the other node's", { alpha: block, beta: null }, false],
  ])(
    'A7, L5: a node that has lost no state rewrites its disk block only if its own is damaged (damaged block: %s)',
    (_, blocks, isWritten) => {
      expect(asksAfter(blocks).includes('put')).toBe(isWritten);
    },
  );

  it('A7: a node that is not a voter, and so may have lost its state, does not rewrite its damaged block', () => {
    expect(asksAfter({ alpha: null, beta: null }, ['beta', '@arbiter'])).not.toContain('put');
  });
});
