/** Measures how long a watch of the Kubernetes API is blind after a fault, with baton's recipe and with keepalived. */

import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { HOSTS, type Host } from '../cli/setup/servers.js';
import { API_ADDRESS, KubernetesSite } from '../recipes/kubernetes-site.js';
import { parseBenchOptions, parseChoiceOption, parseCountOption, UsageError, type Bench } from './bench.js';
import { advertIntervalSeconds, Keepalived, whyKeepalivedUnavailable } from './keepalived.js';
import { activeLabs } from './outage.js';
import { formatBenchTable, formatSpread } from './table.js';

const TEXT = { type: 'string' } as const;
const PROGRAMS = ['baton', 'keepalived'] as const;
const FAULTS = ['planned move', 'killed API server', 'power loss'] as const;
const OBSERVE_MS = 8000;
/** The checks of both programs pass again within this time. */
const SETTLE_MS = 8000;

type Program = (typeof PROGRAMS)[number];

const READY_SCRIPT = {
  definition: `vrrp_script ready {
  script "/usr/bin/curl -skf --noproxy 127.0.0.1 -o /dev/null -m 1 https://127.0.0.1:6443/readyz"
  user root
  interval 1
  fall 2
  rise 2
  weight -60
}`,
  reference: 'track_script {\n ready\n }',
};

function keepalivedOn({ servers }: KubernetesSite, node: Host): Keepalived {
  const place = { node, namespace: servers.spaces[node].name, folder: join(servers.folder, `keepalived-${node}`) };
  const options = { ...place, rank: HOSTS.indexOf(node), tracking: READY_SCRIPT };
  return new Keepalived(options, advertIntervalSeconds(1000), [API_ADDRESS]);
}

/** Returns the blind time for each of `FAULTS`. */
async function measure(program: Program): Promise<number[]> {
  const site = new KubernetesSite();
  const daemons = new Map(program === 'baton' ? [] : HOSTS.map((node) => [node, keepalivedOn(site, node)]));
  const lab = {
    async destroy(): Promise<void> {
      for (const daemon of daemons.values()) await daemon.end('SIGKILL');
      await site.destroy();
    },
  };
  activeLabs.add(lab);
  try {
    for (const daemon of daemons.values()) daemon.start();
    if (program === 'baton') await site.followRecipe();
    await site.startKubernetes();
    const during = async (fault: (active: Host) => unknown, repair?: (active: 'alpha' | 'beta') => unknown) => {
      await sleep(SETTLE_MS);
      const active = await site.active();
      const blindMs = await site.blindMsDuring(() => fault(active), OBSERVE_MS);
      await repair?.(active);
      return blindMs;
    };
    const move = (from: Host): unknown =>
      program === 'baton' ? site.servers.succeed(from, 'baton surrender') : daemons.get(from)!.setDemoted(true);
    return [
      await during(move, (from) => daemons.get(from)?.setDemoted(false)),
      await during(
        (active) => site.killApiServer(active),
        (active) => site.startApiServer(active),
      ),
      await during((active) => site.powerOff(active)),
    ];
  } finally {
    activeLabs.delete(lab);
    await lab.destroy();
  }
}

export const kubernetesBench: Bench = {
  usage: `[--runs 3] [--programs ${PROGRAMS.join(',')}] [--json]`,
  async run(args, log) {
    const options = parseBenchOptions(args, { runs: TEXT, programs: TEXT, json: { type: 'boolean' } });
    const programs = parseChoiceOption('programs', options.programs, PROGRAMS);
    const refusal = programs.includes('keepalived') ? whyKeepalivedUnavailable() : null;
    if (refusal !== null) throw new UsageError(refusal);
    const runs: { program: Program; blindMs: number[] }[] = [];
    for (let run = parseCountOption('runs', options.runs, 3); run > 0; run--) {
      for (const program of programs) {
        runs.push({ program, blindMs: await measure(program) });
        log(`${program}: ${runs.at(-1)!.blindMs.map(Math.round).join(', ')} ms`);
      }
    }
    const rows = programs.map((program) => {
      const own = runs.filter((it) => it.program === program);
      return [
        program,
        ...FAULTS.map((_, i) =>
          formatSpread(
            own.map(({ blindMs }) => blindMs[i]!),
            0,
          ),
        ),
      ];
    });
    return {
      figures: { faults: FAULTS, runs },
      text: formatBenchTable([['blind (ms)', ...FAULTS], ...rows]),
      missed: [],
    };
  },
};
