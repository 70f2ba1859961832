/** A problem that keeps a package's programs from running properly on a host. */
export interface ProgramFinding {
  severity: 'error' | 'warning';
  text: string;
  fix: string;
}
