/**
 * Packs an owner's decision into an entry of `spec.approvals`, and back (rule C5). A Vault has no
 * planner, so an entry carries its plan. Owners keep entries in Git, so this format is frozen.
 */
import { hash } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import * as z from 'zod';
import type { ApprovalEntry } from '@scs/protocol/resources';
import { ApprovedStudy, CataloguePin, type Decision } from '@scs/protocol/rules';
import { CodedError } from '@scs/runtime';

const MAX_UNPACKED_BYTES = 1024 * 1024;

export class EntryError extends CodedError<'ApprovalEntryInvalid'> {}

const EntryPlan = z.union([
  z.strictObject({ sqlPlan: z.string(), catalogue: CataloguePin }),
  z.strictObject({ ...ApprovedStudy.shape, catalogue: CataloguePin }),
]);
export type EntryPlan = z.infer<typeof EntryPlan>;
export type EntryText = Omit<ApprovalEntry, 'digest' | 'plan'>;
type Grant = Extract<Decision, { kind: 'add' | 'study' }>;

/**
 * Hashes the fields of an entry that must not be edited. They include a study's usage and
 * parameters, but not those of a statement.
 */
const digestOf = ({ sql, study, usage, vaults, parameters }: EntryText, json: string): string => {
  const ofStudy = study === undefined ? [] : [study, usage, parameters];
  return hash('sha256', JSON.stringify([json, sql, vaults, ...ofStudy]));
};

export const packEntry = (text: EntryText, plan: EntryPlan): ApprovalEntry => {
  const json = JSON.stringify(EntryPlan.parse(plan));
  return { ...text, digest: digestOf(text, json), plan: gzipSync(json, { level: 9 }).toString('base64') };
};

const invalid = (problem: string): EntryError =>
  new EntryError('ApprovalEntryInvalid', `${problem}. Replace it with the output of vault approve --print`);

const unpacked = (packed: string): { readonly json: string; readonly plan: EntryPlan } => {
  try {
    const json = gunzipSync(Buffer.from(packed, 'base64'), { maxOutputLength: MAX_UNPACKED_BYTES }).toString();
    return { json, plan: EntryPlan.parse(JSON.parse(json)) };
  } catch {
    throw invalid('its plan is damaged, too large, or from a later release');
  }
};

/** Throws EntryError. */
export const planOfEntry = (entry: ApprovalEntry): EntryPlan => {
  const { json, plan } = unpacked(entry.plan);
  if (digestOf(entry, json) !== entry.digest) throw invalid('it was edited, and does not match its digest');
  const [text, other] = 'steps' in plan ? [entry.study, entry.sql] : [entry.sql, entry.study];
  if (text === undefined || other !== undefined) throw invalid('it needs either sql or study, as its plan has');
  return plan;
};

/** The entry's actor must be an address. Throws EntryError. */
export const decisionOfEntry = (entry: ApprovalEntry): Grant => {
  const plan = planOfEntry(entry);
  const { actor: submitter, usage, parameters = [], sql = '' } = entry;
  return 'steps' in plan
    ? { kind: 'study', submitter, usage, study: plan }
    : { kind: 'add', submitter, usage, parameters, planned: { ...plan, sql } };
};
