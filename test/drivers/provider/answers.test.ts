/** Tests that the masking of secrets leaves a provider's answer intact. */

import { expect, test } from 'vitest';
import { runConfiguredCommand } from '../../../drivers/agent/run-once.js';
import type { ProviderAddress } from '../../../src/base/model/provider-address.js';
import { parseProviderAnswer, providerCommandOptions } from '../../../src/core/io/provider-command.js';
import { ENGLISH } from '../../../src/render/wording/english.js';

test.skipIf(process.getuid?.() !== 0).each([
  ['echo holder=lb1-ams3', 'ams3-prod', { is: 'holder', id: 'lb1-ams3' }],
  ['echo "holder= lb2.ams3 "; echo using $2', 'ams3', { is: 'holder', id: 'lb2.ams3' }],
  ['echo retry-after=120; exit 75', '120abc', { is: 'rate-limited', retryAfterMs: 120_000 }],
  ['echo holder=$2', 'hunter22', { is: 'holder', id: '***' }],
])('the output of "%s" is understood, and hides the token %s (needs root)', async (script, token, expected) => {
  const holder = ['/bin/sh', '-c', script, 'sh', '--token', token];
  const ids = { alpha: 'lb1-ams3', beta: 'lb2.ams3' };
  const common = { address: '203.0.113.10', label: '203.0.113.10', verifyEveryMs: 60_000, timeoutMs: 30_000 };
  const entry: ProviderAddress = { ...common, commands: { claim: holder, holder }, ids };
  const options = providerCommandOptions(entry, 'holder', { cluster: 'shop', package: 'web', node: 'alpha' });
  const { outcome, output } = await runConfiguredCommand(holder, options);
  expect(parseProviderAnswer(ENGLISH, 'holder', outcome, output)).toMatchObject(expected);
  expect(output.replace(ids.beta, '')).not.toContain(token);
});
