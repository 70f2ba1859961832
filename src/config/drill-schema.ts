/** The form of a package's `drill`. */
import type { DrillPlan } from './drill-plan.js';
import * as word from './words.js';
import { mapping } from './words.js';

export const drillPlan = mapping({ every: word.duration }).transform(({ every }): DrillPlan => ({ everyMs: every }));
