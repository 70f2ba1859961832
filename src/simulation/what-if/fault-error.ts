/** A rehearsal broke off: of those faults nothing can be said. */
export class RehearsalError extends Error {
  override readonly name = 'RehearsalError';
  constructor(faults: readonly string[], broken: string) {
    super(
      `the simulator could not rehearse ${faults.join(' and ')}: ${broken}\nthat is a fault of baton: please report it`,
    );
  }
}

/** A fault that cannot be dealt to this cluster: what is wrong with it, and what can fail. */
export class FaultError extends Error {
  override readonly name = 'FaultError';
}
