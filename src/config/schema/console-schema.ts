/** The form of `console`. */
import * as z from 'zod';
import { hostAndPort } from './web-page.js';
import * as word from './words.js';
import { byForm, mapping, yesNo } from './words.js';

const EXPECTED = 'off, or { listen, control, cert, key }';

const listen = word.listen.refine((text) => {
  const { port } = hostAndPort(text);
  // What has no port at all was refused already.
  return !/:\d{1,5}$/.test(text) || (port >= 1 && port <= 65535);
}, 'a port from 1 to 65535');

export const webPage = byForm(EXPECTED, {
  text: z.enum(['off', 'false', 'no'], EXPECTED).transform(() => undefined),
  mapping: mapping({
    listen: listen.default('127.0.0.1:7780'),
    control: yesNo.default(false),
    cert: word.absolutePath.optional(),
    key: word.absolutePath.optional(),
  }).refine(({ cert, key }) => (cert === undefined) === (key === undefined), 'both cert and key, or neither'),
});
