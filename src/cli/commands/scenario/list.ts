import { listScenarios, loadScenario } from '../../../simulation/load.js';
import { BatonCommand } from '../../command.js';
import { formatTable } from '../../../render/text/table.js';

interface ScenarioSummary {
  name: string;
  title: string;
  labs: string[];
  why?: string;
}

export default class ScenarioList extends BatonCommand {
  static override summary = 'List the failure scenarios that are included with baton';
  static override examples = ['<%= config.bin %> <%= command.id %>'];
  static override enableJsonFlag = true;

  async run(): Promise<ScenarioSummary[]> {
    await this.parse(ScenarioList);
    const all = listScenarios().map((name): ScenarioSummary => {
      const { title, labs, why } = loadScenario(name);
      return { name, title, labs, ...(why === undefined ? {} : { why }) };
    });
    const rows = all.map(({ name, title, labs, why }) => [
      name,
      labs.join(', '),
      why === undefined ? title : `${title} (${why})`,
    ]);
    for (const line of formatTable([{ title: 'NAME' }, { title: 'LABS' }, { title: 'STORY' }], rows)) this.log(line);
    return all;
  }
}
