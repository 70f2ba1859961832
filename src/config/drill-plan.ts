/** A package's `drill`: how often it is moved there and back for practice. */
import type { Ms } from '../time.js';

export interface DrillPlan {
  everyMs: Ms;
}
