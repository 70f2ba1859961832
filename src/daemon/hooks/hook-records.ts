/** Stores what each package's hooks were last told, so that the next daemon neither repeats nor omits a hook. */
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { HOOK_STATES, type HookState } from '../../config/model/hook.js';
import { STORED_FORMAT } from '../../config/reading/stored-format.js';
import { replaceFileSync } from '../../config/replace-file.js';
import { assertKnownFormat } from '../../host/startup-error.js';

export interface HookRecord {
  state: HookState;
  previous: HookState | null;
  /** The digests of the hooks that have finished for this state, whether or not they succeeded. */
  finished: string[];
}

export class HookRecords {
  readonly #folder: string;
  readonly #owner: string;
  readonly #onError: (error: Error) => void;
  readonly #records = new Map<string, HookRecord>();

  /** `owner` identifies the cluster, the node and the boot. A record of another owner, or a damaged one, is ignored. */
  constructor(runDir: string, owner: string, onError: (error: Error) => void) {
    this.#folder = join(runDir, 'hooks');
    this.#owner = owner;
    this.#onError = onError;
  }

  /**
   * Reads the records of these packages and returns their states. Other records are outdated, and are deleted. Throws
   * `StartupError` if a record has an unknown format.
   */
  load(packages: ReadonlySet<string>): Map<string, HookState> {
    for (const name of orUndefined(() => readdirSync(this.#folder)) ?? []) {
      const record = packages.has(name) ? this.#read(name) : undefined;
      if (record === undefined) this.delete(name);
      else this.#records.set(name, record);
    }
    return new Map([...this.#records].map(([name, { state }]) => [name, state]));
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
    const { owner, state, previous, finished } = record;
    const hasStates = HOOK_STATES.includes(state) && (previous === null || HOOK_STATES.includes(previous));
    return owner === this.#owner && hasStates && Array.isArray(finished) ? { state, previous, finished } : undefined;
  }
}

function orUndefined<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}
