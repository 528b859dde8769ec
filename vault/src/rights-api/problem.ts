/**
 * The errors of the subject rights service: a stable PascalCase code, an HTTP status and a
 * sentence. None reveals whether a subject is known.
 */
import { STATUS_CODES } from 'node:http';
import * as z from 'zod';
import { Problem } from './api.ts';

export const problems = {
  RequestInvalid: { status: 400, detail: 'The request does not fit the API; see /openapi.json.' },
  Unauthenticated: {
    status: 401,
    detail: 'Sign in, or sign the request: the token or signature is missing, wrong or out of date.',
  },
  RequestReplayed: {
    status: 401,
    detail: 'A request with this nonce was answered before. Sign it again with a fresh nonce.',
  },
  NotPermitted: { status: 403, detail: 'Who you are does not permit this.' },
  KeyNotProved: {
    status: 403,
    detail:
      'A key is added by whoever holds it: sign the request with that key, too, as the signature new-key; see /openapi.json.',
  },
  NotFound: { status: 404, detail: 'There is nothing at this address.' },
  MethodNotAllowed: { status: 405, detail: 'This address does not take this method.' },
  KeyTaken: { status: 409, detail: 'The key belongs to somebody already. Make another.' },
  PayoutHeld: {
    status: 409,
    detail: 'A payout waits for your last change of wallet. Let that change finish, or cancel it first.',
  },
  KeyIsWallet: { status: 409, detail: 'This is your wallet’s key, which must not open your data. Make a new key.' },
  AccountMissing: {
    status: 409,
    detail: 'Create your wallet first, so that this receipt can be paid for. Then store it again.',
  },
  VaultRetired: { status: 409, detail: 'This service is closing, and takes no new receipts.' },
  LastKey: { status: 409, detail: 'This is your last key, and you need it to sign in. Add another key first.' },
  TooManyKeys: { status: 409, detail: 'No more keys fit. Remove one first.' },
  BodyTooLarge: { status: 413, detail: 'The body is larger than the API needs.' },
  MediaTypeUnsupported: { status: 415, detail: 'Send JSON, as application/json.' },
  TooManyRequests: { status: 429, detail: 'Too many requests. Wait a little.' },
  ConsentMissing: {
    status: 403,
    detail: 'Receipts are read only for a person who has agreed to the usage "personal".',
  },
  ReceiptKnown: {
    status: 409,
    detail: 'It looks like a receipt that is stored already.',
  },
  TooManyDocuments: { status: 409, detail: 'No more receipts of this person fit. Remove old ones.' },
  PictureUnreadable: { status: 422, detail: 'The file is no picture or PDF that can be opened.' },
  QuotaExceeded: { status: 429, detail: 'No more pictures are read for now.' },
  ClassNotSupported: {
    status: 503,
    detail: 'Receipts are read once the masters have activated version 3 of the protocol.',
  },
  ReaderAway: { status: 503, detail: 'No reader is free, and the picture was not stored. Try again in a minute.' },
  ReaderFailed: {
    status: 503,
    detail: 'The reader failed on this file, and it was not stored. Try a smaller picture.',
  },
  NoticeChanged: { status: 409, detail: 'The wording of this choice has changed. Reload the page, and read it again.' },
  BelowSponsorMinimum: {
    status: 409,
    detail: 'The amount is too small to be moved for free. Wait until you have more.',
  },
  SponsorQuotaUsed: { status: 429, detail: 'You have used all free transactions of the last twelve months.' },
  SponsorExhausted: { status: 503, detail: 'No more free transactions are available today. Try again tomorrow.' },
  SponsorAway: { status: 503, detail: 'Your wallet can’t be reached just now. Try again later.' },
  TransactionRefused: {
    status: 409,
    detail: 'This did not work, and nothing was moved. Reload the page, and try again.',
  },
  TransactionUnconfirmed: {
    status: 504,
    detail: 'This is not confirmed yet, and may still happen. Reload the page in two minutes.',
  },
  Busy: { status: 503, detail: 'The Vault is busy. Come again in a moment.' },
  Unavailable: { status: 503, detail: 'The Vault could not do it now; nothing was changed. Come again.' },
} as const;
export type ProblemCode = keyof typeof problems;

/** Request handlers throw this error. */
export class RequestRefused extends Error {
  readonly code: ProblemCode;
  readonly detail: string;
  constructor(code: ProblemCode, detail: string = problems[code].detail) {
    super(code);
    this.detail = detail;
    this.name = 'Refused';
    this.code = code;
  }
}

export const problemOf = (code: ProblemCode, detail: string = problems[code].detail): z.infer<typeof Problem> => {
  const { status } = problems[code];
  return { type: 'about:blank', title: STATUS_CODES[status] ?? 'Refused', status, code, detail };
};
