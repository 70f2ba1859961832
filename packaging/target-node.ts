/** Chooses the Node.js that a package runs on: the distribution's, or one that the package embeds. */

import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, openSync, realpathSync, rmSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { describeNodeEndOfLife } from '../src/host/node-support.js';
import { PackagingError } from './packaging-error.js';
import { hasTool, runTool } from './tools.js';

export interface TargetNode {
  executable: string;
  /** The version, such as `24.16.0`. */
  version: string;
  /** The directory that contains `bin/node` and `include/node`. */
  prefix: string;
  /** Whether the package contains this Node. Otherwise, it depends on the distribution's package `nodejs`. */
  isEmbedded: boolean;
  /** Whether this Node is linked against the system's libnode, as the builds of distributions are. */
  isFromDistribution: boolean;
  /** Whether the package is for arm64 and the build machine is not. The paths above then serve only for the headers. */
  isCrossBuild?: boolean;
}

export const SYSTEM_NODE = '/usr/bin/node';
const MAJOR_MIN = 20;
/** The version with long-term support that the release tier tests. */
const RELEASE_MAJOR = 24;
const FACTS = 'JSON.stringify([process.versions.node, process.config.variables.node_shared, process.execPath])';

export const majorOf = ({ version }: Pick<TargetNode, 'version'>): number => Number.parseInt(version, 10);

/** Returns null if the program is not a working Node. */
function inspect(program: string, isEmbedded: boolean): TargetNode | null {
  try {
    const { stdout } = spawnSync(program, ['-p', FACTS], { encoding: 'utf8', timeout: 60_000 });
    const [version, isShared, path] = JSON.parse(stdout) as [string, boolean, string];
    const executable = realpathSync(path);
    const prefix = dirname(dirname(executable));
    return { executable, version, prefix, isEmbedded, isFromDistribution: isShared && prefix === '/usr' };
  } catch {
    return null;
  }
}

/**
 * Chooses the Node when the builder names none. The distribution's Node is preferred while it is supported, because it
 * receives updates. `system` is null if the build machine has none that belongs to this package format.
 */
export function defaultNode(running: TargetNode, system: TargetNode | null, now: Date): TargetNode {
  if (system === null || !system.isFromDistribution) return running;
  return describeNodeEndOfLife(system.version, now) === null || running.isFromDistribution ? system : running;
}

function namedNode(choice: string): TargetNode {
  const isSystem = choice === 'system';
  const isFolder = !isSystem && existsSync(choice) && statSync(choice).isDirectory();
  const program = isSystem ? SYSTEM_NODE : join(choice, isFolder ? 'bin/node' : '');
  const node = inspect(program, !isSystem);
  if (node === null) {
    throw new PackagingError(
      `${program} is not a Node.js that runs on this machine. --node takes the word "system", the path of a node binary, or the directory that contains bin/node.`,
    );
  }
  return node;
}

/**
 * Returns the Node for `--node CHOICE`, where the choice is `system` or an absolute path. `isInstalledPackage` tells
 * whether the package manager of this format installed a file. Throws `PackagingError`.
 */
export function selectNode(choice: string | undefined, isInstalledPackage: (path: string) => boolean): TargetNode {
  const system = (): TargetNode | null => {
    const found = inspect(SYSTEM_NODE, false);
    return found?.isFromDistribution && isInstalledPackage(SYSTEM_NODE) ? found : null;
  };
  const node =
    choice === undefined ? defaultNode(namedNode(process.execPath), system(), new Date()) : namedNode(choice);
  if (majorOf(node) < MAJOR_MIN) {
    throw new PackagingError(
      `baton needs Node.js ${MAJOR_MIN} or newer, but ${node.executable} is version ${node.version}. Name a newer one with --node PATH.`,
    );
  }
  if (node.isEmbedded && node.isFromDistribution) {
    throw new PackagingError(
      `${node.executable} needs other files of this distribution and cannot be embedded. Use --node system to depend on it, or --node PATH to embed a Node.js from nodejs.org or conda-forge.`,
    );
  }
  return node;
}

/** Returns whether a release may embed this Node. */
export function isFitForRelease(node: TargetNode, now: Date): boolean {
  return !node.isFromDistribution && describeNodeEndOfLife(node.version, now) === null;
}

/** A binary that finds its libraries through an absolute path would not use the package's copies of them. */
function isRelocatable({ executable }: TargetNode): boolean {
  return !/\((?:RPATH|RUNPATH)\).*[[:]\//.test(runTool('readelf', ['--dynamic', executable]));
}

/**
 * Returns the path of a supported Node to embed: the running one if possible, and otherwise one that it installs from
 * conda-forge. Throws `PackagingError`.
 */
export function provideSupportedNode(): string {
  const running = namedNode(process.execPath);
  if (isFitForRelease(running, new Date()) && isRelocatable(running)) return running.executable;
  if (!hasTool('micromamba')) {
    throw new PackagingError(
      `Node.js ${running.version}, which runs this build, is past its end of life or cannot be embedded. Unpack Node.js ${RELEASE_MAJOR} from nodejs.org and name it with --node PATH, or install micromamba so that the build can download it.`,
    );
  }
  const prefix = join(homedir(), '.cache/baton/package-node');
  mkdirSync(dirname(prefix), { recursive: true });
  // The lock lasts until this process exits, so that another build cannot replace the environment meanwhile.
  runTool('flock', ['3'], { stdio: ['ignore', 'pipe', 'pipe', openSync(`${prefix}.lock`, 'w')] });
  console.error(`Installing Node.js ${RELEASE_MAJOR} from conda-forge into ${prefix} ...`);
  // An environment from an earlier build may lack security fixes.
  rmSync(prefix, { recursive: true, force: true });
  const source = ['--override-channels', '--channel', 'conda-forge', `nodejs=${RELEASE_MAJOR}`];
  try {
    runTool('micromamba', ['create', '--yes', '--quiet', '--prefix', prefix, ...source]);
  } catch (error) {
    throw new PackagingError(
      `${(error as Error).message}\nTo build without a download, name a Node.js with --node PATH.`,
    );
  }
  return prefix;
}

/**
 * Returns the Node of a single package if the builder names none. Without micromamba, it may be past its end of life.
 * Throws `PackagingError`.
 */
export function selectBestNode(isInstalledPackage: (path: string) => boolean): TargetNode {
  const local = selectNode(undefined, isInstalledPackage);
  const isSupported = describeNodeEndOfLife(local.version, new Date()) === null;
  if ((isSupported && !local.isEmbedded) || !hasTool('micromamba')) return local;
  return selectNode(provideSupportedNode(), isInstalledPackage);
}

/** Returns the Node of the arm64 package on another build machine. It is the server's own, in any supported version. */
export function crossBuildNode(): TargetNode {
  return { ...namedNode(process.execPath), version: String(MAJOR_MIN), isEmbedded: false, isCrossBuild: true };
}

/** Returns the sentence about Node.js for the package's description. */
export function describeNode(node: TargetNode): string {
  if (node.isCrossBuild) return `This package uses the system's Node.js, version ${node.version} or later.`;
  return node.isEmbedded
    ? `This package includes its own copy of Node.js ${node.version}.`
    : `This package uses the system's Node.js, and was built with ${node.version}.`;
}
