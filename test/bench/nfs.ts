/** Measures how long the clients of the NFS recipe pause, under baton and under Pacemaker. */

import { withRecipeLab } from '../vm/recipe/lab.js';
import { BATON, formatPauses, NFS_LAB, NfsSite } from '../vm/recipe/nfs-site.js';
import { readDoc } from '../vm/recipe/page.js';
import { parseBenchOptions, parseChoiceOption, parseCountOption, type Bench } from './bench.js';
import { PACEMAKER } from './nfs-pacemaker.js';
import { formatBenchTable, formatSpread } from './table.js';

const MANAGERS = { baton: BATON, pacemaker: PACEMAKER };
const EVENTS = ['move', 'power-loss'] as const;
const COLUMNS = {
  'NFS 3 writes (s)': ['v3-hold', 'v3-create'],
  'NFS 4.2 writes (s)': ['v4.2-hold', 'v4.2-create'],
  'new locks (s)': ['v3-rival', 'v4.2-rival'],
};

export const nfsBench: Bench = {
  usage: '[--runs N] [--programs baton,pacemaker] [--json]',
  run: async (args, log) => {
    const options = parseBenchOptions(args, {
      runs: { type: 'string' },
      programs: { type: 'string' },
      json: { type: 'boolean' },
    });
    const runs = parseCountOption('runs', options.runs, 3);
    const figures: Record<string, Record<string, number>[]> = {};
    const missed: string[] = [];
    for (const program of parseChoiceOption('programs', options.programs, ['baton', 'pacemaker'] as const)) {
      await withRecipeLab(NFS_LAB, async (lab) => {
        const site = await NfsSite.start(lab, MANAGERS[program], readDoc('docs/samples/nfs.yaml'));
        for (const event of EVENTS) {
          for (let run = 0; run < runs; run++) {
            const pauses = await site.cause(event);
            (figures[`${program}, ${event}`] ??= []).push(pauses);
            log(`${program}, ${event}: ${formatPauses(pauses)}`);
          }
        }
        await site.clients.verify();
        missed.push(
          ...site.clients.faults.map(({ worker, kind, detail }) => `${program}: ${worker} ${kind} ${detail}`),
        );
      });
    }
    const rows = Object.entries(figures).map(([name, all]) => [
      name,
      ...Object.values(COLUMNS).map((workers) =>
        formatSpread(all.map((pauses) => Math.max(...workers.map((it) => pauses[it]!)))),
      ),
    ]);
    return { figures, text: formatBenchTable([['', ...Object.keys(COLUMNS)], ...rows]), missed };
  },
};
