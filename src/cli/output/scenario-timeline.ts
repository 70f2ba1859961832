/** Prints the timeline of a running scenario, and holds back the start of the cluster unless the run fails. */

import type { Scenario } from '../../../drivers/scenario/scenario.js';
import type { Colorizer } from '../../render/text/colors.js';
import type { ScenarioReport, TimelineLine } from '../../simulation/report.js';
import { timelineLineText } from './scenario-text.js';

/** The start is the subject of a scenario that begins with a fault in place, or in which nothing else happens. */
function isAboutStartup({ before, steps }: Pick<Scenario, 'before' | 'steps'>): boolean {
  return before.length > 0 || steps.every((step) => (step.fault ?? step.heal ?? step.do ?? step.ask) === undefined);
}

export class TimelinePrinter {
  readonly #log: (line: string) => void;
  readonly #paint: Colorizer;
  #isHolding: boolean;
  #held: TimelineLine[] = [];

  constructor(
    scenario: Pick<Scenario, 'before' | 'steps'>,
    isVerbose: boolean,
    paint: Colorizer,
    log: (line: string) => void,
  ) {
    this.#isHolding = !isVerbose && !isAboutStartup(scenario);
    this.#paint = paint;
    this.#log = log;
  }

  print(line: TimelineLine): void {
    if (this.#isHolding && line.what !== 'say') {
      if (line.what === 'journal' || line.what === 'met') return void this.#held.push(line);
      this.#isHolding = false;
      if (line.what === 'unmet') {
        this.#printHeldLines();
      } else if (this.#held.length > 0) {
        this.#log(this.#paint.dim('The start-up is not shown. To see it, add --verbose.'));
      }
    }
    this.#log(timelineLineText(line, this.#paint));
  }

  end(verdict: ScenarioReport['verdict']): void {
    if (verdict !== 'failed' || this.#held.length === 0) return;
    this.#log('');
    this.#log('The start-up of this run:');
    this.#printHeldLines();
  }

  #printHeldLines(): void {
    for (const line of this.#held) this.#log(timelineLineText(line, this.#paint));
    this.#held = [];
  }
}
