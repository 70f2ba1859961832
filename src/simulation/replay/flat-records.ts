/** Helps to convert the flat records of versions up to 0.6.0 into the sub-records that each mechanism now owns. */

export type Fields = Record<string, unknown>;

/** Copies the fields that `old` has. A name of the form `new=old` also renames the field. */
export function copy<To extends object>(to: To, old: Fields, ...names: string[]): To {
  for (const [name = '', oldName = name] of names.map((it) => it.split('=')))
    if (old[oldName] !== undefined) (to as Fields)[name] = old[oldName];
  return to;
}

/** Renames a field, if the record has it. */
export function move(record: object, from: string, to: string): void {
  const known = record as Record<string, unknown>;
  if (!(from in known)) return;
  known[to] = known[from];
  delete known[from];
}
