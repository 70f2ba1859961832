/**
 * Encodes the deliberate differences between what keepalived and baton tell a notify script. Each key is a heading in
 * docs/reference/keepalived-differences.md. Any difference that is not encoded here fails the comparison.
 */

/**
 * Takes what keepalived told one script on one node during a step, such as `['BACKUP 100', 'MASTER 102']`, and what
 * baton told it. Returns whether this difference, and nothing else, separates the two.
 */
type Difference = (keepalived: string[], baton: string[], hasStarted: boolean) => boolean;

export const DIFFERENCES: Record<string, Difference> = {};
