/**
 * The schemas of the HTTPS API for subjects (rule C4) and auditors (B4). The OpenAPI document is
 * generated from them, and the server validates both requests and responses against them.
 */
import { Hex32 } from '@scs/protocol/core';
import * as z from 'zod';
import {
  PreparedTransaction,
  SentTransaction,
  TransactionSignature,
  Wallet,
  WalletAction,
  type SponsorCall,
} from '@scs/protocol/economy';
import { usages } from '@scs/protocol/governance';
import { consentKinds } from '@scs/protocol/resources';
import { consentStates } from '@scs/protocol/rules';
import { MAX_DOCUMENT_BYTES } from '../store/subjects/document-size.ts';
import { Address, Earnings, EarningsQuery, PersonEarnings } from './earnings-api.ts';
import { ReceiptCorrection, ExportedReceipt, Picture, PictureName, Receipt, ReceiptList } from './receipts-api.ts';

const Usage = z.enum(usages);
const ConsentKind = z.enum(consentKinds).meta({ description: 'A usage, or matching, which a join needs beside it.' });
const Join = z.strictObject({ identifier: z.string(), partners: z.array(z.string()) }).meta({
  description: 'The task compared this identifier with those in these Vaults. The Vault is not told who matched.',
});
const Time = z.iso.datetime();
const Amount = z
  .string()
  .regex(/^\d{1,30}$/)
  .meta({ description: 'Privacy loss in micro-rho (zCDP), a whole number as text.' });
const PublicKey = Hex32.meta({ description: 'Ed25519 public key, hex.' });

/** RFC 9457. `code` is stable; `detail` says what to change. */
export const Problem = z
  .strictObject({
    type: z.literal('about:blank'),
    title: z.string(),
    status: z.int(),
    code: z.string().regex(/^[A-Z][A-Za-z]+$/),
    detail: z.string(),
  })
  .meta({ description: 'Why not, and what to change (RFC 9457).' });

export const Service = z
  .strictObject({
    vault: z.string(),
    publicKey: PublicKey,
    domains: z.array(z.string()),
    usages: z.array(Usage),
    subjectKeys: z.boolean(),
    /** Present in a group without a chain, where nobody earns anything. */
    chainless: z.literal(true).optional(),
    /** The address of the group's contracts, which a claim without the sponsor needs. */
    contract: z.string().optional(),
    /** Present if a sponsor serves /v1/wallet. */
    sponsor: z.literal(true).optional(),
    /** Present if the Vault takes part in joins. */
    matching: z.strictObject({ identifiers: z.array(z.string()), partners: z.array(z.string()) }).optional(),
    /** Present if the Vault parses receipts. */
    receipts: z.strictObject({ maxBytes: z.int(), pictureDays: z.int().optional() }).optional(),
    login: z
      .strictObject({
        clientId: z.string(),
        authorizationEndpoint: z.string(),
        tokenEndpoint: z.string(),
        scopes: z.array(z.string()).optional(),
        /** Present if a code is redeemed at /v1/sign-in, and not at the token endpoint. */
        throughVault: z.literal(true).optional(),
      })
      .optional(),
  })
  .meta({ description: 'Which Vault this is and how to sign in.' });

const DomainHoldings = z.strictObject({
  domain: z.string(),
  total: z.string().regex(/^\d{1,18}$/),
  columns: z.array(z.string()),
  records: z.array(z.record(z.string(), z.string().nullable())),
});
const DocumentId = Hex32.meta({ description: 'Names a document; hex.' });
const Documents = z.array(
  z.strictObject({
    document: DocumentId,
    name: z.string(),
    bytes: z.int(),
    addedAt: Time,
    /** The record that it belongs to. */
    of: z.strictObject({ domain: z.string(), record: z.string() }).nullable(),
  }),
);
const Features = z
  .array(
    z.strictObject({
      name: z.string(),
      task: z.string(),
      submitter: z.string(),
      usage: z.string(),
      expires: Time,
      values: z.record(z.string(), z.int()),
    }),
  )
  .meta({ description: 'Numbers that tasks computed of the subject, kept here for later tasks of their submitter.' });
export const Holdings = z
  .strictObject({ domains: z.array(DomainHoldings), documents: Documents, features: Features })
  .meta({
    description:
      'What is held, by domain: how many records, and the latest of them; the export has all. Documents are files of their own.',
  });

const taskFields = {
  task: z.string(),
  domain: z.string(),
  usage: z.string(),
  submitter: z.strictObject({ address: z.string(), name: z.string().optional() }),
};
const Budget = z.strictObject({ domain: z.string(), usage: Usage, limit: Amount, reserved: Amount, spent: Amount });

export const Uses = z
  .strictObject({
    uses: z.array(
      z.strictObject({
        ...taskFields,
        state: z.enum(['reserved', 'committed']),
        microRho: Amount,
        join: Join.optional(),
        reservedAt: Time.nullable(),
        openedAt: Time.nullable(),
        releasedAt: Time.nullable(),
      }),
    ),
    budgets: z.array(Budget),
    accesses: z.array(z.strictObject({ time: Time, what: z.string(), by: z.string() })),
  })
  .meta({
    description: 'Tasks that were charged to the subject, matched or not; what is left of the budgets; who looked.',
  });

const ConsentState = z.enum(consentStates);
export const Consents = z
  .strictObject({
    consents: z.array(z.strictObject({ usage: ConsentKind, state: ConsentState })),
    history: z.array(
      z.strictObject({
        usage: z.string(),
        state: ConsentState,
        time: Time,
        basis: z
          .string()
          .optional()
          .describe('The ground that the enterprise stated for a grant that the subject did not give here.'),
        notice: z.string().optional().describe('The notice that the subject saw before this grant.'),
      }),
    ),
  })
  .meta({ description: 'No consent recorded is no consent.' });

export const Keys = z
  .strictObject({ keys: z.array(z.strictObject({ publicKey: PublicKey, since: Time })) })
  .meta({ description: 'Keys that may sign requests in the name of the subject.' });

export const Offers = z
  .strictObject({
    offers: z.array(
      z.strictObject({
        task: z.string(),
        submitter: taskFields.submitter,
        text: z.string(),
        code: z.string(),
        expires: Time,
      }),
    ),
  })
  .meta({
    description:
      'Plain text with a code that the whole audience shares. Redeeming it reveals that the subject was chosen.',
  });

export const Words = z
  .strictObject({
    attributes: z.array(
      z.strictObject({ name: z.string(), type: z.string(), label: z.string(), unit: z.string().optional() }),
    ),
    limit: z.array(z.string()).describe('What a person can lose in a year, and can have lost so far.'),
    notices: z
      .array(z.strictObject({ usage: z.string(), text: z.string(), digest: Hex32 }))
      .describe('The text to show before each grant.'),
    odds: z.string().describe('How well a partner can guess whether a named person is here.'),
    policy: z.array(z.strictObject({ heading: z.string(), sentences: z.array(z.string()) })),
  })
  .meta({ description: 'What people call the columns of records, and the policy in force in sentences.' });

export const Export = z
  .strictObject({
    vault: z.string(),
    exportedAt: Time,
    subject: z.string(),
    consents: Consents,
    uses: Uses,
    keys: Keys,
    domains: z.array(DomainHoldings),
    documents: Documents,
    features: Features,
    receipts: z.array(ExportedReceipt),
    earnings: PersonEarnings.pick({ account: true, pending: true, lapsed: true })
      .optional()
      .describe('The payout account and the unpaid amounts. GET /v1/earnings also has the proofs of payouts.'),
  })
  .meta({ description: 'All that is held of the subject; documents are named, and taken one by one.' });

/** Bytes, not JSON. */
export const File = z.string().meta({ description: 'The content of a document.' });

export const Audit = z
  .strictObject({
    vault: z.string(),
    journal: z.strictObject({ sequence: z.string(), head: z.string() }),
    scopes: z.array(Budget.extend({ left: Amount })),
    tasks: z.array(
      z.strictObject({
        number: z.string(),
        ...taskFields,
        state: z.enum(['reserved', 'committed', 'released']),
        microRho: Amount,
        join: Join.optional(),
        reservedAt: Time.nullable(),
        releasedAt: Time.nullable(),
      }),
    ),
  })
  .meta({ description: 'Limits, odometers and tasks; nothing of a subject.' });

export const AuthorizationCode = z.strictObject({
  code: z.string().regex(/^[ -~]{1,3072}$/),
  verifier: z.string().regex(/^[\w.~-]{43,128}$/),
  redirectUri: z.url({ protocol: /^https$/ }).max(512),
});
export const KeySession = z.strictObject({ token: z.string(), role: z.enum(['subject', 'producer']) });
export const IdentityToken = z.strictObject({ token: z.string() });

export const Erasure = z.strictObject({ confirm: z.literal('erase') });
export const Erased = z.strictObject({
  erased: z.boolean(),
  owedTo: Address.optional().meta({
    description: 'This account has earnings. Its key still gets them at /v1/dividends.',
  }),
});
export const ConsentChange = z.strictObject({
  state: ConsentState,
  notice: Hex32.optional().meta({
    description: 'The digest of the notice from /v1/words that was shown. A grant records its text.',
  }),
});
export const NewKey = z.strictObject({ publicKey: PublicKey });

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
  /** The operation changes state, so a stricter rate limit applies. */
  readonly writes?: true;
  /** The operation may revoke consent, so it has its own queue to the store. */
  readonly revokes?: true;
  /** The key in the body must also sign the request. */
  readonly addsKey?: true;
  /** An account's key may call it too, so that an erased person still reaches her money. */
  readonly admitsProducers?: true;
  /** The gas sponsor answers it, by this call. */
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
    summary: 'No longer let a key sign for me',
    audience: 'subject',
    parameter: PublicKey,
    reply: Keys,
    writes: true,
  },
  setAccount: {
    method: 'PUT',
    path: '/v1/account',
    summary: "Pay me to this key's account; the key signs this request, too",
    audience: 'subject',
    body: NewKey,
    reply: PersonEarnings,
    writes: true,
    addsKey: true,
  },
  earnings: {
    method: 'GET',
    path: '/v1/earnings',
    summary: 'My account, what waits for the next payout, and the proofs to claim the rest',
    audience: 'subject',
    query: EarningsQuery,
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
    reply: Wallet,
    relays: 'wallet',
  },
  prepareTransaction: {
    method: 'POST',
    path: '/v1/wallet/prepare',
    summary: 'Build a transaction of my account, whose gas the sponsor pays',
    audience: 'subject',
    admitsProducers: true,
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

/** The schemas by their names in the OpenAPI document. */
export const components = {
  Problem,
  Service,
  AuthorizationCode,
  IdentityToken,
  Holdings,
  Words,
  Offers,
  Uses,
  Consents,
  ConsentChange,
  Keys,
  NewKey,
  Export,
  Erasure,
  Erased,
  Earnings,
  PersonEarnings,
  Receipt,
  ReceiptList,
  Correction: ReceiptCorrection,
  Audit,
  KeySession,
  Wallet,
  WalletAction,
  PreparedTransaction,
  TransactionSignature,
  SentTransaction,
} as const;
