/** The process that does one round for the schedule or a drill (launch.ts). Its argument is the socket that has the order. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { Control } from '../client/control.js';
import type { Answer, Order } from './launch.js';
import { NotHolder, runRound } from './round.js';
import { messageOf } from './task.js';

async function answerTo({ runDir, ...round }: Order, signal: AbortSignal): Promise<Answer> {
  try {
    const control = await Control.connect(runDir);
    const outcomes = await runRound({ ...round, isRecorded: round.does !== 'dry-run' }, control, signal);
    return { results: outcomes.map(({ to, result, text }) => ({ to, result, text })) };
  } catch (error) {
    if (!(error instanceof NotHolder)) return { error: messageOf(error) };
    const text = `gets nothing: ${error.message}`;
    return { results: round.task.targets.map(({ node }) => ({ to: node, result: 'waits', text })) };
  }
}

const socket = connect(process.argv[2]!);
process.title = 'baton-copy';
const ending = new AbortController();
socket.once('close', () => ending.abort(new Error('batond has ended, or taken another cluster file')));
// 'close' follows.
const lines = createInterface({ input: socket }).on('error', () => undefined);
const [line] = (await once(lines, 'line', { signal: ending.signal }).catch(() => process.exit(1))) as [string];
const answer = await answerTo(JSON.parse(line) as Order, ending.signal);
if (socket.destroyed) process.exit();
socket.end(JSON.stringify(answer), () => process.exit());
