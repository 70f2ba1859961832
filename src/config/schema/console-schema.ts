/** Defines the schema of the `console` section. */

import * as z from 'zod';
import { splitHostAndPort } from '../../base/model/web-console.js';
import * as field from './value-schemas.js';
import { unionSchemaByValueType, mapping, booleanValue } from './value-schemas.js';

const EXPECTED = 'off, or a mapping with the keys listen, control, cert and key';

const listen = field.listen.refine((text) => {
  const { port } = splitHostAndPort(text);
  // A value without a port was already rejected by the base schema, so do not report it twice.
  return !/:\d{1,5}$/.test(text) || (port >= 1 && port <= 65535);
}, 'a port from 1 to 65535');

export const webConsoleSchema = unionSchemaByValueType(EXPECTED, {
  text: z.enum(['off', 'false', 'False', 'FALSE', 'no'], EXPECTED).transform(() => undefined),
  mapping: mapping({
    listen: listen.default('127.0.0.1:7780'),
    control: booleanValue.default(false),
    cert: field.absolutePath.optional(),
    key: field.absolutePath.optional(),
  }).refine(
    ({ cert, key }) => (cert === undefined) === (key === undefined),
    field.multiKeyValidationOptions('HTTPS needs both cert and key; set both, or remove both to use plain HTTP'),
  ),
});
