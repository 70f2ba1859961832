import { Flags } from '@oclif/core';
import type { Cluster } from '../../base/cluster.js';
import { NoDaemon, type Control } from '../../client/control.js';
import { measureConnectivity } from '../../client/full-polling.js';
import { unknownNameMessage } from '../../config/problem.js';
import type { HeartbeatPathStatus } from '../../core/status.js';
import { testFencing, type FenceTestResult } from '../../daemon/fence-test.js';
import { listHostNics } from '../../host/host.js';
import { findOwnNode } from '../../host/own-node.js';
import { heartbeatPathTable } from '../../render/text/cluster-text.js';
import { colorizerFor } from '../../render/text/colors.js';
import { hasFault, type NetworkConnectivity } from '../../render/text/connectivity.js';
import { connectivityText } from '../../render/text/matrix-text.js';
import { formatTable } from '../../render/text/table.js';
import { BatonCommand, EXIT, CommandFailure } from '../command.js';
import {
  planPingTests,
  runPingTests,
  PING_SIZE_MAX,
  PING_SIZE_MIN,
  type PingTestResult,
  type PingTest,
  type PingTestOptions,
} from '../echo/ping-tests.js';
import { pingTestText } from '../output/ping-test-text.js';
import { readConfigOrAskDaemon } from '../readable-config.js';
import { requireTrustedCommands } from '../trusted-file.js';

interface TestResult {
  connections: PingTestResult[];
  hearing: NetworkConnectivity[];
  /** The heartbeat paths to the other nodes, as the daemon reports them. */
  paths: HeartbeatPathStatus[];
  /** The result of querying the device of each fence agent. */
  fencing: FenceTestResult[];
}

export default class Test extends BatonCommand {
  static override summary = 'Test the network connections and fence agents of this node';
  static override description =
    'Pings every node and ping target, shows the heartbeat paths, checks which interfaces can reach each other on every network, and asks each fence agent for its status. Every address is pinged with small packets and with packets of the full MTU size, because a damaged cable or a switch port with a smaller MTU can pass small packets and drop large ones. The exit code is 1 if a test fails.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --net public',
    '<%= config.bin %> <%= command.id %> --nic eth0 --size 1400 --count 50',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    net: Flags.string({ description: 'Test only this network' }),
    nic: Flags.string({ description: 'Send pings only from this interface' }),
    size: Flags.integer({
      description: 'Size of the large packets in bytes, including the IP header (default: the MTU of the interface)',
      min: PING_SIZE_MIN,
      max: PING_SIZE_MAX,
    }),
    count: Flags.integer({
      description: 'Number of pings of each size to send to each address',
      min: 1,
      max: 1000,
      default: 3,
    }),
    node: Flags.string({
      description:
        'Name of this node in the configuration file (default: the name that batond uses, or else the host name)',
    }),
  };

  async run(): Promise<TestResult> {
    const { flags } = await this.parse(Test);
    const { cluster, isRedacted } = await readConfigOrAskDaemon(flags.config, flags['run-dir']);
    if (isRedacted && cluster.fenceAgents.length > 0) {
      this.logToStderr(`baton: the fence agents are not tested, because this user cannot read ${flags.config}`);
    } else if (cluster.fenceAgents.length > 0) {
      await requireTrustedCommands(flags.config, cluster, flags['state-dir']);
    }
    const nets = cluster.nets.map(({ name }) => name);
    if (flags.net !== undefined && !nets.includes(flags.net)) {
      throw new CommandFailure(unknownNameMessage('network', flags.net, nets), EXIT.usage);
    }
    const control = await this.connect(flags['run-dir']).catch((error: unknown) => {
      if (!(error instanceof NoDaemon)) throw error;
      this.logToStderr(`baton: ${error.message.split('\n')[0]!}`);
      this.logToStderr('Only the tests that do not need batond will run.');
      return null;
    });
    try {
      return await this.test(isRedacted ? { ...cluster, fenceAgents: [] } : cluster, control, flags);
    } finally {
      control?.close();
    }
  }

  private async test(
    cluster: Cluster,
    control: Control | null,
    wanted: PingTestOptions & { node?: string | undefined; 'state-dir'?: string },
  ): Promise<TestResult> {
    const { net, nic } = wanted;
    const before = await control?.status();
    const self = findOwnNode(cluster, wanted.node ?? before?.status.node, wanted['state-dir']);
    const carriers = Object.fromEntries(before?.status.nets.map(({ name, carrier }) => [name, carrier]) ?? []);
    const host = await listHostNics().catch(() => []);
    const connections = await this.ping(planPingTests(cluster, self, host, carriers, wanted));
    const connectivity = control ? await measureConnectivity(control, cluster, net) : null;
    const hearing = connectivity?.matrices ?? [];
    const paths = (connectivity?.daemon.status.paths ?? []).filter((path) => net === undefined || path.net === net);
    const fencing = net === undefined && nic === undefined ? await testFencing(cluster, self.name) : [];
    const paint = colorizerFor(process.stdout);
    for (const line of pingTestText(connections, paint)) this.log(line);
    if (connectivity) {
      const { status } = connectivity.daemon;
      const sections = [heartbeatPathTable(paths, status, paint), connectivityText(status, hearing, paint)];
      for (const lines of sections) if (lines.length > 0) for (const line of ['', ...lines]) this.log(line);
    }
    this.showFencing(fencing);
    const good =
      fencing.every(({ answers }) => answers !== false) &&
      connections.every(({ answers, largeAnswers }) => answers === true && largeAnswers === true) &&
      !hearing.some(hasFault) &&
      paths.every(({ state }) => state === 'up');
    if (!good) process.exitCode = EXIT.refused;
    return { connections, hearing, paths, fencing };
  }

  /** Runs the ping tests, or skips them if ping cannot be run, because the other tests are still useful. */
  private async ping(plan: readonly PingTest[]): Promise<PingTestResult[]> {
    try {
      return await runPingTests(plan);
    } catch {
      this.logToStderr(
        'baton: the ping tests were skipped, because the ping program could not be run. To install it, run: apt-get install iputils-ping',
      );
      return plan.map((it) => ({ ...it, answers: null, largeAnswers: null, received: 0, meanMs: null }));
    }
  }

  private showFencing(fencing: readonly FenceTestResult[]): void {
    if (fencing.length === 0) return;
    const paint = colorizerFor(process.stdout);
    const resultLabels = { true: paint.good('answers'), false: paint.bad('fails'), null: paint.dim('not tested') };
    const rows = fencing.map(({ agent, node, answers, text }) => [agent, node, resultLabels[`${answers}`], text]);
    const columns = ['FENCE AGENT', 'NODE', 'RESULT', ''].map((title) => ({ title }));
    for (const line of ['', ...formatTable(columns, rows, paint.dim)]) this.log(line);
  }
}
