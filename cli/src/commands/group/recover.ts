/**
 * `recover` lets two of three offline keys appoint the next generation of masters (rule N9). The
 * runbook is in docs/operate/recovery.md.
 *
 * The steps are `claim`, `sign` (twice), `open`, `complete` and `finish`. A group without a chain
 * skips `open` and `complete`. The recovery file holds a `link`, which is a claim with its
 * signatures. The claim names the new masters and the block after which they go on. `finish`
 * appends the link to the genesis file, which has one link for each change of masters.
 */
import { statSync } from 'node:fs';
import * as z from 'zod';
import { Seat, type Genesis } from '@scs/protocol/governance';
import { committeeOf, encodeGenesisFile, successionOf, type RecoveryLink } from '@scs/protocol/log';
import {
  chainUrlOf,
  genesisFileOf,
  parseYaml,
  readSeed,
  readText,
  ScsError,
  UsageError,
  writeOutput,
} from '@scs/client/core';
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
  lostBlocksWarning,
  newClaim,
  openCall,
  readLink,
  readRotations,
  recoveryStatus,
  requestLines,
  requireFreshLog,
  requireSameStatus,
  signLink,
  signRequest,
  statusWithoutChain,
  trustedStatus,
  writeLink,
  type NewMaster,
  type RecoveryStatus,
} from '@scs/client/cluster';
import { readRecovery } from '@scs/proto/aptos';
import { alignColumns } from '@scs/runtime';
import { shellWord } from '@scs/runtime/escapes';
import { defineCommand, type Invocation, type Options } from '../../shell/command.ts';
import { readMasterFolder } from '../../keys/master-folder.ts';
import { CHAIN_OPTIONS, openChain, openLedger } from '../../money/money.ts';
import { transact, TRANSACTION_OPTIONS } from '../../money/transact.ts';
import { GENESIS_OPTIONS, keysOf, KUBE_OPTIONS } from '../../shell/options.ts';
import { printerOf } from '../../shell/output.ts';
import { VERSION } from '../../shell/version.ts';
import { readApproval } from '../../governance/approval.ts';
import { printRequest, readRequest } from './recovery-keys.ts';

const FILE_OPTION = {
  file: { short: 'f', value: 'FILE', help: 'the recovery: what masters recover claim wrote' },
} satisfies Options;
const readRecoveryFile = async (invocation: Invocation<'file'>) => {
  const file = invocation.required('file');
  return { file, link: readLink(await readText(file, 'a recovery file'), file) };
};

const lastLine = async (log: string): Promise<string> =>
  (await readText(log, 'a log')).trimEnd().split('\n').at(-1) ?? '';

/** Parses an index with a key folder, or with the file of `masters replace propose`. */
const newMaster = async (word: string): Promise<NewMaster | Seat> => {
  const [, index, path] = /^([012])=(.+)$/.exec(word) ?? [];
  if (!index || !path)
    throw new UsageError(`--replace takes INDEX=FOLDER or INDEX=FILE, such as 1=seat-1.json, not ${word}.`);
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory())
    return { master: Number(index), ...(await readMasterFolder(path)) };
  const { value } = parseYaml(await readText(path, "a new master's seat"), path, 'RecoveryInvalid');
  const isProposal = z.object({ type: z.literal('master.replace') }).safeParse(value).success;
  const seat = isProposal ? Seat.parse(readApproval(value, path).statement) : undefined;
  if (seat?.terms.master === Number(index)) return seat;
  throw new ScsError('RecoveryInvalid', `${path} was not written by "masters replace propose --master ${index}".`);
};

const STOLEN_OPTION = {
  'stolen-at': {
    value: 'TIME',
    help: "when two masters' keys were stolen: ignore what they certified to the chain since",
  },
} satisfies Options;
const stolenAtOf = (invocation: Invocation<'stolen-at'>): Date | undefined => {
  const text = invocation.text('stolen-at');
  if (text === undefined) return undefined;
  if (z.iso.datetime({ offset: true }).safeParse(text).success) return new Date(text);
  throw new UsageError(`--stolen-at takes a time with its zone, such as 2027-03-01T14:00:00Z, not ${text}.`);
};

/** Returns the chain's status. Throws ScsError if a log of this height is stale. */
const statusForLog = async (
  invocation: Invocation<'stolen-at'>,
  ledger: Ledger,
  genesis: Genesis,
  height: bigint,
): Promise<RecoveryStatus> => {
  const stolenAt = stolenAtOf(invocation);
  const status = await trustedStatus(ledger, genesis, stolenAt);
  try {
    requireFreshLog(genesis, status, height);
  } catch (cause) {
    if (!(cause instanceof ScsError) || stolenAt || (await ledger.edition()) === 1) throw cause;
    throw new ScsError('RecoveryInvalid', `${cause.message} If stolen keys have signed that, add --stolen-at TIME.`);
  }
  const warning = await lostBlocksWarning(ledger, genesis, height, stolenAt);
  if (warning) invocation.err(`Warning: ${warning}`);
  return status;
};

/** Two keys that stay would make their earlier certificates count in the claimed generation. */
const requireStolenKeysReplaced = (
  invocation: Invocation<'stolen-at'>,
  genesis: Genesis,
  status: RecoveryStatus,
  { claim }: RecoveryLink,
): void => {
  const keepsTwoOf = (keys: readonly string[]): boolean => keys.filter((key) => claim.keys.includes(key)).length > 1;
  if (stolenAtOf(invocation) && [committeeOf(genesis).keys, status.keys].some(keepsTwoOf))
    throw new ScsError(
      'RecoveryInvalid',
      "It takes two masters' keys to forge a block, so the claim must --replace at least two, by unused keys.",
    );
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
  usage: 'kubectl symphony masters recover claim --log LOG --out recovery.json [--replace INDEX=PATH ...]',
  about: `The next generation of masters begins above the last certified block that anybody has: take the log of the master that is
furthest.`,
  options: {
    log: { value: 'FILE', help: 'its log: kubectl exec ... main.mjs log > FILE; the last block is what counts' },
    out: { value: 'FILE', help: 'where to write the claim, which two recovery keys then sign' },
    replace: {
      value: 'I=PATH',
      help: 'master I gets another durable key: the file of "masters replace propose", or a key folder; repeatable',
    },
    ...STOLEN_OPTION,
    ...CHAIN_OPTIONS,
  },
  run: async (invocation) => {
    const log = invocation.required('log');
    const out = invocation.required('out');
    const { genesis } = await findGenesis(invocation, () => connect(invocation));
    const ledger = genesis.chain && (await openChain(invocation)).ledger;
    const replaced = await Promise.all(invocation.texts('replace').map(newMaster));
    const { head } = certificateOfLine(await lastLine(log), genesis);
    const status = ledger ? await statusForLog(invocation, ledger, genesis, head.height) : statusWithoutChain(genesis);
    const link = newClaim(genesis, status, head, replaced);
    requireStolenKeysReplaced(invocation, genesis, status, link);
    const rotations = ledger && (await readRotations(ledger));
    await writeOutput(out, writeLink(rotations?.length ? { ...link, rotations } : link));
    const { generation, height, keys } = link.claim;
    invocation.out(`${out}: generation ${generation} begins above height ${height}, with masters`);
    for (const key of keys) invocation.out(`  ${key}`);
    if (!genesis.chain)
      invocation.out('Next, two recovery keys run "masters recover sign". Then run "masters recover finish".');
  },
});

/** Shows what is to be signed, and returns the recovery key once its holder has agreed. */
const confirmedSeed = (invocation: Invocation<never, 'yes'>, lines: readonly string[]): Promise<string> => {
  for (const line of lines) invocation.out(line);
  if (invocation.flag('yes')) return readSeed(keysOf(invocation), 'recovery.key');
  throw new ScsError(
    'NotConfirmed',
    'Nothing is signed. If each line above is what you want, run it again with --yes.',
  );
};

export const recoverSign = defineCommand({
  usage: 'kubectl symphony masters recover sign -f recovery.json --keys FOLDER [--yes]',
  about: `Says what would be signed; with --yes it signs. Compare each line with what you were told by another way, above
all the masters. Offline: needs the genesis file and the key folder of keygen recovery, no chain and no cluster.
Adds its signature to the file.`,
  options: {
    file: { ...FILE_OPTION.file, help: 'what masters recover claim, withdraw or rotate wrote' },
    keys: { value: 'FOLDER', help: 'key folder of a recovery key' },
    yes: { help: 'what it says is what you want' },
    ...GENESIS_OPTIONS,
    ...KUBE_OPTIONS,
  },
  run: async (invocation) => {
    const file = invocation.required('file');
    const content = (await readRequest(file)) ?? (await readRecoveryFile(invocation)).link;
    const { genesis } = await findGenesis(invocation, () => connect(invocation));
    const lines = 'claim' in content ? claimLines(genesis, content) : requestLines(genesis, content);
    if ('claim' in content && !genesis.chain) lines.push(lossAbove(content.claim.height));
    const seed = await confirmedSeed(invocation, lines);
    const signed = 'claim' in content ? signLink(genesis, content, seed) : signRequest(genesis, content, seed);
    await writeOutput(file, 'claim' in signed ? writeLink(signed) : printRequest(signed));
    invocation.out(`${file}: signed by recovery keys ${signed.signatures.map(({ key }) => key).join(' and ')}`);
  },
});

export const recoverOpen = defineCommand({
  usage: 'kubectl symphony masters recover open -f recovery.json --keys FOLDER',
  about: `The group then decides nothing until the recovery is completed or withdrawn. In the first edition of the contracts,
the masters go on, and a later block ends it. The account only pays gas.`,
  options: {
    ...FILE_OPTION,
    ...STOLEN_OPTION,
    ...TRANSACTION_OPTIONS,
  },
  run: async (invocation) => {
    const { link } = await readRecoveryFile(invocation);
    return transact(invocation, async (opened) => {
      const genesis = await opened.genesis();
      const call = openCall(genesis, link);
      const status = await statusForLog(invocation, opened.ledger, genesis, link.claim.height);
      requireStolenKeysReplaced(invocation, genesis, status, link);
      const { generation } = status;
      if (link.claim.generation === generation + 1n) return [call];
      throw new ScsError(
        'RecoveryInvalid',
        `The claim appoints generation ${link.claim.generation}, but ${generation + 1n} is next. Write a new claim.`,
      );
    });
  },
});

export const recoverCancel = defineCommand({
  usage: 'kubectl symphony masters recover cancel --log LOG --keys FOLDER',
  about: `Only for the first edition of the contracts: a certificate of a later block ends a recovery that is not completed.
In the second edition, use "masters recover withdraw". The account only pays gas.`,
  options: {
    log: {
      value: 'FILE',
      help: 'log of a master: kubectl exec ... main.mjs log > FILE; the last block is what counts',
    },
    ...TRANSACTION_OPTIONS,
  },
  run: async (invocation) => {
    const lastBlock = await lastLine(invocation.required('log'));
    return transact(invocation, async ({ genesis, ledger }) => {
      if ((await ledger.edition()) === 1)
        return [cancelCall(certificateOfLine(lastBlock, await genesis()), await recoveryStatus(ledger))];
      throw new ScsError(
        'RecoveryInvalid',
        'No block ends a recovery in these contracts. Two recovery keys can: kubectl symphony masters recover withdraw.',
      );
    });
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
  readonly recoveryKeys: readonly string[];
  readonly pending: { readonly generation: string; readonly height: string; readonly ripensAt: string } | null;
}
const statusLines = ({ generation, highest, pending, recoveryKeys }: StatusOutput): string[] => {
  const recovery =
    pending &&
    `to generation ${pending.generation} above height ${pending.height}, can be completed from ${pending.ripensAt}`;
  return alignColumns([
    ['generation', generation],
    ['certified', `up to height ${highest}, as far as the chain was shown`],
    ['recovery', recovery ?? 'none under way'],
    ...recoveryKeys.map((key, i) => [`key ${i}`, key]),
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
    const { keys: recoveryKeys } = await ledger.read('the recovery keys', readRecovery);
    print({ generation: `${generation}`, highest: `${highest}`, pending: pendingOutput ?? null, recoveryKeys });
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
  helm upgrade scs scs-${VERSION}.tgz -n ${namespace} --reuse-values --set-file genesis=${shellWord(file)}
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
