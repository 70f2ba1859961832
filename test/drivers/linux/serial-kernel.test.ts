/**
 * Tests serial lines between two pseudoterminals, connected as in the kernel lab. Root is not needed, because a
 * pseudoterminal belongs to its user.
 */

import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { type SerialDeviceError, openSerialDevice } from '../../../drivers/linux/serial/device.js';
import { SerialLine } from '../../../drivers/linux/serial/line.js';
import type { SerialThreadEvent } from '../../../drivers/linux/serial/serial-port.js';
import { EmulatedSerialLine } from '../../../drivers/namespaces/serial-line.js';
import { encodeSerialFrame, SerialReader } from '../../../src/core/wire/serial.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { waitUntil } from '../../kit/wait.js';

let folder: string;
let wire: EmulatedSerialLine;
const opened: SerialLine[] = [];
const device = (node: string): string => join(folder, node);

interface End {
  line: SerialLine;
  states: string[];
  payloads: string[];
  reader: SerialReader;
  lost: number;
}

function end(node: string): End {
  const made: Omit<End, 'line'> = { states: [], payloads: [], reader: new SerialReader(), lost: 0 };
  const hear = (news: SerialThreadEvent): void => {
    if (news.kind === 'serial-changed') made.states.push(`${news.state} ${news.text}`.trim());
    else if (news.kind === 'serial-lost') made.lost += news.frames;
    else made.payloads.push(...made.reader.read(news.bytes).map((it) => Buffer.from(it).toString()));
  };
  const line = new SerialLine({ device: device(node), baud: 115_200 }, hear);
  opened.push(line);
  return Object.assign(made, { line });
}

const send = ({ line }: End, text: string): void => line.send(encodeSerialFrame(Buffer.from(text)));

async function until(holds: () => boolean): Promise<void> {
  await waitUntil(String(holds), holds, { withinMs: 20_000, everyMs: 10 });
}

beforeEach(async () => {
  folder = createTempDirectory('serial');
  wire = await EmulatedSerialLine.open(['alpha', 'beta'], ['alpha', 'beta'].map(device), 115_200);
}, 60_000);

afterEach(async () => {
  for (const line of opened.splice(0)) line.close();
  await wire.stop();
  removeDirectory(folder);
});

describe('a serial heartbeat line', () => {
  test('a serial line carries frames in both directions without altering any byte', async () => {
    const [alpha, beta] = [end('alpha'), end('beta')];
    const all = Buffer.from(Array.from({ length: 256 }, (_, i) => i));
    alpha.line.send(encodeSerialFrame(all));
    send(beta, 'from beta');
    await until(() => alpha.payloads.length === 1 && beta.payloads.length === 1);
    expect(alpha.payloads).toEqual(['from beta']);
    expect(beta.payloads).toEqual([all.toString()]);
    expect(alpha.states).toEqual(['up']);
  });

  test('a serial line goes down when it is unplugged and recovers automatically', async () => {
    const [alpha, beta] = [end('alpha'), end('beta')];
    const plug = await wire.injectFault({ fault: 'serial-unplug', node: 'beta' });
    await until(() => beta.states.length >= 3);
    expect(beta.states.slice(0, 2)).toEqual(['up', expect.stringMatching(/^down (EIO|the device was disconnected)/)]);
    expect(beta.states[2]).toMatch(/^down ENOENT/);
    send(beta, 'to nobody');
    await plug();
    await until(() => beta.states.at(-1) === 'up');
    send(alpha, 'hello again');
    await until(() => beta.payloads.length === 1);
    expect(beta.payloads).toEqual(['hello again']);
  });

  test('a serial line discards frames that were corrupted by noise', async () => {
    const [alpha, beta] = [end('alpha'), end('beta')];
    const quiet = await wire.injectFault({ fault: 'serial-noise', percent: 2 });
    for (let i = 0; i < 40; i++) send(alpha, `frame ${i} ${'x'.repeat(60)}`);
    await sleep(800);
    await quiet();
    send(alpha, 'last');
    await until(() => beta.payloads.at(-1) === 'last');
    for (const payload of beta.payloads) expect(payload).toMatch(/^(frame \d+ x{60}|last)$/);
    expect(beta.reader.damaged).toBeGreaterThan(0);
  });

  test('a blocked serial line drops the oldest frames and never blocks the sender', async () => {
    const alpha = end('alpha');
    process.kill(wire.pid, 'SIGSTOP');
    try {
      // The kernel buffers some of the frames.
      for (let i = 0; i < 400; i++) send(alpha, `${i} ${'x'.repeat(1000)}`);
    } finally {
      process.kill(wire.pid, 'SIGCONT');
    }
    expect(alpha.lost).toBeGreaterThan(100);
    expect(alpha.states).toEqual(['up']);
  });

  test('a serial device can be opened by only one program at a time', () => {
    end('alpha');
    expect(() => openSerialDevice(device('alpha'), 115_200)).toThrow(
      /in use: another program has (locked it|opened it exclusively)/,
    );
  });

  test('a serial device is not opened if it is the terminal of a login session', async () => {
    const shell = spawn('setsid', ['sh', '-c', `exec 3<>${device('beta')}; sleep 30`], { stdio: 'ignore' });
    try {
      let refused = '';
      await until(() => {
        try {
          openSerialDevice(device('beta'), 115_200);
        } catch (error) {
          refused = (error as SerialDeviceError).message;
        }
        return refused.startsWith('the device is in use: it is the terminal of');
      });
    } finally {
      shell.kill('SIGKILL');
    }
  });

  test.each([
    ['/dev/null', /^the device is not a serial port/],
    ['/dev/baton-no-such-line', /^ENOENT: no such file or directory$/],
  ])('opening %s as a serial line fails with an explanation', (path, text) =>
    expect(() => openSerialDevice(path, 115_200)).toThrow(text),
  );
});
