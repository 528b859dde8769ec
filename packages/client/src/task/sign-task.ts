/** Completes and signs a Task manifest (rule N5). */
import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { ifSettable, mention, msg, sign, type Note } from '@scs/protocol/core';
import { chainIdOf, genesisDigest, type Genesis, type Policy } from '@scs/protocol/governance';
import { API_VERSION, parseVaultChoice, TaskSpec, type Task } from '@scs/protocol/resources';
import { authorizationMessage, SINGLE_TRY_PREFIX } from '@scs/protocol/task';
import { decodeSignedPlan, isJoin } from '@scs/protocol/sql';
import { withDesignOf } from '@scs/statistics/fit';
import { PRESENTATION_OF_ROWS, type Presentation } from '@scs/planner/formats';
import { ScsError } from '../errors.ts';
import { readPublicFile, readSeed, type PublicFile } from '../keys/key-folder.ts';
import {
  annotationBytes,
  MAX_OWN_ANNOTATION_BYTES,
  PRESENTATION,
  presentationAnnotation,
  unverifiedPresentation,
} from './annotation.ts';
import { answerLabelsOf, decodedReportPlan, isAnswerLabel } from './answer-labels.ts';
import { ROWS_LABEL } from './rows-label.ts';
import { keptHistograms, sealHistograms, type PlanHistograms } from './sealed-histograms.ts';
import { asksAllVaults, asLongForm } from './short-form.ts';
import { withFiles } from './task-files.ts';
import { mostVaults } from './vault-availability.ts';
import { unknownFields } from '../files/unknown-fields.ts';
import { parseWithSchema, parseYaml, type YamlPositions, positionsWithin } from '../files/yaml-file.ts';
import { addsToAnnotation } from './adds-to.ts';
import { NOTES, notesAnnotation } from './carried-notes.ts';

const CODE = 'ManifestInvalid';
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
const kubeName = z
  .string()
  .regex(/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/, 'lowercase letters, digits, dashes and dots')
  .max(253);
/** The schema is strict, so a field that would not be signed or sent is never dropped silently. */
const Manifest = z.strictObject({
  apiVersion: z.literal(API_VERSION),
  kind: z.literal('Task'),
  metadata: z.strictObject({
    name: kubeName,
    namespace: kubeName.optional(),
    labels: z.record(z.string(), z.string()).optional(),
    annotations: z.record(z.string(), z.string()).optional(),
  }),
  spec: z.record(z.string(), z.unknown()),
});

export type Manifest = z.infer<typeof Manifest> & { readonly places?: YamlPositions };

export interface CompletedSpec {
  readonly spec: TaskSpec;
  /** Says how to print the result. Present if the spec is a report in SQL. */
  readonly presentation?: Presentation | undefined;
  /** The planner that gave a report its plan. */
  readonly planner?: number | undefined;
  /** The histograms from which the plan's bounds were chosen. The presentation has them sealed. */
  readonly histograms?: PlanHistograms | undefined;
  /** The Task carries these for its answer. */
  readonly notes?: readonly Note[] | undefined;
  readonly annotations?: Readonly<Record<string, string>>;
  /** The names of the earlier Tasks to which it buys only the difference. */
  readonly addsTo?: readonly string[] | undefined;
}

export interface SigningInput {
  /** The manifest's file name, for messages. */
  readonly file: string;
  /** The submitter's key folder. */
  readonly keys: string;
  readonly genesis: Genesis;
  /** Used when the manifest names none. */
  readonly namespace: string;
  /** The namespace from `-n`. As in kubectl, a manifest that names another one is rejected. */
  readonly explicitNamespace?: string | undefined;
  readonly now: Date;
  readonly validSeconds: number;
  /** Set by a caller that signs the Task again after a rejection. */
  readonly isSingleTry?: boolean;
  /** Overrides the manifest's name. */
  readonly name?: string | undefined;
  /** Returns the number that `quorum: all` stands for. The default derives it from the genesis. */
  readonly countVaults?: (spec: TaskSpec) => Promise<number>;
  /** Used when the manifest names none. */
  readonly deadlineSeconds?: number | undefined;
}

const MAX_DEADLINE_SECONDS = 86_400;
/** A task may wait for pods until its deadline, so the plugin asks for the policy's maximum. */
export const longestDeadline = ({ windows }: Policy): number =>
  Math.min(MAX_DEADLINE_SECONDS, Math.floor(windows.maxTaskMs / 1000));

/** For a join, it is the domain of the first side. */
export const domainOf = ({ query, compute, train, sqlPlan }: TaskSpec): string => {
  const asked = sqlPlan === undefined ? (query ?? compute ?? train) : decodeSignedPlan(sqlPlan);
  return (asked && isJoin(asked) ? asked.sides[0] : asked)?.domain ?? '';
};

export const withQuorum = <T extends { readonly coordination?: unknown }>(spec: T, quorum: number | 'all'): T => ({
  ...spec,
  coordination: { ...(spec.coordination as object | undefined), quorum },
});

const ChoiceAsText = z.object({ coordination: z.looseObject({ vaults: z.string() }) });
/** A manifest may write its choice of Vaults as SQL does. Throws ScsError. */
export const withChoiceParsed = <T extends object>(spec: T, where: string): T => {
  const { data } = ChoiceAsText.safeParse(spec);
  if (!data) return spec;
  const { vaults: text, ...others } = data.coordination;
  try {
    const vaults = parseVaultChoice(text);
    return { ...spec, coordination: { ...others, ...(vaults && { vaults }) } };
  } catch (error) {
    throw error instanceof RangeError ? new ScsError(CODE, `${where}: ${error.message}`) : error;
  }
};

/** Without a cluster, this assumes one Vault per active enterprise of the genesis. */
export const vaultsByGenesis = ({ actors, catalogue }: Genesis, spec: TaskSpec): number => {
  const enterprises = actors.filter(({ role, state }) => role === 'enterprise' && state === 'active').length;
  const bound = catalogue.domains.find(({ name }) => name === domainOf(spec))?.overlapBound ?? enterprises;
  return Math.max(1, mostVaults(spec.coordination.vaults, Math.min(enterprises, bound)));
};

/** The Task as the manifest gave it: `written`, with the authorization of any earlier signature. */
const asGiven = ({ metadata, spec }: Manifest, written: TaskSpec): Pick<Task, 'metadata' | 'spec'> => ({
  metadata: { name: metadata.name, annotations: metadata.annotations ?? {} },
  spec: TaskSpec.safeParse({ ...written, authorization: spec['authorization'] }).data ?? written,
});

/**
 * Returns the presentation of a Task with SQL. A report keeps any lookalike model's design from the
 * manifest's earlier annotation, because planning does not yield it. A fit or an audience gets an
 * empty presentation.
 */
const presentationToSign = ({ spec, presentation }: CompletedSpec, manifest: Manifest): Presentation | undefined => {
  const earlier = manifest.metadata.annotations?.[PRESENTATION] ?? '';
  if (presentation) return withDesignOf(unverifiedPresentation(earlier), presentation);
  return spec.sql !== undefined && spec.class !== 'query' ? PRESENTATION_OF_ROWS : undefined;
};

/** Returns the manifest's spec with the actor's defaults. Throws ScsError if the keys don't fit. */
const specForActor = (
  manifest: Manifest,
  actor: PublicFile,
  { keys, file, deadlineSeconds }: SigningInput,
): TaskSpec => {
  if (!actor.resultKey && manifest.spec['resultKey'] === undefined)
    throw new ScsError(
      'KeyFolderKind',
      `${keys} is a key folder of kind ${actor.kind} and has no key that results are sealed to. Give that of a submitter, or write spec.resultKey.`,
    );
  const defaults = {
    submitter: actor.address,
    ...(actor.resultKey && { resultKey: actor.resultKey }),
    ...(deadlineSeconds && { deadlineSeconds }),
  };
  const written = completeSpec(manifest, defaults, file);
  if (written.submitter !== actor.address)
    throw new ScsError(
      'WrongKey',
      msg`${file} names submitter ${written.submitter}, but ${keys} is ${actor.address}. Leave submitter out${ifSettable(msg`, or give that actor's ${mention('keys')}`)}.`,
    );
  return written;
};

/** Returns the user's annotations, without those of an earlier signature. Throws ScsError. */
const ownAnnotationsOf = ({ metadata }: Manifest, spec: TaskSpec, file: string): Record<string, string> | undefined => {
  if (!metadata.annotations) return undefined;
  const { [PRESENTATION]: _presentation, [NOTES]: _notes, [LAST_APPLIED]: _copy, ...own } = metadata.annotations;
  if (spec.sql !== undefined && annotationBytes(own) > MAX_OWN_ANNOTATION_BYTES)
    throw new ScsError(
      CODE,
      `${file}: the annotations of a Task with SQL may take ${MAX_OWN_ANNOTATION_BYTES / 1024} KiB, because its presentation needs the rest. Shorten them.`,
    );
  return own;
};

/** Replaces the labels that follow from a plan: an exported Task may have been given other SQL since. */
const labelsOf = ({ metadata }: Manifest, spec: TaskSpec): Record<string, string> | undefined => {
  const own = Object.entries(metadata.labels ?? {}).filter(([key]) => key !== ROWS_LABEL && !isAnswerLabel(key));
  const plan = spec.class === 'query' ? decodedReportPlan({ spec }) : undefined;
  const labels = [...own, ...(plan ? answerLabelsOf(plan) : []).map((key) => [key, ''] as const)];
  return labels.length > 0 ? Object.fromEntries(labels) : undefined;
};

/** Sets the quorum to the number that `quorum: all` stands for. */
const withAllVaults = async (spec: TaskSpec, { genesis, countVaults }: SigningInput): Promise<TaskSpec> => {
  if (spec.join) return withQuorum(spec, spec.join.vaults.length);
  return withQuorum(spec, countVaults ? await countVaults(spec) : vaultsByGenesis(genesis, spec));
};

/** Adds the authorization. Also returns the private key's seed, which signs the presentation. */
const authorize = async (
  spec: TaskSpec,
  { name, namespace }: { readonly name: string; readonly namespace: string },
  actor: PublicFile,
  { genesis, keys, now, validSeconds, isSingleTry }: SigningInput,
): Promise<{ readonly signed: TaskSpec; readonly seed: string }> => {
  const expiry = new Date(now.getTime() + validSeconds * 1000);
  const prefix = isSingleTry ? SINGLE_TRY_PREFIX : '';
  const nonce = prefix + randomBytes(16).toString('hex').slice(prefix.length);
  const message = authorizationMessage({
    genesis: genesisDigest(genesis),
    chainId: chainIdOf(genesis),
    namespace,
    name,
    spec,
    nonce,
    expiryMs: BigInt(expiry.getTime()),
  });
  const seed = await readSeed(keys, 'actor.key');
  const signature = sign(seed, message);
  const authorization = { publicKey: actor.publicKey, nonce, expiry: expiry.toISOString(), signature };
  return { signed: { ...spec, authorization }, seed };
};

/** A manifest with its defaults, which still lacks the plan of its SQL and its authorization. */
export interface Draft {
  readonly spec: TaskSpec;
  readonly name: string;
  readonly namespace: string;
  readonly sign: (completed: CompletedSpec) => Promise<Task>;
}

/** Fills in submitter and resultKey. Throws ScsError if the manifest is invalid. */
export const draftTask = async (manifest: Manifest, input: SigningInput): Promise<Draft> => {
  const actor = await readPublicFile(input.keys);
  const spec = specForActor(manifest, actor, input);
  const namespace = namespaceOf(input, manifest.metadata.namespace);
  const name =
    input.name === undefined ? manifest.metadata.name : parseWithSchema(kubeName, input.name, '--name', CODE);
  const annotations = ownAnnotationsOf(manifest, spec, input.file);
  const unsigned = { manifest, actor, written: spec, name, namespace, annotations };
  return { spec, name, namespace, sign: (completed) => signCompleted(unsigned, completed, input) };
};

/** Signs a manifest that needs no planning. Throws ScsError if it is invalid. */
export const signTask = async ({ yaml, ...input }: SigningInput & { readonly yaml: string }): Promise<Task> => {
  const { spec, sign: signDraft } = await draftTask(readManifest(yaml, input.file), input);
  return signDraft({ spec });
};

interface Unsigned extends Pick<Draft, 'name' | 'namespace'> {
  readonly manifest: Manifest;
  readonly actor: PublicFile;
  readonly written: TaskSpec;
  readonly annotations: Record<string, string> | undefined;
}

const signCompleted = async (unsigned: Unsigned, completed: CompletedSpec, input: SigningInput): Promise<Task> => {
  const { manifest, actor, written, name, namespace } = unsigned;
  const { keys } = input;
  let { annotations } = unsigned;
  const presentation = presentationToSign(completed, manifest);
  const spec = asksAllVaults(manifest.spec) ? await withAllVaults(completed.spec, input) : completed.spec;
  const { signed, seed } = await authorize(spec, { name, namespace }, actor, input);

  // Seal new histograms, or carry over those of a manifest whose plan is unchanged.
  let sealedHistograms: string | undefined;
  if (completed.histograms) {
    sealedHistograms = await sealHistograms(completed.histograms, spec.resultKey);
  } else if (presentation && spec.sqlPlan === written.sqlPlan) {
    const resultSeed = (): Promise<string> => readSeed(keys, 'result.key');
    sealedHistograms = await keptHistograms(asGiven(manifest, written), presentation, resultSeed);
  }
  if (presentation) {
    const annotation = presentationAnnotation(signed, { ...presentation, sealedHistograms }, seed, completed.planner);
    annotations = {
      ...annotations,
      ...completed.annotations,
      ...addsToAnnotation(completed.addsTo),
      [PRESENTATION]: annotation,
    };
    if (completed.notes?.length) annotations[NOTES] = notesAnnotation(signed, completed.notes, seed);
  }
  const labels = labelsOf(manifest, signed);
  return {
    apiVersion: API_VERSION,
    kind: 'Task',
    metadata: { name, namespace, ...(labels && { labels }), ...(annotations && { annotations }) },
    spec: signed,
  };
};

/** Throws ScsError if the object is not a Task manifest. */
export const checkManifest = (value: object, file: string): Manifest => parseWithSchema(Manifest, value, file, CODE);

/** Throws ScsError if `yaml` is not a Task manifest. */
export const readManifest = (yaml: string, file: string): Manifest => {
  const { value, places } = parseYaml(yaml, file, CODE);
  return { ...parseWithSchema(Manifest, value, file, CODE, places), places: positionsWithin(places, 'spec') };
};

/**
 * Returns the spec with defaults, and without authorization and schedule. `known` supplies fields
 * that the manifest omits. `quorum: all` becomes 1, its smallest possible value. Throws ScsError.
 */
export const completeSpec = (
  { spec: given, places }: Pick<Manifest, 'spec' | 'places'>,
  known: Readonly<Record<string, unknown>>,
  file: string,
): TaskSpec => {
  const {
    authorization: _replaced,
    schedule: _forSigner,
    timeZone: _ofSchedule,
    ...asked
  } = withChoiceParsed(asLongForm(withFiles(given, file), file), `${file}: spec.coordination.vaults`);
  const complete = { ...known, ...(asksAllVaults(asked) ? withQuorum(asked, 1) : asked) };
  const spec = parseWithSchema(TaskSpec, complete, `${file}: the spec`, CODE, places);
  const [unknown] = unknownFields(complete, spec);
  if (unknown) throw new ScsError(CODE, `${file}: there is no field spec.${unknown}. See kubectl explain task.spec.`);
  return spec;
};

const namespaceOf = ({ namespace, explicitNamespace, file }: SigningInput, written: string | undefined): string => {
  if (written !== undefined && explicitNamespace !== undefined && written !== explicitNamespace)
    throw new ScsError(
      'NamespaceMismatch',
      `${file} names namespace ${written}, but -n asks for ${explicitNamespace}. Change one of them.`,
    );
  return written ?? explicitNamespace ?? namespace;
};
