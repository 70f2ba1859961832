/** The cluster files of a scenario's nodes. Most nodes have the same one, and equal files are read once. */
import { stringify } from 'yaml';
import type { Cluster } from '../../src/config/cluster.js';
import { parseCluster } from '../../src/config/parse.js';
import { ClusterFileError } from '../../src/config/problem.js';
import { namedFile } from '../../src/drill/floating.js';
import type { Scenario } from '../../src/drill/scenario.js';

const KEY = { key: '/etc/baton/cluster.key' };

export class ClusterFiles {
  readonly #scenario: Scenario;
  /** By what is in the file. */
  readonly #texts = new Map<string, string>();
  /** By text. */
  readonly #known = new Map<string, Cluster>();

  constructor(scenario: Scenario) {
    this.#scenario = scenario;
  }

  /** As that node has it; `later`: after `new-file`. */
  textOf(node: string, later = false): string {
    const { cluster, differs, later: laterKeys } = this.#scenario;
    return this.#written({ cluster: 'drill', ...KEY, ...cluster, ...differs[node], ...KEY, ...(later && laterKeys) });
  }

  /** One that an operator may apply. Throws an Error where the scenario has none of that name. */
  named(name: string): string {
    return this.#written({ cluster: 'drill', ...KEY, ...namedFile(this.#scenario, name) });
  }

  of(node: string, later = false): Cluster {
    return this.read(this.textOf(node, later));
  }

  /** Throws ClusterFileError. */
  read(text: string): Cluster {
    const known = this.#known.get(text) ?? parseCluster(text, this.#scenario.name);
    this.#known.set(text, known);
    return known;
  }

  /** Of those that an operator may apply, the ones that are valid. */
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

  #written(file: object): string {
    const content = JSON.stringify(file);
    const text = this.#texts.get(content) ?? stringify(file);
    this.#texts.set(content, text);
    return text;
  }
}
