/** An error in a scenario file that prevents it from running. The message says what is wrong and where. */
export class ScenarioError extends Error {
  override readonly name = 'ScenarioError';
}
