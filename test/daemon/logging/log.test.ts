import { fstatSync } from 'node:fs';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { JournalLine } from '../../../src/core/reporting/daemon-status.js';
import { logEvent, openLog } from '../../../src/daemon/logging/log.js';

const TIME = '2030-01-01T00:00:00.000Z';
const line = (event: JournalLine['event'], cause: string, more: Partial<JournalLine> = {}): JournalLine => ({
  time: TIME,
  at: 1,
  node: 'alpha',
  event,
  cause,
  ...more,
});
const NIC_DOWN = line('nic-health', 'carrier', { nic: 'eth1', net: 'public', from: 'up', to: 'down carrier' });

/** Returns what the log writes to standard output for these events. */
function logged(journalStream: string, format: 'json' | 'text', ...events: JournalLine[]): string[] {
  vi.stubEnv('JOURNAL_STREAM', journalStream);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { log } = openLog({ level: 'info', keep: 1, ...(format === 'text' && { format }) }, 'alpha');
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  for (const event of events) logEvent(log, event);
  const lines = write.mock.calls.map(([text]) => String(text));
  write.mockRestore();
  return lines;
}

describe('log lines', () => {
  const { dev, ino } = fstatSync(1, { bigint: true });
  const journal = `${dev}:${ino}`;

  it('log lines carry a priority prefix when standard output is the systemd journal', () => {
    const alarm = (event: JournalLine['event'], code: string) => line(event, code, { evidence: { text: 'x' } });
    const events = [
      ...[alarm('alarm-raised', 'package-down'), alarm('alarm-raised', 'node-lost'), NIC_DOWN],
      ...[alarm('alarm-cleared', 'node-lost'), line('node-started', 'started')],
    ];
    for (const format of ['json', 'text'] as const) {
      expect(logged(journal, format, ...events).map((text) => text.slice(0, 3))).toEqual([
        ...['<3>', '<4>', '<4>', '<5>', '<6>'],
      ]);
    }
  });

  it('log lines are plain JSON when JOURNAL_STREAM was only inherited', () => {
    const [text] = logged('1:1', 'json', NIC_DOWN);
    const fields = { name: 'batond', node: 'alpha', level: 40, msg: 'nic-health', nic: 'eth1', time: TIME, v: 0 };
    expect(JSON.parse(text!)).toMatchObject(fields);
    expect(logged(journal, 'json', NIC_DOWN)).toEqual([`<4>${text}`]);
  });

  it('in the text format, each event is logged as one line, whatever a program printed', () => {
    const output = line('output', 'start', { package: 'web', evidence: { text: 'one\n<0>two' } });
    const [down, printed] = logged('', 'text', NIC_DOWN, output);
    expect(down).toMatch(/^2030-01-01T00:00:00.000Z alpha WARNING: .*eth1.*\n$/);
    expect(printed).toMatch(/^[^\n]*two[^\n]*\n$/);
  });
});

describe('log', () => {
  it('the log includes the message of a logged error', () => {
    const log = openLog({ level: 'info', keep: 1 }, 'alpha').log as unknown as {
      serializers: Record<string, (error: Error) => unknown>;
    };
    expect(log.serializers['err']?.(new Error('the engine slipped'))).toMatchObject({ message: 'the engine slipped' });
  });

  it('the logger survives a full disk behind standard output and standard error', () => {
    for (const stream of [process.stdout, process.stderr]) {
      const before = stream.rawListeners('error');
      const throws = (error: Error): void => {
        throw error;
      };
      stream.on('error', throws);
      openLog({ level: 'info', keep: 1 }, 'alpha');
      expect(() => stream.emit('error', new Error('ENOSPC: no space left on device, write'))).not.toThrow();
      stream.removeAllListeners('error');
      for (const listener of before) stream.on('error', listener as () => void);
    }
  });
});
