/** The routes of the HTTPS API for subjects and auditors, each with its caller and schemas. */
import * as z from 'zod';
import {
  PreparedTransaction,
  SentTransaction,
  TransactionSignature,
  Wallet,
  WalletAction,
  type SponsorCall,
} from '@scs/protocol/economy';
import { MAX_DOCUMENT_BYTES } from '../store/subjects/document-size.ts';
import {
  Audit,
  AuthorizationCode,
  ConsentChange,
  ConsentKind,
  Consents,
  DocumentId,
  Erased,
  Erasure,
  Export,
  File,
  Holdings,
  IdentityToken,
  KeySession,
  Keys,
  NewKey,
  Offers,
  PublicKey,
  Service,
  SignedOut,
  Uses,
  Words,
} from './api.ts';
import { Earnings, EarningsQuery, PersonEarnings, PersonEarningsQuery, WalletQuery } from './earnings-api.ts';
import { Picture, PictureName, Receipt, ReceiptCorrection, ReceiptList } from './receipts-api.ts';

/** The kind of caller that an operation accepts. A producer signs with their account's key. */
export type CallerRole = 'anyone' | 'subject' | 'auditor' | 'producer';
export interface Operation {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  /** The path may have one `{parameter}`, as its last segment. */
  readonly path: string;
  readonly summary: string;
  readonly audience: CallerRole;
  readonly parameter?: z.ZodType;
  /** Without it, the operation takes no query. */
  readonly query?: z.ZodObject;
  readonly body?: z.ZodType;
  /** The size limit of a large body, in bytes. Such a body is read only after authentication. */
  readonly large?: number;
  readonly reply: z.ZodType;
  /** A stricter rate limit applies. Some GET operations, such as downloads, have it too. */
  readonly writes?: true;
  /** The operation may revoke consent, so it has its own queue to the store. */
  readonly revokes?: true;
  /** The key in the body must also sign the request. */
  readonly addsKey?: true;
  /** An account's key may call it too, so that an erased person still reaches her money. */
  readonly admitsProducers?: true;
  /** The request is passed on, as this call, to the sponsor who pays people's gas. */
  readonly relays?: SponsorCall;
}

export const operations = {
  service: {
    method: 'GET',
    path: '/v1/service',
    summary: 'Which Vault this is and how to sign in',
    audience: 'anyone',
    reply: Service,
  },
  signIn: {
    method: 'POST',
    path: '/v1/sign-in',
    summary: "Exchange the issuer's code for an identity token, where the client has a secret",
    audience: 'anyone',
    body: AuthorizationCode,
    reply: IdentityToken,
  },
  session: {
    method: 'POST',
    path: '/v1/session',
    summary: 'Exchange a signature for a token that stands for its key for twelve hours',
    audience: 'subject',
    admitsProducers: true,
    reply: KeySession,
  },
  signOut: {
    method: 'DELETE',
    path: '/v1/session',
    summary: "No longer accept this request's token",
    audience: 'subject',
    admitsProducers: true,
    reply: SignedOut,
  },
  held: {
    method: 'GET',
    path: '/v1/held',
    summary: 'What is held on me',
    audience: 'subject',
    reply: Holdings,
  },
  words: {
    method: 'GET',
    path: '/v1/words',
    summary: 'Columns and policy in plain words',
    audience: 'subject',
    reply: Words,
  },
  uses: {
    method: 'GET',
    path: '/v1/uses',
    summary: 'Who used it, for what and when, and what is left of my budgets',
    audience: 'subject',
    reply: Uses,
  },
  offers: {
    method: 'GET',
    path: '/v1/offers',
    summary: 'The offers for me, while I consent to marketing',
    audience: 'subject',
    reply: Offers,
  },
  consents: {
    method: 'GET',
    path: '/v1/consents',
    summary: 'What I agreed to',
    audience: 'subject',
    reply: Consents,
  },
  consent: {
    method: 'PUT',
    path: '/v1/consents/{usage}',
    summary: 'Grant or revoke one usage, or being matched with other Vaults',
    audience: 'subject',
    parameter: ConsentKind,
    body: ConsentChange,
    reply: Consents,
    writes: true,
    revokes: true,
  },
  export: {
    method: 'GET',
    path: '/v1/export',
    summary: 'All of it as JSON, or the records of one domain as CSV',
    audience: 'subject',
    query: z.strictObject({
      format: z.enum(['json', 'csv']).default('json'),
      domain: z.string().min(1).max(100).optional(),
    }),
    reply: Export,
    writes: true,
  },
  document: {
    method: 'GET',
    path: '/v1/documents/{document}',
    summary: 'One of my documents, as the file it is',
    audience: 'subject',
    parameter: DocumentId,
    reply: File,
    writes: true,
  },
  receipts: {
    method: 'GET',
    path: '/v1/receipts',
    summary: 'My receipts, and what they earned',
    audience: 'subject',
    reply: ReceiptList,
  },
  addReceipt: {
    method: 'POST',
    path: '/v1/receipts',
    summary: 'Read a picture or PDF of a receipt, and keep it as a document',
    audience: 'subject',
    query: PictureName,
    body: Picture,
    large: MAX_DOCUMENT_BYTES,
    reply: Receipt,
    writes: true,
  },
  keepReceipt: {
    method: 'PUT',
    path: '/v1/receipts/{document}',
    summary: 'Confirm or correct what was read, and store it as my records',
    audience: 'subject',
    parameter: DocumentId,
    body: ReceiptCorrection,
    large: 256 * 1024,
    reply: Receipt,
    writes: true,
  },
  removeReceipt: {
    method: 'DELETE',
    path: '/v1/receipts/{document}',
    summary: 'Remove a receipt with its picture and its records',
    audience: 'subject',
    parameter: DocumentId,
    reply: ReceiptList,
    writes: true,
  },
  erase: {
    method: 'POST',
    path: '/v1/erase',
    summary: 'Erase my records, documents, consents and keys; what was charged stays under a keyed hash',
    audience: 'subject',
    body: Erasure,
    reply: Erased,
    writes: true,
    revokes: true,
  },
  keys: {
    method: 'GET',
    path: '/v1/keys',
    summary: 'Keys that may sign for me',
    audience: 'subject',
    reply: Keys,
  },
  addKey: {
    method: 'POST',
    path: '/v1/keys',
    summary: 'Let a key sign for me; the key signs this request, too',
    audience: 'subject',
    body: NewKey,
    reply: Keys,
    writes: true,
    addsKey: true,
  },
  removeKey: {
    method: 'DELETE',
    path: '/v1/keys/{publicKey}',
    summary: 'No longer let a key sign for me. A key cannot remove the last one',
    audience: 'subject',
    parameter: PublicKey,
    reply: Keys,
    writes: true,
  },
  setAccount: {
    method: 'PUT',
    path: '/v1/account',
    summary: "Pay me to this key's account; it signs too. A change waits a week unless the old key also signs",
    audience: 'subject',
    body: NewKey,
    reply: PersonEarnings,
    writes: true,
    addsKey: true,
  },
  cancelAccountChange: {
    method: 'DELETE',
    path: '/v1/account/change',
    summary: 'Cancel the change of wallet that waits, and pay what it held to the active wallet',
    audience: 'subject',
    reply: PersonEarnings,
  },
  earnings: {
    method: 'GET',
    path: '/v1/earnings',
    summary: 'My account, what waits for the next payout, and the proofs to claim the rest',
    audience: 'subject',
    query: PersonEarningsQuery,
    reply: PersonEarnings,
  },
  dividends: {
    method: 'GET',
    path: '/v1/dividends',
    summary: 'What my records earned, with the proofs to claim it on the chain',
    audience: 'producer',
    query: EarningsQuery,
    reply: Earnings,
    writes: true,
  },
  wallet: {
    method: 'GET',
    path: '/v1/wallet',
    summary: 'What I can collect, and my balance and stake on the chain',
    audience: 'subject',
    admitsProducers: true,
    query: WalletQuery,
    reply: Wallet,
    relays: 'wallet',
  },
  prepareTransaction: {
    method: 'POST',
    path: '/v1/wallet/prepare',
    summary: 'Build a transaction of my account, whose gas the sponsor pays',
    audience: 'subject',
    admitsProducers: true,
    query: WalletQuery,
    body: WalletAction,
    reply: PreparedTransaction,
    writes: true,
    relays: 'prepare',
  },
  submitTransaction: {
    method: 'POST',
    path: '/v1/wallet/submit',
    summary: 'Send the prepared transaction with my signature, and wait for the chain',
    audience: 'subject',
    admitsProducers: true,
    query: WalletQuery,
    body: TransactionSignature,
    reply: SentTransaction,
    relays: 'submit',
  },
  audit: {
    method: 'GET',
    path: '/v1/audit',
    summary: 'Limits, odometers and tasks of this Vault, newest first, without subjects',
    audience: 'auditor',
    query: z.strictObject({
      before: z
        .string()
        .regex(/^\d{1,18}$/)
        .optional(),
    }),
    reply: Audit,
  },
} as const satisfies Record<string, Operation>;
export type OperationName = keyof typeof operations;
