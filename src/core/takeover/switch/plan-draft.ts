/** A plan while it is made: what it starts from, and its steps so far, each with the step that undoes it. */
import type { Step } from '../../action.js';
import type { NicObservation } from '../../input.js';
import type { Ledger } from '../ledger.js';
import type { Portfolio } from '../portfolio.js';

export interface PlanInput {
  /** With lifetimes as of now. */
  portfolio: Portfolio;
  /** The primary, in whose terms the portfolio is written. */
  home: string;
  target: NicObservation;
  /** The other NICs of the net on this node, as far as they exist. */
  others: readonly NicObservation[];
  /** NICs of the net that are gone, perhaps only by that name: what they may still have is deleted where the hands find them. */
  gone: readonly string[];
  /** All other NICs seen, of whatever net: their routes must not be hit. */
  beside: readonly NicObservation[];
  ledger: Ledger;
  /** Does the kernel ask once more for IPv6 addresses that another machine had, too? */
  asksAgain: boolean;
}

export class Plan {
  readonly steps: Step[] = [];
  readonly undo: Step[] = [];

  push(step: Step, undo: Step): void {
    this.steps.push(step);
    this.undo.push(undo);
  }
}
