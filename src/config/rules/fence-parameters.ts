/**
 * Checks the `fenceAgents` section without running any agent. Whether an agent supports its parameters is checked on
 * the hosts where it is installed.
 */

import type { Cluster, FenceAgent } from '../../base/cluster.js';
import { unknownNameMessage, type ConfigKeyPath, type ConfigFinding } from '../problem.js';

type Agent = Extract<FenceAgent['run'], { agent: string }>;

/** Returns whether the text has no control characters, which matters because an agent reads one parameter per line. */
function isSingleLine(text: string): boolean {
  // eslint-disable-next-line no-control-regex
  return !/[\0-\x1f\x7f]/.test(text);
}

export function checkFenceAgents(cluster: Cluster): ConfigFinding[] {
  const nodes = cluster.nodes.map(({ name }) => name);
  return cluster.fenceAgents.flatMap(({ nodes: covered, run }, i) => {
    const at: ConfigKeyPath = ['fenceAgents', i];
    const ofPlugs = 'agent' in run ? Object.keys(run.plugs) : [];
    const named = covered.filter((node) => !ofPlugs.includes(node));
    const unknown = named.flatMap((node) => unknownNode(node, nodes, [...at, 'nodes', covered.indexOf(node)]));
    return 'agent' in run ? [...unknown, ...parameters(run, at), ...plugs(run, covered, nodes, at)] : unknown;
  });
}

function unknownNode(node: string, nodes: readonly string[], path: ConfigKeyPath): ConfigFinding[] {
  return nodes.includes(node) ? [] : [{ path, text: unknownNameMessage('node', node, nodes) }];
}

function parameters({ parameters: given }: Agent, at: ConfigKeyPath): ConfigFinding[] {
  return Object.entries(given).flatMap(([name, value]): ConfigFinding[] => {
    const path = [...at, 'parameters', name];
    if (name === 'action') {
      return [
        {
          path,
          text: 'action cannot be set under parameters; set action: off or action: reboot on the fence agent itself',
        },
      ];
    }
    return isSingleLine(value)
      ? []
      : [{ path, text: 'the value contains a line break or another control character; write it as a single line' }];
  });
}

function plugs(
  { parameters: given, plugs: all }: Agent,
  covered: readonly string[],
  nodes: string[],
  at: ConfigKeyPath,
) {
  const found = Object.entries(all).flatMap(([node, plug]) => {
    const path = [...at, 'plugs', node];
    const unfit = isSingleLine(plug)
      ? []
      : [{ path, text: 'the value contains a line break or another control character; write it as a single line' }];
    return [...unknownNode(node, nodes, path), ...unfit];
  });
  if (Object.keys(all).length === 0) return found;
  for (const name of ['plug', 'port']) {
    if (given[name] !== undefined) {
      found.push({
        path: [...at, 'parameters', name],
        text: `the parameter ${name} conflicts with the key plugs; remove one of them`,
      });
    }
  }
  for (const node of covered) {
    if (all[node] === undefined && nodes.includes(node)) {
      found.push({
        path: [...at, 'plugs'],
        text: `this agent must fence node ${node}, but its plugs setting has no entry for that node; add the plug (the outlet, port or VM name) of ${node}`,
      });
    }
  }
  return found;
}
