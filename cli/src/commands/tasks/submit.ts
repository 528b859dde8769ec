/**
 * `sign` signs a Task manifest, and `submit` also creates the Task.
 *
 * A Task in SQL needs contribution bounds, which limit how much one person adds to a sum. If some
 * are missing, `MissingBounds` says what happens: 'find' pays a small Task to find them, 'refuse'
 * fails, and 'stand-in' plans with placeholders.
 */
import type { Genesis } from '@scs/protocol/governance';
import { requireKeys, printYaml, UsageError } from '@scs/client/core';
import { connect, findGenesis, type KubeAccess } from '@scs/client/cluster';
import { fitsKubectlApply, readManifest } from '@scs/client/tasks';
import {
  signManifest,
  submitOnce,
  type ManifestToSign,
  type MissingBounds,
  type PlanOptions,
} from '@scs/client/submit';
import { notesIn, rethrowIn, textsIn, withoutThreshold } from '@scs/client/sql';
import { defineCommand, lacking, type InvocationOf, type Options } from '../../shell/command.ts';
import { followTaskToEnd } from '../../task/follow-task.ts';
import { readManifestFile } from '../../shell/manifest-file.ts';
import { GENESIS_OPTIONS, KUBE_OPTIONS } from '../../shell/options.ts';
import { RESOLUTION_OPTIONS, planOptions } from '../../task/manifest-options.ts';
import { BOUND_OPTIONS, MANIFEST_ACCURACY_OPTIONS } from '../../sql/options.ts';
import { noteLine } from '../../sql/notes-option.ts';

const VALID_SECONDS = 900;
const SIGN_OPTIONS = {
  file: { short: 'f', value: 'FILE', help: 'manifest of the Task; - reads standard input' },
  keys: { value: 'FOLDER', help: "the submitter's key folder (or $SCS_KEYS)" },
  name: { value: 'NAME', help: "another name than the manifest's" },
  'valid-for': { value: 'SECONDS', help: `how long the signature may be presented (default ${VALID_SECONDS})` },
  ...BOUND_OPTIONS,
  ...MANIFEST_ACCURACY_OPTIONS,
  ...GENESIS_OPTIONS,
  ...KUBE_OPTIONS,
} satisfies Options;

const readInput = async (
  invocation: InvocationOf<typeof SIGN_OPTIONS & typeof RESOLUTION_OPTIONS>,
  kube: () => KubeAccess,
  missingBounds: MissingBounds,
): Promise<{ manifest: ManifestToSign; genesis: Genesis; options: PlanOptions }> => {
  const options = planOptions(invocation, (notes) => {
    for (const note of notesIn('submit', withoutThreshold(notes))) invocation.err(noteLine(note));
  });
  // A forgotten option is reported before the cluster is asked.
  invocation.required('file');
  requireKeys(invocation);
  const validSeconds = Number(invocation.text('valid-for') ?? VALID_SECONDS);
  if (!Number.isInteger(validSeconds) || validSeconds < 1 || validSeconds > 86_400)
    throw new UsageError('--valid-for takes 1 to 86400 seconds.');
  const { genesis } = await findGenesis(invocation, kube);
  const manifest = {
    ...(await readManifestFile(invocation)),
    mayNameFiles: true,
    name: invocation.text('name'),
    validSeconds,
    missingBounds,
  };
  if (readManifest(manifest.yaml, manifest.file).spec['schedule'] !== undefined)
    invocation.err(
      'Warning: spec.schedule is left out, because a signed Task runs once. To repeat the question, give the manifest to a signer with kubectl apply.',
    );
  return { manifest, genesis, options };
};

export const sign = defineCommand({
  usage: 'kubectl symphony sign -f task.yaml --keys FOLDER | kubectl apply -f -',
  about: `Fills in spec.submitter and spec.resultKey from the key folder, signs the spec, and prints the manifest. "quorum: all" becomes
the number of Vaults that take the task. For spec.sql it fills in spec.sqlPlan. Its bounds come from earlier Tasks or from
--bound. It pays nothing without --find-bounds.`,
  options: {
    'find-bounds': {
      help: "for SQL: run a small Task that finds missing bounds, paid out of the manifest's epsilon and maxFee",
    },
    ...SIGN_OPTIONS,
  },
  run: async (invocation) => {
    const missingBounds = invocation.flag('find-bounds') ? 'find' : 'refuse';
    const { manifest, genesis, options } = await readInput(
      lacking(invocation, 'catalogue', 'vaults', 'vault-manifest'),
      () => connect(invocation),
      missingBounds,
    );
    const { task } = await signManifest(invocation, manifest, genesis, options).catch(rethrowIn('submit'));
    if (!fitsKubectlApply(task))
      invocation.err('Warning: this Task is too large for kubectl apply. Use kubectl create, or apply --server-side.');
    invocation.out(printYaml(task));
  },
});

export const submit = defineCommand({
  usage: 'kubectl symphony submit -f task.yaml --keys FOLDER [--wait]',
  about: `Signs as "sign" does and creates the Task. It replaces a task of yours of the same name that failed and cost nothing.
Submitting the same manifest again changes nothing and costs nothing, as long as its Task exists.
For spec.sql it first runs a small Task where bounds are missing, out of the manifest's budget and maxFee.
A manifest needs only spec.sql, and then has the defaults of "sql". A manifest with spec.schedule is asked once.`,
  options: {
    wait: { help: 'follow the task until it ends; exit code 1 unless it completed' },
    'dry-run': { help: 'create nothing: say whether "resolve" would refuse the task, and let the API server check it' },
    ...RESOLUTION_OPTIONS,
    ...SIGN_OPTIONS,
  },
  run: async (invocation) => {
    const dryRun = invocation.flag('dry-run');
    const kube = connect(invocation);
    const { manifest, genesis, options } = await readInput(invocation, () => kube, dryRun ? 'stand-in' : 'find');
    const { created, replaced, warnings, isRepeated } = await submitOnce(invocation, manifest, genesis, options, {
      dryRun,
    }).catch(rethrowIn('submit'));
    const { metadata, spec } = created;
    const done = dryRun ? 'would be submitted' : 'submitted';
    invocation.out(
      isRepeated
        ? `task/${metadata.name} unchanged: it was submitted to ${metadata.namespace} at ${metadata.creationTimestamp}. To ask again, give another --name.`
        : `task/${metadata.name} ${done} to ${metadata.namespace}${genesis.chain ? `, at most ${spec.maxFee} SYM` : ''}`,
    );
    if (replaced)
      invocation.out(`It replaces a task of that name that failed (${replaced.status?.reason}) and cost nothing.`);
    for (const warning of textsIn('submit', warnings)) invocation.out(warning);
    if (invocation.flag('wait') && !dryRun)
      await followTaskToEnd(invocation, () => kube.task(metadata.name, metadata.namespace));
  },
});
