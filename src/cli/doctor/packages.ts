/** Reports the verdict on each package for `baton doctor`, in the same words as `baton status`. */
import { serviceStates } from '../../render/alarm/service-state.js';
import { adviceLines, diagnose } from '../../render/diagnosis/diagnose.js';
import { unverifiedNotes } from '../../render/diagnosis/package-findings.js';
import type { Diagnosis } from './diagnosis.js';
import type { HostFacts } from './host-facts.js';

export function diagnosePackages({ daemon }: Pick<HostFacts, 'daemon'>): Diagnosis[] {
  if (!daemon || daemon.shadow) return [];
  const { status } = daemon;
  const changing = serviceStates(status).flatMap(({ name, cause }) => (cause === 'changing' ? name : []));
  const problems = diagnose(status).flatMap((problem): Diagnosis[] => {
    const { packages, severity, text } = problem;
    if (packages === undefined) return [];
    const isOutage = severity === 'critical' && packages.some((name) => !changing.includes(name));
    // The doctor has probed the silent nodes, so its own advice about the quorum rests on better evidence.
    const fix = status.membership?.quorum === false ? 'Restore the quorum first.' : adviceLines(problem)[0]!;
    return [{ what: 'package', severity: isOutage ? 'error' : 'warning', text, fix }];
  });
  const fix = 'No action is needed. To let baton test the service from outside, see docs/configuring/reachability.md.';
  const notes = unverifiedNotes(status).map((text): Diagnosis => ({
    what: 'not-verified',
    severity: 'note',
    text,
    fix,
  }));
  return [...problems, ...notes];
}
