import { Errors, type Hook } from '@oclif/core';
import { suggestCommands } from '../command-suggestions.js';
import { EXIT } from '../exit.js';
import { printLines } from '../terminal.js';

/** Lists the likely commands. It never offers to run one, because the nearest spelling can be a command that stops a service. */
const reportUnknownCommand: Hook.CommandNotFound = ({ id, config }) => {
  const words = id.split(':');
  const known = config.commands.filter(({ hidden }) => !hidden).map((command) => command.id.replaceAll(':', ' '));
  const isRestart = words.slice(0, 2).includes('restart');
  const suggestions = words[0] === 'restart' ? [] : suggestCommands(words, known);
  const isTopic = known.some((command) => command.startsWith(`${words[0]} `));
  printLines('stderr', [
    `baton: ${words.join(' ')} is not a baton command.${suggestions.length > 0 ? ' You may have meant:' : ''}`,
    ...suggestions.map((command) => `  baton ${command}`),
    ...(isRestart ? ['baton: To restart the daemon on this node, run: systemctl restart batond'] : []),
    `baton: To list the commands, run: baton ${isTopic ? `${words[0]} --help` : '--help --all'}`,
  ]);
  throw new Errors.ExitError(EXIT.usage);
};

export default reportUnknownCommand;
