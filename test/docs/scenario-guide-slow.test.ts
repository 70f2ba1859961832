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

const commands = page.blocks.filter(({ info }) => info === 'sh').flatMap(({ text }) => text.trim().split('\n'));
const [auditCommand, ...scenarioCommands] = commands;

/** Returns the JUnit report of the scenario. */
function runScenarioCommands(exitCode: number): string {
  expectExitCode(scenarioCommands, exitCode);
  return read('results.xml');
}

describe('the scenarios in the manual', { timeout: TIMEOUT_MS }, () => {
  beforeEach(() => {
    directory = createTempDirectory('scenario-guide');
    for (const { info, text } of page.blocks) if (info.startsWith('yaml')) write(/^# (\S+)\n/.exec(text)![1]!, text);
  });
  afterEach(() => removeDirectory(directory));

  test(
    'the CI job runs the first command of the guide, and accepts a file with single points of failure',
    { tags: 'release' },
    () => {
      const { audit } = parse(read('.gitlab-ci.yml')) as { audit: CiJob };
      const [fetch, line] = audit.script as [string, string];
      expect(line).toContain(auditCommand);
      write(/ > (\S+)$/.exec(fetch)![1]!, read('cluster.yaml'));
      expectExitCode([line], 0);
      const report = read(audit.artifacts.reports.junit);
      expect(report).toContain('<testcase name="service-off alpha vip"');
      expect(report).not.toMatch(/<(?:failure|error|skipped)\b/);
    },
  );

  test('the scenario passes, and reports both expectations and the conditions for the whole run', () => {
    const report = runScenarioCommands(0);
    expect(report.match(/<testcase /g)).toHaveLength(3);
    expect(report).not.toMatch(/<(?:failure|error|skipped)\b/);
  });

  test('the scenario fails after the edit that the guide suggests', () => {
    const [, from, to] = /change `(.+?)` to `(.+?)`/.exec(page.prose)!;
    write('failover.yaml', read('failover.yaml').replace(from!, to!));
    expect(runScenarioCommands(1).match(/<failure\b/g)).toHaveLength(1);
  });

  test('the example in the README passes on a cluster with its names', () => {
    write('cluster.yaml', read('cluster.yaml').replaceAll('alpha', 'lb-01').replaceAll('eth0', 'eno1'));
    write('card.yaml', readPage('README.md').blocks.find(({ info }) => info === 'yaml scenario')!.text);
    expectExitCode(['baton scenario run ./card.yaml'], 0);
  });
});
