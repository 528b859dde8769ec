/** `resolve` is a free dry run that shows a task's plan and price. */
import {
  asksAllVaults,
  checkQuorum,
  completeSpec,
  estimateJson,
  estimateLines,
  longestDeadline,
  modelsOfManifest,
  quorumOfAll,
  readManifest,
  shortFormOf,
  withQuorum,
  type VaultAvailability,
} from '@scs/client/tasks';
import { connect, findGenesis, isOffline, type FoundGenesis } from '@scs/client/cluster';
import { readPublicFile } from '@scs/client/core';
import { explanationOf, manifestLines, rethrowIn } from '@scs/client/sql';
import {
  budgetOf,
  fetchAvailability,
  fetchLongestDeadline,
  PLACEHOLDER_SUBMITTER,
  planManifest,
  resolvedJson,
  resolvedLines,
  resolveSpec,
  rulesFor,
  withAvailability,
  withNotesOf,
  type ResolvedTask,
} from '@scs/client/submit';
import { isStatementNote } from '@scs/protocol/core';
import { defineCommand, outputOption, type Invocation } from '../../shell/command.ts';
import { readManifestFile, type ManifestText } from '../../shell/manifest-file.ts';
import { formatOf, GENESIS_OPTIONS, KUBE_OPTIONS } from '../../shell/options.ts';
import { RESOLUTION_OPTIONS, planOptions } from '../../task/manifest-options.ts';
import { BOUND_OPTIONS, MANIFEST_ACCURACY_OPTIONS } from '../../sql/options.ts';

type ManifestToPlan = Parameters<typeof planManifest>[1];

/** Parses a manifest, and fills in what signing would add. Unknown values get placeholders. */
const completeManifest = async (
  invocation: Invocation<'keys'>,
  { file, yaml }: ManifestText,
  genesis: FoundGenesis['genesis'],
): Promise<ManifestToPlan> => {
  const manifest = readManifest(yaml, file);
  const deadlineSeconds = isOffline(invocation)
    ? longestDeadline(genesis.policy)
    : await fetchLongestDeadline(invocation, genesis);
  const keys = invocation.text('keys');
  const submitter = keys === undefined ? undefined : (await readPublicFile(keys)).address;
  const defaults = {
    ...PLACEHOLDER_SUBMITTER,
    ...(submitter && { submitter }),
    ...(deadlineSeconds && { deadlineSeconds }),
  };
  const { name, namespace } = manifest.metadata;
  return {
    spec: completeSpec(manifest, defaults, file),
    file,
    name,
    namespace: invocation.text('namespace') ?? namespace,
    asksAll: asksAllVaults(manifest.spec),
    shortForm: shortFormOf(manifest.spec, file),
    models: modelsOfManifest(manifest.spec, file),
  };
};

/** Prices the task by the Vaults that the cluster shows. Without any, `all` is no number. */
const applyVaults = (planned: ResolvedTask, vaults: VaultAvailability | undefined, asksAll: boolean): ResolvedTask => {
  const quorum = asksAll ? vaults && quorumOfAll(vaults) : planned.quorum;
  if (!vaults || !quorum) return { ...planned, quorum };
  checkQuorum(vaults, quorum, planned.plan);
  return withAvailability(planned, vaults, quorum);
};

export const resolve = defineCommand({
  usage: 'kubectl symphony resolve -f task.yaml [--vaults BAND,BAND,...] [--budget] [--keys FOLDER]',
  about: `Resolves the query here, by the rules, catalogue and policy that the masters use: the plan with its digest, the predicates as
Vaults will run them, the privacy loss, the expected error and the price; or the reason for which it would be rejected.
Nothing is sent. The escrow is not judged, and the Vaults' offers only where the cluster shows them.
With --budget the cluster's public odometers say how many more such tasks they allow. The spent part of your share
counts if --keys or spec.submitter says who you are.

The price is exact where the cluster shows the Vaults' size bands, and a range otherwise. Catalogue and policy are those in force.
With --genesis, the cluster is asked only if --budget, -n, --context, --kubeconfig or $KUBECONFIG is given too; otherwise
catalogue and policy are those of that file.`,
  options: {
    file: { short: 'f', value: 'FILE', help: 'manifest of the Task; - reads standard input' },
    ...RESOLUTION_OPTIONS,
    ...BOUND_OPTIONS,
    ...MANIFEST_ACCURACY_OPTIONS,
    keys: { value: 'FOLDER', help: "the submitter's key folder; only its public file is read" },
    budget: { help: 'read the public odometers of the domain' },
    output: outputOption('text or json'),
    ...GENESIS_OPTIONS,
    ...KUBE_OPTIONS,
  },
  run: async (invocation) => {
    const format = formatOf(invocation, ['text', 'json']);
    const options = planOptions(invocation);
    const manifestText = await readManifestFile(invocation);
    const { genesis } = await findGenesis(invocation, () => connect(invocation));
    const manifest = await completeManifest(invocation, manifestText, genesis);
    // 'stand-in' plans with placeholders for missing contribution bounds, because finding the real
    // bounds takes a paid Task.
    const { spec, sql, quote } = await planManifest(invocation, manifest, genesis, 'stand-in', options).catch(
      rethrowIn('submit'),
    );
    const rules = await rulesFor(invocation, genesis, options);
    const planned = resolveSpec(spec, genesis, rules, options);

    const asksCluster = !invocation.text('vaults') && !isOffline(invocation);
    const vaults = asksCluster ? await fetchAvailability(invocation, rules, spec, planned) : undefined;
    // --vaults describes other Vaults than those of the quote.
    const warnings = quote?.warnings.filter(({ code }) => !options.sizeBands || isStatementNote(code)) ?? [];
    const resolved = withNotesOf(
      applyVaults(planned, vaults, manifest.asksAll),
      quote && { ...quote, warnings },
      'submit',
    );
    const specWithQuorum = withQuorum(spec, resolved.quorum ?? resolved.expected.vaults);
    const budget = invocation.flag('budget')
      ? await budgetOf(connect(invocation), specWithQuorum, resolved, vaults)
      : undefined;

    if (format === 'json') {
      const explained = sql && { sql: explanationOf(sql, 'submit') };
      return invocation.out(resolvedJson({ ...resolved, ...explained }, budget && estimateJson(budget)));
    }
    for (const line of resolvedLines(resolved)) invocation.out(line);
    if (budget) for (const line of estimateLines(budget)) invocation.out(line);
    if (sql) for (const line of manifestLines(sql)) invocation.out(line);
  },
});
