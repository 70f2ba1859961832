import { onTestFailed } from 'vitest';
import type { ScenarioTestEnvironment } from '../drivers/lab.js';

/** Prints the last events of the lab's daemons if the current test fails. */
export function printJournalOnFailure(lab: ScenarioTestEnvironment, count = 60): void {
  onTestFailed(() => {
    const entries = lab.journal().slice(-count);
    console.log(entries.map((entry) => JSON.stringify(entry)).join('\n'));
  });
}
