/**
 * Finds the fault of an earlier audit that corresponds to a fault of the new one, which is called its twin. The twin depends
 * on the package, because a fault of its active node corresponds to the same fault of its former active node.
 */

import { parseFault } from '../../../../drivers/scenario/fault.js';
import { isServiceFault, type AuditCaseResult } from '../audit-case.js';
import { holdersIn, type CompleteAudit } from '../audit.js';
import { findFormerNames, type FormerName } from './former-names.js';

export const casesOf = ({ report, pairs }: CompleteAudit): AuditCaseResult[] => [...report.singles, ...pairs];

export class Twins {
  /** The former names if no package is concerned. */
  readonly formerName: FormerName;
  readonly #bySubject = new Map<string, FormerName>();
  readonly #earlier: Map<string, AuditCaseResult>;

  constructor(now: CompleteAudit, before: CompleteAudit) {
    this.formerName = findFormerNames(now.situation, before.situation);
    this.#earlier = new Map(
      casesOf(before).map((caseResult) => [identityOf(caseResult, (_, name) => name), caseResult]),
    );
    const formerHolders = holdersIn(before.report.singles);
    for (const [subject, node] of Object.entries(holdersIn(now.report.singles))) {
      const former = formerHolders[this.formerName('package', subject)];
      if (former !== undefined) {
        this.#bySubject.set(subject, findFormerNames(now.situation, before.situation, { node, former }));
      }
    }
  }

  /** Returns whether the package or address was served in both audits. */
  isCompared(subject: string): boolean {
    return this.#bySubject.has(subject);
  }

  formerNamesFor(subject: string): FormerName {
    return this.#bySubject.get(subject) ?? this.formerName;
  }

  /** Returns the fault's twin or, if it has none, all earlier faults of its kind. */
  counterpartsOf(caseResult: AuditCaseResult, subject: string): AuditCaseResult[] {
    const twin = this.#earlier.get(identityOf(caseResult, this.formerNamesFor(subject)));
    if (twin !== undefined) return [twin];
    const kind = kindOf(caseResult);
    return [...this.#earlier.values()].filter((former) => kindOf(former) === kind);
  }
}

/** Identifies how components fail, whichever they are. All ways in which a service fails are one kind. */
function kindOf(caseResult: AuditCaseResult): string {
  if (isServiceFault(caseResult) && caseResult.parts.length === 1) return 'service';
  return identityOf(caseResult, () => '');
}

/** Identifies the faults of a case. The failure of a service is the same on whichever node it runs, and whichever checks notice it. */
function identityOf({ faults }: AuditCaseResult, nameOf: FormerName): string {
  const identities = faults.map(parseFault).map((fault) => {
    if (fault.fault === 'service-off') return `${fault.fault} ${nameOf('package', fault.package)}`;
    if (fault.fault === 'program-die') return `${fault.fault} ${nameOf('package', fault.package)} ${fault.nth}`;
    return JSON.stringify({
      ...fault,
      ...('node' in fault && { node: nameOf('node', fault.node) }),
      ...('at' in fault && fault.at && { at: nameOf('nic', `${fault.at.node}.${fault.at.nic}`) }),
      ...('switch' in fault && { switch: nameOf('switch', fault.switch) }),
      ...('trunk' in fault && fault.trunk && { trunk: nameOf('trunk', fault.trunk) }),
      ...('client' in fault && { client: nameOf('target', fault.client) }),
    });
  });
  return [...new Set(identities)].sort().join();
}
