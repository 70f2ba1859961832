/** A problem that keeps a package's programs from running properly on a host. */

import type { HostFinding } from '../finding.js';

export type ProgramFinding = HostFinding<'error' | 'warning'>;
