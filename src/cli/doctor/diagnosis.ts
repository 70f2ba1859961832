/** One problem that `baton doctor` found on this host, and how to fix it. */
export interface Diagnosis {
  /** A stable code that identifies the problem in `--json` output. */
  what: string;
  /**
   * `error` means that baton cannot work or would harm the host, or that a problem is critical. `warning` means that
   * something will interfere with baton. `note` describes something that baton does not handle, or handles automatically.
   */
  severity: 'error' | 'warning' | 'note';
  text: string;
  fix: string;
}
