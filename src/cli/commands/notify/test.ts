import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { Args, Flags } from '@oclif/core';
import { commandOfReceiver } from '../../../base/model/notification.js';
import { SEVERITIES, type Severity } from '../../../base/model/notify-events.js';
import { hashId, type NotificationMessage } from '../../../companion/notify/message.js';
import { deliverMessage, namedReceivers, type Receiver } from '../../../companion/notify/receiver.js';
import { readClusterFile } from '../../../config/parse.js';
import { colorizerFor } from '../../../render/text/colors.js';
import { formatTimeSpan } from '../../../render/text/words.js';
import { BatonCommand, EXIT, CommandFailure } from '../../command.js';
import { ProgressLine } from '../../progress-line.js';
import { requireTrustedCommands } from '../../trusted-file.js';

interface DeliveryResult {
  receiver: string;
  /** The result of the delivery. `sent` means that the message left this host by a protocol that has no acknowledgment. */
  outcome: 'taken' | 'sent' | 'failed';
  why?: string;
  tookMs: number;
}

/** The daemon waits many minutes for a mail server, which is too long for a person at a terminal. */
const MAIL_TIMEOUT_MS = 60_000;

export default class NotifyTest extends BatonCommand {
  static override summary = 'Send a test notification to the configured receivers';
  static override description =
    'Sends one message from this host to each receiver under `notify` in the configuration file, and reports whether it was delivered. The severity, events and limit settings of the receivers are ignored.\n\nbatond does not have to be running, so you can test a file before you apply it. Run the test on every node, because any node may have to send a notification.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    {
      description: 'Send a critical test message to the mail receivers only:',
      command: '<%= config.bin %> <%= command.id %> mail --severity critical',
    },
    {
      description: 'Test a configuration file before you apply it:',
      command: '<%= config.bin %> <%= command.id %> --config next.yaml',
    },
  ];
  static override enableJsonFlag = true;
  static override args = {
    receiver: Args.string({
      description: 'Test only the receivers whose name contains this text, such as mail or a host name (default: all)',
    }),
  };
  static override flags = {
    severity: Flags.option({ description: 'Severity of the test message', options: SEVERITIES })({ default: 'info' }),
  };

  async run(): Promise<DeliveryResult[]> {
    const { args, flags } = await this.parse(NotifyTest);
    const { cluster } = readClusterFile(flags.config);
    const receivers = selectReceivers(namedReceivers(cluster.notify), args.receiver ?? '', flags.config);
    if (receivers.some((to) => commandOfReceiver(to) !== null)) {
      await requireTrustedCommands(flags.config, cluster, flags['state-dir']);
    }
    const message = testMessage(cluster.name, flags.severity);
    const progress = new ProgressLine();
    progress.show('Waiting up to 15 s for the receivers, or 60 s for a mail server');
    const tried = await Promise.all(receivers.map((it) => attempt(it, message))).finally(() => progress.end());
    const paint = colorizerFor(process.stdout);
    for (const { receiver, outcome, why, tookMs } of tried) {
      if (outcome === 'failed') {
        this.log(`${paint.bad('failed   ')} ${receiver}: ${why}`);
      } else if (outcome === 'taken') {
        this.log(`${paint.good('delivered')} ${receiver} in ${formatTimeSpan(tookMs)}`);
      } else {
        this.log(
          `${paint.warn('sent     ')} ${receiver}: UDP does not confirm delivery, so check that the receiver got the message with id ${message.id}`,
        );
      }
    }
    if (tried.some(({ outcome }) => outcome === 'failed')) process.exitCode = EXIT.refused;
    return tried;
  }
}

function selectReceivers(all: Receiver[], pattern: string, file: string): Receiver[] {
  const some = all.filter(({ name }) => name.includes(pattern));
  if (some.length > 0) return some;
  const why =
    all.length === 0
      ? `${file} has no notification receivers\nAdd one, for example: notify: [{ webhook: 'https://example.com/alert' }]`
      : `no receiver has "${pattern}" in its name. The receivers are: ${all.map((it) => it.name).join('; ')}`;
  throw new CommandFailure(why, EXIT.usage);
}

function testMessage(cluster: string, severity: Severity): NotificationMessage {
  const sender = hostname();
  const text = `This is a test message, sent by "baton notify test" on ${sender}. No action is needed.`;
  const time = new Date().toISOString();
  return {
    format: 1,
    id: hashId(randomUUID()),
    time,
    state: 'happened',
    cluster,
    sender,
    severity,
    event: 'test',
    subject: `Test message from ${sender}`,
    text,
  };
}

async function attempt(to: Receiver, message: NotificationMessage): Promise<DeliveryResult> {
  const begunAt = performance.now();
  const failure = await deliverMessage(to, message, undefined, to.kind === 'mail' ? MAIL_TIMEOUT_MS : undefined);
  const tried = { receiver: to.name, tookMs: Math.round(performance.now() - begunAt) };
  if (failure !== null) return { ...tried, outcome: 'failed', why: failure.text };
  const isUnanswered = to.kind === 'snmp' ? !to.inform : to.kind === 'syslog' && !/^(?:tcp:|\/)/.test(to.server);
  return { ...tried, outcome: isUnanswered ? 'sent' : 'taken' };
}
