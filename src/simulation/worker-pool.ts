/**
 * Runs tasks in parallel worker processes that exit with this process. Each worker gets its next task when it has
 * answered the previous one.
 */

import { fork, type ChildProcess } from 'node:child_process';
import { on } from 'node:events';
import { SIMULATOR_FLAGS } from './simulator-flags.js';

export interface WorkerPoolOptions<Task, Answer, Progress = never> {
  /** The worker module, which must call `serveWorkerTasks` with the same name. */
  script: string;
  name: string;
  jobs: number;
  /** Returns the next task, or null if there are no more. */
  next: () => Task | null;
  onAnswer: (answer: Answer) => void;
  onProgress?: (progress: Progress) => void;
  signal?: AbortSignal;
}

type WorkerMessage<Answer, Progress> = { answer: Answer } | { progress: Progress };

/** The workers without a task, by name. They are used again, because a new one must load and optimize the simulator first. */
const idleWorkers = new Map<string, ChildProcess[]>();

export async function runWorkerPool<Task extends object, Answer, Progress = never>(
  work: WorkerPoolOptions<Task, Answer, Progress>,
): Promise<void> {
  await Promise.all(Array.from({ length: work.jobs }, () => runJob(work)));
}

async function runJob<Task extends object, Answer, Progress>(
  work: WorkerPoolOptions<Task, Answer, Progress>,
): Promise<void> {
  const { script, name, next, onAnswer, signal } = work;
  const idle = idleWorkers.getOrInsert(name, []);
  const worker = idle.pop() ?? startWorker(script, name);
  worker.ref();
  worker.channel?.ref();
  try {
    for (let task = next(); task !== null; task = next()) onAnswer(await runTask(worker, task, work));
  } catch (error) {
    worker.kill('SIGKILL');
    if (signal?.aborted) return;
    throw error;
  }
  // An idle worker must not keep this process alive. It exits when its channel closes.
  worker.unref();
  worker.channel?.unref();
  idle.push(worker);
}

function startWorker(script: string, name: string): ChildProcess {
  return fork(script, [name], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    execArgv: [...process.execArgv, ...SIMULATOR_FLAGS],
    serialization: 'advanced',
  });
}

async function runTask<Task extends object, Answer, Progress>(
  worker: ChildProcess,
  task: Task,
  { name, onProgress, signal }: WorkerPoolOptions<Task, Answer, Progress>,
): Promise<Answer> {
  worker.send(task);
  const messages = on(worker, 'message', { close: ['exit'], signal }) as AsyncIterable<
    [WorkerMessage<Answer, Progress>]
  >;
  for await (const [message] of messages) {
    if ('answer' in message) return message.answer;
    onProgress?.(message.progress);
  }
  const cause = worker.exitCode === null ? 'a signal' : `code ${worker.exitCode}`;
  throw new Error(`a worker process (${name}) exited unexpectedly with ${cause}`);
}

/** Handles tasks if this process was started by `runWorkerPool` with the given name. */
export function serveWorkerTasks<Task, Answer, Progress = never>(
  name: string,
  work: (task: Task, reportProgress: (progress: Progress) => void) => Promise<Answer>,
): void {
  if (process.argv[2] !== name || !process.send) return;
  const send = (message: WorkerMessage<Answer, Progress>): void => void process.send!(message);
  // Ignore SIGINT, because the parent process handles it and stops its workers.
  process.on('SIGINT', () => undefined);
  process.on('message', (task: Task) => {
    void work(task, (progress) => send({ progress })).then((answer) => send({ answer }));
  });
}
