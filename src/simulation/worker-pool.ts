/**
 * Runs tasks in parallel worker processes that exit with this process. Each worker gets its next task when it has
 * answered the previous one.
 */

import { fork } from 'node:child_process';

export interface WorkerPoolOptions<Task, Answer> {
  /** The worker module, which must call `serveWorkerTasks` with the same name. */
  script: string;
  name: string;
  jobs: number;
  /** Returns the next task, or null if there are no more. */
  next: () => Task | null;
  onAnswer: (answer: Answer) => void;
  signal?: AbortSignal;
}

const READY = 'ready';
/**
 * The size of V8's young generation in megabytes (the default is 16). The workers create many short-lived objects, so a
 * larger size reduces copying.
 */
const YOUNG_MB = 32;

export async function runWorkerPool<Task extends object, Answer>(work: WorkerPoolOptions<Task, Answer>): Promise<void> {
  await Promise.all(Array.from({ length: work.jobs }, () => runJob(work)));
}

function runJob<Task extends object, Answer>({
  script,
  name,
  next,
  onAnswer,
  signal,
}: WorkerPoolOptions<Task, Answer>): Promise<void> {
  return new Promise((done, failed) => {
    const job = fork(script, [name], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      execArgv: [...process.execArgv, `--max-semi-space-size=${YOUNG_MB}`],
    });
    const stop = (): void => void job.kill('SIGKILL');
    signal?.addEventListener('abort', stop, { once: true });
    job.on('message', (message: typeof READY | { answer: Answer }) => {
      if (message !== READY) onAnswer(message.answer);
      const task = signal?.aborted ? null : next();
      if (task === null) job.disconnect();
      else job.send(task);
    });
    job.on('error', failed);
    job.on('exit', (code) => {
      signal?.removeEventListener('abort', stop);
      if (code === 0 || signal?.aborted) {
        done();
      } else {
        failed(
          new Error(
            `a worker process (${name}) exited unexpectedly with ${code === null ? 'a signal' : `code ${code}`}`,
          ),
        );
      }
    });
  });
}

/** Handles tasks if this process was started by `runWorkerPool` with the given name. */
export function serveWorkerTasks<Task, Answer>(name: string, work: (task: Task) => Promise<Answer>): void {
  if (process.argv[2] !== name || !process.send) return;
  // Ignore SIGINT, because the parent process handles it and stops its workers.
  process.on('SIGINT', () => undefined);
  process.on('message', (task: Task) => void work(task).then((answer) => process.send!({ answer })));
  process.send(READY);
}
