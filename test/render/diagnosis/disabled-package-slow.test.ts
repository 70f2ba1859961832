import { expect, test } from 'vitest';
import { adviceLines, diagnose } from '../../../src/render/diagnosis/diagnose.js';
import { startLabAtOnce } from '../../kit/simulator.js';
import { outageScenario, takeSteps, VIRTUAL_IP, WITH_PROGRAM } from './outages.js';

test.each(['alpha', 'beta'])('the commands in the status on %s end an outage after exit code 1', async (node) => {
  const lab = await startLabAtOnce(outageScenario(WITH_PROGRAM));
  await takeSteps(lab, ['wait 5', 'program-fail beta web start 1', 'beta: package move web', 'wait 5']);
  const advice = adviceLines(diagnose((await lab.status(node))!)[0]!).join('\n');
  expect(lab.currentOwner(VIRTUAL_IP)).toBeNull();
  const [, line = ''] = /If only beta has the fault, run `([^`]+)`/.exec(advice) ?? [];
  expect(line, advice).not.toBe('');
  for (const command of line.split(' && ')) {
    expect(await lab.runCommand(node, command.split(' ').slice(1))).toMatchObject({ code: 0 });
  }
  await takeSteps(lab, ['wait 3']);
  expect(lab.currentOwner(VIRTUAL_IP)).toBe('alpha');
});
