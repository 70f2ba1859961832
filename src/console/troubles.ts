/** The duty has one alarm, and several parts that may each have a reason for it. */

type Part = 'page' | 'answers' | keyof typeof FAILURES;

const FAILURES = {
  journal: 'the live page cannot follow the journal',
  status: 'the live page cannot read the status',
  drawing: 'the live page cannot be drawn',
};

export class Troubles {
  readonly #alarm: (text: string | null) => void;
  readonly #texts = new Map<Part, string | null>();

  constructor(alarm: (text: string | null) => void) {
    this.#alarm = alarm;
  }

  /** Null: that part is well. */
  set(part: Part, text: string | null): void {
    // An alarm that a former companion has left stands until the page's port has been tried.
    const before = this.#texts.get(part) ?? (part === 'page' && !this.#texts.has(part) ? undefined : null);
    if (text === before) return;
    this.#texts.set(part, text);
    this.#alarm([...this.#texts.values()].filter((one) => one !== null).join('; ') || null);
  }

  fail(part: keyof typeof FAILURES, error: unknown): void {
    this.set(part, `${FAILURES[part]}: ${error instanceof Error ? error.message : String(error)}`);
  }

  /** False: it has thrown, and the alarm says so until the next attempt succeeds. */
  attempt(part: keyof typeof FAILURES, work: () => void): boolean {
    try {
      work();
      this.set(part, null);
      return true;
    } catch (error) {
      this.fail(part, error);
      return false;
    }
  }
}
