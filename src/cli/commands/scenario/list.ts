import { Args } from '@oclif/core';
import { colorizerFor } from '../../../render/text/colors.js';
import { LINE_WIDTH } from '../../../render/text/wrap.js';
import { summarizeScenarios, type ScenarioSummary } from '../../../simulation/included-scenarios.js';
import { BatonCommand, CommandFailure, EXIT } from '../../command.js';
import { scenarioOverviewText, scenarioTitlesText } from '../../output/scenario-list-text.js';
import { terminalSize } from '../../terminal.js';

export default class ScenarioList extends BatonCommand {
  static override summary = 'List the failure scenarios that are included with baton';
  static override examples = ['<%= config.bin %> <%= command.id %>', '<%= config.bin %> <%= command.id %> cable'];
  static override enableJsonFlag = true;
  static override args = {
    word: Args.string({ description: 'Show the scenarios with this word in their folder, name or title' }),
  };

  async run(): Promise<ScenarioSummary[]> {
    const { word } = (await this.parse(ScenarioList)).args;
    const listed = summarizeScenarios().filter(({ folder, summary }) =>
      [folder, summary.name, summary.title].some((text) => text.toLowerCase().includes(word?.toLowerCase() ?? '')),
    );
    if (listed.length === 0) {
      throw new CommandFailure(`no scenario matches "${word}". To see all, run: baton scenario list`, EXIT.usage);
    }
    const format = word === undefined ? scenarioOverviewText : scenarioTitlesText;
    for (const line of format(listed, colorizerFor(process.stdout), terminalSize().width || LINE_WIDTH)) this.log(line);
    return listed.map(({ summary }) => summary);
  }
}
