/**
 * States what the state machine relies on. A failed assertion stops batond, and the gate then closes when the lease
 * ends, which is safer than deciding from an impossible state. Never assert anything about a peer's message or a file,
 * because the same bad input would stop every node.
 */
export function assert(condition: boolean, claim: string): asserts condition {
  if (!condition) throw new Error(`assertion failed: ${claim}`);
}
