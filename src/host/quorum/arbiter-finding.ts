/** A problem that keeps this node from using its tie-breaker or etcd arbiter. */
export interface ArbiterFinding {
  severity: 'error' | 'warning';
  text: string;
  fix: string;
}
