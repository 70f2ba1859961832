/** Follows the quick start in README.md on two fresh servers, with the shipped units and Debian's own HAProxy unit. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { packageRoot } from '../../src/config/version.js';
import { waitUntil } from '../kit/wait.js';
import { debPathPattern, DEB_VERSIONS, type DebTestStep } from './life-cycle.js';
import { parseSection, type QuickStartInstruction } from './quick-start-text.js';
import type { DebianTestSite } from './site.js';

/** The README tells the reader to wait a few seconds before cutting the power. */
const PAUSE_MS = 5000;

/** Repeats the client's command until it prints the expected text. Returns the time that took. */
async function request({ lan }: DebianTestSite, line: string, expected: string): Promise<string> {
  const begun = performance.now();
  // The time limit ends a connection attempt that would otherwise wait for a TCP retransmission.
  const args = ['netns', 'exec', lan.name, 'timeout', '0.3', 'sh', '-c', line];
  const options = { encoding: 'utf8', env: { PATH: process.env['PATH'] } } as const;
  await waitUntil(line, () => spawnSync('ip', args, options).stdout.trim() === expected);
  return `${expected} answers after ${((performance.now() - begun) / 1000).toFixed(1)} s`;
}

/** Carries out one instruction. Returns a line about the result of a client's request. */
export async function follow(site: DebianTestSite, instruction: QuickStartInstruction): Promise<string | void> {
  switch (instruction.kind) {
    case 'command':
      for (const host of instruction.hosts) {
        const output = site[host].run(instruction.line);
        if (process.env['BATON_DEB_VERBOSE'] === '1') console.log(`${host}# ${instruction.line}\n${output}`);
      }
      return;
    case 'file': {
      const { hosts, path, append, text } = instruction;
      for (const host of hosts) site[host].run(`cat ${append ? '>>' : '>'} ${path} <<'END'\n${text}END`);
      return;
    }
    case 'request':
      return request(site, instruction.line, instruction.expected);
    case 'power-off':
      await sleep(PAUSE_MS);
      return site.cutPower(site[instruction.host]);
  }
}

/** From `baton init` to the first failover, no file may be edited, and no server may need more than two commands. */
export function assertTwoCommandsSuffice(instructions: readonly QuickStartInstruction[]): void {
  const start = instructions.findIndex((it) => it.kind === 'command' && it.line.startsWith('baton init '));
  const failover = instructions.filter(({ kind }) => kind === 'request')[1];
  assert(start >= 0 && failover !== undefined, 'the text must use baton init, and show a failover');
  assert(!instructions.some(({ kind }) => kind === 'file'), 'the text must need no editor');
  const steps = instructions.slice(start, instructions.indexOf(failover));
  for (const host of ['alpha', 'beta'] as const) {
    assert(steps.filter((it) => it.kind === 'command' && it.hosts.includes(host)).length <= 2, `${host} needs more`);
  }
}

export const QUICK_START_STEPS: Record<string, DebTestStep> = {
  async 'the quick start in README.md fails over when HAProxy stops and when a server loses power'(site) {
    const instructions = parseSection(readFileSync(new URL('README.md', packageRoot()), 'utf8'), 'Quick start');
    assertTwoCommandsSuffice(instructions);
    for (const on of [site.alpha, site.beta]) {
      assert(!on.try('command -v baton || command -v haproxy').ok);
      // The reader copies the package to the server, and confirms apt's prompt.
      on.run(
        `cp ${debPathPattern(DEB_VERSIONS.first)} .; echo 'APT::Get::Assume-Yes "true";' > /etc/apt/apt.conf.d/assume-yes`,
      );
    }
    const results: string[] = [];
    for (const instruction of instructions) {
      const result = await follow(site, instruction);
      if (result) results.push(result);
    }
    assert.deepEqual(
      results.map((result) => result.split(' ')[0]),
      ['alpha', 'beta', 'alpha'],
      'the quick start must show two failovers',
    );
    for (const unit of ['batond', 'baton-gate']) {
      assert.equal(site.alpha.run(`systemctl is-enabled ${unit}`), 'enabled');
    }
    return results.join(', ');
  },
};
