/**
 * The handlers for subjects and auditors (rules C4, B4). They convert the store's data to the API's
 * responses.
 */
import type { z } from 'zod';
import { dividendProofsJson } from '@scs/protocol/economy';
import { usages } from '@scs/protocol/governance';
import type { ConsentKind } from '@scs/protocol/resources';
import { lastReportedHead } from '../tasks/checks/rollback-check.ts';
import { readAuditView } from '../store/budget/audit-view.ts';
import { listDocuments, MAX_DOCUMENT_BYTES } from '../store/subjects/documents.ts';
import {
  readSubjectConsents,
  readSubjectFeatures,
  readSubjectRecords,
  readSubjectKeys,
  readSubjectUses,
  type DomainRecords,
  type SubjectUses,
} from '../store/subjects/subject-view.ts';
import type { Audit, Consents, Earnings, Erased, Holdings, Keys, NewKey, OperationName, Service, Uses } from './api.ts';
import { documentFile } from './documents.ts';
import { exportAnswer } from './export.ts';
import { RequestRefused } from './problem.ts';
import type { ReceiptCorrection } from './receipts-api.ts';
import {
  budgetsShape,
  consentsShape,
  documentsShape,
  keysShape,
  consentHistoryShape,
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
}
/** The limit on records shown per domain. The export has all of them. */
const MAX_SHOWN_RECORDS = 100;

const service = ({ store, manifest }: RightsContext): z.infer<typeof Service> => {
  const [{ oidc, subjectKeys }, { matching }] = [manifest.rights!, manifest];
  return {
    vault: store.vault,
    publicKey: store.keys.publicKey,
    domains: [...store.domains],
    usages: [...usages],
    subjectKeys,
    ...(matching && { matching: { identifiers: matching.identifiers, partners: matching.partners } }),
    ...(manifest.receipts && { receipts: { maxBytes: MAX_DOCUMENT_BYTES } }),
    ...(oidc?.login && { login: publicLogin(oidc.login) }),
  };
};

const shown = (held: readonly DomainRecords[]): z.infer<typeof Holdings>['domains'] =>
  held.map(({ domain, total, columns, records }) => ({
    domain,
    total: String(total),
    columns: [...columns],
    records: [...records],
  }));

const usesAnswer = ({ uses, spendings, accesses }: SubjectUses, context: RightsContext): z.infer<typeof Uses> => ({
  uses: uses.map((use) => useShape(use, context)),
  budgets: budgetsShape(spendings, context),
  accesses: [...accesses],
});
const consentsAnswer = async (context: RightsContext, subject: string): Promise<z.infer<typeof Consents>> => {
  const { consents, history } = await readSubjectConsents(context.store, subject);
  return { consents: consentsShape(consents, context), history: history.map(consentHistoryShape) };
};
const keysAnswer = async ({ store }: RightsContext, subject: string): Promise<z.infer<typeof Keys>> => ({
  keys: keysShape(await readSubjectKeys(store, subject)),
});

/**
 * A repeated decision is recorded again, because a file imported later may hold a conflicting entry
 * dated in between.
 */
const changeConsent = async (
  context: RightsContext,
  subject: string,
  usage: ConsentKind,
  granted: boolean,
): Promise<z.infer<typeof Consents>> => {
  const { store, now } = context;
  await store.consent({ subject, usage, state: granted ? 'granted' : 'revoked', time: now() });
  return consentsAnswer(context, subject);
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

const earningsAnswer = async ({ dividends }: RightsContext, account: string): Promise<z.input<typeof Earnings>> => {
  if (!dividends) throw new RequestRefused('NotFound');
  const { claims, receipts } = await dividends.earnedBy(account);
  return {
    proofs: dividendProofsJson({ account, claims }),
    receipts: receipts.map(({ epoch, number, amount, signature }) => ({
      epoch,
      number: `${number}`,
      amount: `${amount}`,
      signature,
    })),
  };
};

const keyChanged = async (
  context: RightsContext,
  subject: string,
  publicKey: string,
  added: boolean,
): Promise<z.infer<typeof Keys>> => {
  const change = { subject, publicKey, by: 'subject' } as const;
  if (added) {
    const done = await context.store.addKey(change);
    if (!done.ok) throw new RequestRefused(done.code);
  } else if (!(await context.store.removeKey(change))) throw new RequestRefused('NotFound');
  return keysAnswer(context, subject);
};
const erased = async ({ store }: RightsContext, subject: string): Promise<z.infer<typeof Erased>> => ({
  erased: await store.erase(subject),
});

const receiptsOf = ({ receipts }: RightsContext): NonNullable<RightsContext['receipts']> => {
  if (!receipts) throw new RequestRefused('NotFound', 'This Vault reads no receipts.');
  return receipts;
};

const forSubject = async (
  name: OperationName,
  context: RightsContext,
  subject: string,
  { parameter, query, body }: ParsedRequest,
): Promise<unknown> => {
  switch (name) {
    case 'held':
      return {
        domains: shown(await readSubjectRecords(context.store, subject, MAX_SHOWN_RECORDS)),
        documents: documentsShape(await listDocuments(context.store, subject)),
        features: await readSubjectFeatures(context.store, subject),
      };
    case 'document':
      return documentFile(context.store, subject, parameter as string);
    case 'words':
      return wordsAnswer(context);
    case 'receipts':
      return receiptsOf(context).list(subject);
    case 'addReceipt':
      return receiptsOf(context).add({ subject, name: (query as { name: string }).name, content: body as Uint8Array });
    case 'keepReceipt':
      return receiptsOf(context).keep(subject, parameter as string, body as ReceiptCorrection);
    case 'removeReceipt':
      return receiptsOf(context).remove(subject, parameter as string);
    case 'uses':
      return usesAnswer(await readSubjectUses(context.store, subject), context);
    case 'consents':
      return consentsAnswer(context, subject);
    case 'consent':
      return changeConsent(context, subject, parameter as ConsentKind, (body as { state: string }).state === 'granted');
    case 'export':
      return exportAnswer(context, subject, query as { format: 'json' | 'csv'; domain?: string });
    case 'erase':
      return erased(context, subject);
    case 'keys':
      return keysAnswer(context, subject);
    case 'addKey':
      return keyChanged(context, subject, (body as z.infer<typeof NewKey>).publicKey, true);
    case 'removeKey':
      return keyChanged(context, subject, parameter as string, false);
    default:
      throw new RequestRefused('NotPermitted');
  }
};

/** Throws RequestRefused, StoreError and JournalError. */
export const answer = (
  name: OperationName,
  context: RightsContext,
  caller: Caller | undefined,
  request: ParsedRequest,
): Promise<unknown> => {
  if (name === 'service') return Promise.resolve(service(context));
  if (name === 'audit' && caller?.kind === 'auditor')
    return auditAnswer(context, (request.query as { before?: string }).before);
  if (name === 'dividends' && caller?.kind === 'producer') return earningsAnswer(context, caller.account);
  if (caller?.kind === 'subject') return forSubject(name, context, caller.subject, request);
  return Promise.reject(new RequestRefused('NotPermitted'));
};
