/** One of the things that the companion does, and what it is given for that. */
import type { Control } from '../client/control.js';
import type { Assignment } from './assignment.js';

export interface Charge extends Assignment {
  /** To this node's batond. All duties share it. */
  control: Control;
  /** Raises the alarm of this duty, or changes its text; null clears it. */
  alarm: (text: string | null) => void;
  /** batond ends, is gone, or has taken another cluster file. */
  signal: AbortSignal;
}

/** Resolves when it has put its things away after the signal. One that throws raises its alarm, and is begun again. */
export type Duty = (charge: Charge) => Promise<void>;
