/**
 * The configuration of two nodes with an etcd arbiter. The functions below return the problems reported for variations
 * of it.
 */

import { assertApplicable, parseClusterFile } from '../../src/config/parse.js';
import { ClusterFileError, type LocatedConfigProblem } from '../../src/config/problem.js';

export const TWO_NODE_CONFIG = `cluster: shop
key: /etc/baton/cluster.key
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
  private1: { heartbeat: private }
nodes:
  alpha:
    public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    private1: { primary: hb0, address: 10.78.0.1/24 }
  beta:
    public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
    private1: { primary: hb0, address: 10.78.0.2/24 }
quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
packages:
  web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] }
`;

/** A pair of the text to find and the text that replaces it. */
export type TextReplacement = readonly [string, string];

export function twoNodeConfigWith(changes: readonly TextReplacement[]): string {
  return changes.reduce((text, [from, to]) => {
    if (!text.includes(from)) throw new Error(`"${from}" does not stand there`);
    return text.replace(from, to);
  }, TWO_NODE_CONFIG);
}

function formatProblems(problems: readonly LocatedConfigProblem[]): string[] {
  return problems.map(({ at, text }) => `${at}: ${text}`);
}

export function configErrorsWith(changes: readonly TextReplacement[]): string[] {
  try {
    assertApplicable(parseClusterFile(twoNodeConfigWith(changes), 'c.yaml'), 'c.yaml');
    return [];
  } catch (error) {
    if (!(error instanceof ClusterFileError)) throw error;
    return formatProblems(error.problems);
  }
}

/** Returns the warnings for the modified configuration. Throws `ClusterFileError` if it is invalid. */
export function configWarningsWith(changes: readonly TextReplacement[]): string[] {
  return formatProblems(parseClusterFile(twoNodeConfigWith(changes), 'c.yaml').warnings);
}
