/** Lets other mechanisms bring the next evaluation of the packages forward. Only the evaluation itself puts it off. */

import type { Ms } from '../../../base/time.js';
import type { FloatingAddressesState } from './state.js';

export function evaluateBy(floating: FloatingAddressesState, at: Ms): void {
  floating.lookAt = Math.min(floating.lookAt ?? at, at);
}
