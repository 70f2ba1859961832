import { Errors, type Hook } from '@oclif/core';
import { EXIT } from '../exit.js';
import { readSlipContext } from '../slips/context.js';
import { describeUnknownCommand } from '../slips/unknown-command.js';
import { printLines } from '../terminal.js';

const reportUnknownCommand: Hook.CommandNotFound = async ({ config }) => {
  // The ID that oclif passes has joined the words with colons, which an IPv6 address has too.
  const args = process.argv.slice(2);
  printLines('stderr', describeUnknownCommand(args, await readSlipContext(args, config.commands)));
  throw new Errors.ExitError(EXIT.usage);
};

export default reportUnknownCommand;
