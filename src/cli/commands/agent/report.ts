import { Args, Flags } from '@oclif/core';
import { REPORTED_STATES, type ReportedState } from '../../../request.js';
import { BatonCommand } from '../../command.js';
import { operate, type Operated } from '../../operate.js';

export default class AgentReport extends BatonCommand {
  static override summary = 'tell how a program of a package is on this node';
  static override description =
    'For programs with reportsWithin in the cluster file. failed, or silence for so long, restarts the program or moves the package; degraded raises an alarm.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> db ok',
    '<%= config.bin %> <%= command.id %> db degraded --text "the archive is 5 minutes behind"',
  ];
  static override enableJsonFlag = true;
  static override args = {
    name: Args.string({ description: 'the package', required: true }),
    state: Args.string({ description: 'how it is', options: [...REPORTED_STATES], required: true }),
  };
  static override flags = {
    program: Flags.string({ description: 'which program, if several of the package report' }),
    text: Flags.string({ description: 'a line for alarm and journal' }),
  };

  async run(): Promise<Operated> {
    const { args, flags } = await this.parse(AgentReport);
    const { program, text } = flags;
    const words = {
      package: args.name,
      state: args.state as ReportedState,
      ...(program && { program }),
      ...(text && { text }),
    };
    // It prints nothing: what a program says every few seconds fills the journal.
    return this.withDaemon(flags['run-dir'], (control) =>
      operate(control, undefined, { ask: 'agent-report', ...words }),
    );
  }
}
