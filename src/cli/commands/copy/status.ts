import { visible } from '../../../config/characters.js';
import { parseCluster } from '../../../config/parse.js';
import { resultsOf, type Result } from '../../../copy/results.js';
import { tasksOf, type Task } from '../../../copy/task.js';
import { tenureIn } from '../../../copy/tenure.js';
import type { NodeStatus } from '../../../status.js';
import { BatonCommand, Failure } from '../../command.js';
import { scheduleText } from '../../output/copy-text.js';
import { paintFor } from '../../output/paint.js';
import { table } from '../../output/table.js';
import { span } from '../../output/words.js';

interface Row extends Partial<Pick<Result, 'result' | 'triedAt' | 'goodAt'>> {
  package: string;
  path: string;
  schedule: string;
  /** Absent: this node does not copy now, and `text` says why. */
  to?: string;
  text: string;
}

const COLUMNS = ['PACKAGE', 'PATH', 'SCHEDULE', 'TO', 'UP TO DATE', 'TRIED', ''].map((title) => ({ title }));

export default class CopyStatus extends BatonCommand {
  static override summary = 'list the copy jobs of this node, and what came of each lately';
  static override description = 'The node that runs a package knows how its copies went. No other node is asked.';
  static override examples = ['<%= config.bin %> <%= command.id %>', '<%= config.bin %> <%= command.id %> --json'];
  static override enableJsonFlag = true;

  async run(): Promise<{ jobs: Row[] }> {
    const { flags } = await this.parse(CopyStatus);
    const jobs = await this.withDaemon(flags['run-dir'], async (control) => {
      const { status } = await control.status();
      const cluster = parseCluster((await control.clusterFile()).text);
      return tasksOf(cluster, status.node, flags['state-dir']).flatMap((task) => rowsOf(task, status));
    });
    const ago = (time?: string): string => (time === undefined ? '-' : `${span(Date.now() - Date.parse(time))} ago`);
    const cells = jobs.map((it) =>
      [it.package, it.path, it.schedule, it.to ?? '-', ago(it.goodAt), ago(it.triedAt), it.text].map(visible),
    );
    for (const line of table(COLUMNS, cells, paintFor(process.stdout).dim)) this.log(line);
    if (jobs.length === 0) this.log('no package of this node has a copy job');
    return { jobs };
  }
}

function rowsOf(task: Task, status: NodeStatus): Row[] {
  const job = { package: task.package, path: task.job.path, schedule: scheduleText(task.job) };
  const held = tenureIn(status, task.package);
  if (held.tenure === null) return [{ ...job, text: held.why }];
  const results = readable(task).filter(({ tenure }) => tenure === held.tenure);
  return task.targets.map(({ node: to }) => {
    const last = results.find((it) => it.to === to);
    if (last === undefined) return { ...job, to, text: 'was not tried since the package came here' };
    const { result, text, triedAt, goodAt } = last;
    return { ...job, to, result, text, triedAt, ...(goodAt && { goodAt }) };
  });
}

function readable(task: Task): Result[] {
  try {
    return resultsOf(task);
  } catch {
    throw new Failure(`${task.stateFolder} may not be read by this user\nrun this as root`);
  }
}
