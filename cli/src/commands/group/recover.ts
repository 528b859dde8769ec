/**
 * `recover` lets two of three offline keys appoint the next generation of masters (rule N9). The
 * runbook is in docs/operate/recovery.md.
 *
 * The steps are `claim`, `sign` (twice), `open`, `complete` and `finish`. A group without a chain
 * skips `open` and `complete`. The recovery file holds a `link`, which is a claim with its
 * signatures. The claim names the new masters and the block after which they go on. `finish`
 * appends the link to the genesis file, which has one link for each change of masters.
 */
import { encodeGenesisFile, successionOf } from '@scs/protocol/log';
import { chainUrlOf, genesisFileOf, readSeed, readText, ScsError, UsageError, writeOutput } from '@scs/client/core';
import {
  appendCompletedRecovery,
  appendRecovery,
  cancelCall,
  certificateOfLine,
  claimLines,
  connect,
  findGenesis,
  Ledger,
  loadGenesis,
  newClaim,
  openCall,
  readLink,
  recoveryStatus,
  requireSameStatus,
  signLink,
  statusWithoutChain,
  writeLink,
  type NewMaster,
  type RecoveryStatus,
} from '@scs/client/cluster';
import { alignColumns } from '@scs/runtime';
import { defineCommand, type Invocation, type Options } from '../../shell/command.ts';
import { readMasterFolder } from '../../keys/master-folder.ts';
import { CHAIN_OPTIONS, openChain, openLedger } from '../../money/money.ts';
import { transact, TRANSACTION_OPTIONS } from '../../money/transact.ts';
import { GENESIS_OPTIONS, keysOf, KUBE_OPTIONS } from '../../shell/options.ts';
import { printerOf } from '../../shell/output.ts';
import { VERSION } from '../../shell/version.ts';

const FILE_OPTION = {
  file: { short: 'f', value: 'FILE', help: 'the recovery: what recover claim wrote' },
} satisfies Options;
const readRecoveryFile = async (invocation: Invocation<'file'>) => {
  const file = invocation.required('file');
  return { file, link: readLink(await readText(file, 'a recovery file'), file) };
};

const lastLine = async (log: string): Promise<string> =>
  (await readText(log, 'a log')).trimEnd().split('\n').at(-1) ?? '';

/** Parses an index and a key folder, such as `1=keys/master-1`. */
const newMaster = async (word: string): Promise<NewMaster> => {
  const [, index, folder] = /^([012])=(.+)$/.exec(word) ?? [];
  if (!index || !folder) throw new UsageError(`--replace takes INDEX=FOLDER, such as 1=keys/master-1, not ${word}.`);
  return { master: Number(index), ...(await readMasterFolder(folder)) };
};

const statusAt = async (ledger: Ledger): Promise<RecoveryStatus> => {
  await ledger.check();
  return recoveryStatus(ledger);
};

/**
 * Returns the warning about decisions that a recovery loses. Only a group without a chain can go
 * back to an old backup.
 */
const lossAbove = (height: bigint): string => `If the masters had decided anything after block ${height}, it is lost:
  - Repeat all later votes, admissions and dismissals, and all changes of keys. Until then, former members and keys count.
  - No Vault gets budget back. The masters may show more than is left, and Vaults refuse a question that exceeds it.`;

export const recoverClaim = defineCommand({
  usage: 'kubectl symphony masters recover claim --log LOG --out recovery.json [--replace INDEX=FOLDER ...]',
  about: `The next generation of masters begins above the last certified block that anybody has: take the log of the master that is
furthest.`,
  options: {
    log: { value: 'FILE', help: 'its log: kubectl exec ... main.mjs log > FILE; the last block is what counts' },
    out: { value: 'FILE', help: 'where to write the claim, which two recovery keys then sign' },
    replace: {
      value: 'I=FOLDER',
      help: 'master I gets another durable key: that of this key folder (keygen master); repeatable',
    },
    ...CHAIN_OPTIONS,
  },
  run: async (invocation) => {
    const log = invocation.required('log');
    const out = invocation.required('out');
    const { genesis } = await findGenesis(invocation, () => connect(invocation));
    const status = genesis.chain ? await statusAt((await openChain(invocation)).ledger) : statusWithoutChain(genesis);
    const lastBlock = await lastLine(log);
    const replaced = await Promise.all(invocation.texts('replace').map(newMaster));
    const link = newClaim(genesis, status, certificateOfLine(lastBlock, genesis).head, replaced);
    await writeOutput(out, writeLink(link));
    const { generation, height, keys } = link.claim;
    invocation.out(`${out}: generation ${generation} begins above height ${height}, with masters`);
    for (const key of keys) invocation.out(`  ${key}`);
    if (!genesis.chain)
      invocation.out('Next, two recovery keys run "masters recover sign". Then run "masters recover finish".');
  },
});

export const recoverSign = defineCommand({
  usage: 'kubectl symphony masters recover sign -f recovery.json --keys FOLDER [--yes]',
  about: `Says what would be signed; with --yes it signs. Compare each line with what you were told by another way, above
all the masters. Offline: needs the genesis file and the key folder of keygen recovery, no chain and no cluster.
Adds its signature to the file.`,
  options: {
    ...FILE_OPTION,
    keys: { value: 'FOLDER', help: 'key folder of a recovery key' },
    yes: { help: 'what it says is what you want' },
    ...GENESIS_OPTIONS,
    ...KUBE_OPTIONS,
  },
  run: async (invocation) => {
    const { file, link } = await readRecoveryFile(invocation);
    const { genesis } = await findGenesis(invocation, () => connect(invocation));
    for (const line of claimLines(genesis, link)) invocation.out(line);
    if (!genesis.chain) invocation.out(lossAbove(link.claim.height));
    if (!invocation.flag('yes'))
      throw new ScsError(
        'NotConfirmed',
        'Nothing is signed. If each line above is what you want, run it again with --yes.',
      );
    const signed = signLink(genesis, link, await readSeed(keysOf(invocation), 'recovery.key'));
    await writeOutput(file, writeLink(signed));
    invocation.out(`${file}: signed by recovery keys ${signed.signatures.map(({ key }) => key).join(' and ')}`);
  },
});

export const recoverOpen = defineCommand({
  usage: 'kubectl symphony masters recover open -f recovery.json --keys FOLDER',
  about: 'Anybody with a certificate of a higher height may end it meanwhile. The account only pays gas.',
  options: {
    ...FILE_OPTION,
    ...TRANSACTION_OPTIONS,
  },
  run: async (invocation) => {
    const { link } = await readRecoveryFile(invocation);
    return transact(invocation, async ({ genesis }) => [openCall(await genesis(), link)]);
  },
});

export const recoverCancel = defineCommand({
  usage: 'kubectl symphony masters recover cancel --log LOG --keys FOLDER',
  about: `For a recovery that was opened from too low a height, or by stolen keys: while it is not completed, anyone with
a certificate of a higher block ends it. The account only pays gas.`,
  options: {
    log: {
      value: 'FILE',
      help: 'log of a master: kubectl exec ... main.mjs log > FILE; the last block is what counts',
    },
    ...TRANSACTION_OPTIONS,
  },
  run: async (invocation) => {
    const lastBlock = await lastLine(invocation.required('log'));
    return transact(invocation, async ({ genesis, ledger }) => [
      cancelCall(certificateOfLine(lastBlock, await genesis()), await recoveryStatus(ledger)),
    ]);
  },
});

export const recoverComplete = defineCommand({
  usage: 'kubectl symphony masters recover complete --keys FOLDER',
  options: TRANSACTION_OPTIONS,
  run: (invocation) => transact(invocation, () => Promise.resolve([{ name: 'recovery::complete', args: [] }])),
});

interface StatusOutput {
  readonly generation: string;
  readonly highest: string;
  readonly pending: { readonly generation: string; readonly height: string; readonly ripensAt: string } | null;
}
const statusLines = ({ generation, highest, pending }: StatusOutput): string[] => {
  const recovery =
    pending &&
    `to generation ${pending.generation} above height ${pending.height}, can be completed from ${pending.ripensAt}`;
  return alignColumns([
    ['generation', generation],
    ['certified', `up to height ${highest}, as far as the chain was shown`],
    ['recovery', recovery ?? 'none under way'],
  ]);
};
export const recoverStatus = defineCommand({
  usage: 'kubectl symphony masters recover status',
  options: CHAIN_OPTIONS,
  run: async (invocation) => {
    const print = printerOf(invocation, statusLines);
    const { ledger } = await openLedger(invocation);
    const { generation, highest, pending } = await recoveryStatus(ledger);
    const pendingOutput = pending && {
      generation: `${pending.generation}`,
      height: `${pending.height}`,
      ripensAt: new Date(Number(pending.ripensAt) * 1000).toISOString(),
    };
    print({ generation: `${generation}`, highest: `${highest}`, pending: pendingOutput ?? null });
  },
});

/** Reads the recovery's status. Two chain nodes must agree on it, unless --one-node is given. */
const statusAtTwoNodes = async (
  invocation: Invocation<'second-url' | 'contract', 'one-node'>,
): Promise<RecoveryStatus> => {
  const secondUrl = invocation.text('second-url');
  if (!secondUrl && !invocation.flag('one-node'))
    throw new UsageError(
      'Which second node? One alone may lie to you: give --second-url URL, or --one-node where there is no other.',
    );
  if (secondUrl && secondUrl === chainUrlOf(invocation))
    throw new UsageError('--second-url names the same node as --chain-url.');
  const { ledger, found } = await openChain(invocation);
  const status = await statusAt(ledger);
  if (!secondUrl) return status;
  // Only the first node gets the API key.
  const secondLedger = new Ledger(secondUrl, found.genesis, { signal: invocation.signal, err: invocation.err });
  return requireSameStatus(status, await statusAt(secondLedger));
};

const stepsWithoutChain = (file: string, namespace: string): string => `Start the new generation:
  helm upgrade scs scs-${VERSION}.tgz -n ${namespace} --reuse-values --set-file genesis=${file}
  kubectl -n ${namespace} delete pod -l app.kubernetes.io/name=scs-master
Keep ${file}, and give it to every later upgrade and recovery.`;

export const recoverFinish = defineCommand({
  usage:
    'kubectl symphony masters recover finish -f recovery.json --genesis genesis.bin --out genesis-1.bin [--second-url URL]',
  about: `Run it once the chain has completed the recovery, or in a group without a chain once two recovery keys have signed.
The group keeps its digest; give the new file to both charts (--set-file genesis=...).`,
  options: {
    ...FILE_OPTION,
    out: { value: 'FILE', help: 'where to write' },
    'second-url': {
      value: 'URL',
      help: "another node's REST API, of somebody else: that the recovery is completed must be so at both",
    },
    'one-node': { help: 'there is no other node (a devnet): trust this one' },
    ...CHAIN_OPTIONS,
  },
  run: async (invocation) => {
    const out = invocation.required('out');
    const { link } = await readRecoveryFile(invocation);
    const path = genesisFileOf(invocation);
    if (!path) throw new ScsError('GenesisMissing', 'Which genesis goes on? Give --genesis FILE or set SCS_GENESIS.');
    const genesis = await loadGenesis(path);
    const { first, links } = successionOf(genesis);
    const extendedLinks = genesis.chain
      ? appendCompletedRecovery(first, links, link, await statusAtTwoNodes(invocation))
      : appendRecovery(first, links, link);
    await writeOutput(out, encodeGenesisFile(first, extendedLinks));
    invocation.out(`${out}: generation ${link.claim.generation}, above height ${link.claim.height}`);
    if (genesis.chain) return;
    invocation.out(lossAbove(link.claim.height));
    invocation.out(stepsWithoutChain(out, invocation.required('system-namespace')));
  },
});
