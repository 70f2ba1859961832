import { Args, Flags } from '@oclif/core';
import { REPORTED_STATES, type ReportedState } from '../../../core/request.js';
import { BatonCommand } from '../../command.js';
import { sendOperatorRequest, type OperatorResult } from '../../operator-request.js';

export default class AgentReport extends BatonCommand {
  static override summary = 'Report the health of a program that runs on this node';
  static override description =
    'A program that is configured with reportsWithin must call this command regularly. If it reports "failed", or does not report within that time, baton restarts the program or moves the package. Reporting "degraded" raises an alarm.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> db ok',
    '<%= config.bin %> <%= command.id %> db degraded --text "the archive is 5 minutes behind"',
  ];
  static override enableJsonFlag = true;
  static override args = {
    name: Args.string({ description: 'Name of the package', required: true }),
    state: Args.string({ description: 'Health of the program', options: [...REPORTED_STATES], required: true }),
  };
  static override flags = {
    program: Flags.string({
      description: 'Name of the program, required if several programs of the package send reports',
    }),
    text: Flags.string({ description: 'One line of text for the alarm and the event log' }),
  };

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(AgentReport);
    const { program, text } = flags;
    const report = {
      package: args.name,
      state: args.state as ReportedState,
      ...(program && { program }),
      ...(text && { text }),
    };
    // Print nothing, because output from a command that runs every few seconds would flood the log.
    return this.withDaemon(flags['run-dir'], (control) =>
      sendOperatorRequest(control, undefined, { ask: 'agent-report', ...report }),
    );
  }
}
