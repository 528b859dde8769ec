/**
 * `vault accept-tables` shows a voted change of tables, and pins a Vault to it (rules S1, C5).
 *
 * The catalogue defines the group's tables, and its semantic version is its digest.
 */
import * as z from 'zod';
import { Catalogue, semanticVersion } from '@scs/protocol/catalogue';
import { HOW_TO_SUPPLY } from '@scs/protocol/resources';
import { sleep } from '@scs/runtime';
import { ScsError, UsageError } from '@scs/client/core';
import { defineCommand, type Invocation } from '../../shell/command.ts';
import { confirm } from '../../shell/confirm.ts';
import { GENESIS_OPTIONS, VAULT_OPTIONS } from '../../shell/options.ts';
import { execInVault } from '../../vault/exec.ts';
import { VOTED_TABLES_OPTION, votedRules } from '../../vault/manifest/voted-rules.ts';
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
 * - `awaited` lists the columns that the owner has yet to import or declare.
 */
const VaultTables = z.object({ served: Catalogue, waiting: Catalogue.optional(), awaited: z.array(z.string()) });
type VaultTables = z.infer<typeof VaultTables>;

const readTables = async (invocation: Invocation, vault: string): Promise<VaultTables> => {
  let answer: unknown;
  await execInVault(invocation, { vault, args: ['tables'], read: eachLine((line) => (answer = JSON.parse(line))) });
  return VaultTables.parse(answer);
};

/**
 * Waits until the Vault serves `version`. An import that came before the restart would not read the
 * new columns.
 */
const untilServed = async (invocation: Invocation, vault: string, version: string): Promise<VaultTables> => {
  invocation.err(`Waiting for Vault ${vault} to restart with these tables.`);
  for (let polls = 0; polls < MAX_POLLS && !invocation.signal.aborted; polls++) {
    const tables = await readTables(invocation, vault).catch(() => undefined);
    if (tables && semanticVersion(tables.served) === version) return tables;
    await sleep(POLL_MS, invocation.signal);
  }
  throw new ScsError(
    invocation.signal.aborted ? 'Interrupted' : 'VaultUnreachable',
    `The change is accepted, but Vault ${vault} does not serve it yet. See kubectl describe vault ${vault}.`,
  );
};

/** Returns the value of --digest, if given. Throws ScsError if it differs from `version`. */
const checkedDigest = (invocation: Invocation<'digest'>, version: string): string | undefined => {
  const expected = invocation.text('digest')?.toLowerCase();
  if (expected === undefined || expected === version) return expected;
  throw new ScsError(
    'NotConfirmed',
    "The group's tables have another digest, so nothing was accepted. Run this without --digest to read them.",
  );
};

/**
 * Prints the changes and the manifest's line, for --print. Only the Vault has the tables that it
 * accepted last, so this compares with the genesis.
 */
const printVersion = async (invocation: Invocation<'digest' | 'catalogue'>, vault: string): Promise<void> => {
  const { out, err } = invocation;
  const { genesis, catalogue, isCurrent } = await votedRules(invocation);
  if (!isCurrent)
    throw new UsageError(
      "The tables in force are not known. Name the masters' cluster with --context, or give --catalogue.",
    );
  const version = semanticVersion(catalogue);
  checkedDigest(invocation, version);
  if (version === semanticVersion(genesis.catalogue)) err('These are the tables of the genesis.');
  else {
    err('These are all changes since the genesis, including any that you have accepted before.');
    err([...tableChangeLines(genesis.catalogue, catalogue), ''].join('\n'));
  }
  err(`This has accepted nothing. Put this line into the spec of Vault ${vault}, and apply that.`);
  out(`  semanticVersion: '${version}'`);
};

export const vaultAcceptTables = defineCommand({
  usage: 'kubectl symphony vault accept-tables NAME -n NAMESPACE [--digest DIGEST] [--print [--catalogue FILE]]',
  about: `Shows how the group's tables differ from those that the Vault serves, and asks whether you accept that.
It then sets spec.semanticVersion, and waits for the Vault to restart.`,
  options: {
    digest: { value: 'DIGEST', help: 'accept exactly this version, without being asked; a script needs it' },
    print: { help: 'only show the change, and print spec.semanticVersion for your manifest; needs no pods/exec' },
    ...VOTED_TABLES_OPTION,
    ...GENESIS_OPTIONS,
    ...VAULT_OPTIONS,
  },
  arguments: 1,
  run: async (invocation) => {
    const { out } = invocation;
    const vault = vaultName(invocation.positionals[0]);
    if (invocation.flag('print')) return printVersion(invocation, vault);
    if (invocation.text('catalogue') !== undefined) throw new UsageError('--catalogue goes with --print.');
    let tables = await readTables(invocation, vault);
    const version = semanticVersion(tables.waiting ?? tables.served);
    const expected = checkedDigest(invocation, version);
    if (tables.waiting) {
      out([...tableChangeLines(tables.served, tables.waiting), ''].join('\n'));
      if (expected === undefined && !invocation.ask)
        throw new ScsError('NotConfirmed', `There is no terminal to ask you. To accept this, add --digest ${version}`);
      if (expected === undefined) await confirm(invocation, 'Do you accept this?', 'Nothing was accepted.');
      await vaultObjects(invocation, vault).patchSpec({ semanticVersion: version });
      out(`Accepted. If you keep the Vault's manifest in a file, add to its spec: semanticVersion: '${version}'`);
      tables = await untilServed(invocation, vault, version);
    }
    out(`Vault ${vault} serves the tables that are in force.`);
    if (tables.awaited.length > 0) out(`It does not supply ${tables.awaited.join(', ')} yet. ${HOW_TO_SUPPLY}`);
  },
});
