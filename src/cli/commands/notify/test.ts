import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { Args, Flags } from '@oclif/core';
import { SEVERITIES, type Severity } from '../../../config/notify-events.js';
import { readClusterFile } from '../../../config/parse.js';
import { idOf, type Message } from '../../../notify/message.js';
import { deliver, receiversOf, type Receiver } from '../../../notify/receiver.js';
import { BatonCommand, EXIT, Failure } from '../../command.js';
import { paintFor } from '../../output/paint.js';
import { span } from '../../output/words.js';
import { ProgressLine } from '../../progress-line.js';

interface Tried {
  receiver: string;
  /** `sent`: it has left this host, by a protocol in which nobody answers. */
  outcome: 'taken' | 'sent' | 'failed';
  why?: string;
  tookMs: number;
}

export default class NotifyTest extends BatonCommand {
  static override summary = 'send a test message to the receivers of notify';
  static override description =
    'Sends one message from this host to each receiver of the cluster file, whatever its severity, events and limit, and says who took it. No daemon is needed, so a file can be tried before it is applied. Any node may be the one that has to tell something: run it on each.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    {
      description: 'Only the mail, as an urgent one:',
      command: '<%= config.bin %> <%= command.id %> mail --severity critical',
    },
    { description: 'Before a file is applied:', command: '<%= config.bin %> <%= command.id %> --config next.yaml' },
  ];
  static override enableJsonFlag = true;
  static override args = {
    receiver: Args.string({ description: 'only those with this in their name, such as mail or a host (default: all)' }),
  };
  static override flags = {
    severity: Flags.option({ description: 'of the message', options: SEVERITIES })({ default: 'info' }),
  };

  async run(): Promise<Tried[]> {
    const { args, flags } = await this.parse(NotifyTest);
    const { cluster } = readClusterFile(flags.config);
    const receivers = chosen(receiversOf(cluster.notify), args.receiver ?? '', flags.config);
    const message = testMessage(cluster.name, flags.severity);
    const progress = new ProgressLine();
    progress.show('waits for the receivers: up to 15 s');
    const tried = await Promise.all(receivers.map((it) => attempt(it, message))).finally(() => progress.end());
    const paint = paintFor(process.stdout);
    for (const { receiver, outcome, why, tookMs } of tried) {
      if (outcome === 'failed') this.log(`${paint.bad('failed')} ${receiver}: ${why}`);
      else if (outcome === 'taken') this.log(`${paint.good('taken ')} ${receiver}, in ${span(tookMs)}`);
      else this.log(`${paint.warn('sent  ')} ${receiver}: UDP has no answer, so look there for id ${message.id}`);
    }
    if (tried.some(({ outcome }) => outcome === 'failed')) process.exitCode = EXIT.refused;
    return tried;
  }
}

function chosen(all: Receiver[], word: string, file: string): Receiver[] {
  const some = all.filter(({ name }) => name.includes(word));
  if (some.length > 0) return some;
  const why =
    all.length === 0
      ? `${file} names no receiver\nadd one: notify: [{ webhook: 'https://example.com/alert' }]`
      : `no receiver has ${word} in its name; there are: ${all.map((it) => it.name).join('; ')}`;
  throw new Failure(why, EXIT.usage);
}

function testMessage(cluster: string, severity: Severity): Message {
  const sender = hostname();
  const text = `this is a test, sent by "baton notify test" on ${sender}. Nothing has happened`;
  const time = new Date().toISOString();
  return { format: 1, id: idOf(randomUUID()), time, state: 'happened', cluster, sender, severity, event: 'test', text };
}

async function attempt(to: Receiver, message: Message): Promise<Tried> {
  const begunAt = performance.now();
  const failure = await deliver(to, message);
  const tried = { receiver: to.name, tookMs: Math.round(performance.now() - begunAt) };
  if (failure !== null) return { ...tried, outcome: 'failed', why: failure.text };
  const isUnanswered = to.kind === 'snmp' ? !to.inform : to.kind === 'syslog' && !/^(?:tcp:|\/)/.test(to.server);
  return { ...tried, outcome: isUnanswered ? 'sent' : 'taken' };
}
