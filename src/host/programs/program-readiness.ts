/** Can this host run the programs and checks of the packages that may come to it? Better known now than at the takeover. */
import { runOnce } from '../../drivers/agent/run-once.js';
import { distrust } from '../../drivers/agent/trust.js';
import type { Cluster, ClusterNode, Package, Program } from '../config/cluster.js';
import { lastLine } from '../journal.js';
import { programsOf } from '../package/programs.js';
import { digestOf, needsOf, textOf } from './equipment.js';
import { ocfFindings } from './ocf-readiness.js';
import type { ProgramFinding } from './program-finding.js';
import { mountedAtBoot, watchdogFindings } from './storage-readiness.js';

const ANSWERS_WITHIN_MS = 10_000;

export type { ProgramFinding };

export async function programReadiness(cluster: Cluster, self: ClusterNode): Promise<ProgramFinding[]> {
  const found: ProgramFinding[] = [];
  const mine = cluster.packages.filter(({ nodes }) => nodes.includes(self.name));
  for (const one of mine) {
    found.push(...untrusted(one), ...(await lacking(one)), ...mountedAtBoot(one));
    for (const program of programsOf(one)) {
      if (program.kind === 'systemd') found.push(...(await ofUnit(one, program)));
      if (program.kind === 'ocf') found.push(...(await ocfFindings(one, program)));
    }
  }
  if (mine.some(({ onLeaseLoss }) => onLeaseLoss === 'reboot'))
    found.push(...watchdogFindings(cluster.watchdog!.device));
  return found;
}

function untrusted(one: Package): ProgramFinding[] {
  const paths = [
    ...needsOf(one).flatMap(({ kind, name }) => (kind === 'command' ? name : [])),
    ...(one.checks ?? []).flatMap(({ target }) => (target.kind === 'command' ? target.command[0]! : [])),
  ];
  return [...new Set(paths)].flatMap((path): ProgramFinding[] => {
    const reason = distrust(path);
    if (reason === null) return [];
    const fix = `${path} must be an executable file that only root can change`;
    return [{ severity: 'error', text: `a command of ${one.name} cannot be run: ${reason}`, fix }];
  });
}

async function lacking(one: Package): Promise<ProgramFinding[]> {
  const found: ProgramFinding[] = [];
  for (const need of needsOf(one)) {
    if (need.kind === 'command' || need.kind === 'unit' || (await digestOf(need)) !== null) continue;
    const fix = need.kind === 'user' ? 'make it, with the same numbers on all nodes' : `do: mkdir -p ${need.name}`;
    found.push({ severity: 'error', text: `${textOf(need)} of ${one.name} is missing`, fix });
  }
  return found;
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
