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
} from '@scs/protocol/economy';
import { usages } from '@scs/protocol/governance';
import { consentKinds } from '@scs/protocol/resources';
import { consentStates } from '@scs/protocol/rules';
import { Address, Earnings, PersonEarnings } from './earnings-api.ts';
import { ReceiptCorrection, ExportedReceipt, Receipt, ReceiptList } from './receipts-api.ts';

const Usage = z.enum(usages);
export const ConsentKind = z
  .enum(consentKinds)
  .meta({ description: 'A usage, or matching, which a join needs beside it.' });
const Join = z.strictObject({ identifier: z.string(), partners: z.array(z.string()) }).meta({
  description: 'The task compared this identifier with those in these Vaults. The Vault is not told who matched.',
});
const Time = z.iso.datetime();
const Amount = z
  .string()
  .regex(/^\d{1,30}$/)
  .meta({ description: 'Privacy loss in micro-rho (zCDP), a whole number as text.' });
export const PublicKey = Hex32.meta({ description: 'Ed25519 public key, hex.' });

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
    /** Present once the Vault takes no more receipts, and may soon be deleted. */
    retired: z.literal(true).optional(),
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
export const DocumentId = Hex32.meta({ description: 'Names a document; hex.' });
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
    consents: z.array(
      z.strictObject({
        usage: ConsentKind,
        state: ConsentState,
        reason: z
          .enum(['basis', 'objected', 'erased'])
          .optional()
          .describe(
            'Why, if no decision on this usage explains the state: a legal basis covers the subject, it would but they object to another usage, or they were erased.',
          ),
      }),
    ),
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
    vocabulary: z
      .record(z.enum(['merchant', 'city', 'item']), z.array(z.string()).readonly())
      .optional()
      .describe("A receipt's text that contains one of these values is stored as that value."),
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
    other: z
      .record(z.string(), z.array(z.record(z.string(), z.string().nullable())))
      .describe('Further rows about the subject, by table, such as the audiences that have selected them.'),
    earnings: PersonEarnings.pick({
      account: true,
      wallets: true,
      pending: true,
      held: true,
      deferred: true,
      lapsed: true,
    })
      .optional()
      .describe('The wallets and the unpaid amounts. GET /v1/earnings also has the proofs of payouts.'),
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
export const SignedOut = z.strictObject({});
export const IdentityToken = z.strictObject({ token: z.string() });

export const Erasure = z.strictObject({ confirm: z.literal('erase') });
export const Erased = z.strictObject({
  erased: z
    .boolean()
    .meta({ description: 'False if nothing was held under this name. The erasure is kept all the same.' }),
  withoutRecords: z.literal(true).optional().meta({
    description: 'No record or document was held under this name. Records under a near spelling no longer count.',
  }),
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
  SignedOut,
  Wallet,
  WalletAction,
  PreparedTransaction,
  TransactionSignature,
  SentTransaction,
} as const;
