/** Tests the programs that are run on behalf of the state machine. */

import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { AgentExitedInput, RunFenceAgentAction } from '../../../drivers/agent/agent-port.js';
import { AgentRunner } from '../../../drivers/agent/runner.js';
import { whyProgramIsUnsafeToRun } from '../../../drivers/agent/trust.js';
import { compiledPathOf } from '../../kit/compiled.js';
import { programs, type Programs } from './inside-program.js';

let made: Programs;

function action(command: string[], change: Partial<RunFenceAgentAction> = {}): RunFenceAgentAction {
  const rest = { stdin: '', environment: {}, withinMs: 20_000, outputMax: 1000, secrets: [] };
  return { kind: 'run-agent', id: 'fence 1', command, ...rest, ...change };
}

function run(command: string[], change: Partial<RunFenceAgentAction> = {}): Promise<AgentExitedInput> {
  return new Promise((resolve) => new AgentRunner(resolve).run(action(command, change)));
}

describe.skipIf(process.getuid?.() !== 0)('programs (needs root: only what root owns is run)', () => {
  beforeAll(() => void (made = programs()));
  afterAll(() => made.remove());

  test('an agent gets its arguments, stdin and a clean environment, with no shell expansion', async () => {
    const path = made.write('words', 'printf "%s|" "$@"; cat; env | sort');
    process.env['BATON_TEST_LEAK'] = 'leaked';
    const { outcome, output } = await run([path, 'off', '$(id); *'], {
      stdin: 'action=off\n',
      environment: { BATON_NODE: 'beta' },
    });
    delete process.env['BATON_TEST_LEAK'];
    expect(outcome).toEqual({ how: 'exited', code: 0 });
    expect(output).toMatch(/^off\|\$\(id\); \*\|action=off\n/);
    expect(output).toContain('BATON_NODE=beta');
    expect(output).toMatch(/^PATH=\/usr\/local\/sbin:/m);
    expect(output).not.toContain('leaked');
  });

  test('the agent runner reports exit codes and signals', async () => {
    expect((await run([made.write('seven', 'exit 7')])).outcome).toEqual({ how: 'exited', code: 7 });
    expect((await run([made.write('dies', 'kill -TERM $$')])).outcome).toEqual({ how: 'killed', signal: 'SIGTERM' });
  });

  test('an agent that times out is killed with its whole process group', async () => {
    const mark = join(made.folder, 'alive');
    const path = made.write('hangs', `(sleep 3; touch ${mark}) & sleep 60`);
    expect((await run([path], { withinMs: 300 })).outcome).toEqual({ how: 'timed-out' });
    await sleep(3500);
    expect(existsSync(mark)).toBe(false);
  });

  test('an agent can be canceled, and canceling an unknown run is harmless', async () => {
    const path = made.write('waits', 'sleep 60');
    const ended = await new Promise<AgentExitedInput>((resolve) => {
      const runner = new AgentRunner(resolve);
      runner.run(action([path]));
      runner.end('fence 1');
      runner.end('fence 2');
    });
    expect(ended.outcome).toEqual({ how: 'ended' });
  });

  test('the agent runner keeps the end of the output and masks secrets', async () => {
    const path = made.write('tells', 'i=0; while [ $i -lt 2000 ]; do echo "line $i of hunter2"; i=$((i+1)); done');
    const { output } = await run([path], { secrets: ['hunter2'], outputMax: 200 });
    expect(output).toMatch(/line 1999 of \*\*\*$/);
    expect(output).not.toContain('hunter2');
    expect(output.length).toBeLessThan(300);
  });

  test("a background child that keeps the output open does not delay an agent's result", async () => {
    const path = made.write('daemon', '(sleep 5; echo late) & echo begun');
    const { outcome, output } = await run([path]);
    expect(outcome).toEqual({ how: 'exited', code: 0 });
    expect(output).toBe('begun');
  });

  test('an agent runs with the default niceness and OOM score adjustment', async () => {
    const path = made.write('nice', 'sleep 0.3; cat /proc/self/oom_score_adj; nice');
    expect((await run([path])).output).toBe('0\n0');
  });

  test('an agent runs only if its whole path can be modified by root alone', async () => {
    const good = made.write('good', 'exit 0');
    expect(whyProgramIsUnsafeToRun(good)).toBeNull();
    expect(whyProgramIsUnsafeToRun('good')).toBe('good is not an absolute path');
    expect(whyProgramIsUnsafeToRun(join(made.folder, 'absent'))).toMatch(/absent cannot be accessed: ENOENT$/);
    expect(whyProgramIsUnsafeToRun(made.folder)).toMatch(/is not a file$/);
    const open = made.write('open', 'exit 0');
    chmodSync(open, 0o757);
    expect(whyProgramIsUnsafeToRun(open)).toMatch(/open is world-writable$/);
    const plain = made.write('plain', 'exit 0');
    chmodSync(plain, 0o644);
    expect(whyProgramIsUnsafeToRun(plain)).toMatch(/plain is not executable$/);
    const folder = join(made.folder, 'anybody');
    mkdirSync(folder);
    chmodSync(folder, 0o777);
    symlinkSync(good, join(folder, 'link'));
    expect(whyProgramIsUnsafeToRun(join(folder, 'link'))).toMatch(/anybody is world-writable$/);
    symlinkSync(open, join(made.folder, 'to-open'));
    expect(whyProgramIsUnsafeToRun(join(made.folder, 'to-open'))).toMatch(/open is world-writable$/);
    symlinkSync(join(made.folder, 'round'), join(made.folder, 'round'));
    expect(whyProgramIsUnsafeToRun(join(made.folder, 'round'))).toMatch(/too many levels of symbolic links$/);
    const { outcome } = await run([open]);
    expect(outcome).toMatchObject({ how: 'refused' });
  });

  test('running out of file descriptors makes an agent run fail without crashing the daemon', () => {
    const inside = compiledPathOf(new URL('./inside-no-descriptors.ts', import.meta.url));
    const line = `ulimit -n 100; exec "$0" "$1" "$2"`;
    const words = [process.execPath, inside, made.write('never', 'exit 0')];
    const childOutput = execFileSync('sh', ['-c', line, ...words], { encoding: 'utf8' });
    expect(JSON.parse(childOutput)).toMatchObject({ how: 'refused', text: expect.stringMatching(/EMFILE/) as string });
  });

  test('a program that cannot be executed fails without crashing the daemon', async () => {
    const path = made.write('broken', '');
    const { writeFileSync } = await import('node:fs');
    writeFileSync(path, '#!/no/such/interpreter\n');
    expect((await run([path])).outcome.how).toMatch(/refused|exited/);
    expect(readFileSync(path, 'utf8')).toContain('interpreter');
  });
});
