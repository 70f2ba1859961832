/**
 * Formats scenario runs as JUnit XML for CI servers, with one test suite for each run and one test case for each
 * expectation.
 */

import type { ScenarioReport } from '../../simulation/report.js';
import { conditionLists } from '../../simulation/run-conditions.js';
import { formatJunit, seconds, toFailure, type TestCase, type TestSuite } from './junit.js';

export function scenarioRunsToJunit(reports: readonly ScenarioReport[]): string {
  return formatJunit('baton drills', reports.map(toTestSuite));
}

function toTestSuite(report: ScenarioReport): TestSuite {
  const { scenario, lab, title, tookMs, timeline } = report;
  const conditions = conditionLists(report).map(({ name, lines }): [string, string] => [name, lines.join('; ')]);
  return {
    name: `${scenario} on ${lab}`,
    tookMs,
    properties: { title, ...Object.fromEntries(conditions) },
    cases: toTestCases(report),
    output: timeline.map(({ at, what, text }) => `${(at / 1000).toFixed(3)} s ${what} ${text}`).join('\n'),
  };
}

/**
 * Returns one test case for each expectation, plus a case named `always` that collects all failures that belong to no
 * expectation.
 */
function toTestCases({ scenario, lab, verdict, reason, judged, failures }: ScenarioReport): TestCase[] {
  const classname = `${scenario}.${lab}`;
  if (verdict === 'skipped') {
    return [
      {
        '@name': scenario,
        '@classname': classname,
        '@time': '0',
        skipped: { '@message': reason ?? 'no reason given' },
      },
    ];
  }
  const expected = judged.map(({ from, at, label, wrong }): TestCase => {
    const name = `${label} at ${(from / 1000).toFixed(1)} s`;
    const plain = { '@name': name, '@classname': classname, '@time': seconds(at - from) };
    return wrong.length === 0 ? plain : { ...plain, failure: toFailure(wrong) };
  });
  const known = judged
    .filter(({ wrong }) => wrong.length > 0)
    .map(({ label, wrong }) => `${label}: ${wrong.join('; ')}`);
  const others = failures.filter((text) => !known.includes(text));
  const always: TestCase = { '@name': 'always', '@classname': classname, '@time': '0' };
  return [...expected, others.length === 0 ? always : { ...always, failure: toFailure(others) }];
}
