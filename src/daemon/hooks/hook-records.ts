/** Stores what each package's hooks were last told, so that the next daemon neither repeats nor omits a hook. */

import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { HOOK_STATES, type HookState } from '../../base/model/hook.js';
import { STORED_FORMAT } from '../../config/reading/stored-format.js';
import { replaceFileSync } from '../../config/replace-file.js';
import { assertKnownFormat } from '../../host/startup-error.js';
import type { HookTransition } from './hook-observer.js';

export interface HookRecord {
  state: HookState;
  previous: HookState | null;
  /** The digests of the hooks that have finished for this state, whether or not they succeeded. */
  finished: string[];
  /** The package's `stop` hooks, for a later daemon whose configuration no longer has the package. */
  removal?: Pick<HookTransition, 'hooks' | 'priority' | 'environment'>;
}

export const HOOK_RECORDS_FOLDER = 'hooks';

export class HookRecords {
  readonly #folder: string;
  readonly #owner: string;
  readonly #onError: (error: Error) => void;
  readonly #records = new Map<string, HookRecord>();

  /** `owner` identifies the cluster, the node and the boot. A record of another owner, or a damaged one, is ignored. */
  constructor(runDir: string, owner: string, onError: (error: Error) => void) {
    this.#folder = join(runDir, HOOK_RECORDS_FOLDER);
    this.#owner = owner;
    this.#onError = onError;
  }

  /**
   * Reads the records, and deletes the outdated ones. `packages` maps each package of this node to whether it has hooks
   * here. Returns the states of those with hooks, and the `stop` transitions of the packages that have been removed.
   * Throws `StartupError` if a record has an unknown format.
   */
  load(packages: ReadonlyMap<string, boolean>): { states: Map<string, HookState>; removals: HookTransition[] } {
    const states = new Map<string, HookState>();
    const removals: HookTransition[] = [];
    for (const name of orUndefined(() => readdirSync(this.#folder)) ?? []) {
      const record = this.#read(name);
      if (record && packages.get(name)) {
        states.set(name, record.state);
      } else if (record?.removal && !packages.has(name)) {
        removals.push({ ...record.removal, package: name, state: 'stop', cause: 'removed' });
      } else {
        this.delete(name);
        continue;
      }
      this.#records.set(name, record);
    }
    return { states, removals };
  }

  get(name: string): HookRecord | undefined {
    return this.#records.get(name);
  }

  set(name: string, record: HookRecord): void {
    this.#records.set(name, record);
    const path = join(this.#folder, name);
    try {
      mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
      const text = JSON.stringify({ format: STORED_FORMAT, owner: this.#owner, ...record });
      replaceFileSync(path, text, { ignoreExisting: true, volatile: true });
    } catch (error) {
      // An outdated record could make the next daemon demote the active node.
      orUndefined(() => rmSync(path));
      this.#onError(error as Error);
    }
  }

  delete(name: string): void {
    this.#records.delete(name);
    orUndefined(() => rmSync(join(this.#folder, name)));
  }

  #read(name: string): HookRecord | undefined {
    const path = join(this.#folder, name);
    const record = orUndefined(() => JSON.parse(readFileSync(path, 'utf8')) as (HookRecord & { owner: string }) | null);
    if (!record) return undefined;
    assertKnownFormat(path, record);
    const { owner, state, previous, finished, removal } = record;
    const hasStates = HOOK_STATES.includes(state) && (previous === null || HOOK_STATES.includes(previous));
    if (owner !== this.#owner || !hasStates || !Array.isArray(finished)) return undefined;
    return { state, previous, finished, ...(Array.isArray(removal?.hooks) && { removal }) };
  }
}

function orUndefined<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}
