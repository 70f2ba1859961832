/** Follows the guide's page about scenarios, and runs the README's example, in the simulator. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { readPage, REPOSITORY_ROOT } from './markdown.js';

interface CiJob {
  script: string[];
  artifacts: { reports: { junit: string } };
}

const TIMEOUT_MS = 120_000;
const page = readPage('docs/guide/scenarios.md');
let directory: string;

const read = (name: string): string => readFileSync(join(directory, name), 'utf8');
const write = (name: string, text: string): void => writeFileSync(join(directory, name), text);

function expectExitCode(lines: string[], code: number): void {
  expect(lines).not.toEqual([]);
  for (const line of lines) {
    const [program, ...args] = line.split(' ');
    expect(program).toBe('baton');
    const { status, stdout, stderr } = spawnSync(process.execPath, [join(REPOSITORY_ROOT, 'bin/baton.js'), ...args], {
      cwd: directory,
      encoding: 'utf8',
      timeout: TIMEOUT_MS,
    });
    expect(status, `${line}\n${stdout}${stderr}`).toBe(code);
    expect(stdout).not.toContain('\\n');
  }
}

/** Returns the JUnit report that the job publishes. */
function runCiJob(exitCode: number): string {
  const { failover } = parse(read('.gitlab-ci.yml')) as { failover: CiJob };
  expectExitCode(failover.script, exitCode);
  return read(failover.artifacts.reports.junit);
}

describe('the scenarios in the manual', { timeout: TIMEOUT_MS }, () => {
  beforeEach(() => {
    directory = createTempDirectory('scenario-guide');
    for (const { info, text } of page.blocks) if (info.startsWith('yaml')) write(/^# (\S+)\n/.exec(text)![1]!, text);
  });
  afterEach(() => removeDirectory(directory));

  test('the commands of the guide succeed', () => {
    const lines = page.blocks.filter(({ info }) => info === 'sh').flatMap(({ text }) => text.trim().split('\n'));
    expectExitCode(lines, 0);
  });

  test('the CI job passes, and reports both expectations and the conditions for the whole run', () => {
    const report = runCiJob(0);
    expect(report.match(/<testcase /g)).toHaveLength(3);
    expect(report).not.toMatch(/<(?:failure|error|skipped)\b/);
  });

  test('the CI job fails after the edit that the guide suggests', () => {
    const [, from, to] = /change `(.+?)` to `(.+?)`/.exec(page.prose)!;
    write('failover.yaml', read('failover.yaml').replace(from!, to!));
    expect(runCiJob(1).match(/<failure\b/g)).toHaveLength(1);
  });

  test('the example in the README passes on a cluster with its names', () => {
    write('cluster.yaml', read('cluster.yaml').replaceAll('alpha', 'lb-01').replaceAll('eth0', 'eno1'));
    write('card.yaml', readPage('README.md').blocks.find(({ info }) => info === 'yaml scenario')!.text);
    expectExitCode(['baton scenario run ./card.yaml'], 0);
  });
});
