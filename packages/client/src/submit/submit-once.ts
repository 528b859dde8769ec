/** Submits a manifest unless its Task exists already, so that a script may run twice. */
import type { Genesis } from '@scs/protocol/governance';
import { GROUP } from '@scs/protocol/resources';
import { todayOf } from '@scs/planner';
import { readPublicFile } from '../keys/key-folder.ts';
import { connect } from '../kube/client.ts';
import { keysOf, type Settings } from '../settings.ts';
import { readManifest } from '../task/sign-task.ts';
import { modelsOfManifest, withFiles } from '../task/task-files.ts';
import type { PlanOptions } from './plan-options.ts';
import { questionId } from './question.ts';
import { hasFailed, holderOfName, mayReplace, nameTakenBy } from './reuse-name.ts';
import { signManifest, submitSigned, type ManifestToSign, type Submission } from './submit-manifest.ts';

/** Planning changes a spec, and differently each time. So this annotation says what was written. */
const MANIFEST_DIGEST = `${GROUP}/manifest`;

/** The spec with the content of its files, and the options that change its meaning. */
const askedBy = (spec: Readonly<Record<string, unknown>>, file: string, options: PlanOptions, now: Date): object => {
  const written = withFiles(spec, file);
  if (spec['sql'] === undefined) return written;
  const { today, within, questions, bounds = [] } = options;
  const models = Object.fromEntries(modelsOfManifest(spec, file));
  return {
    written,
    models,
    today: today && todayOf(today, now),
    within,
    questions,
    bounds: Object.fromEntries(bounds),
  };
};

/**
 * Returns the Task of an identical earlier manifest unless that failed, or else signs and submits.
 * Reads the files that the manifest names. Throws ScsError.
 */
export const submitOnce = async (
  settings: Settings,
  manifest: Omit<ManifestToSign, 'mayNameFiles'>,
  genesis: Genesis,
  options: PlanOptions,
  { dryRun = false } = {},
): Promise<Submission & { readonly isRepeated?: true }> => {
  const kube = connect(settings);
  const { metadata, spec } = readManifest(manifest.yaml, manifest.file);
  const name = manifest.name ?? metadata.name;
  const namespace = metadata.namespace ?? kube.namespace;
  const digest = questionId(namespace, name, askedBy(spec, manifest.file, options, settings.now()));
  const { address } = await readPublicFile(keysOf(settings));
  const existing = await holderOfName(kube, name, settings.text('namespace') ?? namespace);
  const isSame = existing?.spec.submitter === address && existing.metadata.annotations?.[MANIFEST_DIGEST] === digest;
  if (isSame && !hasFailed(existing)) return { created: existing, warnings: [], isRepeated: true };
  // Signing SQL may pay for its bounds.
  if (existing && spec['sql'] !== undefined && !mayReplace(existing, address)) throw nameTakenBy(existing);

  const { task, ...signed } = await signManifest(settings, { ...manifest, mayNameFiles: true }, genesis, options);
  const annotations = { ...task.metadata.annotations, [MANIFEST_DIGEST]: digest };
  return submitSigned(kube, { ...signed, task: { ...task, metadata: { ...task.metadata, annotations } } }, { dryRun });
};
