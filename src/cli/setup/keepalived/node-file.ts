/**
 * One node's keepalived configuration during its translation. Reading a statement marks it as handled, and
 * `unimported.ts` reports all others, so that no statement can be dropped silently.
 */

import type { Cluster, ClusterNode, NodeNet } from '../../../base/cluster.js';
import type { ImportHost } from './host.js';
import { createCount, type Count } from './limits.js';
import { statementText, type ImportNotes, type KeepalivedStatement } from './statement.js';

export interface NodeSource {
  node: ClusterNode;
  path: string;
  statements: KeepalivedStatement[];
}

export interface ImportContext {
  cluster: Cluster;
  host: ImportHost;
  notes: ImportNotes;
}

export class NodeFile {
  readonly node: ClusterNode;
  readonly context: ImportContext;
  readonly root: KeepalivedStatement;
  /** The statements of all `global_defs` blocks. */
  readonly globals: KeepalivedStatement;
  readonly count: Count;
  /** The statements that were read. The value is true if the statements in the block must be read individually. */
  readonly handled = new Map<KeepalivedStatement, boolean>();
  readonly #indexes = new Map<KeepalivedStatement, Map<string, KeepalivedStatement[]>>();

  constructor({ node, path, statements }: NodeSource, context: ImportContext) {
    this.node = node;
    this.context = context;
    this.count = createCount(path);
    this.root = { keyword: '', words: [], block: statements, at: path };
    this.globals = { ...this.root, block: this.take(this.root, 'global_defs').flatMap(({ block }) => block) };
  }

  note({ at }: KeepalivedStatement, text: string): void {
    this.context.notes.add(at, text);
  }

  mustFix({ at }: KeepalivedStatement, text: string): void {
    this.context.notes.mustFix(at, text);
  }

  /** Reports a statement, together with its block, as not imported. */
  skip(statement: KeepalivedStatement, why: string, kind: 'note' | 'mustFix' = 'note'): void {
    this.handled.set(statement, false);
    this[kind](statement, `${statementText(statement)} was not imported, because ${why}`);
  }

  /** Returns the statements with this keyword without marking them as handled. */
  peek(parent: KeepalivedStatement, keyword: string): KeepalivedStatement[] {
    let index = this.#indexes.get(parent);
    if (index === undefined) {
      this.#indexes.set(parent, (index = new Map<string, KeepalivedStatement[]>()));
      for (const it of parent.block) if (!index.get(it.keyword)?.push(it)) index.set(it.keyword, [it]);
    }
    return index.get(keyword) ?? [];
  }

  take(parent: KeepalivedStatement, keyword: string): KeepalivedStatement[] {
    const found = this.peek(parent, keyword);
    for (const it of found) if (!this.handled.has(it)) this.handled.set(it, true);
    return found;
  }

  /** Returns the last statement with this keyword, which overrides earlier ones, and reports surplus arguments. */
  last(parent: KeepalivedStatement, keyword: string, wordsMax = 1): KeepalivedStatement | undefined {
    const found = this.take(parent, keyword).at(-1);
    if (found) this.noteSurplus(found, wordsMax);
    return found;
  }

  noteSurplus(statement: KeepalivedStatement, wordsMax: number): void {
    const surplus = statement.words.slice(wordsMax).join(' ');
    if (surplus !== '') {
      this.note(statement, `"${surplus}" after ${statement.keyword} was not imported, because it is not valid there`);
    }
  }

  value(parent: KeepalivedStatement, keyword: string): string | undefined {
    return this.last(parent, keyword)?.words[0];
  }

  /** Returns undefined if the keyword is absent, and true if it has no argument. */
  flag(parent: KeepalivedStatement, keyword: string): boolean | undefined {
    const found = this.last(parent, keyword);
    return found && !/^(?:off|false|no)$/.test(found.words[0] ?? '');
  }

  /** Like keepalived, this ignores a value that is out of range. */
  number(parent: KeepalivedStatement, keyword: string, min: number, max: number): number | undefined {
    const found = this.last(parent, keyword);
    if (found === undefined) return undefined;
    const value = Number(found.words[0]);
    if (value >= min && value <= max) return value;
    this.skip(found, `the value is not a number from ${min} to ${max}; the default applies`);
    return undefined;
  }

  /** Like `number`, but this also ignores a fraction. */
  integer(parent: KeepalivedStatement, keyword: string, min: number, max: number): number | undefined {
    const value = this.number(parent, keyword, min, max);
    if (value === undefined || Number.isInteger(value)) return value;
    this.skip(this.last(parent, keyword)!, 'the value is not a whole number; the default applies');
    return undefined;
  }

  /** Returns the lines of all lists with this keyword, such as `virtual_ipaddress`. */
  entries(parent: KeepalivedStatement, keyword: string): KeepalivedStatement[] {
    const lists = this.take(parent, keyword);
    for (const list of lists) this.noteSurplus(list, 0);
    const entries = lists.flatMap(({ block }) => block);
    for (const entry of entries) if (!this.handled.has(entry)) this.handled.set(entry, true);
    return entries;
  }

  netOf(nic: string | undefined): NodeNet | undefined {
    return this.node.nets.find(({ primary, standby }) => [primary, ...standby].includes(nic ?? ''));
  }
}
