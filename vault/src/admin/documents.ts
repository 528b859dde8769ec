/**
 * The admin socket's document routes. Content arrives as the request's body and returns as Base64,
 * so it is never in plaintext on the volume.
 */
import type http from 'node:http';
import { buffer } from 'node:stream/consumers';
import { readAtMost } from '@scs/runtime';
import * as z from 'zod';
import {
  addDocument,
  listDocuments,
  MAX_DOCUMENT_BYTES,
  MAX_NAME_LENGTH,
  openDocument,
  removeDocument,
  type AddDocumentOutcome,
} from '../store/subjects/documents.ts';
import { MAX_SUBJECT_LENGTH } from '../store/subjects/subjects.ts';
import type { VaultStore } from '../store/vault-store.ts';
import type { AdminOutcome } from './outcome.ts';

const text = (max: number) => z.string().min(1).max(max);
const SubjectQuery = z.strictObject({ subject: text(MAX_SUBJECT_LENGTH) });
const DocumentQuery = SubjectQuery.extend({ document: z.string().regex(/^[0-9a-f]{64}$/) });
const NewDocumentQuery = SubjectQuery.extend({
  name: text(MAX_NAME_LENGTH),
  domain: text(100).optional(),
  record: text(MAX_SUBJECT_LENGTH).optional(),
}).refine(
  ({ domain, record }) => (domain === undefined) === (record === undefined),
  'a record is named by its domain and key',
);

const REASONS: Readonly<Record<Extract<AddDocumentOutcome, { ok: false }>['code'], string>> = {
  SubjectUnknown: 'nothing is held of this subject: their records or consent come first',
  RecordUnknown: 'this subject has no record of that name; records have names where the source has mapping.key',
  TooManyDocuments: 'no more documents fit, of this subject or of all; remove one first',
  DocumentEmpty: 'the input is empty; give the document on standard input, and run kubectl exec with -i',
  DocumentTooLarge: `a document has at most ${MAX_DOCUMENT_BYTES} bytes`,
};
const missing: AdminOutcome = { ok: false, code: 'DocumentUnknown', message: 'this subject has no such document' };

const add = async (store: VaultStore, request: http.IncomingMessage, query: unknown): Promise<AdminOutcome> => {
  const { subject, name, domain, record } = NewDocumentQuery.parse(query);
  const of = domain === undefined || record === undefined ? undefined : { domain, record };
  const content = await readAtMost(request, MAX_DOCUMENT_BYTES);
  const added = await addDocument(store, { subject, name, of, content, time: Date.now() });
  return added.ok ? added : { ...added, message: REASONS[added.code] };
};
const read = async (store: VaultStore, query: unknown): Promise<AdminOutcome> => {
  const { subject, document } = DocumentQuery.parse(query);
  const found = await openDocument(store, subject, document);
  if (!found) return missing;
  await store.logSubjectAccess(subject, 'seen', 'operator');
  return { ok: true, name: found.name, content: (await buffer(found.content)).toString('base64') };
};

/** Returns undefined if the request is not about documents. */
export const answerDocuments = async (
  store: VaultStore,
  request: http.IncomingMessage,
  url: URL,
): Promise<AdminOutcome | undefined> => {
  const query = Object.fromEntries(url.searchParams);
  switch (`${request.method} ${url.pathname}`) {
    case 'PUT /documents':
      return add(store, request, query);
    case 'GET /documents':
      return { ok: true, documents: await listDocuments(store, SubjectQuery.parse(query).subject) };
    case 'GET /document':
      return read(store, query);
    case 'DELETE /document': {
      const { subject, document } = DocumentQuery.parse(query);
      return (await removeDocument(store, subject, document)) ? { ok: true } : missing;
    }
    default:
      return undefined;
  }
};
