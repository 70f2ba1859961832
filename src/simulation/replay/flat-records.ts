/** Helps to convert the flat records of versions up to 0.6.0 into the sub-records that each mechanism now owns. */

export type Fields = Record<string, unknown>;

/** Copies the fields that `old` has. A name of the form `new=old` also renames the field. */
export function copy<To extends object>(to: To, old: Fields, ...names: string[]): To {
  for (const [name = '', oldName = name] of names.map((it) => it.split('=')))
    if (old[oldName] !== undefined) (to as Fields)[name] = old[oldName];
  return to;
}
