/** Defines a package's hooks: commands that run when the package changes its state on a node. */

import type { Ms } from '../time.js';

export const HOOK_STATES = ['active', 'standby', 'fault', 'stop'] as const;

export type HookState = (typeof HOOK_STATES)[number];

export interface Hook {
  /** The states that run the hook when the node enters them. */
  on: HookState[];
  command: string[];
  /** If absent, the command runs as root. */
  user?: string;
  timeoutMs: Ms;
  /** If absent, the hook runs on all nodes of the package. */
  nodes?: string[];
  /** If set, these two arguments are appended, followed by keepalived's name for the state and the node's priority. */
  keepalivedArguments?: string[];
}

/** Returns the hooks of a package that run on the node, in the order of the configuration. */
export function hooksOnNode({ nodes, hooks = [] }: { nodes: readonly string[]; hooks?: Hook[] }, node: string): Hook[] {
  return nodes.includes(node) ? hooks.filter((hook) => hook.nodes?.includes(node) ?? true) : [];
}
