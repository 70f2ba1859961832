/**
 * Provides the configuration files of a scenario's nodes. Most nodes have the same file, and identical files are parsed
 * only once.
 */

import { stringify } from 'yaml';
import type { Cluster } from '../../../src/base/cluster.js';
import { parseCluster } from '../../../src/config/parse.js';
import { ClusterFileError } from '../../../src/config/problem.js';
import { getNamedConfig } from '../../scenario/floating.js';
import type { Scenario } from '../../scenario/scenario.js';

const KEY = { key: '/etc/baton/cluster.key' };

export class ScenarioConfigFiles {
  readonly #scenario: Scenario;
  /** Caches the YAML text of each file, keyed by its content as JSON. */
  readonly #texts = new Map<string, string>();
  /** Caches the parsed configurations, keyed by their text. */
  readonly #known = new Map<string, Cluster>();

  constructor(scenario: Scenario) {
    this.#scenario = scenario;
  }

  /**
   * Returns the text of the node's configuration file. With `later`, it returns the replacement that the `new-file`
   * fault installs.
   */
  textForNode(node: string, later = false): string {
    const { cluster, differs, later: laterKeys } = this.#scenario;
    return this.#serialize({ cluster: 'drill', ...KEY, ...cluster, ...differs[node], ...KEY, ...(later && laterKeys) });
  }

  /**
   * Returns the text of a named file that an operator can apply. Throws an Error if the scenario has no file of that
   * name.
   */
  named(name: string): string {
    return this.#serialize({ cluster: 'drill', ...KEY, ...getNamedConfig(this.#scenario, name) });
  }

  forNode(node: string, later = false): Cluster {
    return this.read(this.textForNode(node, later));
  }

  /** Parses a configuration file. Throws `ClusterFileError` if it is invalid. */
  read(text: string): Cluster {
    return this.#known.getOrInsertComputed(text, () => parseCluster(text, this.#scenario.name));
  }

  /** Returns the valid configurations among the files that an operator can apply. */
  applicable(): Cluster[] {
    return Object.keys(this.#scenario.files).flatMap((name) => {
      try {
        return this.read(this.named(name));
      } catch (error) {
        if (error instanceof ClusterFileError) return [];
        throw error;
      }
    });
  }

  #serialize(file: object): string {
    const content = JSON.stringify(file);
    return this.#texts.getOrInsertComputed(content, () => stringify(file));
  }
}
