/**
 * The program of the worker processes of `baton audit` and `baton what-if`. It is bundled like a command
 * (bin/bundle.mjs), because loading the simulator's modules one by one takes longer than a small simulation.
 */

import { serveWorkerTasks } from '../worker-pool.js';
import { AUDIT_JOB, runAuditTask } from './jobs.js';
import { REHEARSAL_JOB, runRehearsal } from './rehearsals.js';

serveWorkerTasks(AUDIT_JOB, runAuditTask);
serveWorkerTasks(REHEARSAL_JOB, runRehearsal);
