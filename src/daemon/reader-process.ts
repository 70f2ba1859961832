/**
 * The process that reads the cluster file and checks the host before the daemon starts. It ends afterwards, so that the
 * libraries that only this needs do not stay in the daemon's memory.
 */
import type { AgentTraits } from '../input.js';
import { fenceReadiness, type FenceFinding } from './fence-readiness.js';
import { preflight, type DaemonOptions, type Ready } from './preflight.js';
import { Unready } from './unready.js';

export type FromPreflight =
  | { say: 'ready'; ready: Ready }
  | { say: 'unready'; message: string; exitCode: 1 | 2; mayPass: boolean }
  | { say: 'failed'; text: string }
  /** Agents take their time to tell of themselves: the daemon runs by then. */
  | { say: 'agents'; findings: FenceFinding[]; traits: (AgentTraits | null)[] };

/** Resolves when it is on its way. */
const say = (message: FromPreflight): Promise<void> =>
  new Promise((resolve) => void process.send!(message, undefined, undefined, () => resolve()));

async function answer(options: DaemonOptions): Promise<void> {
  const ready = await preflight(options);
  await say({ say: 'ready', ready });
  const { findings, traits } = await fenceReadiness(ready.cluster);
  await say({ say: 'agents', findings, traits });
}

process.once('message', (options: DaemonOptions) => {
  void answer(options)
    .catch((error: unknown) => {
      if (!(error instanceof Unready)) return say({ say: 'failed', text: (error as Error).stack ?? String(error) });
      const { message, exitCode, mayPass } = error;
      return say({ say: 'unready', message, exitCode, mayPass });
    })
    .finally(() => process.exit());
});
