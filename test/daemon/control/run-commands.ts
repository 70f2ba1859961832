/**
 * A program that runs baton commands as one user, and prints their results as JSON. All commands share this process,
 * because a process for each would take minutes. Its argument is the JSON of a `CommandBatch`.
 */

import { Config, settings } from '@oclif/core';

export interface CommandBatch {
  uid: number;
  /** The primary group, followed by the supplementary groups. */
  gids: number[];
  commands: string[];
}

export interface CommandOutcome {
  code: number;
  output: string;
}

const { uid, gids, commands } = JSON.parse(process.argv[2]!) as CommandBatch;
settings.enableAutoTranspile = false;
const config = await Config.load({ root: process.cwd(), userPlugins: false });
process.setgroups!(gids.slice(1));
process.setgid!(gids[0]!);
process.setuid!(uid);

/** Presses Ctrl-C as soon as a command handles it. An audit has then got all that it needs from batond, and only computes. */
function cancelWhenPossible(event: string | symbol): void {
  if (event === 'SIGINT') queueMicrotask(() => process.emit('SIGINT', 'SIGINT'));
}

const print = process.stdout.write.bind(process.stdout);
const outcomes: CommandOutcome[] = [];
for (const command of commands) {
  const outcome = { code: 0, output: '' };
  process.stdout.write = process.stderr.write = (text: string | Uint8Array): boolean => {
    outcome.output += Buffer.from(text).toString();
    return true;
  };
  process.exitCode = 0;
  const [id, ...args] = command.match(/"[^"]*"|\S+/g)!.map((word) => word.replaceAll('"', ''));
  if (id === 'audit') process.on('newListener', cancelWhenPossible);
  try {
    await config.runCommand(id!, args);
    outcome.code = Number(process.exitCode);
  } catch (error) {
    outcome.code = (error as { oclif?: { exit?: number } }).oclif?.exit ?? -1;
    if (outcome.code === -1) outcome.output += String(error);
  }
  process.off('newListener', cancelWhenPossible);
  outcomes.push(outcome);
}
print(JSON.stringify(outcomes), () => process.exit(0));
