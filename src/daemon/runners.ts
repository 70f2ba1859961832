/** All that the main thread runs for the engine: fence agents, checks, the watchdog, and by way of the keeper the programs of packages. */
import type { AgentAction, AgentNews, RunCheck } from '../../drivers/agent/agent-port.js';
import { runCheck } from '../../drivers/agent/check-runner.js';
import { AgentRunner } from '../../drivers/agent/runner.js';
import { Keeper, type KeeperOptions } from '../../drivers/keeper/keeper.js';
import { monotonicMs } from '../../drivers/linux/wake.js';
import { Watchdog } from '../../drivers/linux/watchdog.js';
import type { Cluster } from '../config/cluster.js';
import type { JournalEntry } from '../status.js';
import { isService } from './service.js';

interface RunnersOptions extends Pick<KeeperOptions, 'runDir' | 'trouble'> {
  watchdog: Cluster['watchdog'];
  take: (input: AgentNews) => void;
  /** For journal and log. */
  tell: (entry: JournalEntry) => void;
}

export class Runners {
  readonly keeper: Keeper;
  readonly #agents: AgentRunner;
  readonly #watchdog: Watchdog | undefined;
  /** What ends each check that is under way. */
  readonly #checks = new Set<AbortController>();
  #isKeeperOpen = false;
  readonly #take: RunnersOptions['take'];

  constructor({ tell, watchdog, ...options }: RunnersOptions) {
    this.#take = options.take;
    this.#watchdog = watchdog && new Watchdog(watchdog, (trouble) => this.#take({ kind: 'watchdog-changed', trouble }));
    this.#agents = new AgentRunner(options.take);
    this.keeper = new Keeper({
      ...options,
      asUnit: isService(),
      said: (run, text) =>
        tell({
          at: monotonicMs(),
          event: 'output',
          package: run.package,
          cause: run.does,
          evidence: { program: run.name, text },
        }),
    });
  }

  /** Once, however often it is asked for. */
  openKeeper(): void {
    if (!this.#isKeeperOpen) this.keeper.open();
    this.#isKeeperOpen = true;
  }

  perform(action: AgentAction): void {
    if (action.kind === 'run-agent') this.#agents.run(action);
    else if (action.kind === 'end-agent') this.#agents.end(action.id);
    else if (action.kind === 'run-check') void this.#check(action);
    else if (action.kind === 'feed-watchdog' || action.kind === 'disarm-watchdog') this.#watchdog?.perform(action);
    else this.keeper.post(action);
  }

  /** Agents and checks end with the daemon; the programs of packages run on. */
  close(): void {
    this.#agents.close();
    for (const check of this.#checks) check.abort();
    this.keeper.close();
  }

  async #check(action: RunCheck): Promise<void> {
    const ending = new AbortController();
    this.#checks.add(ending);
    const input = await runCheck(action, ending);
    this.#checks.delete(ending);
    this.#take(input);
  }
}
