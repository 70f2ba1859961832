import { constants } from 'node:os';

/** 9 → `SIGKILL`. */
export function signalName(number: number): string {
  return Object.entries(constants.signals).find(([, known]) => known === number)?.[0] ?? `signal ${number}`;
}
