import { Args } from '@oclif/core';
import { unknownWord } from '../../config/problem.js';
import type { JournalLine } from '../../client/document.js';
import type { Decision, PackageStatus } from '../../status.js';
import { BatonCommand, EXIT, Failure } from '../command.js';
import { packageText, peerText } from '../output/cluster-text.js';
import { decisionText, eventText } from '../output/events-text.js';
import { nicText } from '../output/links-text.js';
import { momentsOf } from '../output/status-document.js';
import { paintFor } from '../output/paint.js';
import { span } from '../output/words.js';
import { linesAbout } from '../output/subject.js';

/**
 * So many decisions are shown, and so many journal lines from before batond started. More would push the answer off the
 * screen.
 */
const SHOWN = 10;

interface Answer {
  subject: string;
  /** Only for a package: why it is where it is, as the whole cluster knows it; the newest first. */
  reasons?: NonNullable<PackageStatus['reasons']>;
  decisions: (Omit<Decision, 'at'> & { at: string })[];
  /**
   * From this node's journal: lines from before batond started. For a node all lines, because its health is not among the
   * decisions.
   */
  earlier: JournalLine[];
}

export default class Why extends BatonCommand {
  static override summary =
    'show the last decisions about a package, node, NIC, net, the arbiter or the key, with their evidence';
  static override description =
    'Why a package is where it is, every node can tell. The evidence below it is what the node that answers saw and decided itself, since batond started and, from its journal, before that: the coordinator has most of it.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> web',
    '<%= config.bin %> <%= command.id %> eth0',
    '<%= config.bin %> <%= command.id %> public',
  ];
  static override enableJsonFlag = true;
  static override args = {
    subject: Args.string({ description: 'a package, node, NIC, net, arbiter, or key', required: true }),
  };

  async run(): Promise<Answer> {
    const { args, flags } = await this.parse(Why);
    const { subject } = args;
    const paint = paintFor(process.stdout);
    const { daemon, journal } = await this.withDaemon(flags['run-dir'], async (control) => ({
      daemon: await control.status(),
      journal: await control.journal(),
    }));
    const { status } = daemon;
    const moment = momentsOf(daemon, Date.now());
    const nic = status.nics.find(({ name }) => name === subject);
    // Whether a NIC carries anything is decided for its net.
    const decisions = status.decisions
      .filter((it) => it.subject === subject || it.subject === nic?.net)
      .sort((a, b) => a.at - b.at);
    const one = status.packages.find(({ name }) => name === subject);
    const known = [status.nics, status.nets, status.packages].flatMap((them) => them.map(({ name }) => name));
    known.push(status.node, ...status.peers.map(({ node }) => node));
    if (status.membership?.arbiter !== undefined) known.push('arbiter');
    known.push('key');
    const peer = status.peers.find(({ node }) => node === subject);
    const isNode = peer !== undefined || subject === status.node;
    const until = isNode ? Infinity : Date.now() - daemon.uptimeMs;
    const earlier = linesAbout(subject, status, journal)
      .filter(({ time }) => Date.parse(time) < until)
      .slice(-SHOWN);
    if (decisions.length === 0 && earlier.length === 0 && !known.includes(subject)) {
      throw new Failure(unknownWord('package, node, NIC or net', subject, known), EXIT.usage);
    }
    if (nic !== undefined) for (const line of nicText(nic, status.now, paint)) this.log(line);
    if (one !== undefined) for (const line of packageText(one, status, paint)) this.log(line);
    if (peer !== undefined) for (const line of peerText(peer, status, paint)) this.log(line);
    if (subject === status.node) this.log(`${paint.bold(subject)}  this node, batond up for ${span(daemon.uptimeMs)}`);
    if (nic !== undefined || one !== undefined) this.log();
    if (decisions.length === 0 && !isNode)
      this.log(`nothing was decided about ${subject} since batond started on ${status.node}`);
    if (decisions.length > SHOWN)
      this.log(paint.dim(`the last ${SHOWN} of ${decisions.length} decisions; all: --json`));
    for (const decision of decisions.slice(-SHOWN))
      for (const line of decisionText(decision, status.now, paint)) this.log(line);
    const when = isNode ? 'by' : 'before that, by';
    if (earlier.length > 0) this.log(`\n${when} the journal of ${status.node}:`);
    for (const line of earlier) this.log(eventText(line, paint));
    return {
      subject,
      ...(one?.reasons !== undefined && { reasons: one.reasons }),
      decisions: decisions.map((it) => ({ ...it, at: moment(it.at) })),
      earlier,
    };
  }
}
