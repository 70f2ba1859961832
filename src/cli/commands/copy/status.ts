import { localTenure } from '../../../companion/copy/ownership.js';
import { readCopyResults, type StoredCopyResult } from '../../../companion/copy/results.js';
import { copyTasksForNode, labelOf, type CopyTask } from '../../../companion/copy/task.js';
import { parseCluster } from '../../../config/parse.js';
import { escapeControlCharacters } from '../../../config/reading/characters.js';
import type { NodeStatus } from '../../../core/status.js';
import { colorizerFor } from '../../../render/text/colors.js';
import { formatTable } from '../../../render/text/table.js';
import { formatTimeSpan } from '../../../render/text/words.js';
import { BatonCommand, CommandFailure } from '../../command.js';
import { copyScheduleText } from '../../output/copy-text.js';

interface Row extends Partial<Pick<StoredCopyResult, 'result' | 'triedAt' | 'goodAt'>> {
  package: string;
  path: string;
  include: string[];
  /** The path, with the `include` list if another job has the same path. */
  label: string;
  schedule: string;
  /** The node to which files are copied. It is absent if this node is not copying now, and `text` then gives the reason. */
  to?: string;
  text: string;
}

const COLUMNS = ['PACKAGE', 'PATH', 'SCHEDULE', 'TO', 'LAST IN SYNC', 'LAST ATTEMPT', 'RESULT'].map((title) => ({
  title,
}));

export default class CopyStatus extends BatonCommand {
  static override summary = 'List the file replication jobs of this node and their latest results';
  static override description =
    'Results are available only on the node where the package is running. This command does not contact other nodes.';
  static override examples = ['<%= config.bin %> <%= command.id %>', '<%= config.bin %> <%= command.id %> --json'];
  static override enableJsonFlag = true;

  async run(): Promise<{ jobs: Row[] }> {
    const { flags } = await this.parse(CopyStatus);
    const jobs = await this.withDaemon(flags['run-dir'], async (control) => {
      const { status } = await control.status();
      const cluster = parseCluster((await control.clusterFile()).text);
      return copyTasksForNode(cluster, status.node, flags['state-dir']).flatMap((task) => rowsForTask(task, status));
    });
    const ago = (time?: string): string =>
      time === undefined ? '-' : `${formatTimeSpan(Date.now() - Date.parse(time))} ago`;
    const cells = jobs.map((it) =>
      [it.package, it.label, it.schedule, it.to ?? '-', ago(it.goodAt), ago(it.triedAt), it.text].map(
        escapeControlCharacters,
      ),
    );
    for (const line of formatTable(COLUMNS, cells, colorizerFor(process.stdout).dim)) this.log(line);
    if (jobs.length === 0) this.log('No package on this node has a copy job.');
    return { jobs };
  }
}

function rowsForTask(task: CopyTask, status: NodeStatus): Row[] {
  const { path, include } = task.job;
  const job = { package: task.package, path, include, label: labelOf(task), schedule: copyScheduleText(task.job) };
  const held = localTenure(status, task.package);
  if (held.tenure === null) return [{ ...job, text: held.why }];
  const results = readResults(task).filter(({ tenure }) => tenure === held.tenure);
  return task.targets.map(({ node: to }) => {
    const last = results.find((it) => it.to === to);
    if (last === undefined) {
      return { ...job, to, text: 'has had no copy attempt since the package started on this node' };
    }
    const { result, text, triedAt, goodAt } = last;
    return { ...job, to, result, text, triedAt, ...(goodAt && { goodAt }) };
  });
}

function readResults(task: CopyTask): StoredCopyResult[] {
  try {
    return readCopyResults(task);
  } catch {
    throw new CommandFailure(`this user has no permission to read ${task.stateFolder}\nRun this command as root.`);
  }
}
