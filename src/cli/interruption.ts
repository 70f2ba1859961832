/** Handles the cancellation of long-running commands. */
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * Calls the callback when the reader of standard output goes away (as with `| head`). Returns a function that removes
 * the listener.
 */
function onStdoutClosed(then: () => void): () => void {
  const onError = (error: NodeJS.ErrnoException): void => {
    if (error.code === 'EPIPE') then();
  };
  process.stdout.on('error', onError);
  return () => process.stdout.off('error', onError);
}

/**
 * Exits the process when the reader of standard output goes away. It is meant for commands that would otherwise run
 * forever.
 */
export function exitWhenStdoutCloses(): void {
  onStdoutClosed(() => process.exit(0));
}

/**
 * Runs work that can be canceled by Ctrl-C, SIGTERM, a closed terminal or a closed output pipe (`| head`). The first
 * such event aborts the signal that is passed to `work`. Further events are ignored until `work` has cleaned up and
 * finished. Its result is returned as usual, so check the signal to find out whether it was canceled.
 */
export async function runInterruptible<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const ended = new AbortController();
  const onSignal = (signal: NodeJS.Signals): void => ended.abort(new Error(`interrupted by ${signal}`));
  for (const signal of SIGNALS) process.on(signal, onSignal);
  const stopWatchingStdout = onStdoutClosed(() => ended.abort(new Error('interrupted because the output was closed')));
  try {
    return await work(ended.signal);
  } finally {
    for (const signal of SIGNALS) process.off(signal, onSignal);
    stopWatchingStdout();
  }
}
