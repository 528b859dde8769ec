/**
 * Plans, signs and submits a Task manifest. A caller may record the signed Task before it submits.
 */
import { noteOf, type Note } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import type { Task, TaskSpec } from '@scs/protocol/resources';
import { ScsError } from '../errors.ts';
import { keysOf, type Settings } from '../settings.ts';
import { connect, type KubeAccess } from '../kube/client.ts';
import { asksAllVaults, shortFormOf } from '../task/short-form.ts';
import {
  draftTask,
  readManifest,
  vaultsByGenesis,
  type CompletedSpec,
  type Manifest,
  type SigningInput,
} from '../task/sign-task.ts';
import { checkQuorum, quorumOfAll, type VaultAvailability } from '../task/vault-availability.ts';
import { modelsOfManifest, filesNamedBy } from '../task/task-files.ts';
import { fetchAvailability, fetchLongestDeadline } from './cluster-state.ts';
import { withAvailability, type ResolvedTask } from './resolve-task.ts';
import { createOrReplace } from './reuse-name.ts';
import { planManifest, type MissingBounds, type SqlManifest } from './plan-manifest.ts';
import { resolveSpec, rulesFor, type PlanOptions } from './plan-options.ts';

export interface ManifestToSign {
  /** YAML or JSON. */
  readonly yaml: string;
  /** Its name in messages. Paths in the manifest are relative to it. */
  readonly file: string;
  /** Without this, a manifest that names a file is refused, and the file is not read. */
  readonly mayNameFiles?: boolean;
  /** Overrides the manifest's name. */
  readonly name?: string | undefined;
  /** How long the signature may be presented. */
  readonly validSeconds: number;
  readonly missingBounds: MissingBounds;
}

export interface SignedManifest {
  readonly task: Task;
  /** Whether the manifest gave `minimumResultCardinality`. */
  readonly statesMinimum: boolean;
  /** Resolves the task and reads its Vaults, at most once. */
  readonly preview: () => Promise<SubmitPreview>;
}

export interface Submission {
  readonly created: Task;
  /** A Task of the same name that had failed at no cost. */
  readonly replaced?: Task;
  readonly warnings: readonly Note[];
}

interface SubmitPreview {
  readonly resolved?: ResolvedTask;
  readonly refusal?: ScsError;
  readonly vaults: VaultAvailability | undefined;
}
const previewSubmission = async (
  settings: Settings,
  spec: TaskSpec,
  genesis: Genesis,
  options: PlanOptions,
): Promise<SubmitPreview> => {
  const rules = await rulesFor(settings, genesis, options);
  let resolved: ResolvedTask;
  try {
    resolved = resolveSpec(spec, genesis, rules, options);
  } catch (cause) {
    if (!(cause instanceof ScsError) || cause.code === 'Interrupted') throw cause;
    return { refusal: cause, vaults: await fetchAvailability(settings, rules, spec) };
  }
  return { resolved, vaults: await fetchAvailability(settings, rules, spec, resolved) };
};

/** The number that `quorum: all` stands for. Without a cluster it is guessed from the genesis. */
const countQuorumVaults = (
  { err }: Settings,
  { resolved, refusal, vaults }: SubmitPreview,
  spec: TaskSpec,
  genesis: Genesis,
): number => {
  if (vaults) return quorumOfAll(vaults);
  if (resolved?.plan.vault !== undefined) return 1;
  const guess = vaultsByGenesis(genesis, spec);
  if (!refusal)
    err(`Warning: no cluster shows the Vaults, so "quorum: all" is ${guess}, by the enterprises of the genesis.`);
  return guess;
};

interface ManifestDraft {
  readonly toPlan: SqlManifest;
  readonly sign: (planned: CompletedSpec) => Promise<SignedManifest>;
}

/** Checks a manifest and fills in its defaults, so that it can be planned and then signed. Throws ScsError. */
export const draftManifest = async (
  settings: Settings,
  manifest: Manifest,
  source: Omit<ManifestToSign, 'yaml' | 'missingBounds'> & Pick<SigningInput, 'isSingleTry'>,
  genesis: Genesis,
  options: PlanOptions,
): Promise<ManifestDraft> => {
  const { file, mayNameFiles, ...signing } = source;
  const { spec: written, metadata: named } = manifest;
  const [path] = filesNamedBy(written);
  if (path !== undefined && !mayNameFiles)
    throw new ScsError(
      'ManifestInvalid',
      `${file} names the file ${path}, which can't be read here. Put the file into its manifest: kubectl symphony inline -f MANIFEST | kubectl apply --server-side -f -`,
    );
  const asksAll = asksAllVaults(written);
  const shortForm = shortFormOf(written, file);
  const models = modelsOfManifest(written, file);
  let cachedPreview: Promise<SubmitPreview> | undefined;
  const preview = (spec: TaskSpec): Promise<SubmitPreview> =>
    (cachedPreview ??= previewSubmission(settings, spec, genesis, options));
  const { sign, ...draft } = await draftTask(manifest, {
    ...signing,
    file,
    genesis,
    keys: keysOf(settings),
    // The kubeconfig is needed only if nothing else names the namespace.
    namespace: settings.text('namespace') ?? named.namespace ?? connect(settings).namespace,
    explicitNamespace: settings.text('namespace'),
    now: settings.now(),
    deadlineSeconds: await fetchLongestDeadline(settings, genesis),
    countVaults: async (spec) => countQuorumVaults(settings, await preview(spec), spec, genesis),
  });
  return {
    toPlan: { ...draft, file, asksAll, shortForm, models },
    sign: async (planned) => {
      const task = await sign(planned);
      return { task, statesMinimum: !shortForm?.omitted.has('minimum'), preview: () => preview(task.spec) };
    },
  };
};

/** With `missingBounds: 'find'`, this may run and pay for earlier Tasks. Throws ScsError. */
export const signManifest = async (
  settings: Settings,
  { yaml, missingBounds, ...source }: ManifestToSign,
  genesis: Genesis,
  options: PlanOptions = {},
): Promise<SignedManifest> => {
  const { toPlan, sign } = await draftManifest(settings, readManifest(yaml, source.file), source, genesis, options);
  return sign(await planManifest(settings, toPlan, genesis, missingBounds, options));
};

/** Creates the Task. One without SQL has no quote, and gets its warnings here. Throws ScsError. */
export const submitSigned = async (
  kube: KubeAccess,
  { task, statesMinimum, preview }: SignedManifest,
  { dryRun = false } = {},
): Promise<Submission> => {
  const { resolved, refusal, vaults } = await preview();
  // The masters may have a newer catalogue, so a real submission is left for them to judge. A bad
  // module is the exception: the masters don't inspect it, and it would waste privacy budget.
  if (refusal && (dryRun || refusal.code === 'ProgramRefused')) throw refusal;
  const { quorum } = task.spec.coordination;
  if (dryRun && resolved && vaults) checkQuorum(vaults, quorum, resolved.plan);
  const { suppression, warnings = [] } =
    (resolved && vaults ? withAvailability(resolved, vaults, quorum) : resolved) ?? {};
  const unquoted = task.spec.sql === undefined ? warnings : [];
  const raised = statesMinimum && suppression?.why ? [noteOf('threshold-raised', suppression.why)] : [];
  return { ...(await createOrReplace(kube, task, dryRun)), warnings: [...raised, ...unquoted] };
};
