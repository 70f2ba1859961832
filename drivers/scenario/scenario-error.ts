/** A scenario file that cannot be played: what is wrong with it, and where. */
export class ScenarioError extends Error {
  override readonly name = 'ScenarioError';
}
