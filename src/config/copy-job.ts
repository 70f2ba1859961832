/** An entry of a package's `copy`: files that go from its holder to its other nodes. */

export interface CopyJob {
  path: string;
}
