/** A database on a shared disk: the parts of each outage, and whether a row is lost. */
import { count, optionsIn, UsageError, type Bench } from './bench.js';
import { withDisk } from './shared-disk.js';
import { BLOWS, databaseStory, noPostgresql } from './storage-stories.js';
import { showSpread, table } from './table.js';

const OPTIONS = { runs: { type: 'string' }, json: { type: 'boolean' } } as const;
const PARTS = ['detect', 'lease', 'storage', 'application', 'outage'] as const;

export const storage: Bench = {
  usage: '[--runs N] [--json]',
  async run(words, say) {
    const values = optionsIn(words, OPTIONS);
    const refusal = noPostgresql();
    if (refusal !== null) throw new UsageError(refusal);
    const blows = Array.from({ length: count('runs', values.runs, 10) }, () => BLOWS).flat();
    return withDisk(async (disk) => {
      const story = await databaseStory(disk, blows, say);
      const rows = Object.entries(story.outages).map(([blow, all]) => [
        blow,
        ...PARTS.map((part) => showSpread(all.map((one) => one[part]!))),
      ]);
      const sum = `${story.lost} of ${story.confirmed} committed rows lost, ${disk.doubles} times mounted twice`;
      const text = [...table([['ms: median (range)', ...PARTS], ...rows]), '', sum];
      return { figures: { ...story, doubles: disk.doubles }, text, missed: story.lost + disk.doubles > 0 ? [sum] : [] };
    });
  },
};
