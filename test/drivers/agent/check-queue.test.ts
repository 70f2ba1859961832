import { symlinkSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { HealthCheckResultInput } from '../../../drivers/agent/agent-port.js';
import { CheckQueue } from '../../../drivers/agent/check-queue.js';
import type { CheckTarget } from '../../../src/base/cluster.js';
import { describeCheckFailure } from '../../../src/render/wording/checks.js';
import { directoryForTest } from '../../kit/scoped-directory.js';

function start(checks: CheckTarget[]) {
  const results: HealthCheckResultInput[] = [];
  const queue = new CheckQueue((_, result) => results.push(result));
  onTestFinished(() => queue.close());
  checks.forEach((check, id) => queue.add({ kind: 'run-check', id, package: 'web', check, withinMs: 80_000 }));
  return results;
}

test('each of 600 file checks gets its own result, including one that needs an explanation', async () => {
  const folder = directoryForTest('checks');
  symlinkSync('nowhere', `${folder}/link`);
  const kinds: [string, boolean, string][] = [
    [folder, true, ''],
    [folder, false, 'the file exists'],
    [`${folder}/no/file`, true, 'the file does not exist'],
    [`${folder}/no/file`, false, ''],
  ];
  const cases = Array.from({ length: 600 }, (_, i) => kinds[i % kinds.length]!);
  cases[100] = [`${folder}/link`, false, `${folder}/link is a dangling symbolic link`];
  const results = start(cases.map(([path, isThere]) => ({ kind: 'file', path, isThere })));
  await vi.waitFor(() => expect(results).toHaveLength(cases.length), 60_000);
  expect(
    results
      .sort((a, b) => a.id - b.id)
      .map(({ result, failure }) => [result, failure ? describeCheckFailure(failure) : '']),
  ).toEqual(cases.map(([, , text]) => [text === '' ? 'passes' : 'fails', text]));
});

test('checks that hang do not block the checks behind them', async () => {
  const silent = createServer((socket) => socket.resume().on('error', () => undefined)).listen(0, '127.0.0.1');
  onTestFinished(() => void silent.close());
  await new Promise((resolve) => silent.once('listening', resolve));
  const { port } = silent.address() as AddressInfo;
  const hanging = Array<CheckTarget>(40).fill({ kind: 'http', url: `http://127.0.0.1:${port}/` });
  const results = start([...hanging, { kind: 'tcp', host: '127.0.0.1', port }]);
  await vi.waitFor(() => expect(results).toMatchObject([{ id: 40, result: 'passes' }]), 60_000);
});
