import { expect, test } from 'vitest';
import { isOverwritten } from '../../../drivers/linux/hands-port.js';
import type { Action, RunRecord } from '../../../src/action.js';

const WHOLE = { switch: {}, ledger: {} } as RunRecord;
const change = (record?: RunRecord): Action => ({ kind: 'change-host', id: 1, steps: [], ...(record && { record }) });

test.each<[string, Action[], boolean]>([
  ['a change with a record', [{ kind: 'observe', nics: [] }, change(WHOLE)], true],
  ['another record', [{ kind: 'persist', record: WHOLE }], true],
  ['nothing', [], false],
  ['a change without a record, and then one with', [change(), change(WHOLE)], false],
  ['a change with a part of it', [change({ switch: {} })], false],
])('whether a record is left out before %s', (_, later, expected) => {
  const persist = { kind: 'persist', record: WHOLE } as const;
  expect(isOverwritten(persist, [change(WHOLE), persist, ...later])).toBe(expected);
});
