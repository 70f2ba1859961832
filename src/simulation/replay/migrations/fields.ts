/** Copies, renames and removes the fields of a record whose form no type describes any longer. */

export type Fields = Record<string, unknown>;

/** Copies the fields that `old` has. A name of the form `new=old` also renames the field. */
export function copy<To extends object>(to: To, old: Fields, ...names: string[]): To {
  for (const [name = '', oldName = name] of names.map((it) => it.split('='))) {
    if (old[oldName] !== undefined) (to as Fields)[name] = old[oldName];
  }
  return to;
}

/** Renames a field, if the record has it. */
export function move(record: object, from: string, to: string): void {
  const known = record as Record<string, unknown>;
  if (!(from in known)) return;
  known[to] = known[from];
  delete known[from];
}

/** Removes a numeric field, and returns its value. */
export function take(record: object, key: string): number | undefined {
  const known = record as Record<string, number>;
  const value = known[key];
  delete known[key];
  return value;
}
