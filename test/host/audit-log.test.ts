import { expect, test } from 'vitest';
import { excludesRenewals } from '../../src/host/audit-log.js';

test.each([
  ['-a always,exclude -F msgtype=NETFILTER_CFG', true],
  ['-a never,exclude -F exe=NODE -F msgtype=NETFILTER_CFG', true],
  ['-a always,exclude -F msgtype=NETFILTER_CFG -F exe=/bin/sh', false],
  ['-a always,exclude -F msgtype=NETFILTER_CFG -F exe=/removed/node', false],
  ['-a always,exclude -F msgtype=CWD', false],
  ['No rules', false],
])('"%s" excludes the renewals: %s', (rule, expected) => {
  expect(excludesRenewals(rule.replace('NODE', process.execPath))).toBe(expected);
});
