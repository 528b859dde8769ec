/** `resolve`: what a task would ask and cost; a dry run that charges nothing. */
import { domainsRead, priceOf, type Plan, type Policy, type TaskSpec } from '@scs/protocol';
import { vaultLimit } from '@scs/protocol/rules/odometer.ts';
import type { Command } from '../command.ts';
import { CliError } from '../errors.ts';
import { estimate, estimateJson, estimateLines, leastOf, type Estimate, type Odometer } from '../estimate.ts';
import { findGenesis, GENESIS_HELP, genesisOptions } from '../genesis-file.ts';
import { ifAtHand, isOffline } from '../if-at-hand.ts';
import { connect, KUBE_HELP, kubeOptions, type KubeAccess } from '../kube.ts';
import { readManifestFile } from '../manifest-file.ts';
import { formatOf } from '../options.ts';
import { RESOLUTION_HELP, resolutionOptions, resolver } from '../resolution.ts';
import { resolvedJson, resolvedLines, type ResolvedTask } from '../resolve-task.ts';
import { completeSpec, readManifest } from '../sign-task.ts';
import { vaultsAsked } from '../vaults-asked.ts';

/** In place of what only the key folder knows: no part of the plan or the price depends on it. */
export const NOBODY = { submitter: `0x${'0'.repeat(64)}`, resultKey: '0'.repeat(64) };

/** Kubernetes names have no underscores; the masters name a Domain so. */
const objectName = (domain: string): string => domain.replaceAll('_', '-');
export const budgetOf = async (
  kube: KubeAccess,
  plan: Plan,
  { submitter: named, coordination }: TaskSpec,
  policy: Policy,
): Promise<Estimate> => {
  const shown: (readonly Odometer[])[] = [];
  for (const domain of domainsRead(plan)) {
    const odometers = await kube.odometers(objectName(domain));
    if (!odometers) throw new CliError('OdometersMissing', `The masters show no odometers of domain ${domain}. See kubectl get domains.`);
    shown.push(odometers.filter(({ vault }) => plan.vault === undefined || vault === plan.vault));
  }
  const submitter = named === NOBODY.submitter ? undefined : named;
  const limit = vaultLimit(policy, plan.usage, plan.overlapBound);
  const share = (limit * BigInt(policy.privacy.actorShareBasisPoints)) / 10_000n;
  return estimate(leastOf(shown, plan.usage, { limit, share }, submitter), plan, coordination.quorum, submitter);
};

/** The price by the public size bands of the Vaults that would be asked now (K1); undefined where the cluster does not show them. */
export const priceNow = async (kube: KubeAccess, plan: Plan, spec: TaskSpec, policy: Policy): Promise<ResolvedTask['price']> => {
  const places = await Promise.all(domainsRead(plan).map((domain) => kube.places(objectName(domain))));
  const asked = vaultsAsked(spec, places, await budgetOf(kube, plan, spec, policy));
  return asked && { amount: priceOf(policy, asked, plan), vaults: asked.map(({ vault }) => vault) };
};

export const resolve: Command = {
  words: ['resolve'],
  summary: 'say what a task would ask and cost at most; charges nothing',
  help: `kubectl symphony resolve -f task.yaml [--vaults BAND,BAND,...] [--budget]

Resolves the query here, by the rules, catalogue and policy that the masters use: the plan with its digest, the predicates as
Vaults will run them, the privacy it spends and the price; or the reason for which it would be rejected. Nothing is sent. What
only the masters know is not judged: the escrow and the Vaults' offers. With --budget the cluster's public odometers say how many
more such tasks they allow; spec.submitter's share of the epoch counts if the manifest names one.

The price is exact where the cluster shows the Vaults' size bands, and a range otherwise. Beside a genesis file, the cluster is
asked only with --budget, -n, --context, --kubeconfig or $KUBECONFIG.
With a genesis file and none of --context, --kubeconfig and --budget, the policy is that of the file.

  -f, --file FILE       manifest of the Task; - reads standard input
${RESOLUTION_HELP}
  --budget              read the public odometers of the domain
  -o, --output FORMAT   text or json
${GENESIS_HELP}
${KUBE_HELP}`,
  options: {
    ...kubeOptions,
    ...genesisOptions,
    file: { type: 'string', short: 'f' },
    ...resolutionOptions,
    budget: { type: 'boolean' },
    output: { type: 'string', short: 'o', default: 'text' },
  },
  run: async (invocation) => {
    const format = formatOf(invocation, ['text', 'json']);
    const resolveTask = resolver(invocation);
    const { file, yaml } = await readManifestFile(invocation);
    const { genesis } = await findGenesis(invocation, () => connect(invocation));
    const spec = completeSpec(readManifest(yaml, file), NOBODY, file);
    const planned = await resolveTask(spec, genesis);
    const asks = !invocation.text('vaults') && !isOffline(invocation);
    const price = asks ? await ifAtHand(invocation, (kube) => priceNow(kube, planned.plan, spec, planned.policy)) : undefined;
    const resolved = { ...planned, price };
    const budget = invocation.flag('budget') ? await budgetOf(connect(invocation), resolved.plan, spec, planned.policy) : undefined;
    if (format === 'json') invocation.out(resolvedJson(resolved, budget && estimateJson(budget)));
    else for (const line of [...resolvedLines(resolved), ...(budget ? estimateLines(budget) : [])]) invocation.out(line);
  },
};
