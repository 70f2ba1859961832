/** Defines a companion service, which is one of the tasks of the companion process, and the context that it receives. */

import type { Control } from '../client/control.js';
import type { CompanionConfig } from './protocol.js';

export interface CompanionContext extends CompanionConfig {
  /** The connection to this node's batond, which all companion services share. */
  control: Control;
  /**
   * Raises the alarm of this companion service, or changes its text. Passing null clears the alarm. `isPaused`
   * means that the service cannot work on this node at present, although nothing is wrong.
   */
  alarm: (text: string | null, details?: { isPaused: true }) => void;
  /** A signal that is aborted when batond stops, dies or loads a new configuration. */
  signal: AbortSignal;
}

/**
 * Runs a companion service, and resolves when it has cleaned up after the abort signal. If it throws, its alarm is
 * raised and it is restarted.
 */
export type CompanionService = (context: CompanionContext) => Promise<void>;
