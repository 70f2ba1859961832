/**
 * The cluster file as a JSON Schema (draft 7) for editors, made from the schema that `check` uses. It knows keys, forms and choices.
 * What a value has to look like it only describes, and rules between keys are left to `check`.
 */
import * as z from 'zod';
import { clusterSchema } from './schema.js';
import { FORMS } from './words.js';

type Json = z.core.JSONSchema.JSONSchema;

/** Stands for each net among the keys of a node. */
const ANY_NET = 'any net';
/** baton takes every value as the text that is written, while an editor makes numbers and truth values of some. */
const SCALAR = [{ type: 'string' }, { type: 'number' }, { type: 'boolean' }] as const;

export function jsonSchema(): Json {
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'cluster file of baton',
    ...convert(clusterSchema([ANY_NET])),
  };
}

function convert(schema: z.ZodType): Json {
  const json = z.toJSONSchema(schema, {
    io: 'input',
    target: 'draft-7',
    override: ({ zodSchema, jsonSchema: made }) => adapt(zodSchema, made),
  });
  delete json.$schema;
  return json;
}

function adapt(schema: z.core.$ZodTypes, json: Json): void {
  // Defaults are in the units of the program, such as milliseconds.
  delete json.default;
  const forms = FORMS.get(schema);
  if (forms !== undefined) json.anyOf = forms.map(convert);
  if (json.enum?.includes('false')) json.enum = [...new Set([...json.enum, false])];
  if (json.type === 'string') {
    delete json.type;
    if (json.enum === undefined && json.const === undefined) json.anyOf = [...SCALAR];
  }
  const { def } = schema._zod;
  const expected = def.type === 'string' ? def.error?.({ code: 'custom', input: '', path: [] } as never) : undefined;
  if (typeof expected === 'string') json.description = expected;
  // The one value that is prepared before it is checked is a net, which may be left empty.
  if (def.type === 'pipe' && def.in._zod.def.type === 'transform') Object.assign(json, { type: ['object', 'null'] });
  const net = json.properties?.[ANY_NET];
  if (net === undefined) return;
  json.additionalProperties = net;
  delete json.properties![ANY_NET];
}
