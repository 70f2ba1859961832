/** Checks the scheduling priorities that the kernel reports for threads after they request a change. */

import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { getPriority } from 'node:os';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { asRoot } from '../inside.js';

const root = fileURLToPath(new URL('../../../..', import.meta.url));

const WITHOUT_NICE = ['setpriv', '--bounding-set', '-sys_nice', '--inh-caps', '-sys_nice'];

describe.skipIf(!asRoot)('scheduling priority (needs root)', () => {
  test('a spinning event loop is made to sleep regularly', () => {
    const said = inProcess(`
      import { setImmediate } from 'node:timers/promises';
      import { pauseWhenSpinning } from './dist/drivers/linux/native/syscalls.js';
      pauseWhenSpinning();
      const before = process.resourceUsage().voluntaryContextSwitches;
      for (let turn = 0; turn < 64 * 300; turn++) await setImmediate();
      console.log(process.resourceUsage().voluntaryContextSwitches - before);`);
    expect(Number(said)).toBeGreaterThan(150);
  });

  test('raising the process priority sets the nice value of every thread, including the thread pool', () => {
    const said = inProcess(`
      import { readdirSync } from 'node:fs';
      import { getPriority } from 'node:os';
      import { readFile } from 'node:fs/promises';
      import { raiseProcessPriority } from './dist/drivers/linux/runtime/priority.js';
      await readFile('/proc/self/stat');
      raiseProcessPriority();
      console.log(JSON.stringify(readdirSync('/proc/self/task').map((task) => getPriority(Number(task)))));`);
    const shares = JSON.parse(said) as number[];
    expect(shares.length).toBeGreaterThan(4);
    expect(new Set(shares)).toEqual(new Set([-10]));
    expect(readdirSync('/proc/self/task').map((task) => getPriority(Number(task)))).not.toContain(-10);
  });

  test.each([
    ['as root', [], true],
    ['without permission', ['prlimit', '--rtprio=0', ...WITHOUT_NICE], false],
  ])(
    'the check for real-time scheduling permission leaves the scheduling policy unchanged (%s)',
    (_, as, isAllowed) => {
      const said = inProcess(
        `
      import { readFileSync } from 'node:fs';
      import { canUseRealTimeScheduling } from './dist/drivers/linux/runtime/priority.js';
      const may = canUseRealTimeScheduling();
      const policy = Number(readFileSync('/proc/self/stat', 'latin1').split(') ')[1].split(' ')[38]);
      console.log(JSON.stringify([may, policy]));`,
        as,
      );
      expect(JSON.parse(said)).toEqual([isAllowed, 0]);
    },
  );
});

function inProcess(program: string, as: readonly string[] = []): string {
  const node = ['--input-type=module', '-e', program];
  const [first, ...words] = [...as, process.execPath, ...node];
  const { stdout, stderr } = spawnSync(first!, words, { cwd: root, encoding: 'utf8' });
  expect(stderr).toBe('');
  return stdout;
}
