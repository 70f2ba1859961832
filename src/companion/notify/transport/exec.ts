/** A message for a command: as JSON on its standard input, and its main fields in the environment. */
import type { Exec } from '../../config/notification.js';
import { CommandFailed, runToEnd } from '../../daemon/notify-command.js';
import { headline, shortened, type Message } from '../message.js';
import { Rejected } from './rejected.js';

/** EX_DATAERR of sysexits.h. */
const BAD_MESSAGE = 65;
/** The kernel refuses a variable of more than 128 kB, which a long digest could reach. */
const TEXT_MAX = 4000;

export async function send({ command }: Exec, message: Message, signal: AbortSignal): Promise<void> {
  const environment = {
    BATON_ID: message.id,
    BATON_CLUSTER: message.cluster,
    BATON_EVENT: message.event,
    BATON_SEVERITY: message.severity,
    BATON_STATE: message.state,
    BATON_NODE: message.node ?? '',
    BATON_PACKAGE: message.package ?? '',
    BATON_TEXT: shortened(headline(message), TEXT_MAX),
  };
  try {
    await runToEnd(command, `${JSON.stringify(message)}\n`, environment, signal);
  } catch (error) {
    throw error instanceof CommandFailed && error.code === BAD_MESSAGE ? new Rejected(error.message) : error;
  }
}
