/** The form of `console`. */
import * as z from 'zod';
import * as word from './words.js';
import { byForm, mapping, yesNo } from './words.js';

export const webPage = byForm('off, or { listen, control }', {
  text: z.enum(['off', 'false', 'no'], 'off, or { listen, control }').transform(() => undefined),
  mapping: mapping({ listen: word.listen.default('127.0.0.1:7780'), control: yesNo.default(false) }),
});
