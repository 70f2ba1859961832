/** The receiver works but will never accept this message. Retrying it would block all later messages. */
export class MessageRejectedError extends Error {
  override readonly name = 'MessageRejectedError';
}
