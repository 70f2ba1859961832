import { Args, Flags } from '@oclif/core';
import type { Avoidance } from '../../base/avoidance.js';
import { unknownNameMessage } from '../../config/problem.js';
import type { JournalLine } from '../../core/reporting/daemon-status.js';
import type { DecisionExplanation, PackageStatus } from '../../core/status.js';
import { isDecisionShown, statesItsCause } from '../../render/events/decision.js';
import { isDetailEvent } from '../../render/events/verbosity.js';
import { networkNames } from '../../render/host-nics.js';
import { isoTimeConverter } from '../../render/status-document.js';
import { avoidancesOf, avoidanceText } from '../../render/text/avoided-text.js';
import { arbiterText, packageDetailText, peerDetailText } from '../../render/text/cluster-text.js';
import { colorizerFor } from '../../render/text/colors.js';
import { decisionText, eventText } from '../../render/text/events-text.js';
import { nicDetailText, peerNicDetailText, portDetailText } from '../../render/text/links-text.js';
import { networkDetailText } from '../../render/text/network-text.js';
import {
  eventsAboutSubject,
  findBondPort,
  findPeerNic,
  resolveOwnNicName,
  resolveVirtualIpToPackageName,
} from '../../render/text/subject.js';
import { formatTimeSpan } from '../../render/text/words.js';
import { BatonCommand, EXIT, CommandFailure } from '../command.js';
import { describeMissingArbiter, normalizeSubject } from '../why-subject.js';

/**
 * The maximum number of decisions to show, and of event log lines from before batond started. More would push the
 * answer off the screen.
 */
const MAX_LINES_SHOWN = 10;

interface Explanation extends Pick<PackageStatus, 'priorities' | 'failback'> {
  subject: string;
  avoided: Avoidance[];
  /**
   * The cluster-wide reasons why the package runs where it does, newest first. It is present only if the subject is a
   * package.
   */
  reasons?: NonNullable<PackageStatus['reasons']>;
  decisions: (Omit<DecisionExplanation, 'at'> & { at: string })[];
  /**
   * The entries of this node's event log from before batond started. If the subject is a node or the arbiter, later
   * entries are included too, because `decisions` does not cover their health.
   */
  earlier: JournalLine[];
}

export default class Why extends BatonCommand {
  static override summary = 'Explain the state of a package, node, interface or network';
  static override description =
    'Shows the current state, followed by the most recent decisions and the cause of each. Any node can explain why a package runs where it does. The decisions are those that this node observed or made, so the coordinator usually has the most detail. Events from before batond last started are taken from the event log.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> web',
    '<%= config.bin %> <%= command.id %> eth0',
    '<%= config.bin %> <%= command.id %> public',
  ];
  static override enableJsonFlag = true;
  static override args = {
    subject: Args.string({
      description:
        'Name of a package, node, network, interface or bond port (NIC or NODE/NIC), an address, or the word "arbiter" or "key"',
      required: true,
    }),
  };
  static override flags = {
    verbose: Flags.boolean({
      char: 'v',
      description: 'Also show the routine steps, and the evidence for each decision',
      default: false,
    }),
  };

  async run(): Promise<Explanation> {
    const { args, flags } = await this.parse(Why);
    const paint = colorizerFor(process.stdout);
    const { daemon, journal, named } = await this.withDaemon(flags['run-dir'], async (control) => {
      const daemon = await control.status();
      const named = await normalizeSubject(args.subject, daemon.status, control);
      return { daemon, named, journal: await control.journal() };
    });
    const { status } = daemon;
    const views = findBondPort(named, status);
    const [port] = views;
    if (port) for (const line of portDetailText(views, status, paint)) this.log(line);
    if (port && port.node !== status.node) return { subject: args.subject, avoided: [], decisions: [], earlier: [] };
    const subject = port?.nic ?? resolveVirtualIpToPackageName(resolveOwnNicName(named, status), status);
    const remote = findPeerNic(subject, status);
    if (remote !== null) {
      for (const line of peerNicDetailText(remote.peer, remote.nic, status, paint)) this.log(line);
      return { subject, avoided: [], decisions: [], earlier: [] };
    }
    const moment = isoTimeConverter(daemon, Date.now());
    const nic = status.nics.find(({ name }) => name === subject);
    // If the subject is a NIC, include the decisions about its network, because the active NIC is chosen per network.
    const decisions = status.decisions
      .filter(
        (it) => it.subject === subject || it.subject === nic?.net || views.some(({ owner }) => owner === it.subject),
      )
      .sort((a, b) => a.at - b.at);
    const pkg = status.packages.find(({ name }) => name === subject);
    const known = [status.nics, status.packages].flatMap((them) => them.map(({ name }) => name));
    known.push(...networkNames(status), status.node, ...status.peers.map(({ node }) => node));
    if (status.membership?.arbiter !== undefined) known.push('arbiter');
    known.push('key', ...status.nics.flatMap(({ ports = [] }) => ports.map((it) => it.nic)));
    for (const { node, nicHealth = {} } of status.peers) {
      known.push(...Object.keys(nicHealth).map((name) => `${node}/${name}`));
    }
    const peer = status.peers.find(({ node }) => node === subject);
    const isNode = peer !== undefined || subject === status.node;
    const hasNoDecisions = isNode || subject === 'arbiter';
    const until = hasNoDecisions ? Infinity : Date.now() - daemon.uptimeMs;
    const events = eventsAboutSubject(subject, status, journal).filter(({ time }) => Date.parse(time) < until);
    const earlier = events.slice(-MAX_LINES_SHOWN);
    if (decisions.length === 0 && earlier.length === 0 && !known.includes(subject)) {
      const missing =
        subject === 'arbiter'
          ? await this.withDaemon(flags['run-dir'], (it) => describeMissingArbiter(status, it))
          : null;
      const message = missing ?? unknownNameMessage('package, node, interface or network', subject, known);
      throw new CommandFailure(message, EXIT.usage);
    }
    if (nic !== undefined) for (const line of nicDetailText(nic, status, paint, flags.verbose)) this.log(line);
    const isNetwork = networkNames(status).includes(subject);
    if (isNetwork) for (const line of networkDetailText(subject, status, paint)) this.log(line);
    if (pkg !== undefined) for (const line of packageDetailText(pkg, status, paint, flags.verbose)) this.log(line);
    if (peer !== undefined) for (const line of peerDetailText(peer, status, paint)) this.log(line);
    if (subject === 'arbiter') for (const line of arbiterText(status, paint)) this.log(line);
    if (subject === status.node) {
      this.log(`${paint.bold(subject)}  this node; batond has been running for ${formatTimeSpan(daemon.uptimeMs)}`);
    }
    const avoided = avoidancesOf(subject, status);
    // The details of a NIC include its avoidances.
    if (nic === undefined) for (const it of avoided) this.log(`  avoided   ${paint.warn(avoidanceText(it))}`);
    const shown = decisions.filter((it) => isDecisionShown(it, status, flags.verbose));
    if (nic !== undefined || pkg !== undefined || (isNetwork && shown.length > 0)) this.log();
    if (decisions.length === 0 && !hasNoDecisions && !isNetwork) {
      this.log(`No decisions about ${subject} have been recorded since batond started on ${status.node}.`);
    }
    if (shown.length > MAX_LINES_SHOWN) {
      this.log(
        paint.dim(`Showing the last ${MAX_LINES_SHOWN} of ${shown.length} decisions. Use --json to see all of them.`),
      );
    }
    for (const decision of shown.slice(-MAX_LINES_SHOWN)) {
      for (const line of decisionText(decision, status.now, paint, flags.verbose, statesItsCause(decision, status))) {
        this.log(line);
      }
    }
    const when = hasNoDecisions ? 'Recent' : 'Earlier';
    const shownEvents = events.filter((it) => flags.verbose || !isDetailEvent(it)).slice(-MAX_LINES_SHOWN);
    if (shownEvents.length > 0) this.logLines(`\n${when} events from the event log of ${status.node}:`);
    for (const line of shownEvents) this.log(eventText(line, paint));
    return {
      subject,
      ...(pkg?.reasons !== undefined && { reasons: pkg.reasons }),
      ...(pkg?.priorities && { priorities: pkg.priorities }),
      ...(pkg?.failback && { failback: pkg.failback }),
      avoided,
      decisions: decisions.map((it) => ({ ...it, at: moment(it.at) })),
      earlier,
    };
  }
}
