/**
 * `vault check` checks that each approval in a Vault's manifest has the plan that its text gives
 * (rule C5). It can run without a cluster, for example on a pull request.
 */
import * as z from 'zod';
import { Change, changedPolicy, type Policy } from '@scs/protocol/governance';
import { GROUP, VaultSpec } from '@scs/protocol/resources';
import type { RulesInForce } from '@scs/client/cluster';
import { parseWithSchema, parseYamlDocuments, parseYamlWithSchema, readText, ScsError } from '@scs/client/core';
import { inOneLine } from '@scs/client/sql';
import { defineCommand, type Invocation } from '../../shell/command.ts';
import { GENESIS_OPTIONS, KUBE_OPTIONS } from '../../shell/options.ts';
import { checkEntry } from '../../vault/manifest/check-entry.ts';
import { invalidEntry, type GroupRules } from '../../vault/manifest/plan-entry.ts';
import { VOTED_TABLES_OPTION, votedRules } from '../../vault/manifest/voted-rules.ts';
import { factLines } from '../../vault/request-lines.ts';

const AnyVault = z.object({ apiVersion: z.string().startsWith(`${GROUP}/`), kind: z.literal('Vault') });
const AnyList = z.object({ items: z.array(z.unknown()) });
const VaultObject = z.object({
  metadata: z.object({ name: z.string() }),
  spec: VaultSpec.pick({ domains: true, rules: true }).extend({
    // Removing the last entry leaves a null, which the API server drops.
    approvals: z.preprocess((entries) => entries ?? [], VaultSpec.shape.approvals),
  }),
});

interface VaultInFile extends z.infer<typeof VaultObject> {
  /** Returns the file and line of the entry at this index of `spec.approvals`. */
  readonly placeOf: (entry: number) => string;
}

/** Unicode's next line, line separator and paragraph separator, which end a line in YAML 1.1. */
const INVISIBLE_LINE_BREAK = /[\u0085\u2028\u2029]/;

const VOTED_TABLES_ADVICE =
  'The check used the tables of the genesis. If the group has voted on tables since, give each file with --catalogue.';

const unreadable = (problem: string): ScsError => new ScsError('ManifestInvalid', problem);

/**
 * Parses the Vaults of a YAML file. Refuses a file in which kubectl could find entries that this
 * check does not see.
 */
const vaultsIn = (text: string, file: string): VaultInFile[] => {
  const hiddenBreakLine = text.split('\n').findIndex((line) => INVISIBLE_LINE_BREAK.test(line));
  if (hiddenBreakLine >= 0)
    throw unreadable(`${file} has an invisible line break in line ${hiddenBreakLine + 1}. Remove it.`);
  // The output of Kustomize or Helm can hold any number of other objects.
  const documents = parseYamlDocuments(text, file, 'ManifestInvalid', Infinity);
  if (documents.some(({ value }) => AnyList.safeParse(value).success))
    throw unreadable(`${file} holds a List. Give its objects as documents, separated by ---.`);
  const vaults = documents.filter(({ value }) => AnyVault.safeParse(value).success);
  if (vaults.length === 0) throw unreadable(`${file} holds no Vault.`);
  return vaults.map(({ value, places }) => ({
    ...parseWithSchema(VaultObject, value, file, 'ManifestInvalid', places),
    placeOf: (entry: number) => `${file}, line ${places.lineOf(['spec', 'approvals', entry])}`,
  }));
};

/** Returns the policy after the change that `file` proposes. */
const votedPolicy = async (before: Policy, file: string): Promise<Policy> => {
  // The first member of the union `Change` is a change of the policy.
  const change = parseYamlWithSchema(Change.options[0], await readText(file, 'a proposal'), file, 'PolicyInvalid');
  const policy = changedPolicy(before, change);
  if (typeof policy === 'string') throw new ScsError('PolicyInvalid', `${file}: ${policy}.`);
  return policy;
};

const groupRulesOf = async (invocation: Invocation<'catalogue' | 'policy'>): Promise<GroupRules & RulesInForce> => {
  const rules = await votedRules(invocation);
  let { policy } = rules;
  for (const file of invocation.texts('policy')) policy = await votedPolicy(policy, file);
  return { ...rules, policy };
};

const readVaults = async (invocation: Invocation, file: string): Promise<VaultInFile[]> =>
  file === '-' ? vaultsIn(await invocation.input(), 'The input') : vaultsIn(await readText(file, 'YAML'), file);

/** Prints a verdict for each entry of `spec.approvals`. Returns the names of those that failed. */
const checkApprovals = async (
  { out }: Invocation,
  { metadata, spec, placeOf }: VaultInFile,
  group: GroupRules,
): Promise<string[]> => {
  const { approvals = [] } = spec;
  if (approvals.length === 0) out(inOneLine(`Vault ${metadata.name} has no entry in spec.approvals.`));
  const failed: string[] = [];
  for (const [index, entry] of approvals.entries()) {
    const title = inOneLine(`${entry.name} in Vault ${metadata.name}, of ${entry.actor}, for ${entry.usage}`);
    try {
      const facts = await checkEntry(entry, spec, group);
      out([`ok      ${title}`, ...factLines(facts)].join('\n'));
    } catch (error) {
      if (!(error instanceof ScsError)) throw error;
      out(`FAILED  ${title}\n  ${placeOf(index)}: ${inOneLine(error.message)}`);
      failed.push(entry.name);
    }
  }
  return failed;
};

export const vaultCheck = defineCommand({
  usage: 'kubectl symphony vault check -f vault.yaml --genesis genesis.bin',
  about: `Plans the text of each entry in spec.approvals, and fails unless that gives the entry's own plan.
It prints what each entry allows. With --genesis it needs no cluster, so a pull request can run it.`,
  options: {
    file: { short: 'f', value: 'FILE', help: 'manifests with at least one Vault; repeatable; - reads standard input' },
    ...VOTED_TABLES_OPTION,
    policy: { value: 'FILE', help: 'a change of the policy since the genesis, as it was proposed; repeatable' },
    ...GENESIS_OPTIONS,
    context: KUBE_OPTIONS.context,
    kubeconfig: KUBE_OPTIONS.kubeconfig,
  },
  run: async (invocation) => {
    invocation.required('file');
    const vaultsByFile = await Promise.all(invocation.texts('file').map((file) => readVaults(invocation, file)));
    const group = await groupRulesOf(invocation);
    const failed: string[] = [];
    for (const vault of vaultsByFile.flat()) failed.push(...(await checkApprovals(invocation, vault, group)));
    if (failed.length === 0) return;
    const verdict = `These entries failed the check: ${failed.join(', ')}.`;
    throw invalidEntry(group.isCurrent ? verdict : `${verdict} ${VOTED_TABLES_ADVICE}`);
  },
});
