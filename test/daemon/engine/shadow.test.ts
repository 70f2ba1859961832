import { describe, expect, it } from 'vitest';
import type { Action } from '../../../src/core/action.js';
import { suppressActionsInShadowMode, type ReplyToSuppressedAction } from '../../../src/daemon/engine/shadow.js';

const record = { storageId: 'a'.repeat(32), term: 1, votedFor: null, document: null };

describe('shadow mode', () => {
  it.each<[Action, ReplyToSuppressedAction | null]>([
    [{ kind: 'send-frame', nic: 'eth0', bytes: new Uint8Array(60) }, null],
    [{ kind: 'send-datagram', nic: 'eth0', from: '10.7.0.1', to: '10.7.0.2', bytes: new Uint8Array(60) }, null],
    [{ kind: 'persist', record: { switch: null } }, null],
    [
      { kind: 'store', id: 1, record },
      {
        input: { kind: 'persisted', id: 1, failed: { code: 'ECANCELED', text: 'shadow: nothing is stored' } },
        afterMs: 1000,
      },
    ],
    [
      { kind: 'ask-arbiter', id: 2, request: { ask: 'read' }, withinMs: 300 },
      {
        input: { kind: 'arbiter-answered', id: 2, answer: { outcome: 'unknown', text: 'shadow: nobody is asked' } },
        afterMs: 300,
      },
    ],
    [
      { kind: 'write-gate', id: 3, held: ['10.77.0.100'], leaseEnd: 5 },
      {
        input: {
          kind: 'gate-written',
          id: 3,
          outcome: { ok: false, why: 'failed', text: 'shadow: nothing is written' },
          tookMs: 0,
        },
        afterMs: 1000,
      },
    ],
  ])(
    'P1: observe-only (shadow) mode neither performs the action $0.kind nor reports it as successful',
    (action, answer) => {
      const answers: ReplyToSuppressedAction[] = [];
      expect(suppressActionsInShadowMode(7, [action], answers)).toEqual([]);
      expect(answers).toEqual(answer === null ? [] : [answer]);
    },
  );

  it('observe-only (shadow) mode logs a network change instead of applying it, and reports it as failed', () => {
    const answers: ReplyToSuppressedAction[] = [];
    const change: Action = { kind: 'change-host', id: 4, steps: [{ do: 'flush-neighbours', nic: 'eth0' }] };
    expect(suppressActionsInShadowMode(7, [change], answers)).toEqual([
      {
        kind: 'journal',
        entry: { at: 7, event: 'shadow', cause: 'held-back', evidence: { steps: ['flush-neighbours eth0'] } },
      },
    ]);
    expect(answers).toMatchObject([{ input: { kind: 'host-changed', id: 4, failed: { code: 'ECANCELED' } } }]);
  });

  it('observe-only (shadow) mode hides the failures that it causes itself but logs other failures', () => {
    const failed = (text: string): Action => ({
      kind: 'journal',
      entry: { at: 7, event: 'gate', cause: 'failed', evidence: { text } },
    });
    const actions = [failed('ECANCELED shadow: nothing is changed'), failed('no such device')];
    expect(suppressActionsInShadowMode(7, actions, [])).toEqual([actions[1]]);
  });

  it('observe-only (shadow) mode still performs actions that neither change nor send anything', () => {
    const actions: Action[] = [
      { kind: 'observe', nics: ['eth0'] },
      { kind: 'exit', code: 0 },
    ];
    expect(suppressActionsInShadowMode(7, actions, [])).toEqual(actions);
  });
});
