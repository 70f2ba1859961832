/**
 * Formats scenario runs as JUnit XML for CI servers, with one test suite for each run and one test case for each
 * expectation.
 */
import { XMLBuilder } from 'fast-xml-parser';
import type { ScenarioReport } from '../../simulation/report.js';
import { conditionLists } from '../../simulation/run-conditions.js';

interface TestCase {
  '@name': string;
  '@classname': string;
  /** The duration in seconds. */
  '@time': string;
  failure?: { '@message': string; '#text': string };
  skipped?: { '@message': string };
}

const BUILDER = new XMLBuilder({
  format: true,
  ignoreAttributes: false,
  attributeNamePrefix: '@',
  suppressEmptyNode: true,
});

export function scenarioRunsToJunit(reports: readonly ScenarioReport[]): string {
  const suites = reports.map(toTestSuite);
  const sum = (of: (report: ScenarioReport) => number): number =>
    reports.reduce((total, report) => total + of(report), 0);
  const text = BUILDER.build({
    '?xml': { '@version': '1.0', '@encoding': 'UTF-8' },
    testsuites: {
      '@name': 'baton drills',
      '@tests': suites.reduce((total, { '@tests': tests }) => total + tests, 0),
      '@failures': suites.reduce((total, { '@failures': failures }) => total + failures, 0),
      '@time': seconds(sum(({ tookMs }) => tookMs)),
      testsuite: suites,
    },
  });
  return withoutControls(text);
}

function toTestSuite(report: ScenarioReport) {
  const { scenario, lab, title, tookMs, timeline } = report;
  const cases = toTestCases(report);
  const conditions = conditionLists(report).map(({ name, lines }) => ({ '@name': name, '@value': lines.join('; ') }));
  return {
    '@name': `${scenario} on ${lab}`,
    '@tests': cases.length,
    '@failures': cases.filter((one) => one.failure).length,
    '@skipped': cases.filter((one) => one.skipped).length,
    '@time': seconds(tookMs),
    properties: { property: [{ '@name': 'title', '@value': title }, ...conditions] },
    testcase: cases,
    'system-out': timeline.map(({ at, what, text }) => `${(at / 1000).toFixed(3)} s ${what} ${text}`).join('\n'),
  };
}

/**
 * Returns one test case for each expectation, plus a case named `always` that collects all failures that belong to no
 * expectation.
 */
function toTestCases({ scenario, lab, verdict, reason, judged, failures }: ScenarioReport): TestCase[] {
  const classname = `${scenario}.${lab}`;
  if (verdict === 'skipped')
    return [
      {
        '@name': scenario,
        '@classname': classname,
        '@time': '0',
        skipped: { '@message': reason ?? 'no reason given' },
      },
    ];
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

function toFailure(wrong: readonly string[]): NonNullable<TestCase['failure']> {
  return { '@message': wrong[0]!, '#text': wrong.join('\n') };
}

function seconds(ms: number): string {
  return (ms / 1000).toFixed(3);
}

/** Replaces the control characters that XML 1.0 cannot represent. */
function withoutControls(text: string): string {
  // eslint-disable-next-line no-control-regex
  return text.replace(/[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]/g, '\ufffd');
}
