import { expect, test } from 'vitest';
import { isFileWriteSupersededByNext } from '../../../../drivers/linux/host-network/netlink-worker-port.js';
import type { Action, RunDirectoryRecord } from '../../../../src/core/action.js';

const WHOLE = { switch: {}, ledger: {} } as RunDirectoryRecord;
const change = (record?: RunDirectoryRecord): Action => ({
  kind: 'change-host',
  id: 1,
  steps: [],
  ...(record && { record }),
});

test.each<[string, Action[], boolean]>([
  ['a change with a record', [{ kind: 'observe', nics: [] }, change(WHOLE)], true],
  ['another record', [{ kind: 'persist', record: WHOLE }], true],
  ['nothing', [], false],
  ['a change without a record and then a change with one', [change(), change(WHOLE)], false],
  ['a change with a partial record', [change({ switch: {} })], false],
])(
  'a queued write of a crash-recovery record is skipped only if the whole record is overwritten before the next network change (followed by %s)',
  (_, later, expected) => {
    const persist = { kind: 'persist', record: WHOLE } as const;
    expect(isFileWriteSupersededByNext(persist, [change(WHOLE), persist, ...later])).toBe(expected);
  },
);
