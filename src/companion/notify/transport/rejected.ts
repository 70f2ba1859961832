/** The receiver works, but will never take this message: to try it again would hold up all that follow. */
export class Rejected extends Error {
  override readonly name = 'Rejected';
}
