/** Runs one program to its end, as the machine's own are run. */
import { AgentRunner } from './runner.js';

const OUTPUT_MAX = 1 << 20;

/** `signal`: aborted, it ends the program before its time. */
export function runOnce(
  command: string[],
  stdin: string,
  withinMs: number,
  secrets: string[] = [],
  signal?: AbortSignal,
  environment: Record<string, string> = {},
) {
  return new Promise<Parameters<ConstructorParameters<typeof AgentRunner>[0]>[0]>((resolve) => {
    const runner = new AgentRunner(resolve);
    signal?.addEventListener('abort', () => runner.close(), { once: true });
    runner.run({
      kind: 'run-agent',
      id: 'once',
      command,
      stdin,
      environment,
      withinMs,
      outputMax: OUTPUT_MAX,
      secrets,
    });
  });
}
