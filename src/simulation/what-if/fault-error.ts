/** Thrown when a simulation run aborts, so that nothing can be concluded about its faults. */
export class SimulationError extends Error {
  override readonly name = 'SimulationError';
  constructor(faults: readonly string[], broken: string) {
    super(`the simulation of ${faults.join(' and ')} failed: ${broken}\nThis is a bug in baton. Please report it.`);
  }
}

/** Thrown for a fault that cannot be injected into this cluster. The message says what is wrong and lists what can fail. */
export class FaultError extends Error {
  override readonly name = 'FaultError';
}
