/** Tests which dry runs warn that clients would lose a package. The command line asks about these warnings. */

import { expect, test } from 'vitest';
import type { OperatorAnswer, OperatorRequest } from '../../../src/core/request.js';
import { start, VIP } from '../membership/simulated-cluster.js';

test('a dry run warns only if a served package would stop unasked', async () => {
  const { lab, run, wait } = await start('quorum: none');
  const warningsOf = async (request: OperatorRequest) => {
    let answer: OperatorAnswer | undefined;
    lab.network.daemons.get('alpha')!.ask(request, (it) => (answer = it));
    await wait(0.5);
    expect(answer?.ok).toBe(true);
    const { warnings = [] } = answer!.data as { warnings?: string[] };
    // The web console shows the text.
    for (const warning of warnings) expect(answer!.text).toContain(warning);
    return warnings;
  };
  const haltBeta = { ask: 'node-halt', node: 'beta', dryRun: true } as const;
  expect(await warningsOf(haltBeta)).toEqual([]);
  expect(await warningsOf({ ask: 'package-halt', package: 'web', dryRun: true })).toEqual([]);
  expect(await warningsOf({ ask: 'cluster-halt', dryRun: true })).toEqual([]);
  expect((await run('alpha', 'node halt alpha')).code).toBe(0);
  expect(await warningsOf(haltBeta)).toEqual([expect.stringContaining(`web (${VIP})`)]);
});
