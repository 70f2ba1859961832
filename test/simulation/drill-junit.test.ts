/** Checks that scenario runs produce well-formed JUnit XML, with one test case per expectation and correct totals. */

import { XMLParser, XMLValidator } from 'fast-xml-parser';
import { describe, expect, it } from 'vitest';
import { scenarioRunsToJunit } from '../../src/cli/output/scenario-junit.js';
import type { ScenarioReport } from '../../src/simulation/report.js';
import { sampleRunReport, HOSTILE_HTML } from './pages/sample-run-report.js';

interface Read {
  testsuites: {
    tests: string;
    failures: string;
    testsuite: {
      name: string;
      tests: string;
      failures: string;
      skipped: string;
      testcase: { name: string; failure?: { message: string }; skipped?: { message: string } }[];
      'system-out': string;
    }[];
  };
}

function read(reports: ScenarioReport[]): Read['testsuites'] {
  const text = scenarioRunsToJunit(reports);
  expect(XMLValidator.validate(text)).toBe(true);
  const isArray = (name: string): boolean => name === 'testsuite' || name === 'testcase';
  const parser = new XMLParser({ ignoreAttributes: false, attributeNamePrefix: '', isArray });
  return (parser.parse(text) as Read).testsuites;
}

const PASSED: Partial<ScenarioReport> = {
  verdict: 'passed',
  failures: [],
  judged: sampleRunReport().judged.slice(0, 1),
};

describe('JUnit', () => {
  it('the JUnit report has one test case per expectation and one for the invariants', () => {
    const { testsuite, tests, failures } = read([sampleRunReport()]);
    const [suite] = testsuite;
    expect(suite).toMatchObject({ name: 'made-up on kernel', tests: '3', failures: '1', skipped: '0' });
    expect([tests, failures]).toEqual(['3', '1']);
    expect(suite?.testcase.map(({ name, failure }) => [name, failure?.message])).toEqual([
      ['cut alpha.eth0 at 4.0 s', undefined],
      ['power-off alpha at 8.0 s', HOSTILE_HTML],
      ['always', undefined],
    ]);
    expect(suite?.['system-out']).toContain('4.000 s fault cut alpha.eth0');
  });

  it('a failure outside any expectation is reported in the JUnit test case for the invariants', () => {
    const { testsuite } = read([
      { ...sampleRunReport(), ...PASSED, verdict: 'failed', failures: ['S1: two \u0000 holders', 'more'] },
    ]);
    const always = testsuite[0]?.testcase.at(-1);
    expect([always?.name, always?.failure?.message]).toEqual(['always', 'S1: two \ufffd holders']);
  });

  it('a skipped scenario has its reason in the JUnit report, and the suite totals add up', () => {
    const skipped: ScenarioReport = {
      ...sampleRunReport(),
      verdict: 'skipped',
      reason: 'needs root',
      failures: [],
      judged: [],
    };
    const { testsuite, tests, failures } = read([skipped, { ...sampleRunReport(), ...PASSED }]);
    expect([tests, failures]).toEqual(['3', '0']);
    expect(testsuite[0]).toMatchObject({ tests: '1', skipped: '1' });
    expect(testsuite[0]?.testcase[0]?.skipped).toEqual({ message: 'needs root' });
  });
});
