/** Describes the Node.js that a package runs on. */

export interface TargetNode {
  executable: string;
  /** The version, such as `26.8.2`. */
  version: string;
  /** The directory that contains `bin/node` and `include/node`. */
  prefix: string;
  /** Whether the package contains this Node. Otherwise, it depends on the distribution's package `nodejs`. */
  isEmbedded: boolean;
  /** Whether this Node is linked against the system's libnode, as the builds of distributions are. */
  isFromDistribution: boolean;
  /** Whether the package is for arm64 and the build machine is not. */
  isCrossBuild?: boolean;
}

export const SYSTEM_NODE = '/usr/bin/node';

export const majorOf = ({ version }: Pick<TargetNode, 'version'>): number => Number.parseInt(version, 10);

/** Returns the sentence about Node.js for the package's description. */
export function describeNode(node: TargetNode): string {
  return node.isEmbedded
    ? `This package includes its own copy of Node.js ${node.version}.`
    : `This package uses the system's Node.js, and was built with ${node.version}.`;
}
