import { expect, test } from 'vitest';
import { outageScenario } from '../../render/diagnosis/outages.js';
import { Mailbox } from './mailbox.js';

test('a start in place does not repeat the last failover, and the next failover is reported', async () => {
  const mailbox = await Mailbox.open(outageScenario());
  const { delivered } = mailbox.notifiers;
  async function whoHearsOfFailover(steps: string[]) {
    for (const messages of Object.values(delivered)) messages.length = 0;
    await mailbox.after([...steps, 'wait 10']);
    expect(await mailbox.isServed()).toBe(true);
    const receivers = ['person', 'program'] as const;
    return receivers.filter((name) => delivered[name].some(({ text }) => text.includes('failed over')));
  }

  expect(await whoHearsOfFailover(['power-off alpha'])).toEqual(['person', 'program']);
  await mailbox.after(['heal power-off alpha', 'wait 15', 'quiet']);

  expect(await whoHearsOfFailover(['beta: package halt web', 'wait 2', 'beta: package start web'])).toEqual([]);
  expect(delivered.program).toContainEqual(expect.objectContaining({ event: 'package-started', node: 'beta' }));
  expect(delivered.pager.filter(({ text }) => text.includes('offline'))).toEqual([]);

  expect(await whoHearsOfFailover(['power-off beta'])).toEqual(['person', 'program']);
}, 120_000);
