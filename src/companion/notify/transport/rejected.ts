/** The delivery errors that the dispatcher handles specially. After any other error, it soon tries again. */

/** The receiver works but will never accept this message. Retrying it would block all later messages. */
export class MessageRejectedError extends Error {
  override readonly name = 'MessageRejectedError';
}

/** The receiver refuses this client or its password, whatever the message. Frequent retries could lock the account. */
export class AccessDeniedError extends Error {
  override readonly name = 'AccessDeniedError';
}

/** The whole message was transmitted, but no reply came. Each retry may deliver another copy. */
export class UnconfirmedDeliveryError extends Error {
  override readonly name = 'UnconfirmedDeliveryError';
}

/** The mail server accepted the message for only some of its recipients. */
export class PartialDeliveryError extends Error {
  override readonly name = 'PartialDeliveryError';
  /** The recipients that were refused only temporarily. */
  readonly deferred: string[];

  constructor(text: string, deferred: string[]) {
    super(text);
    this.deferred = deferred;
  }
}
