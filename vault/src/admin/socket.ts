/**
 * The admin socket serves HTTP on a Unix socket of mode 0600 on the Vault's volume. Only those who
 * can exec into the pod as its user can import files or act for subjects. A reply streams progress
 * lines and ends with a line of JSON.
 *
 *   POST /records?domain=<d>&format=<parquet|csv>&file=<name>[&name=<n>&encoding=<e>]
 *     also [&changed=<rule>&replace=<period>&asSource=<name>&subject=<column>&timeZone=<zone>]
 *     and [&grant=<usages>&basis=<text>]
 *   POST /check?...   like /records, but stores nothing; both take a mapping as their body
 *   POST /consents?format=...&file=<name>[&timeZone=<zone>]   with a mapping of consents, or none
 *   POST /check-consents?...   like /consents, but stores nothing
 *   POST /upload-key   gives the key with which the client encrypts an upload
 *   POST /undo?id=<number of an import>
 *   POST /waive?which=<ID of a missing import, or a table>
 *   POST /backup, /backups, /rotate-key, /recover-key, /imports, /receipts, /audiences
 *   POST /sources[?compare=true&confirm=<name of a source>]
 *   POST /consent {subject, usage, state}
 *   POST /erase {subject}, /erasures, /subject {subject}, /key {subject, publicKey, remove}
 *   POST /activate {task, message}
 *   POST /offer {task, text, code, until, seen}, /withdraw {task, seen}, /offers
 *   POST /requests, /decide {a Decision}
 *   POST /resume[?submitter=<address>]   without a submitter, it lists the waiting incidents
 *   POST /tables   gives the catalogue that it serves, and one that waits for the owner
 *   POST /catalogue   gives only the first, even while no master answers
 *   POST /log {a UseQuery}, /summary
 *   POST /payouts, /proofs[?after=<address>]
 *   PUT /documents?subject=<s>&name=<n>[&domain=<d>&record=<key>]   the body is the document
 *   GET /documents?subject=<s>
 *   GET or DELETE /document?subject=<s>&document=<d>
 *
 * `file` names a file in the folder `incoming`, which is removed afterwards.
 */
import { chmod, rm } from 'node:fs/promises';
import http from 'node:http';
import { join } from 'node:path';
import * as z from 'zod';
import { MastersUnavailable } from '@scs/proto';
import { consentKinds, type VaultSpec } from '@scs/protocol/resources';
import { consentStates, Decision, NewOffer, Offer, UseQuery } from '@scs/protocol/rules';
import { close, errorCode, listen, readAtMost, type Logger } from '@scs/runtime';
import { ActivationError, MAX_MESSAGE } from '../activation/activate.ts';
import type { ActivationCommands } from '../activation/commands.ts';
import { WebhookError } from '../activation/webhook.ts';
import { BackupError } from '../backup/storage.ts';
import { ImportError, ownersMessage } from '@scs/ingest';
import type { Dividends } from '../dividends/dividends.ts';
import { lostReports, waiveImports } from '../import/missing.ts';
import { cutTextNotices } from '../import/long-texts.ts';
import { importReports } from '../import/report.ts';
import { JournalError } from '../journal/copy.ts';
import { KeyError } from '../keys/key-source.ts';
import type { SourceLoader } from '../loading.ts';
import type { Approvals } from '../permissions/approvals.ts';
import { DecisionError } from '../permissions/decisions.ts';
import type { ReceiptFolders } from '../receipts/folders.ts';
import { RequestRefused } from '../rights-api/problem.ts';
import { listDocuments } from '../store/subjects/documents.ts';
import { readSubjectView } from '../store/subjects/subject-view.ts';
import { eraseForOwner, listUnconfirmed, recordConsent, SUBJECT_UNKNOWN } from './wishes.ts';
import type { Maintenance } from '../maintenance.ts';
import { MAX_SUBJECT_LENGTH } from '../store/subjects/subjects.ts';
import type { VaultStore } from '../store/vault-store.ts';
import type { AcceptedTerms } from '../permissions/accepted-terms.ts';
import { CatalogueError } from '../masters/catalogues.ts';
import { FilterError } from '../uses/filter-names.ts';
import { LogError, type UseLog } from '../uses/use-log.ts';
import { answerDocuments } from './documents.ts';
import { importFile, noticesOf, takeImportBack, type ImportServices } from './imports.ts';
import type { AdminOutcome } from './outcome.ts';
import { showDebts, showProofs } from './payouts.ts';
import { incomingKeyOf } from '../store/incoming/encrypted-file.ts';

export const socketPath = (data: string): string => join(data, 'admin.sock');

const subject = z.string().min(1).max(MAX_SUBJECT_LENGTH);
const Consent = z.strictObject({ subject, usage: z.enum(consentKinds), state: z.enum(consentStates) });
const Subject = z.strictObject({ subject });
const Key = z.strictObject({ subject, publicKey: z.string().regex(/^[0-9a-f]{64}$/), remove: z.boolean() });
const Audience = z.strictObject({ task: z.string().min(1).max(320) });
const Activate = Audience.extend({ message: z.string().min(1).max(MAX_MESSAGE) });
const OfferChange = Audience.extend({ seen: Offer.nullish() });
const MAX_BODY = 4096;
/** A decision can hold a report's text and its plan. */
export const MAX_DECISION_BYTES = 1024 * 1024;

type Say = (line: string) => void;
const failedOutcome = (code: string, message: string): AdminOutcome => ({ ok: false, code, message });
const NO_LOG = failedOutcome('UnknownRequest', 'this Vault keeps no log');

const bodyOf = async (request: http.IncomingMessage, limit = MAX_BODY): Promise<unknown> =>
  JSON.parse((await readAtMost(request, limit)).toString('utf8'));

const changeKey = async (
  store: VaultStore,
  { subject: subjectName, publicKey, remove }: z.infer<typeof Key>,
): Promise<AdminOutcome> => {
  const change = { subject: subjectName, publicKey, by: 'operator' } as const;
  if (remove)
    return (await store.removeKey(change))
      ? { ok: true }
      : failedOutcome('NotFound', 'it is none of the keys of this subject');
  const added = await store.addKey(change);
  if (added.ok) return added;
  return failedOutcome(
    added.code,
    added.code === 'KeyTaken' ? 'the key belongs to somebody already' : 'no more keys fit; remove one first',
  );
};

const readSources = async (
  loader: SourceLoader | undefined,
  { searchParams }: URL,
  say: Say,
): Promise<AdminOutcome> => {
  await loader?.readAll(say, {
    compare: searchParams.has('compare'),
    confirm: searchParams.get('confirm') ?? undefined,
  });
  const sources = loader?.report?.sources ?? [];
  if (sources.length === 0) return failedOutcome('FileMissing', "the Vault's manifest has no spec.sources");
  const failures = sources.flatMap(({ message }) => message ?? []);
  return failures.length === 0 ? { ok: true } : failedOutcome('SourceFailed', failures.join('\n'));
};

/**
 * Fetches the catalogue in force. While no master answers, the Vault goes on serving the catalogue
 * that it has.
 */
const learnLatestVote = async (catalogues: ImportServices['catalogues']): Promise<void> => {
  try {
    await catalogues?.learnInForce();
  } catch (error) {
    if (!(error instanceof MastersUnavailable)) throw error;
  }
};

export interface AdminServices extends ImportServices {
  readonly terms?: Pick<AcceptedTerms, 'waitingPolicy'> | undefined;
  readonly upkeep: Maintenance;
  readonly activation: ActivationCommands;
  readonly sources?: SourceLoader;
  readonly approvals?: Approvals;
  /** The Vault's own attributes, which an owner's plugin needs to plan a text. */
  readonly attributes?: VaultSpec['attributes'];
  readonly uses?: UseLog;
  readonly dividends?: Dividends;
  readonly folders?: ReceiptFolders | undefined;
}

interface AdminCall {
  /** The method and the path, such as `POST /records`. */
  readonly route: string;
  readonly request: http.IncomingMessage;
  readonly url: URL;
  readonly say: Say;
}
/** Answers the routes of one topic. Returns undefined for any other route. */
type Routes = (services: AdminServices, call: AdminCall) => Promise<AdminOutcome | undefined>;

const importRoutes: Routes = async ({ store, catalogues, tables, sources, folders }, { route, request, url, say }) => {
  switch (route) {
    case 'POST /records':
      return importFile({ store, catalogues, tables }, 'records', request, url, say);
    case 'POST /check':
      return importFile({ store, catalogues }, 'check', request, url, say);
    case 'POST /consents':
      return importFile({ store, catalogues }, 'consents', request, url, say);
    case 'POST /check-consents':
      return importFile({ store, catalogues }, 'check-consents', request, url, say);
    case 'POST /upload-key':
      return { ok: true, key: incomingKeyOf(store.keys) };
    case 'POST /undo':
      return takeImportBack(store, url, say);
    case 'POST /waive':
      await waiveImports(store, url.searchParams.get('which') ?? '', say);
      for (const notice of await noticesOf({ store, tables })) say(`note: ${notice}`);
      return { ok: true };
    case 'POST /imports':
      for (const report of await importReports(store)) say(JSON.stringify(report));
      for (const report of await lostReports(store)) say(JSON.stringify(report));
      return { ok: true };
    case 'POST /sources':
      return readSources(sources, url, say);
    case 'POST /receipts':
      if (!folders)
        return failedOutcome('FileMissing', "the Vault's manifest names no folder in spec.receipts.folders");
      await folders.read(say);
      return { ok: true };
    default:
      return undefined;
  }
};

const maintenanceRoutes: Routes = async ({ upkeep }, { route, say }) => {
  switch (route) {
    case 'POST /backup':
      say(await upkeep.backup(() => say('copying the Vault')));
      return { ok: true };
    case 'POST /backups':
      for (const id of await upkeep.backups()) say(id);
      return { ok: true };
    case 'POST /rotate-key':
      say('encrypting the Vault again');
      await upkeep.rotate();
      return { ok: true };
    case 'POST /recover-key':
      say(await upkeep.recoverKey());
      return { ok: true };
    default:
      return undefined;
  }
};

const subjectRoutes: Routes = async ({ store }, { route, request, url, say }) => {
  switch (route) {
    case 'POST /consent':
      return recordConsent(store, Consent.parse(await bodyOf(request)), say);
    case 'POST /erase':
      return eraseForOwner(store, Subject.parse(await bodyOf(request)).subject, say);
    case 'POST /erasures':
      return listUnconfirmed(store, say);
    case 'POST /subject': {
      const asked = Subject.parse(await bodyOf(request));
      await store.logSubjectAccess(asked.subject, 'seen', 'operator');
      const view = await readSubjectView(store, asked.subject);
      return view ? { ok: true, ...view, documents: await listDocuments(store, asked.subject) } : SUBJECT_UNKNOWN;
    }
    case 'POST /key':
      return changeKey(store, Key.parse(await bodyOf(request)));
    default:
      return answerDocuments(store, request, url);
  }
};

/** Shortens an RFC 3339 time to the form `2026-03-31 23:59`. */
const minuteText = (time: string): string => time.slice(0, 16).replace('T', ' ');

const activationRoutes: Routes = async ({ activation }, { route, request, say }) => {
  switch (route) {
    case 'POST /audiences':
      for (const line of await activation.list()) say(line);
      return { ok: true };
    case 'POST /activate': {
      const { task, message } = Activate.parse(await bodyOf(request));
      const done = await activation.activate(task, message);
      if (done.ok) say(`${done.activated} activated`);
      return done;
    }
    case 'POST /offer': {
      const { task, seen, ...offer } = OfferChange.extend(NewOffer.shape).parse(await bodyOf(request, 2 * MAX_BODY));
      const done = await activation.offer(task, offer, seen);
      if (done.ok)
        say(`Members who consent to marketing find the offer on their page until ${minuteText(done.expires)} UTC.`);
      return done;
    }
    case 'POST /withdraw': {
      const { task, seen } = OfferChange.parse(await bodyOf(request));
      await activation.withdraw(task, seen);
      say('The offer is withdrawn.');
      return { ok: true };
    }
    case 'POST /offers':
      for (const audience of await activation.audiences()) say(JSON.stringify(audience));
      return { ok: true };
    default:
      return undefined;
  }
};

const permissionRoutes: Routes = async ({ store, approvals }, { route, request, url, say }) => {
  switch (route) {
    case 'POST /requests':
      for (const known of (await approvals?.listed()) ?? []) say(JSON.stringify(known));
      return { ok: true };
    case 'POST /decide': {
      const decision = Decision.parse(await bodyOf(request, MAX_DECISION_BYTES));
      if (!approvals) return failedOutcome('RequestUnknown', 'this Vault keeps no requests');
      say(JSON.stringify(await approvals.decide(decision)));
      return { ok: true };
    }
    case 'POST /resume': {
      const submitter = url.searchParams.get('submitter');
      const incidents = submitter ? await store.suspensions.resume(submitter) : store.suspensions.waiting;
      for (const incident of incidents) say(JSON.stringify(incident));
      return { ok: true };
    }
    default:
      return undefined;
  }
};

const reportRoutes: Routes = async (
  { store, catalogues, terms, tables, sources, uses, dividends, attributes },
  { route, url, request, say },
) => {
  switch (route) {
    case 'POST /log': {
      if (!uses) return NO_LOG;
      const { lines, hasMore } = await uses.read(UseQuery.parse(await bodyOf(request)));
      for (const line of lines) say(JSON.stringify(line));
      return { ok: true, hasMore };
    }
    case 'POST /summary': {
      if (!uses) return NO_LOG;
      const summary = await uses.summary(sources?.report?.sources ?? []);
      const tableNotices = [...(await noticesOf({ store, tables })), ...(await cutTextNotices(store))];
      say(JSON.stringify({ ...summary, tableNotices }));
      return { ok: true };
    }
    case 'POST /payouts':
      return showDebts(store, say);
    case 'POST /proofs':
      return dividends && showProofs(store, dividends, url.searchParams.get('after') ?? '', say);
    case 'POST /tables': {
      const waiting = await catalogues?.waitingCatalogue();
      const awaited = (await tables?.())?.awaited ?? [];
      say(JSON.stringify({ served: store.catalogue, waiting, policy: terms?.waitingPolicy, awaited }));
      return { ok: true };
    }
    case 'POST /catalogue':
      await learnLatestVote(catalogues);
      say(JSON.stringify({ served: store.catalogue, ...(attributes && { own: { vault: store.vault, attributes } }) }));
      return { ok: true };
    default:
      return undefined;
  }
};

const ALL_ROUTES = [importRoutes, maintenanceRoutes, subjectRoutes, activationRoutes, permissionRoutes, reportRoutes];

const answer = async (services: AdminServices, request: http.IncomingMessage, say: Say): Promise<AdminOutcome> => {
  const url = new URL(request.url ?? '/', 'http://vault');
  const call: AdminCall = { route: `${request.method} ${url.pathname}`, request, url, say };
  for (const routes of ALL_ROUTES) {
    const outcome = await routes(services, call);
    if (outcome) return outcome;
  }
  return failedOutcome('UnknownRequest', 'this door has no such request');
};

/** The messages of these errors never quote the Vault's data. */
const SAFE_ERRORS = [
  ActivationError,
  WebhookError,
  BackupError,
  KeyError,
  JournalError,
  DecisionError,
  LogError,
  FilterError,
  CatalogueError,
] as const;
const MASTERS_SILENT =
  'no master answered the Vault, so nothing was changed. Check your proxy and firewall, or ask the operator, and try again';
const failure = (error: unknown): AdminOutcome => {
  if (error instanceof ImportError) return failedOutcome(error.code, ownersMessage(error));
  if (SAFE_ERRORS.some((kind) => error instanceof kind))
    return failedOutcome(errorCode(error), (error as Error).message);
  if (error instanceof MastersUnavailable) return failedOutcome(error.code, MASTERS_SILENT);
  if (error instanceof RequestRefused) return failedOutcome(error.code, error.detail);
  if (error instanceof z.ZodError) return failedOutcome('RequestInvalid', z.prettifyError(error));
  if (error instanceof RangeError || error instanceof SyntaxError)
    return failedOutcome('RequestInvalid', 'the request is malformed or too large');
  return failedOutcome(errorCode(error), 'the Vault could not do it; nothing was changed');
};

/**
 * Ends a line of the reply. It escapes U+2028 and U+2029, which JSON leaves as they are, and at
 * which Node's readline would end the line.
 */
const wholeLine = (text: string): string => `${text.replaceAll('\u2028', '\\u2028').replaceAll('\u2029', '\\u2029')}\n`;

export interface AdminSocket {
  close(): Promise<void>;
}
export const startAdmin = async (services: AdminServices, path: string, log: Logger): Promise<AdminSocket> => {
  await rm(path, { force: true });
  const server = http.createServer({ maxHeaderSize: 8_192, headersTimeout: 5_000 }, (request, response) => {
    response.writeHead(200, { 'content-type': 'text/plain; charset=utf-8' });
    const serve = async (): Promise<void> => {
      const outcome = await answer(services, request, (line) => response.write(wholeLine(line))).catch(failure);
      if (!outcome.ok) log.warn({ code: outcome.code }, 'a local request failed');
      response.end(wholeLine(JSON.stringify(outcome)));
    };
    serve().catch((error: unknown) => log.error({ code: errorCode(error) }, 'a local request broke'));
  });
  server.maxConnections = 16;
  await listen(server, { path });
  await chmod(path, 0o600);
  return { close: () => close(server) };
};
