/**
 * Runs everything that the main thread executes for the engine thread: fence agents, health checks, the watchdog and,
 * through the keeper (the process supervisor), the packages' programs.
 */

import type { AgentAction, AgentChannelInput } from '../../drivers/agent/agent-port.js';
import { CheckQueue } from '../../drivers/agent/check-queue.js';
import { UnknownCheckResultTimeout } from '../../drivers/agent/check-runner.js';
import { getCommandLauncher, reserveLauncherOrDirectSpawn } from '../../drivers/agent/launcher.js';
import { AgentRunner } from '../../drivers/agent/runner.js';
import { ServiceWatch } from '../../drivers/agent/service-watch.js';
import { KeeperClient, type KeeperOptions } from '../../drivers/keeper/keeper.js';
import { monotonicMs } from '../../drivers/linux/runtime/wake-timer.js';
import { ArmedWatchdogs } from '../../drivers/linux/watchdog/armed-watchdogs.js';
import { Watchdog } from '../../drivers/linux/watchdog/watchdog.js';
import { resolveShippedCommand } from '../../drivers/provider/shipped.js';
import type { Cluster } from '../base/cluster.js';
import type { JournalEntry } from '../core/status.js';
import { isSystemdService } from './startup/systemd-notify.js';

interface RunnersOptions extends Pick<KeeperOptions, 'runDir' | 'onError'> {
  watchdog: Cluster['watchdog'];
  bootId: string;
  take: (input: AgentChannelInput) => void;
  /** Writes an entry to the event log and the daemon's log. */
  tell: (entry: JournalEntry) => void;
}

export class MainThreadActionRunner {
  readonly keeper: KeeperClient;
  readonly watchdog: Watchdog;
  readonly #agents: AgentRunner;
  readonly #checks = new CheckQueue((action, result) => {
    if (result.result === 'passes') this.#services.renew(action);
    this.#take(this.#unknownResults.limit(action, result, monotonicMs()));
  });
  readonly #services = new ServiceWatch((input) => this.#take(input));
  readonly #unknownResults = new UnknownCheckResultTimeout();
  #isKeeperOpen = false;
  readonly #take: RunnersOptions['take'];

  constructor({ tell, watchdog, bootId, ...options }: RunnersOptions) {
    this.#take = options.take;
    this.watchdog = new Watchdog(watchdog, new ArmedWatchdogs(options.runDir, bootId), (problem) =>
      this.#take({ kind: 'watchdog-changed', trouble: problem }),
    );
    this.#agents = new AgentRunner(options.take, reserveLauncherOrDirectSpawn);
    this.keeper = new KeeperClient({
      ...options,
      asUnit: isSystemdService(),
      watch: this.#services,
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

  /** Connects to the keeper, the process that supervises the packages' programs. Repeated calls do nothing. */
  openKeeper(): void {
    if (!this.#isKeeperOpen) this.keeper.open();
    this.#isKeeperOpen = true;
  }

  /**
   * Starts the launcher (the process that runs fence agents and commands outside batond's sandbox) in advance, so that
   * fencing does not depend on systemd at the moment of a failure.
   */
  openLauncher(): void {
    void getCommandLauncher()?.open();
  }

  perform(action: AgentAction): void {
    if (action.kind === 'run-agent') this.#agents.run({ ...action, command: resolveShippedCommand(action.command) });
    else if (action.kind === 'end-agent') this.#agents.end(action.id);
    else if (action.kind === 'run-check') this.#checks.add(action);
    else if (action.kind === 'feed-watchdog' || action.kind === 'disarm-watchdog') this.watchdog.perform(action);
    else this.keeper.post(action);
  }

  /** Stops all fence agents and health checks. The packages' programs keep running. */
  close(): void {
    this.#agents.close();
    this.#checks.close();
    this.#services.close();
    this.keeper.close();
  }
}
