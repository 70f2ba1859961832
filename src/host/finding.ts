/** Defines what every check of a host reports. Each check narrows the severities, and may add what the finding is about. */

export type HostSeverity = 'error' | 'warning' | 'note';

export interface HostFinding<Severity extends HostSeverity = HostSeverity> {
  severity: Severity;
  /** What is wrong. */
  text: string;
  /** What the administrator can do about it. */
  fix: string;
}
