/** The page's sentence for each refusal. The Vault words many of them for programmers. */
import type { ProblemCode } from '../api.ts';
import { common, consent } from '../texts.ts';

/** The Vault's sentence is meant for people, and may name the case. */
const AS_SENT = Symbol('as sent');
const RELOAD = 'This did not work. Reload the page, and try again.';
const BUSY = 'This can’t be done just now. Try again in a moment.';

const SENTENCES: Readonly<Record<ProblemCode, string | typeof AS_SENT>> = {
  RequestInvalid: 'This can’t be stored as it is. Check the date and the amounts.',
  Unauthenticated: RELOAD,
  RequestReplayed: RELOAD,
  NotPermitted: RELOAD,
  KeyNotProved: RELOAD,
  MethodNotAllowed: RELOAD,
  MediaTypeUnsupported: RELOAD,
  NotFound: 'This is no longer there. Reload the page.',
  BodyTooLarge: 'This is too large to be sent.',
  ConsentMissing: `Turn on “${consent.usage('personal')}” under ${common.privacy} first.`,
  TooManyDocuments: 'No more receipts fit. Remove old ones.',
  // The page offers only amounts that suffice, so the one that it showed was out of date.
  BelowSponsorMinimum: 'The amount has changed, perhaps on another device. Nothing was moved this time.',
  ClassNotSupported: 'Receipts can’t be read here yet.',
  ReaderAway: 'The picture can’t be read just now. Try again in a minute.',
  Busy: BUSY,
  Unavailable: BUSY,
  KeyTaken: AS_SENT,
  KeyIsWallet: AS_SENT,
  LastKey: AS_SENT,
  TooManyKeys: AS_SENT,
  PayoutHeld: AS_SENT,
  AccountMissing: AS_SENT,
  VaultRetired: AS_SENT,
  TooManyRequests: AS_SENT,
  ReceiptKnown: AS_SENT,
  PictureUnreadable: AS_SENT,
  QuotaExceeded: AS_SENT,
  ReaderFailed: AS_SENT,
  NoticeChanged: AS_SENT,
  SponsorQuotaUsed: AS_SENT,
  SponsorExhausted: AS_SENT,
  SponsorAway: AS_SENT,
  TransactionRefused: AS_SENT,
  TransactionUnconfirmed: AS_SENT,
};

export interface Problem {
  readonly code?: ProblemCode;
  readonly detail?: string;
}

export const sentenceOf = ({ code, detail }: Problem): string => {
  const sentence = code && SENTENCES[code];
  return (sentence === AS_SENT ? detail : sentence) ?? common.failed;
};
