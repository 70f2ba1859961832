/**
 * Defines how the state machine obtains sentences. It decides on data alone, but its outputs have text fields that
 * released programs and peers read. `render/wording` fills them, and nothing in the core looks at the result.
 */
import type { AgentOutcome } from './input.js';

export interface Wording {
  /** Describes how a command ended, as a phrase that follows the command's name. */
  agentOutcome(outcome: AgentOutcome): string;
}
