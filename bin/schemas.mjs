/** Writes the JSON Schemas of the status document and the webhook body. Their source is the types that the client exports. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const TYPES = {
  // Its types are written in place, because those of different modules share some names.
  'status.json': { type: 'StatusDocument', expose: 'none' },
  // A digest contains messages, which only a named definition can express.
  'notification.json': { type: 'NotificationMessage', expose: 'export' },
};

/**
 * Later versions add fields, and their documents must match this version's schema. The generator has an option for that,
 * but with it, `Omit` loses the types of inherited fields.
 */
const allowMoreFields = (key, value) => (key === 'additionalProperties' && value === false ? undefined : value);

/** Writes the files to `schemas` in `folder`, which contains the compiled files. */
export async function writeSchemas(root, folder) {
  const library = await import('ts-json-schema-generator');
  const config = {
    ...library.DEFAULT_CONFIG,
    path: join(root, 'src/client/index.ts'),
    tsconfig: join(root, 'tsconfig.json'),
    // `npm run lint` checks the types.
    skipTypeCheck: true,
  };
  // Later versions add events, so the schema accepts any name.
  const anyEvent = {
    supportsNode: (node) => node.name?.text === 'NotifyEvent',
    createType: () => new library.StringType(),
  };
  const program = library.createProgram(config);
  mkdirSync(join(folder, 'schemas'), { recursive: true });
  for (const [file, { type, expose }] of Object.entries(TYPES)) {
    const settings = { ...config, expose };
    const parser = library.createParser(program, settings, (parsers) => parsers.addNodeParser(anyEvent));
    const generator = new library.SchemaGenerator(program, parser, library.createFormatter(settings), settings);
    writeFileSync(
      join(folder, 'schemas', file),
      `${JSON.stringify(generator.createSchema(type), allowMoreFields, 2)}\n`,
    );
  }
}
