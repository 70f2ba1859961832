/** Can this host run the programs and checks of the packages that may come to it? Better known now than at the takeover. */
import { runOnce } from '../../drivers/agent/run-once.js';
import { distrust } from '../../drivers/agent/trust.js';
import type { Cluster, ClusterNode, Package, Program } from '../config/cluster.js';
import { lastLine } from '../journal.js';
import { programsOf } from '../package/programs.js';

const ANSWERS_WITHIN_MS = 10_000;

export interface ProgramFinding {
  severity: 'error' | 'warning';
  text: string;
  fix: string;
}

export async function programReadiness({ packages }: Cluster, self: ClusterNode): Promise<ProgramFinding[]> {
  const found: ProgramFinding[] = [];
  for (const one of packages.filter(({ nodes }) => nodes.includes(self.name))) {
    found.push(...untrusted(one));
    for (const program of programsOf(one)) if (program.kind === 'systemd') found.push(...(await ofUnit(one, program)));
  }
  return found;
}

function untrusted(one: Package): ProgramFinding[] {
  const commands = [
    ...programsOf(one).flatMap((program) => Object.values(program.commands)),
    ...(one.checks ?? []).flatMap(({ target }) => (target.kind === 'command' ? [target.command] : [])),
  ];
  return [...new Set(commands.map(([path]) => path!))].flatMap((path): ProgramFinding[] => {
    const reason = distrust(path);
    if (reason === null) return [];
    const fix = `${path} must be an executable file that only root can change`;
    return [{ severity: 'error', text: `a command of ${one.name} cannot be run: ${reason}`, fix }];
  });
}

async function ofUnit({ name }: Package, { commands: { start } }: Program): Promise<ProgramFinding[]> {
  const unit = start.at(-1)!;
  const ask = [start[0]!, 'show', '--property=LoadState,UnitFileState', '--', unit];
  const { output } = await runOnce(ask, '', ANSWERS_WITHIN_MS);
  const load = /^LoadState=(.*)$/m.exec(output)?.[1];
  const what = `the unit ${unit} of ${name}`;
  if (load === undefined)
    return [
      {
        severity: 'error',
        text: `systemd tells nothing of ${what}${lastLine(output)}`,
        fix: 'on a host without systemd use exec or service',
      },
    ];
  if (load !== 'loaded')
    return [{ severity: 'error', text: `${what} is ${load}`, fix: `see: systemctl status ${unit}` }];
  if (!/^UnitFileState=enabled$/m.test(output)) return [];
  return [
    {
      severity: 'warning',
      text: `${what} starts at boot, wherever the package is`,
      fix: `do: systemctl disable ${unit}`,
    },
  ];
}
