import { expect, test } from 'vitest';
import type { DecisionExplanation } from '../../../src/core/status.js';
import { noColors } from '../../../src/render/text/colors.js';
import { decisionText } from '../../../src/render/text/events-text.js';

function linesOf(
  text: string,
  cause: DecisionExplanation['cause'],
  evidence: DecisionExplanation['evidence'],
  state: Pick<DecisionExplanation, 'to'> = {},
): string[] {
  return decisionText({ at: 0, subject: 'web', text, cause, evidence, ...state }, 2000, noColors, true);
}

test('`baton why` prints a state change of a package as a sentence', () => {
  expect(linesOf('halting → halted', 'done', { leftMs: 948.051 }, { to: 'halted' })).toEqual([
    'web has stopped on this node (2 s ago)',
    '  cause: the operation has finished [done]',
    '  evidence:',
    '    time left: 948.1 ms',
  ]);
});

test('`baton why` names the subject once, and prints the evidence in plain language', () => {
  const evidence = { nodes: { beta: 'lost' }, unheardBy: [], carrierChanges: 3 };
  expect(linesOf('web moves from beta to alpha', 'node-lost', evidence)).toEqual([
    'web moves from beta to alpha (2 s ago)',
    '  cause: the active node went offline [node-lost]',
    '  evidence:',
    '    other nodes: beta offline',
    '    not received by: none',
    '    carrier changes: 3',
  ]);
});
