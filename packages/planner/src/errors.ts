import type { ErrorCode } from '@scs/protocol/core';
// Every start of the plugin loads this file, so it does not import all of `core`.
import { spellOut, type Message } from '@scs/protocol/message';

/**
 * An error that the user can fix. It is printed as one sentence, with exit code 1. Any other error
 * is a bug, and is printed with its stack and exit code 70.
 */
export class ScsError extends Error {
  readonly code: ErrorCode;
  /** Names settings as values, where `message` has the plugin's flags. */
  wording: Message;
  constructor(code: ErrorCode, message: Message) {
    super(spellOut(message));
    this.code = code;
    this.wording = message;
  }

  /** Gives the error another message, and keeps its class and fields. */
  reword(message: Message): this {
    const text = spellOut(message);
    // Node prints an uncaught error by its stack, which begins with the message.
    if (this.stack) this.stack = this.stack.replace(this.message, () => text);
    this.message = text;
    this.wording = message;
    return this;
  }
}
export class UsageError extends ScsError {
  constructor(message: Message) {
    super('Usage', message);
  }
}
