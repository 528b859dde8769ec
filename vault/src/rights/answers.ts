/**
 * The handlers for subjects and auditors (rules C4, B4). They convert the store's data to the API's
 * responses.
 */
import type { z } from 'zod';
import { addressOf } from '@scs/protocol/core';
import { usages } from '@scs/protocol/governance';
import type { ConsentKind } from '@scs/protocol/resources';
import { lastReportedHead } from '../masters/rollback-check.ts';
import { holdsRecordsOf } from '../store/personal-data/erase.ts';
import { readAuditView } from '../store/budget/audit-view.ts';
import { offersFor } from '../store/offers.ts';
import { listDocuments, MAX_DOCUMENT_BYTES } from '../store/subjects/documents.ts';
import {
  readSubjectConsents,
  readSubjectFeatures,
  readSubjectRecords,
  readSubjectKeys,
  readSubjectUses,
  type SubjectUses,
} from '../store/subjects/subject-view.ts';
import {
  ConsentChange,
  NewKey,
  type Audit,
  type Consents,
  type Keys,
  type Offers,
  type Service,
  type Uses,
} from '../rights-api/api.ts';
import { type OperationName } from '../rights-api/operations.ts';
import {
  accountEarnings,
  accountOwed,
  cancelAccountChange,
  personEarnings,
  refuseWalletKey,
  setAccount,
} from './earnings.ts';
import { documentFile, exportAnswer } from './export.ts';
import { RequestRefused } from '../rights-api/problem.ts';
import type { ReceiptCorrection } from '../rights-api/receipts-api.ts';
import {
  budgetsShape,
  consentsShape,
  keysShape,
  scopesOf,
  submitterOf,
  useShape,
  type RightsContext,
} from './shapes.ts';
import type { Caller } from './authentication/authenticate.ts';
import { publicLogin } from './authentication/sign-in.ts';
import { wordsAnswer } from './words.ts';

/** A request that the operation's schemas have validated. */
export interface ParsedRequest {
  readonly parameter: unknown;
  readonly query: unknown;
  readonly body: unknown;
  /** For a change of wallet: the accounts whose keys signed, beside the new one. */
  readonly signers?: readonly string[];
  /** For the removal of a key: the key that signed the caller in, unless the issuer did. */
  readonly callerKey?: string | undefined;
}
/** The limit on records shown per domain. The export has all of them. */
const MAX_SHOWN_RECORDS = 100;

const service = ({ store, manifest, genesis, sponsor }: RightsContext): z.infer<typeof Service> => {
  const { oidc, subjectKeys } = manifest.rights!;
  const { matching } = manifest;
  return {
    vault: store.vault,
    publicKey: store.keys.publicKey,
    domains: [...store.domains],
    usages: [...usages],
    subjectKeys,
    ...(manifest.retired && { retired: true }),
    ...(sponsor && { sponsor: true }),
    ...(genesis.chain ? { contract: genesis.chain.contract } : { chainless: true }),
    ...(matching && { matching: { identifiers: matching.identifiers, partners: matching.partners } }),
    ...(manifest.receipts && {
      receipts: { maxBytes: MAX_DOCUMENT_BYTES, pictureDays: manifest.receipts.pictureDays },
    }),
    ...(oidc?.login && { login: publicLogin(oidc.login) }),
  };
};

const usesAnswer = ({ uses, spendings, accesses }: SubjectUses, context: RightsContext): z.infer<typeof Uses> => ({
  uses: uses.map((use) => useShape(use, context)),
  budgets: budgetsShape(spendings, context),
  accesses: [...accesses],
});
const consentsAnswer = async (context: RightsContext, subject: string): Promise<z.infer<typeof Consents>> => {
  const { consents, history } = await readSubjectConsents(context.store, subject);
  return { consents: consentsShape(consents, context), history: [...history] };
};
/**
 * Parses a consent change. A grant that names a notice must name the current one. A revocation
 * never fails for its notice. Throws RequestRefused.
 */
const decisionOf = (context: RightsContext, usage: ConsentKind, body: unknown) => {
  const { state, notice: digest } = ConsentChange.parse(body);
  if (state === 'revoked' || digest === undefined) return { usage, state };
  const notice = wordsAnswer(context).notices.find((candidate) => candidate.usage === usage);
  if (notice?.digest !== digest) throw new RequestRefused('NoticeChanged');
  return { usage, state, notice: notice.text };
};
const keysAnswer = async ({ store }: RightsContext, subject: string): Promise<z.infer<typeof Keys>> => ({
  keys: keysShape(await readSubjectKeys(store, subject)),
});

const offersAnswer = async (context: RightsContext, subject: string): Promise<z.infer<typeof Offers>> => {
  const offers = await context.store.database.read((sql) => offersFor(sql, subject, context.now()));
  if (offers.length > 0 && (await context.consentsRefusal?.())) return { offers: [] };
  return { offers: offers.map((offer) => ({ ...offer, submitter: submitterOf(offer.submitter, context) })) };
};

const auditAnswer = async (context: RightsContext, before: string | undefined): Promise<z.infer<typeof Audit>> => {
  const { store } = context;
  const { scopes, tasks } = await readAuditView(
    store,
    scopesOf(context),
    before === undefined ? undefined : BigInt(before),
  );
  // Show the head reported to the masters, because the journal's own head reveals subjects'
  // activity.
  const { sequence, head } = lastReportedHead(store);
  return {
    vault: store.vault,
    journal: { sequence: String(sequence), head },
    scopes: scopes.map(({ domain, usage, limit, reserved, spent }) => {
      const left = limit - reserved - spent;
      return {
        domain,
        usage,
        limit: String(limit),
        reserved: String(reserved),
        spent: String(spent),
        left: String(left > 0n ? left : 0n),
      };
    }),
    tasks: tasks.map((task) => ({ ...task, submitter: submitterOf(task.submitter, context) })),
  };
};

const receiptsOf = ({ receipts }: RightsContext): NonNullable<RightsContext['receipts']> => {
  if (!receipts) throw new RequestRefused('NotFound', 'This Vault reads no receipts.');
  return receipts;
};

const forSubject = async (
  name: OperationName,
  context: RightsContext,
  subject: string,
  { parameter, query, body, signers = [], callerKey }: ParsedRequest,
): Promise<unknown> => {
  const { store, now } = context;
  switch (name) {
    case 'held': {
      const held = await readSubjectRecords(store, subject, MAX_SHOWN_RECORDS);
      return {
        domains: held.map((domain) => ({ ...domain, total: String(domain.total) })),
        documents: await listDocuments(store, subject),
        features: await readSubjectFeatures(store, subject),
      };
    }
    case 'document':
      return documentFile(store, subject, parameter as string);
    case 'words':
      return wordsAnswer(context);
    case 'receipts':
      return receiptsOf(context).list(subject);
    case 'addReceipt':
      return receiptsOf(context).add({ subject, name: (query as { name: string }).name, content: body as Uint8Array });
    case 'keepReceipt':
      return receiptsOf(context).keep(subject, parameter as string, body as ReceiptCorrection, {
        needsWallet: context.dividends !== undefined,
      });
    case 'removeReceipt':
      return receiptsOf(context).remove(subject, parameter as string);
    case 'offers':
      return offersAnswer(context, subject);
    case 'uses':
      return usesAnswer(await readSubjectUses(store, subject), context);
    case 'consents':
      return consentsAnswer(context, subject);
    case 'consent':
      // A repeated decision is recorded again, because a file imported later may hold a conflicting
      // entry dated in between.
      await store.consent({ subject, ...decisionOf(context, parameter as ConsentKind, body), time: now() });
      return consentsAnswer(context, subject);
    case 'export':
      return exportAnswer(context, subject, query as { format: 'json' | 'csv'; domain?: string });
    case 'earnings':
      return personEarnings(context, subject, query);
    case 'setAccount':
      return setAccount(context, subject, NewKey.parse(body).publicKey, signers);
    case 'cancelAccountChange':
      return cancelAccountChange(context, subject);
    case 'erase': {
      const owedTo = await accountOwed(context, subject);
      // The reply must not depend on near spellings, or it would tell of other people.
      const hadRecords = await store.database.read((sql) => holdsRecordsOf(sql, subject, store.keys.subjectKey));
      return { erased: await store.erase(subject, 'subject'), owedTo, ...(!hadRecords && { withoutRecords: true }) };
    }
    case 'keys':
      return keysAnswer(context, subject);
    case 'addKey': {
      await refuseWalletKey(context, subject, NewKey.parse(body).publicKey);
      const added = await store.addKey({ subject, ...NewKey.parse(body), by: 'subject' });
      if (!added.ok) throw new RequestRefused(added.code);
      return keysAnswer(context, subject);
    }
    case 'removeKey': {
      // The issuer, or the key whose address is her name, signs her in without a listed key.
      const sparesLast = callerKey !== undefined && addressOf(callerKey) !== subject;
      const publicKey = parameter as string;
      // A lane runs one request at a time, so two removals can't each count on the other's key.
      const [first, ...others] = await readSubjectKeys(store, subject);
      if (sparesLast && others.length === 0 && first?.publicKey === publicKey) throw new RequestRefused('LastKey');
      if (!(await store.removeKey({ subject, publicKey, by: 'subject' }))) throw new RequestRefused('NotFound');
      return keysAnswer(context, subject);
    }
    default:
      throw new RequestRefused('NotPermitted');
  }
};

/**
 * Passes an authenticated request to its handler. Throws RequestRefused, StoreError and
 * JournalError.
 */
export const answer = (
  name: OperationName,
  context: RightsContext,
  caller: Caller | undefined,
  request: ParsedRequest,
): Promise<unknown> => {
  if (name === 'service') return Promise.resolve(service(context));
  if (name === 'audit' && caller?.kind === 'auditor')
    return auditAnswer(context, (request.query as { before?: string }).before);
  if (name === 'dividends' && caller?.kind === 'producer')
    return accountEarnings(context, caller.account, request.query);
  if (caller?.kind === 'subject') return forSubject(name, context, caller.subject, request);
  return Promise.reject(new RequestRefused('NotPermitted'));
};
