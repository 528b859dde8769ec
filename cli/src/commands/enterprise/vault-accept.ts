/**
 * `vault accept` shows the voted changes of tables and policy that wait for a Vault's owner, and names
 * them in the Vault's manifest (rules S1, C5). `vault accept-tables` leaves the policy waiting.
 *
 * The catalogue defines the group's tables, and its semantic version is its digest.
 */
import * as z from 'zod';
import { Catalogue, semanticVersion } from '@scs/protocol/catalogue';
import { sha256Hex, utf8 } from '@scs/protocol/core';
import { isPilot, policyDifference, type Genesis } from '@scs/protocol/governance';
import { HOW_TO_SUPPLY } from '@scs/protocol/resources';
import { policyPin } from '@scs/protocol/rules';
import { sleep } from '@scs/runtime';
import { besideVault, certifiedPolicy, type RulesInForce } from '@scs/client/cluster';
import { ScsError, UsageError } from '@scs/client/core';
import { defineCommand, type Invocation } from '../../shell/command.ts';
import { confirm } from '../../shell/confirm.ts';
import { GENESIS_OPTIONS, VAULT_OPTIONS } from '../../shell/options.ts';
import { execInVault } from '../../vault/exec.ts';
import { groupRules, VOTED_TABLES_OPTION, votedRules } from '../../vault/manifest/voted-rules.ts';
import { vaultObjects } from '../../vault/objects.ts';
import { tableChangeLines } from '../../vault/table-change.ts';
import { eachLine, vaultName } from '../../vault/verb.ts';

const POLL_MS = 2000;
const MAX_POLLS = 150;

/**
 * A Vault's report on its tables:
 *
 * - `served` is the catalogue that it uses;
 * - `waiting` is the group's changed catalogue, if the owner has yet to accept it;
 * - `policy` says how the group's policy allows more than the accepted one, if it does;
 * - `awaited` lists the columns that the owner has yet to import or declare.
 */
const VaultTables = z.object({
  served: Catalogue,
  waiting: Catalogue.optional(),
  policy: z.object({ pin: z.string(), changes: z.array(z.string()) }).optional(),
  awaited: z.array(z.string()),
});
type VaultTables = z.infer<typeof VaultTables>;

const readTables = async (invocation: Invocation, vault: string): Promise<VaultTables> => {
  let answer: unknown;
  await execInVault(invocation, { vault, args: ['tables'], read: eachLine((line) => (answer = JSON.parse(line))) });
  return VaultTables.parse(answer);
};

/** The fields of a manifest that accept votes. */
interface Acceptance {
  readonly semanticVersion?: string;
  readonly acceptedPolicy?: string;
}
const manifestLines = (acceptance: Acceptance): string =>
  Object.entries(acceptance)
    .map(([field, value]) => `  ${field}: '${value}'`)
    .join('\n');

/**
 * Waits until the accepted votes wait no more. An import that came before the restart would not read
 * the new columns.
 */
const untilServed = async (invocation: Invocation, vault: string, accepted: Acceptance): Promise<VaultTables> => {
  invocation.err(`Waiting for Vault ${vault} to restart with these terms.`);
  const isServed = ({ served, policy }: VaultTables): boolean =>
    (!accepted.semanticVersion || accepted.semanticVersion === semanticVersion(served)) &&
    (!policy || policy.pin !== accepted.acceptedPolicy);
  for (let polls = 0; polls < MAX_POLLS && !invocation.signal.aborted; polls++) {
    const tables = await readTables(invocation, vault).catch(() => undefined);
    if (tables && isServed(tables)) return tables;
    await sleep(POLL_MS, invocation.signal);
  }
  throw new ScsError(
    invocation.signal.aborted ? 'Interrupted' : 'VaultUnreachable',
    `The change is accepted, but Vault ${vault} does not serve it yet. See kubectl describe vault ${vault}.`,
  );
};

/** Returns the value of --digest, if given. Throws ScsError if it differs from `digest`. */
const checkedDigest = (invocation: Invocation<'digest'>, digest: string): string | undefined => {
  const expected = invocation.text('digest')?.toLowerCase();
  if (expected === undefined || expected === digest) return expected;
  throw new ScsError(
    'NotConfirmed',
    "The group's terms have another digest, so nothing was accepted. Run this without --digest to read them.",
  );
};

type Scope = 'tables' | 'tables and policy';

/**
 * Prints the changes and the manifest's lines, for --print. Only the Vault has the terms that it
 * accepted last, so this compares with the genesis.
 */
const printLines = async (
  invocation: Invocation<'digest'>,
  vault: string,
  { genesis, catalogue, isCurrent }: RulesInForce & { readonly genesis: Genesis },
  scope: Scope,
): Promise<void> => {
  const { out, err } = invocation;
  if (!isCurrent)
    throw new UsageError(
      `The ${scope} in force are not known. Name the masters' cluster with --context${scope === 'tables' ? ', or give --catalogue' : ''}.`,
    );
  const version = semanticVersion(catalogue);
  checkedDigest(invocation, version);
  // The rules in force fall back to the genesis' policy, which must not be printed as the one in force.
  const hasPolicy = scope !== 'tables' && !isPilot(genesis);
  const policy = hasPolicy ? (await certifiedPolicy(besideVault(invocation), genesis)).policy : undefined;
  const changes = [
    ...(version === semanticVersion(genesis.catalogue) ? [] : tableChangeLines(genesis.catalogue, catalogue)),
    ...(policy ? policyDifference(genesis.policy, policy) : []),
  ];
  if (changes.length === 0) err(`These are the ${scope} of the genesis.`);
  else {
    err('These are all changes since the genesis, including any that you have accepted before.');
    err([...changes, ''].join('\n'));
  }
  err(`This has accepted nothing. Put the following into the spec of Vault ${vault}, and apply that.`);
  out(manifestLines({ semanticVersion: version, ...(policy && { acceptedPolicy: policyPin(policy) }) }));
};

const acceptWaiting = async (invocation: Invocation<'digest'>, vault: string, scope: Scope): Promise<void> => {
  const { out } = invocation;
  let tables = await readTables(invocation, vault);
  const { served, waiting } = tables;
  const policy = scope === 'tables' ? undefined : tables.policy;
  const version = semanticVersion(waiting ?? served);
  const digest = policy ? sha256Hex(utf8(`${version} ${policy.pin}`)) : version;
  const expected = checkedDigest(invocation, digest);
  if (waiting || policy) {
    const policyLines = policy?.changes.map((change) => `The group's policy ${change}.`) ?? [];
    out([...(waiting ? tableChangeLines(served, waiting) : []), ...policyLines, ''].join('\n'));
    if (expected === undefined && !invocation.ask)
      throw new ScsError('NotConfirmed', `There is no terminal to ask you. To accept this, add --digest ${digest}`);
    if (expected === undefined) await confirm(invocation, 'Do you accept this?', 'Nothing was accepted.');
    const acceptance = { ...(waiting && { semanticVersion: version }), ...(policy && { acceptedPolicy: policy.pin }) };
    await vaultObjects(invocation, vault).patchSpec(acceptance);
    out(`Accepted. If you keep the Vault's manifest in a file, add to its spec:\n${manifestLines(acceptance)}`);
    tables = await untilServed(invocation, vault, acceptance);
  }
  out(`Vault ${vault} serves the ${scope} that are in force.`);
  if (tables.awaited.length > 0) out(`It does not supply ${tables.awaited.join(', ')} yet. ${HOW_TO_SUPPLY}`);
};

const DIGEST_OPTION = {
  digest: { value: 'DIGEST', help: 'accept exactly what has this digest, without being asked; a script needs it' },
};

export const vaultAccept = defineCommand({
  usage: 'kubectl symphony vault accept NAME -n NAMESPACE [--digest DIGEST | --print]',
  about: `Shows how votes have changed the Vault's tables, raised its privacy limit or allowed other enclaves, and asks
whether you accept that. It then sets spec.semanticVersion and spec.acceptedPolicy, and waits for the Vault to restart.`,
  options: {
    ...DIGEST_OPTION,
    print: { help: 'only show the changes, and print both fields for your manifest; needs no pods/exec' },
    ...GENESIS_OPTIONS,
    ...VAULT_OPTIONS,
  },
  arguments: 1,
  run: async (invocation) => {
    const vault = vaultName(invocation.positionals[0]);
    if (!invocation.flag('print')) return acceptWaiting(invocation, vault, 'tables and policy');
    if (invocation.text('digest') !== undefined)
      throw new UsageError('--print accepts nothing, so leave out --digest.');
    return printLines(invocation, vault, await groupRules(invocation), 'tables and policy');
  },
});

export const vaultAcceptTables = defineCommand({
  usage: 'kubectl symphony vault accept-tables NAME -n NAMESPACE [--digest DIGEST] [--print [--catalogue FILE]]',
  about: 'Works like "vault accept", but only for the tables. A change of the policy goes on waiting.',
  options: {
    ...DIGEST_OPTION,
    print: { help: 'only show the change, and print spec.semanticVersion for your manifest; needs no pods/exec' },
    ...VOTED_TABLES_OPTION,
    ...GENESIS_OPTIONS,
    ...VAULT_OPTIONS,
  },
  arguments: 1,
  run: async (invocation) => {
    const vault = vaultName(invocation.positionals[0]);
    if (invocation.flag('print')) return printLines(invocation, vault, await votedRules(invocation), 'tables');
    if (invocation.text('catalogue') !== undefined) throw new UsageError('--catalogue goes with --print.');
    return acceptWaiting(invocation, vault, 'tables');
  },
});
