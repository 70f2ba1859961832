/**
 * Checks what the compiler must reject. The type checker fails on an `@ts-expect-error` whose line compiles, and the
 * function with those lines is never called.
 */

import { expectTypeOf, test } from 'vitest';
import type { CoordinatorState, MembershipContext } from '../../src/core/membership/state.js';
import { clearAlarm, raiseAlarm } from '../../src/core/reporting/journal.js';

test('no stage can write the values that prevent split brain', () => {
  expectTypeOf(({ state }: MembershipContext, coordinator: CoordinatorState) => {
    // @ts-expect-error Only `durable.ts` changes the term.
    state.record.term = 0;
    // @ts-expect-error Only `durable.ts` replaces the record.
    state.record = { ...state.record };
    // @ts-expect-error A placement changes only with a new cluster state.
    state.record.document!.placements['web']!.node = null;
    // @ts-expect-error Only `coordinator-progress.ts` changes a lease bound.
    coordinator.leaseBounds['beta'] = 0;
    // @ts-expect-error Only `coordinator-progress.ts` commits.
    coordinator.committed = { term: 1, revision: 1 };
    // @ts-expect-error Only `coordinator-progress.ts` counts an acknowledgment.
    coordinator.acked['beta']!.sentAt = 0;
  }).toBeFunction();
});

test('the key of an alarm must fit its code', () => {
  expectTypeOf((context: MembershipContext, node: string) => {
    clearAlarm(context, `node-lost ${node}`);
    // @ts-expect-error The key is misspelled.
    clearAlarm(context, 'no-qourum');
    // @ts-expect-error The key lacks its node.
    clearAlarm(context, 'node-lost');
    // @ts-expect-error The key belongs to another alarm.
    raiseAlarm(context, `rerouted ${node}`, 'node-lost', { node });
  }).toBeFunction();
});
