/** Formats an audit as JUnit XML, with one test case for each fault. One more appears if the audit fails for another reason. */

import type { Ms } from '../../base/time.js';
import { noColors } from '../../render/text/colors.js';
import type { JudgedAudit } from '../../simulation/what-if/acceptance/verdict.js';
import { auditText, verdictText } from './audit-text.js';
import { formatJunit, toFailure, type TestCase } from './junit.js';

export function auditToJunit(audit: JudgedAudit, tookMs: Ms): string {
  const { cluster, version, date, fileDigest, verdict } = audit;
  const testCase = (name: string, failures: readonly string[]): TestCase => ({
    '@name': name,
    '@classname': `audit.${cluster}`,
    '@time': '0',
    ...(failures.length > 0 && { failure: toFailure(failures) }),
  });
  const cases = verdict.faults.map(({ fault, failures }) => testCase(fault, failures));
  if (verdict.failures.length > 0) cases.push(testCase('the cluster as a whole', verdict.failures));
  const output = [...auditText(audit, noColors), ...verdictText(verdict, noColors)].join('\n');
  const properties = { version, date, fileDigest };
  return formatJunit('baton audit', [{ name: `audit of ${cluster}`, tookMs, properties, cases, output }]);
}
