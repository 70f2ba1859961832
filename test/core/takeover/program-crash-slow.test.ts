/** Tests on simulated clusters that the exit of a program's process is noticed early, and when that must cause nothing. */

import { describe, expect, test } from 'vitest';
import { ADDRESS, startProgramLab } from './program-lab.js';

const exec = (more = {}) => ({ exec: { start: '/a', stop: '/stop', monitor: '/monitor', ...more } });
const unit = (more = {}) => ({ systemd: { unit: 'a.service', ...more } });
const ocf = (more = {}) => ({ ocf: { agent: 'ocf:heartbeat:nginx', ...more } });

async function start(program: object) {
  const it = await startProgramLab({ resources: [ADDRESS, program] });
  const monitors = (): number => it.ran.splice(0).filter(({ run }) => run.does === 'monitor').length;
  it.commands();
  return { ...it, monitors };
}

describe.each([
  ['systemd', unit],
  ['exec', exec],
  ['ocf', ocf],
])('a %s program', (_, program) => {
  test('fails over within a second of its crash, also after a restart of batond', async () => {
    const it = await start(program());
    await it.strike('restart alpha');
    await it.wait(3000);
    expect([it.holder(), it.commands()]).toEqual(['alpha', []]);
    await it.strike('program-die alpha web 1');
    await it.wait(1000);
    expect(it.holder()).toBe('beta');
  });

  test('stays after a short restart, and is then monitored only every 10 s again', async () => {
    const it = await start(program());
    await it.strike('program-restart alpha web 1 550ms');
    await it.wait(2000);
    expect([it.holder(), it.commands()]).toEqual(['alpha', []]);
    await it.wait(10_000);
    expect(it.monitors()).toBe(1);
  });

  test('with an explicit every is monitored only at that interval', async () => {
    const it = await start(program({ every: '10s' }));
    await it.strike('program-die alpha web 1');
    await it.wait(4000);
    expect([it.holder(), it.monitors()]).toEqual(['alpha', 0]);
    await it.wait(6000);
    expect(it.holder()).toBe('beta');
  });
});

test.each([
  ['4s', 'alpha'],
  ['6s', 'beta'],
])('a unit with a start timeout of 5 s that restarts in %s ends up on %s', async (takes, holder) => {
  const it = await start(unit({ startTimeout: '5s' }));
  await it.strike(`program-restart alpha web 1 ${takes}`);
  await it.wait(7000);
  expect(it.holder()).toBe(holder);
});

test.each([
  [8000, 'beta'],
  [11_000, 'alpha'],
])('an exec program has 10 s to get ready (ready after %i ms, ends up on %s)', async (readyMs, holder) => {
  const it = await start(exec());
  await it.strike('program-fail beta web monitor 1');
  await it.operate('package move web');
  await it.wait(readyMs);
  await it.heal('program-fail beta web monitor 1');
  await it.wait(3000);
  expect(it.holder()).toBe(holder);
});

test('an OCF agent is ready when its start ends, so its first monitors count', async () => {
  const it = await start(ocf());
  await it.strike('program-fail beta web monitor 1');
  await it.operate('package move web');
  await it.wait(2000);
  expect(it.commands()).toContain('beta halt nginx');
});

test('a crash while batond is restarting is noticed as soon as it is back', async () => {
  const it = await start(exec());
  await it.strike('restart alpha');
  await it.strike('program-die alpha web 1');
  await it.wait(3000);
  expect(it.commands()).toEqual(['alpha halt a', 'beta start a']);
});

test('a crash in a locked package causes nothing until the lock ends', async () => {
  const it = await start(unit());
  await it.operate('package lock web');
  await it.strike('program-die alpha web 1');
  await it.wait(2000);
  expect(it.commands()).toEqual([]);
  await it.operate('package unlock web');
  await it.wait(1000);
  expect(it.holder()).toBe('beta');
});

test('a program without a process gets no early monitor', async () => {
  const parameters = { directory: '/srv' };
  const it = await startProgramLab({
    exclusive: true,
    resources: [{ ocf: { agent: 'ocf:heartbeat:Filesystem', parameters } }],
  });
  expect(it.ran.map(({ run }) => run.does).filter((does) => does !== 'look')).toEqual(['start']);
});
