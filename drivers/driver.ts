/**
 * The interface between the state machine and its environment. A driver performs actions and delivers inputs. There are
 * two implementations: `linux` (the real kernel) and `simulator` (memory and virtual time).
 */

import type { Ms } from '../src/base/time.js';
import type { Action } from '../src/core/action.js';
import type { Input } from '../src/core/input.js';

export interface Driver {
  /** Returns the monotonic time in milliseconds, which is the `now` of every step. */
  now(): Ms;
  /** Starts delivering inputs to `handleInput`, one at a time and never from within `perform`. */
  open(handleInput: (input: Input) => void): Promise<void>;
  /** Performs the actions in the given order. It never blocks, and never throws because of a failure in the environment. */
  perform(actions: readonly Action[]): void;
  /**
   * Schedules one wake-up at `deadline`, replacing the previous one. The driver drains the sockets before it delivers
   * the `woke` input.
   */
  wakeAt(deadline: Ms): void;
  close(): Promise<void>;
}
