import { describe, expect, test } from 'vitest';
import type { Action } from '../../../src/core/action.js';
import type { NodeEnvironment } from '../../../src/core/environment.js';
import {
  clearAlarm,
  raiseAlarm,
  recordDecision,
  clearAlarmsForRemovedSubjects,
} from '../../../src/core/reporting/journal.js';
import type { Alarm, DecisionExplanation } from '../../../src/core/status.js';
import { ENGLISH } from '../../../src/render/wording/english.js';

class Stage {
  env = { wording: { alarm: (what: string) => ({ text: `text of ${what}` }) } } as unknown as NodeEnvironment;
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
    raiseAlarm(stage, 'node-lost beta', 'node-lost', { node: 'beta' });
    const entry = { at: 1000, event: 'alarm-raised', peer: 'beta', cause: 'node-lost' };
    expect(stage.journal()).toEqual([{ ...entry, evidence: { text: 'text of node-lost' } }]);
    stage.now = 1500;
    raiseAlarm(stage, 'node-lost beta', 'node-lost', { node: 'beta' });
    expect(stage.journal()).toEqual([]);
    clearAlarm(stage, 'node-lost beta');
    const evidence = { text: 'text of node-lost', forMs: 500 };
    expect(stage.journal()).toEqual([{ ...entry, at: 1500, event: 'alarm-cleared', evidence }]);
    expect(stage.state.alarms).toEqual({});
    clearAlarm(stage, 'node-lost beta');
    expect(stage.journal()).toEqual([]);
  });

  test('raising an active alarm again updates its code and text but keeps its start time', () => {
    const stage = new Stage();
    raiseAlarm(stage, 'refused public', 'locked', { net: 'public', from: 'eth0', why: ['eth1 is locked'] });
    stage.now = 1500;
    raiseAlarm(stage, 'refused public', 'standby-unfit', { net: 'public', from: 'eth0', why: ['eth1 is down'] });
    expect(stage.state.alarms).toEqual({
      'refused public': {
        raisedAs: { text: 'text of locked' },
        since: 1000,
        what: 'standby-unfit',
        text: 'text of standby-unfit',
        about: { net: 'public' },
        details: { from: 'eth0', why: ['eth1 is down'] },
      },
    });
  });

  test("an alarm event includes the caller's evidence as well as the alarm text", () => {
    const stage = new Stage();
    raiseAlarm(
      stage,
      'late public',
      'switch-failed',
      { kind: 'late', net: 'public', to: 'eth1', forMs: 5000 },
      { about: 'late public' },
    );
    clearAlarm(stage, 'late public', { about: 'late public' });
    const evidence = { about: 'late public', text: 'text of switch-failed' };
    expect(stage.journal()).toMatchObject([{ evidence }, { evidence: { ...evidence, forMs: 0 } }]);
  });

  test('an alarm has its subject, its details and its advice apart, and its event names the subject', () => {
    const stage = new Stage();
    stage.env = { ...stage.env, wording: ENGLISH };
    raiseAlarm(stage, 'ran-twice db', 'ran-twice', { package: 'db', nodes: ['alpha', 'beta'] });
    const { about, details, text, statement, command } = stage.state.alarms['ran-twice db']!;
    expect([about, details]).toEqual([{ package: 'db' }, { nodes: ['alpha', 'beta'] }]);
    expect(command).toBe('baton package reset-failed db');
    expect(text).toBe(`${statement}. Check its data, and then run: ${command}`);
    expect(stage.out).toMatchObject([{ entry: { event: 'alarm-raised', cause: 'ran-twice', package: 'db' } }]);
  });

  test('a removed name clears the alarms about it, and none whose key merely contains it', () => {
    const stage = new Stage();
    raiseAlarm(stage, 'gate refused', 'gate-refused', { error: 'EPERM' });
    raiseAlarm(stage, 'node-lost gate', 'node-lost', { node: 'gate' });
    clearAlarmsForRemovedSubjects(stage, new Set(['gate']));
    expect(Object.keys(stage.state.alarms)).toEqual(['gate refused']);
    expect(stage.out.at(-1)).toMatchObject({ entry: { event: 'alarm-cleared', cause: 'node-lost', peer: 'gate' } });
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
