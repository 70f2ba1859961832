/** Delivers a message to a command, as JSON on stdin and with its main fields in environment variables. */

import type { ExecDestination } from '../../../base/model/notification.js';
import { NotifyCommandError, runNotifyCommand } from '../../../host/notify-command.js';
import { messageHeadline, truncateText, type NotificationMessage } from '../message.js';
import { MessageRejectedError } from './rejected.js';

/** A command rejects a message with this exit code, which is EX_DATAERR in sysexits.h. */
const BAD_MESSAGE = 65;
/**
 * The text is truncated because the kernel rejects an environment variable of more than 128 kB, which a long digest
 * could reach.
 */
const TEXT_MAX = 4000;

export async function send(
  { command, user }: ExecDestination,
  message: NotificationMessage,
  signal: AbortSignal,
): Promise<void> {
  const environment = {
    BATON_ID: message.id,
    BATON_CLUSTER: message.cluster,
    BATON_EVENT: message.event,
    BATON_SEVERITY: message.severity,
    BATON_STATE: message.state,
    BATON_NODE: message.node ?? '',
    BATON_PACKAGE: message.package ?? '',
    BATON_TEXT: truncateText(messageHeadline(message), TEXT_MAX),
  };
  try {
    await runNotifyCommand(command, `${JSON.stringify(message)}\n`, environment, signal, user);
  } catch (error) {
    throw error instanceof NotifyCommandError && error.code === BAD_MESSAGE
      ? new MessageRejectedError(error.message)
      : error;
  }
}
