/** Times the commands, the web console's first page and the metrics, on clusters from the smallest to the largest size. */

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { parseBenchOptions, parseChoiceOption, type Bench } from '../bench.js';
import { activeLabs, destroyLab } from '../outage.js';
import { formatBenchTable } from '../table.js';
import { INVOCATIONS, type Invocation } from './invocations.js';
import { FIRST_NODE, SITE_SIZES, SPARE_HOST, startSite, type SiteSize } from './sites.js';

const OPTIONS = { sizes: { type: 'string' }, skip: { type: 'string' }, json: { type: 'boolean' } } as const;
const FIRST_PAGE = fileURLToPath(new URL('first-page.js', import.meta.url));

interface Timing {
  ms: number;
  /** The error message, if the command refused to run. A finding, such as a warning of `doctor`, is no error. */
  error?: string;
}

async function timeCommand(lab: NamespacesLab, { line, on }: Invocation, scratch: string): Promise<Timing> {
  const startedAt = performance.now();
  const words = line.replaceAll('SCRATCH', scratch).split(' ');
  const { code, stdout, stderr } = await lab.runCommand(on === 'spare' ? SPARE_HOST : FIRST_NODE, words);
  return { ms: performance.now() - startedAt, ...(code !== 0 && stdout === '' && { error: stderr.trim() }) };
}

async function timeWebConsole(lab: NamespacesLab): Promise<[string, Timing][]> {
  const token = (await lab.runCommand(FIRST_NODE, ['console', '--token'])).stdout.trim();
  const words = ['netns', 'exec', lab.namespaceOf(FIRST_NODE), process.execPath, FIRST_PAGE, token];
  const times = JSON.parse((await promisify(execFile)('ip', words)).stdout) as Record<string, number>;
  return Object.entries(times).map(([name, ms]) => [name, { ms }]);
}

async function measure(
  size: SiteSize,
  invocations: readonly Invocation[],
  say: (line: string) => void,
): Promise<Record<string, Timing>> {
  const [lab, scratch] = [new NamespacesLab(), createTempDirectory('commands')];
  activeLabs.add(lab);
  try {
    await startSite(lab, size, scratch);
    const timings = await timeWebConsole(lab);
    for (const invocation of invocations.filter(({ needsPackages }) => !needsPackages || size.packages > 0)) {
      const timing = await timeCommand(lab, invocation, scratch);
      timings.push([`baton ${invocation.line}`, timing]);
      say(`baton ${invocation.line}: ${timing.error ?? `${timing.ms.toFixed(0)} ms`}`);
    }
    return Object.fromEntries(timings);
  } finally {
    await destroyLab(lab);
    removeDirectory(scratch);
  }
}

export const commandsBench: Bench = {
  usage: `[--sizes ${Object.keys(SITE_SIZES).join(',')}] [--skip COMMAND,...] [--json]`,
  async run(words, say) {
    const options = parseBenchOptions(words, OPTIONS);
    const sizes = parseChoiceOption('sizes', options.sizes, Object.keys(SITE_SIZES) as (keyof typeof SITE_SIZES)[]);
    const skipped = options.skip?.split(',') ?? [];
    const invocations = INVOCATIONS.filter(({ line }) => !skipped.some((command) => line.startsWith(command)));
    const bySize: Record<string, Record<string, Timing>> = {};
    for (const size of sizes) {
      bySize[size] = await measure(SITE_SIZES[size], invocations, (line) => say(`${size}: ${line}`));
    }
    const names = new Set(Object.values(bySize).flatMap((timings) => Object.keys(timings)));
    const rows = [...names].map((name) => [name, ...sizes.map((size) => bySize[size]![name]?.ms.toFixed(0) ?? '')]);
    return {
      figures: { commands: bySize },
      text: formatBenchTable([['ms', ...sizes], ...rows]),
      missed: Object.entries(bySize).flatMap(([size, timings]) =>
        Object.entries(timings).flatMap(([name, { error }]) =>
          error === undefined ? [] : `${size}, ${name}: ${error}`,
        ),
      ),
    };
  },
};
