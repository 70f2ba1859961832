/** An error in a scenario file that prevents it from running. The message says what is wrong and where. */
export class ScenarioError extends Error {
  override readonly name = 'ScenarioError';
}

/** Thrown for a fault that is injected while it is active, or healed while it is not. */
export class FaultStateError extends Error {}

/** Thrown for a fault that does not exist and resembles none that does. The message lists all faults. */
export class UnknownFaultError extends Error {
  readonly verb: string;

  constructor(message: string, verb: string) {
    super(message);
    this.verb = verb;
  }
}
