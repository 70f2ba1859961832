import { Flags } from '@oclif/core';
import { NoDaemon, type Control } from '../../client/control.js';
import type { Cluster } from '../../config/cluster.js';
import { readClusterFile } from '../../config/parse.js';
import { unknownWord } from '../../config/problem.js';
import { testFencing, type FenceTest } from '../../daemon/fence-test.js';
import { observeHost } from '../../daemon/host.js';
import { selfOf } from '../../daemon/own-node.js';
import type { PathStatus } from '../../status.js';
import { BatonCommand, EXIT, Failure } from '../command.js';
import {
  connectionsOf,
  tryAll,
  SIZE_MAX,
  SIZE_MIN,
  type Connection,
  type Untried,
  type Wanted,
} from '../echo/connections.js';
import { hearingNow } from '../full-polling.js';
import { pathTable } from '../output/cluster-text.js';
import { connectionText } from '../output/connection-text.js';
import { matrixText, type Matrix } from '../output/links-text.js';
import { paintFor } from '../output/paint.js';
import { table } from '../output/table.js';

interface Tested {
  connections: Connection[];
  hearing: Matrix[];
  /** Ways of the heartbeats to the other nodes, as the daemon says. */
  paths: PathStatus[];
  /** Devices of the fence agents. */
  fencing: FenceTest[];
}

export default class Test extends BatonCommand {
  static override summary =
    'try every connection: ping to all targets and nodes, the paths of the heartbeats, full polling on every net, the fence agents';
  static override description =
    "Every address is asked by small packets and by such as fill the NIC's MTU: a damaged cable, or a switch port with a smaller MTU, passes only the small ones, and then everything works but downloads.";
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --net public',
    '<%= config.bin %> <%= command.id %> --nic eth0 --size 1400 --count 50',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    net: Flags.string({ description: 'one net only' }),
    nic: Flags.string({ description: 'ping out of this NIC of the node only' }),
    size: Flags.integer({
      description: "bytes of the large packets, IP header included (default: the NIC's MTU)",
      min: SIZE_MIN,
      max: SIZE_MAX,
    }),
    count: Flags.integer({ description: 'requests of each size to an address', min: 1, max: 1000, default: 3 }),
    node: Flags.string({
      description: "this host's node in the cluster file (default: the daemon's, else the host's name)",
    }),
  };

  async run(): Promise<Tested> {
    const { flags } = await this.parse(Test);
    const { cluster } = readClusterFile(flags.config);
    const nets = cluster.nets.map(({ name }) => name);
    if (flags.net !== undefined && !nets.includes(flags.net))
      throw new Failure(unknownWord('net', flags.net, nets), EXIT.usage);
    const control = await this.connect(flags['run-dir']).catch((error: unknown) => {
      if (!(error instanceof NoDaemon)) throw error;
      this.logToStderr(`baton: ${error.message.split('\n')[0]!}: only ping is tried`);
      return null;
    });
    try {
      return await this.test(cluster, control, flags);
    } finally {
      control?.close();
    }
  }

  private async test(
    cluster: Cluster,
    control: Control | null,
    wanted: Wanted & { node?: string | undefined },
  ): Promise<Tested> {
    const { net, nic } = wanted;
    const before = await control?.status();
    const self = selfOf(cluster, wanted.node ?? before?.status.node);
    const carriers = Object.fromEntries(before?.status.nets.map(({ name, carrier }) => [name, carrier]) ?? []);
    const host = await observeHost().catch(() => []);
    const connections = await this.ping(connectionsOf(cluster, self, host, carriers, wanted));
    const heard = control ? await hearingNow(control, cluster, net) : null;
    const hearing = heard?.matrices ?? [];
    const paths = (heard?.daemon.status.paths ?? []).filter((path) => net === undefined || path.net === net);
    const fencing = net === undefined && nic === undefined ? await testFencing(cluster, self.name) : [];
    const paint = paintFor(process.stdout);
    for (const line of connectionText(connections, paint)) this.log(line);
    const alarms = heard?.daemon.status.alarms ?? [];
    if (paths.length > 0) for (const line of ['', ...pathTable(paths, alarms, paint)]) this.log(line);
    for (const matrix of hearing) for (const line of ['', ...matrixText(matrix, paint)]) this.log(line);
    this.showFencing(fencing);
    const good =
      fencing.every(({ answers }) => answers !== false) &&
      connections.every(({ answers, largeAnswers }) => answers === true && largeAnswers === true) &&
      hearing.every(({ suspicions }) => suspicions.length === 0) &&
      paths.every(({ state }) => state === 'up');
    if (!good) process.exitCode = EXIT.refused;
    return { connections, hearing, paths, fencing };
  }

  /** The other tests are worth something without it. */
  private async ping(plan: readonly Untried[]): Promise<Connection[]> {
    try {
      return await tryAll(plan);
    } catch {
      this.logToStderr('baton: the program ping does not run; do: apt-get install iputils-ping');
      return plan.map((it) => ({ ...it, answers: null, largeAnswers: null, received: 0, meanMs: null }));
    }
  }

  private showFencing(fencing: readonly FenceTest[]): void {
    if (fencing.length === 0) return;
    const paint = paintFor(process.stdout);
    const said = { true: paint.good('answers'), false: paint.bad('fails'), null: paint.dim('not asked') };
    const rows = fencing.map(({ agent, node, answers, text }) => [agent, node, said[`${answers}`], text]);
    const columns = ['FENCE AGENT', 'SHUTS', 'RESULT', ''].map((title) => ({ title }));
    for (const line of ['', ...table(columns, rows, paint.dim)]) this.log(line);
  }
}
