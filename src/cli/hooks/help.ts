import { Help, type Command } from '@oclif/core';

/** Adjusts oclif's help of a command or a topic. */
export default class BatonHelp extends Help {
  /** oclif would take a stray argument, as in `status beta --help`, as part of the command's name. */
  override showHelp(argv: string[]): Promise<void> {
    const words = argv.filter((arg) => arg !== '--help');
    const length = [2, 1].find((count) => this.config.findCommand(words.slice(0, count).join(':')));
    return super.showHelp(length === undefined || words[0] === 'help' ? argv : words.slice(0, length));
  }

  /** Lists an alias beside its command. oclif would list it as another command. */
  protected override formatCommands(commands: Command.Loadable[]): string {
    const originals = commands.filter(({ id, aliases }) => !aliases.includes(id));
    return super.formatCommands(
      originals.map((command) => {
        const aliases = command.aliases.map((alias) => alias.split(':').at(-1));
        return aliases.length === 0 ? command : { ...command, id: `${command.id} (${aliases.join(', ')})` };
      }),
    );
  }
}
