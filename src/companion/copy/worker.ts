/**
 * The worker process that runs one copy job for the scheduler or a drill (launch.ts). Its argument is the socket from
 * which it reads the request.
 */

import { once } from 'node:events';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { Control } from '../../client/control.js';
import type { CopyWorkerResponse, CopyWorkerRequest } from './launch.js';
import { NotActiveNodeError, runCopyJob } from './run.js';
import { errorMessage } from './task.js';

async function handleRequest({ runDir, ...run }: CopyWorkerRequest, signal: AbortSignal): Promise<CopyWorkerResponse> {
  try {
    const control = await Control.connect(runDir);
    const outcomes = await runCopyJob({ ...run, isRecorded: run.does !== 'dry-run' }, control, signal);
    return { results: outcomes.map(({ to, result, text }) => ({ to, result, text })) };
  } catch (error) {
    if (!(error instanceof NotActiveNodeError)) return { error: errorMessage(error) };
    const text = `was not updated: ${error.message}`;
    return { results: run.task.targets.map(({ node }) => ({ to: node, result: 'waits', text })) };
  }
}

const socket = connect(process.argv[2]!);
process.title = 'baton-copy';
const ending = new AbortController();
socket.once('close', () => ending.abort(new Error('batond has stopped or has loaded a new configuration')));
// Errors can be ignored, because a 'close' event follows.
const lines = createInterface({ input: socket }).on('error', () => undefined);
const [line] = (await once(lines, 'line', { signal: ending.signal }).catch(() => process.exit(1))) as [string];
const answer = await handleRequest(JSON.parse(line) as CopyWorkerRequest, ending.signal);
if (socket.destroyed) process.exit();
socket.end(JSON.stringify(answer), () => process.exit());
