/** Evaluates the JSON report of a vitest run. */

import { readFileSync } from 'node:fs';
import type { JsonTestResults } from 'vitest/node';
import { RELEASE_TAG } from '../suites.js';
import { ALLOWED_SKIPS } from './exceptions.js';

export interface TestResults {
  passed: number;
  /** The title and the error of each failed test. A skip that is not allowed is a failure. */
  failures: string[];
  /** The title and the reason of each allowed skip. */
  skips: string[];
  files: { path: string; seconds: number }[];
}

/** Keeps both ends of a long error, because an event log in it ends with the events that explain the failure. */
const abridged = (text: string): string =>
  text.length <= 4000 ? text : `${text.slice(0, 1000)}\n...\n${text.slice(-3000)}`;

/** Which tests a run should have executed, by whether they have the release tag. */
export type Selection = 'all' | 'tagged' | 'untagged';

function isSelected(tags: readonly string[], selection: Selection): boolean {
  return selection === 'all' || selection === (tags.includes(RELEASE_TAG) ? 'tagged' : 'untagged');
}

export function readTestResults(reportPath: string, selection: Selection): TestResults {
  const results: TestResults = { passed: 0, failures: [], skips: [], files: [] };
  const report = JSON.parse(readFileSync(reportPath, 'utf8')) as JsonTestResults;
  for (const file of report.testResults) {
    const path = file.name.slice(file.name.lastIndexOf('/test/') + 1);
    results.files.push({ path, seconds: (file.endTime - file.startTime) / 1000 });
    if (file.status === 'failed' && file.assertionResults.every(({ status }) => status !== 'failed')) {
      results.failures.push(`${path}\n${file.message || 'A setup or teardown hook failed.'}`);
      continue;
    }
    for (const { fullName, status, failureMessages, tags } of file.assertionResults) {
      const title = `${path}: ${fullName}`;
      const allowed = ALLOWED_SKIPS.find(({ matches }) => matches.test(title));
      if (status === 'passed') results.passed++;
      else if (status === 'failed') results.failures.push(`${title}\n${abridged(failureMessages?.[0] ?? '')}`);
      else if (!isSelected(tags, selection)) continue;
      else if (allowed) results.skips.push(`${title}\n${allowed.reason}`);
      else results.failures.push(`${title}\nThe test was skipped, and test/tiers/exceptions.ts does not allow that.`);
    }
  }
  return results;
}
