/** The catalog of all planted bugs. */

import { BYSTANDER_MUTANTS } from './bystanders.js';
import { CHANGE_MUTANTS } from './change.js';
import { FENCING_MUTANTS } from './fencing.js';
import { HEALTH_MUTANTS } from './health.js';
import { LEASE_MUTANTS } from './lease.js';
import { LINK_QUALITY_MUTANTS } from './link-quality.js';
import { MEMBERSHIP_MUTANTS } from './membership.js';
import type { Mutant } from './mutant.js';
import { PACKAGE_MUTANTS } from './package.js';
import { PROCEDURE_MUTANTS } from './procedures.js';
import { PROGRAM_MUTANTS } from './programs.js';
import { REACHABILITY_MUTANTS } from './reachability.js';
import { RELAY_MUTANTS } from './relay.js';
import { ROUTED_MUTANTS } from './routed.js';
import { SHORTCUT_MUTANTS } from './shortcuts.js';
import { SOLE_VOTER_MUTANTS } from './sole-voter.js';
import { STORAGE_MUTANTS } from './storage.js';
import { TAKEOVER_MUTANTS } from './takeover.js';

export const MUTANTS: readonly Mutant[] = [
  ...MEMBERSHIP_MUTANTS,
  ...LEASE_MUTANTS,
  ...HEALTH_MUTANTS,
  ...PACKAGE_MUTANTS,
  ...TAKEOVER_MUTANTS,
  ...PROGRAM_MUTANTS,
  ...STORAGE_MUTANTS,
  ...FENCING_MUTANTS,
  ...SOLE_VOTER_MUTANTS,
  ...CHANGE_MUTANTS,
  ...RELAY_MUTANTS,
  ...ROUTED_MUTANTS,
  ...SHORTCUT_MUTANTS,
  ...REACHABILITY_MUTANTS,
  ...BYSTANDER_MUTANTS,
  ...LINK_QUALITY_MUTANTS,
  ...PROCEDURE_MUTANTS,
];
