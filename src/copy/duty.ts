import { once } from 'node:events';
import type { Duty } from '../companion/duty.js';

export const duty: Duty = async ({ signal }) => void (await once(signal, 'abort'));
