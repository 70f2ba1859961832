/**
 * Combines the errors of the web console's components into one alarm, because the console as a whole can raise only
 * one.
 */

type Component = 'page' | 'answers' | keyof typeof FAILURES;

const FAILURES = {
  journal: 'the web console cannot read the event log',
  status: 'the web console cannot read the cluster status',
  drawing: 'the web console cannot be rendered',
};

export class ConsoleErrorAlarmAggregator {
  readonly #alarm: (text: string | null) => void;
  readonly #texts = new Map<Component, string | null>();

  constructor(alarm: (text: string | null) => void) {
    this.#alarm = alarm;
  }

  /** Sets the error text of a component. Null means that the component is healthy. */
  set(component: Component, text: string | null): void {
    // The first result for `page` (the console's HTTP port) always counts as a change. An alarm left by a previous
    // companion process thus stays raised until this process has tried to open the port.
    const before =
      this.#texts.get(component) ?? (component === 'page' && !this.#texts.has(component) ? undefined : null);
    if (text === before) return;
    this.#texts.set(component, text);
    this.#alarm([...this.#texts.values()].filter((one) => one !== null).join('; ') || null);
  }

  fail(component: keyof typeof FAILURES, error: unknown): void {
    this.set(component, `${FAILURES[component]}: ${error instanceof Error ? error.message : String(error)}`);
  }

  /** Runs `work`, and returns false if it threw. The alarm then reports the error until the next attempt succeeds. */
  attempt(component: keyof typeof FAILURES, work: () => void): boolean {
    try {
      work();
      this.set(component, null);
      return true;
    } catch (error) {
      this.fail(component, error);
      return false;
    }
  }
}
