/** Measures the host's time stamp counter, which QEMU passes on to its guests. */

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { hostProgram } from '../kernel.js';

/** A reading is repeated if the program was preempted between the clock and the counter. */
const PROGRAM = `
#include <stdio.h>
#include <time.h>
#include <unistd.h>
static double read_both(double *ticks) {
  struct timespec now;
  do {
    *ticks = __builtin_ia32_rdtsc();
    clock_gettime(CLOCK_MONOTONIC, &now);
  } while (__builtin_ia32_rdtsc() - *ticks > 20000);
  return now.tv_sec * 1e3 + now.tv_nsec / 1e6;
}
int main(void) {
  double first, last, from_ms = read_both(&first);
  usleep(500000);
  double span_ms = read_both(&last) - from_ms;
  printf("%.0f", (last - first) / span_ms);
}`;

/** Returns the counter's rate, or undefined if the host has no such counter. */
export function measureCounterKhz(folder: string): number | undefined {
  if (process.arch !== 'x64') return undefined;
  const program = join(folder, 'counter');
  execFileSync(hostProgram('gcc'), ['-o', program, '-x', 'c', '-'], { input: PROGRAM });
  return Number(execFileSync(program, { encoding: 'utf8' }));
}
