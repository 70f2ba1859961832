/** Chooses the Node.js that a package runs on: the distribution's, or one that the package embeds. */

import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, openSync, realpathSync, rmSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { inspectArm64Node } from './arm64-node.js';
import { hasLicense } from './embedded-node.js';
import { PackagingError } from './packaging-error.js';
import { majorOf, SYSTEM_NODE, type TargetNode } from './target-node.js';
import { hasTool, runTool } from './tools.js';

/** The version that package.json requires. */
const NODE_MAJOR = 26;
const FACTS = 'JSON.stringify([process.versions.node, process.config.variables.node_shared, process.execPath])';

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

function requireVersion(node: TargetNode): TargetNode {
  if (majorOf(node) >= NODE_MAJOR) return node;
  throw new PackagingError(
    `baton needs Node.js ${NODE_MAJOR} or newer, but ${node.executable} is version ${node.version}. Name a newer one with --node PATH.`,
  );
}

/** Returns the Node for `--node CHOICE`, where the choice is `system` or an absolute path. Throws `PackagingError`. */
export function selectNode(choice: string = provideNode()): TargetNode {
  const node = requireVersion(namedNode(choice));
  if (node.isEmbedded && node.isFromDistribution) {
    throw new PackagingError(
      `${node.executable} needs other files of this distribution and cannot be embedded. Use --node system to depend on it, or --node PATH to embed a Node.js from nodejs.org or conda-forge.`,
    );
  }
  return node;
}

/** A binary that finds its libraries through an absolute path would not use the package's copies of them. */
function isRelocatable({ executable }: TargetNode): boolean {
  return !/\((?:RPATH|RUNPATH)\).*[[:]\//.test(runTool('readelf', ['--dynamic', executable]));
}

/** Returns why the package cannot contain this Node, or null if it can. */
export function whyNotEmbeddable(node: TargetNode): string | null {
  if (node.isFromDistribution) return 'it needs other files of this distribution';
  if (!hasLicense(node)) return 'its license file is missing';
  if (!existsSync(join(node.prefix, 'include/node/node.h'))) return 'its headers are missing';
  return isRelocatable(node) ? null : 'it loads its libraries from a fixed path';
}

/** Returns the path of the running Node if it is complete, and otherwise installs one from conda-forge. */
function provideNode(): string {
  const running = namedNode(process.execPath);
  const obstacle = whyNotEmbeddable(running);
  if (obstacle === null) return running.executable;
  const problem = `Node.js ${running.version}, which runs this build, cannot be embedded, because ${obstacle}.`;
  if (!hasTool('micromamba')) {
    throw new PackagingError(
      `${problem} Unpack Node.js ${NODE_MAJOR} from nodejs.org and name it with --node PATH, or install micromamba so that the build can download it.`,
    );
  }
  console.error(problem);
  const prefix = join(homedir(), '.cache/baton/package-node');
  mkdirSync(dirname(prefix), { recursive: true });
  // The lock lasts until this process exits, so that another build cannot replace the environment meanwhile.
  runTool('flock', ['3'], { stdio: ['ignore', 'pipe', 'pipe', openSync(`${prefix}.lock`, 'w')] });
  console.error(`Installing Node.js ${NODE_MAJOR} from conda-forge into ${prefix} ...`);
  // An environment from an earlier build may lack security fixes.
  rmSync(prefix, { recursive: true, force: true });
  const source = ['--override-channels', '--channel', 'conda-forge', `nodejs=${NODE_MAJOR}`];
  try {
    runTool('micromamba', ['create', '--yes', '--quiet', '--prefix', prefix, ...source]);
  } catch (error) {
    throw new PackagingError(
      `${(error as Error).message}\nTo build without a download, name a Node.js with --node PATH.`,
    );
  }
  return prefix;
}

/** Returns the Node of the arm64 package on another build machine. Throws `PackagingError`. */
export function selectArm64Node(choice: string | undefined): TargetNode {
  return requireVersion(inspectArm64Node(choice));
}
