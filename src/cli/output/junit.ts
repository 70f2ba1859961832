/** Formats test results as JUnit XML for CI servers. */

import XMLBuilder from 'fast-xml-builder';
import type { Ms } from '../../base/time.js';

export interface TestSuite {
  name: string;
  tookMs: Ms;
  properties: Record<string, string>;
  cases: TestCase[];
  output: string;
}

export interface TestCase {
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

export function formatJunit(name: string, suites: readonly TestSuite[]): string {
  const cases = suites.flatMap((suite) => suite.cases);
  const text = BUILDER.build({
    '?xml': { '@version': '1.0', '@encoding': 'UTF-8' },
    testsuites: {
      '@name': name,
      '@tests': cases.length,
      '@failures': cases.filter(({ failure }) => failure).length,
      '@time': seconds(suites.reduce((total, { tookMs }) => total + tookMs, 0)),
      testsuite: suites.map(toElement),
    },
  });
  return withoutControls(text);
}

function toElement({ name, tookMs, properties, cases, output }: TestSuite): object {
  return {
    '@name': name,
    '@tests': cases.length,
    '@failures': cases.filter(({ failure }) => failure).length,
    '@skipped': cases.filter(({ skipped }) => skipped).length,
    '@time': seconds(tookMs),
    properties: { property: Object.entries(properties).map(([key, value]) => ({ '@name': key, '@value': value })) },
    testcase: cases,
    'system-out': output,
  };
}

export function toFailure(wrong: readonly string[]): NonNullable<TestCase['failure']> {
  return { '@message': wrong[0]!, '#text': wrong.join('\n') };
}

export function seconds(ms: number): string {
  return (ms / 1000).toFixed(3);
}

/** Replaces the control characters that XML 1.0 cannot represent. */
function withoutControls(text: string): string {
  // eslint-disable-next-line no-control-regex
  return text.replace(/[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]/g, '\ufffd');
}
