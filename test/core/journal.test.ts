import { describe, expect, test } from 'vitest';
import type { Action } from '../../src/core/action.js';
import { clearAlarm, raiseAlarm, recordDecision } from '../../src/core/journal.js';
import type { Alarm, DecisionExplanation } from '../../src/core/status.js';

class Stage {
  state = { alarms: {} as Record<string, Alarm>, decisions: [] as DecisionExplanation[] };
  now = 1000;
  out: Action[] = [];

  journal(): unknown[] {
    return this.out.splice(0).map((action) => action.kind === 'journal' && action.entry);
  }
}

describe('an alarm', () => {
  test('an alarm is logged once when it is raised and once when it is cleared', () => {
    const stage = new Stage();
    raiseAlarm(stage, 'lost beta', 'node-lost', 'beta is silent', { peer: 'beta' });
    const entry = { at: 1000, event: 'alarm-raised', peer: 'beta', cause: 'node-lost' };
    expect(stage.journal()).toEqual([{ ...entry, evidence: { text: 'beta is silent' } }]);
    stage.now = 1500;
    raiseAlarm(stage, 'lost beta', 'node-lost', 'beta is silent', { peer: 'beta' });
    expect(stage.journal()).toEqual([]);
    clearAlarm(stage, 'lost beta', { peer: 'beta' });
    const evidence = { text: 'beta is silent', forMs: 500 };
    expect(stage.journal()).toEqual([{ ...entry, at: 1500, event: 'alarm-cleared', evidence }]);
    expect(stage.state.alarms).toEqual({});
    clearAlarm(stage, 'lost beta', { peer: 'beta' });
    expect(stage.journal()).toEqual([]);
  });

  test('raising an active alarm again updates its code and text but keeps its start time', () => {
    const stage = new Stage();
    raiseAlarm(stage, 'refused public', 'locked', 'eth1 is locked');
    stage.now = 1500;
    raiseAlarm(stage, 'refused public', 'standby-unfit', 'eth1 is down');
    expect(stage.state.alarms).toEqual({
      'refused public': { since: 1000, what: 'standby-unfit', text: 'eth1 is down' },
    });
  });

  test("an alarm event includes the caller's evidence as well as the alarm text", () => {
    const stage = new Stage();
    raiseAlarm(stage, 'late public', 'switch-failed', 'no answer', { evidence: { about: 'late public' } });
    clearAlarm(stage, 'late public', { evidence: { about: 'late public' } });
    const evidence = { about: 'late public', text: 'no answer' };
    expect(stage.journal()).toMatchObject([{ evidence }, { evidence: { ...evidence, forMs: 0 } }]);
  });
});

test('the decision history keeps only the last 100 decisions', () => {
  const stage = new Stage();
  for (let i = 0; i < 103; i++) recordDecision(stage, 'public', `decision ${i}`, 'test', {});
  expect(stage.state.decisions).toHaveLength(100);
  expect(stage.state.decisions[0]).toEqual({
    at: 1000,
    subject: 'public',
    text: 'decision 3',
    cause: 'test',
    evidence: {},
  });
});
