/** Defines what every check of a host reports. Each check narrows the severities, and may add what the finding is about. */

export type HostSeverity = 'error' | 'warning' | 'note';

export interface HostFinding<Severity extends HostSeverity = HostSeverity> {
  severity: Severity;
  /** The description of the problem. */
  text: string;
  /** The remedy, as advice to the administrator. */
  fix: string;
  /** Whether `baton apply` refuses a change that introduces this warning. */
  isErrorIfNew?: true;
}
