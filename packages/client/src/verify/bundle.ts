/**
 * Strictly decodes the proof that the masters store with a result. It is the ConfigMap
 * `<task>-result` in the submitter's namespace, with these keys:
 *
 * - result.sealed: the sealed result, packed as enc || ciphertext.
 * - evidence.json: the signed evidence {aggregate, slices}, with slices in the survivors' order.
 * - task.leaf, envelope.leaf and, once settled, batch.leaf: a CertifiedLeaf each.
 * - parts.json: the rest of a wide task's record, whose head is in task.leaf.
 * - pages.json: counts the further ConfigMaps that hold a wide task's large files.
 * - installment-<n>.leaf: the batches before batch.leaf, if the task settled in several.
 * - catalogue.json: the catalogue that resolved the task, unless it is the one in the genesis.
 * - policy.leaf: the certified policy at admission, unless it is the one in the genesis.
 * - own.leaf: the certified attributes of the only Vault asked, if the task used them (S3).
 * - succession.json: the links from the first masters to the ConfigMap's writers, if the masters
 *   have changed (P5).
 * - settlement.json: the task's Merkle path {index, count, path} in its batch, once settled.
 *
 * JSON files and leaves use the canonical encoding.
 *
 *
 * A leaf is an entry of the masters' state, with the certificate that proves it. The survivors are
 * the Vaults whose outputs are in the result. A wide task has so many Vaults that its record is
 * stored in pieces.
 */
import * as z from 'zod';
import { Catalogue, ownOfManifest, semanticVersion, type CatalogueWithOwn } from '@scs/protocol/catalogue';
import { decodeCanonical, type CertifiedLeaf } from '@scs/protocol/core';
import { decodeRecord } from '@scs/protocol/log';
import type { Task } from '@scs/protocol/resources';
import { SignedAggregateEvidence, SignedSliceEvidence } from '@scs/protocol/task';
import { joinPages, PAGE_INDEX, pageKey, pageName, pagesIn, type Page } from '@scs/proto';
import type { Genesis } from '@scs/protocol/governance';
import { messageOf, ScsError } from '../errors.ts';
import type { KubeAccess } from '../kube/client.ts';
import { digest, signature, tryDecodeTaskRecord, u64, type ProvenRecord } from './task-record.ts';

/** A ConfigMap holds at most 1 MiB, so a larger file did not come from one. */
const MAX_FILE_BYTES = 1024 * 1024;
const hexBytes = z.string().regex(/^([0-9a-f]{2})*$/);
export const LeafFile: z.ZodType<CertifiedLeaf> = z.strictObject({
  key: z.string().max(256),
  value: hexBytes,
  siblings: z.array(digest).max(256),
  certificate: z.strictObject({
    head: z.strictObject({ genesis: digest, generation: u64, height: u64, stateRoot: digest, block: digest }),
    votes: z.array(z.strictObject({ master: z.int().min(0).max(2), signature })).max(3),
  }),
});
export const EvidenceFile = z.strictObject({
  aggregate: SignedAggregateEvidence,
  slices: z.array(SignedSliceEvidence).min(1).max(1000),
});
export const SettlementFile = z.strictObject({
  index: z.int().min(0).max(9_999),
  count: z.int().min(1).max(10_000),
  path: z.array(digest).max(64),
});

export interface ProofBundle {
  readonly sealed: Uint8Array;
  readonly evidence: z.infer<typeof EvidenceFile>;
  readonly envelope: CertifiedLeaf;
  readonly task: CertifiedLeaf & ProvenRecord;
  readonly batch: CertifiedLeaf | undefined;
  /** The earlier batches of a task that settled in several, latest first. */
  readonly installments?: readonly CertifiedLeaf[];
  readonly settlement: z.infer<typeof SettlementFile> | undefined;
  readonly catalogue?: Catalogue | undefined;
  readonly policy?: CertifiedLeaf | undefined;
  readonly own?: CertifiedLeaf | undefined;
}
export type ProofFiles = Readonly<Record<string, Uint8Array>>;

const pagesOf = (files: ProofFiles): readonly Page[] =>
  files[PAGE_INDEX] ? decoding(PAGE_INDEX, () => pagesIn(wholeFile(files, PAGE_INDEX))) : [];

/** Reads a result's ConfigMap and adds its pages, which stay compressed. */
export const readResultMap = async (
  kube: KubeAccess,
  namespace: string,
  name: string,
): Promise<ProofFiles | undefined> => {
  const files = await kube.configMap(namespace, name);
  if (!files?.[PAGE_INDEX]) return files;
  const uid = decodeProofFile(LeafFile, files, 'task.leaf').key.replace('task/', '');
  const pages = await Promise.all(pagesOf(files).map((page) => kube.configMap(namespace, pageName(uid, page))));
  return Object.assign({}, ...pages, files) as ProofFiles;
};

/** Reads the ConfigMap's content. Throws ScsError if there is no result yet. */
export const readFiles = async (kube: KubeAccess, task: Task): Promise<ProofFiles> => {
  const { name: taskName, namespace } = task.metadata;
  const { status } = task;
  const name = status?.result?.configMap;
  if (!name)
    throw new ScsError(
      'NoResult',
      `Task ${taskName} has no result: it is ${status?.state ?? 'not admitted yet'}.${status?.message ? ` ${status.message}` : ''}`,
    );
  const files = await readResultMap(kube, namespace ?? kube.namespace, name);
  if (files) return files;
  if (status.reason === 'ResultRefused') throw new ScsError('NoResult', `Task ${taskName}: ${status.message}`);
  const remedy = status.forgotten
    ? `The masters write it again from their archive when the Task changes: kubectl annotate task ${taskName} -n ${namespace ?? kube.namespace} --overwrite restore=$(date +%s)`
    : 'The masters write it again within a minute.';
  throw new ScsError('NoResult', `ConfigMap ${name} is gone. ${remedy}`);
};

/** Throws only ScsError, whatever the bytes are. */
export const decodeBundle = (files: ProofFiles): ProofBundle => ({
  sealed: fileOf(files, 'result.sealed'),
  evidence: decodeProofFile(EvidenceFile, files, 'evidence.json'),
  envelope: decodeProofFile(LeafFile, files, 'envelope.leaf'),
  task: taskLeafIn(files),
  installments: installmentsIn(files),
  batch: files['batch.leaf'] && decodeProofFile(LeafFile, files, 'batch.leaf'),
  settlement: files['settlement.json'] && decodeProofFile(SettlementFile, files, 'settlement.json'),
  catalogue: files['catalogue.json'] && decodeProofFile(Catalogue, files, 'catalogue.json'),
  policy: files['policy.leaf'] && decodeProofFile(LeafFile, files, 'policy.leaf'),
  own: files['own.leaf'] && decodeProofFile(LeafFile, files, 'own.leaf'),
});

const taskLeafIn = (files: ProofFiles): ProofBundle['task'] => {
  const isWide = files['parts.json'] !== undefined || pagesOf(files).some(({ file }) => file === 'parts.json');
  return { ...decodeProofFile(LeafFile, files, 'task.leaf'), ...(isWide && { lists: fileOf(files, 'parts.json') }) };
};
const installmentsIn = (files: ProofFiles): readonly CertifiedLeaf[] => {
  const leaves: CertifiedLeaf[] = [];
  while (files[`installment-${leaves.length + 1}.leaf`])
    leaves.push(decodeProofFile(LeafFile, files, `installment-${leaves.length + 1}.leaf`));
  return leaves;
};

/** Returns a file of the proof, joined from its pages if it has any. */
const fileOf = (files: ProofFiles, name: string): Uint8Array => {
  const pages = pagesOf(files)
    .filter(({ file }) => file === name)
    .map((page) => wholeFile(files, pageKey(page)));
  return pages.length === 0 ? wholeFile(files, name) : decoding(name, () => joinPages(pages));
};
const wholeFile = (files: ProofFiles, name: string): Uint8Array => {
  const bytes = files[name];
  if (!bytes) throw new ScsError('ProofIncomplete', `The result's ConfigMap lacks ${name}.`);
  if (bytes.length > MAX_FILE_BYTES)
    throw new ScsError('ProofMalformed', `${name} of the result's ConfigMap is over a MiB.`);
  return bytes;
};
const decodeProofFile = <S extends z.ZodType>(schema: S, files: ProofFiles, name: string): z.infer<S> => {
  const bytes = fileOf(files, name);
  return decoding(name, () => schema.parse(decodeCanonical(bytes)));
};
const decoding = <T>(name: string, decode: () => T): T => {
  try {
    return decode();
  } catch (cause) {
    const why = cause instanceof z.ZodError ? z.prettifyError(cause) : messageOf(cause);
    throw new ScsError('ProofMalformed', `${name} of the result's ConfigMap is malformed: ${why.slice(0, 300)}`);
  }
};

/** The masters let the Task use these attributes, so their later states don't count. */
const withOwnAttributes = (catalogue: Catalogue, { own, task }: ProofBundle): CatalogueWithOwn => {
  const vault = own && tryDecodeTaskRecord(task)?.plan?.vault;
  if (!own || vault === undefined) return catalogue;
  const attributes = decodeRecord('own', own.value).attributes.map(({ definition }) => ({
    ...definition,
    state: 'active' as const,
  }));
  return { ...catalogue, own: { [vault]: ownOfManifest(attributes) } };
};

/**
 * Returns the catalogue of the Task's semantic version, or of `wanted`. A proof carries the
 * catalogue that its Task was resolved by, unless that is the genesis'.
 */
export const catalogueOf = (
  bundle: ProofBundle,
  genesis: Genesis | undefined,
  wanted?: string,
): Catalogue | undefined => {
  const version = wanted ?? tryDecodeTaskRecord(bundle.task)?.semanticVersion;
  const catalogue = [genesis?.catalogue, bundle.catalogue].find((one) => one && semanticVersion(one) === version);
  return catalogue && withOwnAttributes(catalogue, bundle);
};

/** Like `catalogueOf`, but looks for the genesis only if the proof has no catalogue. */
export const findCatalogueOf = async (
  bundle: ProofBundle,
  findGenesis: () => Promise<Genesis | undefined>,
): Promise<Catalogue | undefined> => catalogueOf(bundle, undefined) ?? catalogueOf(bundle, await findGenesis());
