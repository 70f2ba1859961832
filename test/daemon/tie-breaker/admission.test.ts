/** Tests that hosts without credentials cannot take the tie-breaker's connections or time from the nodes. */

import { expect, it } from 'vitest';
import {
  Admission,
  BUDGET_BYTES,
  CONNECTIONS_MAX,
  SMALL_FRAME_BYTES,
} from '../../../src/daemon/tie-breaker/admission.js';

const NODE = '192.0.2.1';

function withKnownNode(): Admission<string> {
  const admission = new Admission<string>();
  admission.add('established', NODE);
  admission.authenticate('established');
  return admission;
}

it.each<[string, () => Admission<string>, (i: number) => string]>([
  ['many addresses, if the node is known', withKnownNode, (i) => `2001:db8::${i}`],
  ['one address, even right after a restart', () => new Admission(), () => '198.51.100.7'],
])("a node's new connection outlasts a flood from %s", (_, create, addressOf) => {
  const admission = create();
  admission.add('new', NODE);
  const closed = Array.from({ length: 3 * CONNECTIONS_MAX }, (__, i) => admission.add(`unknown ${i}`, addressOf(i)));
  expect(closed.filter((name) => name !== undefined && !name.startsWith('unknown'))).toEqual([]);
  expect(admission.connections).toHaveLength(CONNECTIONS_MAX);
});

it('strangers share one budget for long frames, which affects neither short frames nor known nodes', () => {
  const admission = withKnownNode();
  const allows = (name: string, address: string, bytes: number, now = 0): boolean => {
    admission.add(name, address);
    return admission.allowsFrame(name, bytes, now);
  };
  expect(allows('first', '198.51.100.1', BUDGET_BYTES)).toBe(true);
  expect(admission.allowsFrame('first', BUDGET_BYTES, 0), 'a frame is charged once').toBe(true);
  expect(allows('long', '198.51.100.2', SMALL_FRAME_BYTES + 1)).toBe(false);
  expect(allows('short', '198.51.100.2', SMALL_FRAME_BYTES)).toBe(true);
  expect(allows('later', '198.51.100.2', BUDGET_BYTES / 2, 500)).toBe(true);
  for (const name of ['a', 'b']) {
    expect(allows(name, NODE, BUDGET_BYTES, 500)).toBe(true);
    admission.authenticate(name);
  }
});
