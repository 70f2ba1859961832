/** What stands in the way of a package's programs on a host. */
export interface ProgramFinding {
  severity: 'error' | 'warning';
  text: string;
  fix: string;
}
