/**
 * Measures settlement on the devnet: the cost of a batch by its tasks and escrows, the cost of
 * claim trees, and claims per second.
 */
import { hash } from 'node:crypto';
import { isUserTransactionResponse, MoveVector } from '@aptos-labs/ts-sdk';
import type { Account, Aptos, InputEntryFunctionData } from '@aptos-labs/ts-sdk';
import {
  batchKey,
  buildBatch,
  encodeBatch,
  MAX_TRANSFERS,
  type SettledTask,
  type Transfer,
} from '@scs/protocol/economy';
import { dividendTree } from '@scs/protocol/testing/economy/dividend-tree.ts';
import { fromHex } from '@scs/protocol/core';
import { digestOf } from '@scs/protocol/testing/keys.ts';
import { fundedAccount, startDevnet } from '../../contracts/devnet/testing/devnet.ts';
import type { TestDevnet } from '../../contracts/devnet/testing/devnet.ts';
import { publishScs } from '../../contracts/publish.ts';
import { certifiedLeaf, committeeKeys, genesisOfModel, recoveryKeys } from '../../contracts/testing/certified.ts';
import { vmContracts, type VmContracts } from '../../contracts/testing/vm-contracts.ts';
import { digits, perSecond, seconds, times } from './figures.ts';
import { processorMs } from './machine.ts';
import type { BenchReport, BenchTable } from './report.ts';

const MAX_ESCROWS = MAX_TRANSFERS / 2;
const ALLOCATION = 1_000_000_000n;
/** Signature and key of a single signer, with their lengths and kinds. */
const AUTHENTICATOR_BYTES = 1 + 33 + 65;
/** An inner node of a tree hashes a tag and its two children. */
const TREE_NODE_BYTES = 65;
/** Batch 1 only touches all accounts. */
const FIRST_MEASURED_BATCH = 2;
const WARM_UP_CLAIMS = 50;
/** Two of the three masters certify all that the contracts get. */
const votes = { generation: 0, height: 7, masters: [0, 2] };

const timed = <T>(run: () => T): { readonly result: T; readonly ms: number } => {
  const start = processorMs();
  const result = run();
  return { result, ms: processorMs() - start };
};

const addressOf = (kind: string, i: number): string => `0x${digestOf(`bench ${kind} ${i}`)}`;
const submitters = Array.from({ length: MAX_ESCROWS }, (_, i) => addressOf('submitter', i)).toSorted();
const workers = Array.from({ length: MAX_ESCROWS }, (_, i) => addressOf('worker', i)).toSorted();

interface Shape {
  readonly tasks: number;
  /** Escrows that are debited, and as many workers that are credited. */
  readonly escrows: number;
}
const tasksOf = ({ tasks, escrows }: Shape): SettledTask[] =>
  Array.from({ length: tasks }, (_, i): SettledTask => {
    const digest = digestOf(`bench task ${i}`);
    const credits = [{ account: workers[i % escrows]!, amount: 7n }];
    const leaf = {
      envelope: digest,
      submitter: submitters[i % escrows]!,
      quote: 12n,
      charge: 10n,
      refund: 2n,
      evidence: digest,
    };
    return { leaf, split: { credits, dividends: 2n, treasury: 1n } };
  });

interface Cost {
  readonly gas: number;
  readonly bytes: number;
}

/** The published contracts, and the publisher, who also sends each transaction. */
interface Deployment {
  readonly aptos: Aptos;
  readonly contract: string;
  readonly signer: Account;
  readonly startedAt: bigint;
  /** The publisher, and then the submitters. */
  readonly accounts: readonly string[];
}

/** Sends a transaction through the SDK, so that Aptos' limits hold. Throws if it fails. */
const send = async ({ aptos, signer }: Deployment, data: InputEntryFunctionData, gasUnitPrice = 100): Promise<Cost> => {
  const transaction = await aptos.transaction.build.simple({
    sender: signer.accountAddress,
    data,
    options: { gasUnitPrice },
  });
  const pending = await aptos.signAndSubmitTransaction({ signer, transaction });
  const done = await aptos.waitForTransaction({ transactionHash: pending.hash });
  if (!isUserTransactionResponse(done)) throw new Error('a transaction came back as something else');
  return { gas: Number(done.gas_used), bytes: transaction.rawTransaction.bcsToBytes().length + AUTHENTICATOR_BYTES };
};

const settle = (deployment: Deployment, number: bigint, shape: Shape, gasUnitPrice?: number): Promise<Cost> => {
  const batch = buildBatch({ number, epoch: 1n, tasks: tasksOf(shape) });
  const leaf = certifiedLeaf(batchKey(number), encodeBatch(batch), votes);
  const functionArguments = [
    MoveVector.U8(leaf.head),
    MoveVector.U8(leaf.masters),
    new MoveVector(leaf.signatures.map((s) => MoveVector.U8(fromHex(s)))),
    MoveVector.U8(leaf.value),
    new MoveVector(leaf.siblings.map((s) => MoveVector.U8(s))),
  ];
  return send(deployment, { function: `${deployment.contract}::settlement::settle`, functionArguments }, gasUnitPrice);
};

const publish = async (devnet: TestDevnet): Promise<Deployment> => {
  const signer = await fundedAccount(devnet.aptos, 1_000_000_000_000);
  const claimers = [signer.accountAddress.toStringLong(), ...submitters];
  const { contract } = await publishScs({
    aptos: devnet.aptos,
    publisher: signer,
    genesis: {
      digest: genesisOfModel,
      masters: committeeKeys(0),
      recoveryKeys,
      simulated: true,
      allocations: claimers.map((address) => ({ address, amount: ALLOCATION })),
      treasuryReserve: 1_000_000_000_000n,
      escrowDelaySeconds: 3_600n,
      escrowWindowSeconds: 600n,
    },
  });
  const startedAt = BigInt(Math.ceil(devnet.chain.nowUs() / 1_000_000));
  return { aptos: devnet.aptos, contract, signer, startedAt, accounts: claimers };
};

const shapes = (tasks: number): Shape[] => [
  { tasks: 1, escrows: 1 },
  { tasks: 100, escrows: 1 },
  { tasks, escrows: 1 },
  { tasks, escrows: 16 },
  { tasks, escrows: MAX_ESCROWS },
];

const costCells = (cost: Cost, tasks: number, bare: Cost): string[] => [
  digits(cost.gas, 4),
  digits(cost.bytes, 4),
  digits(cost.gas / tasks),
  digits(cost.bytes / tasks),
  times(cost.gas, tasks * bare.gas),
];

const settlementTable = async (deployment: Deployment, tasks: number): Promise<BenchTable> => {
  const [token] = await deployment.aptos.view<[{ inner: string }]>({
    payload: { function: `${deployment.contract}::sym::metadata` },
  });
  const transfer = (): Promise<Cost> =>
    send(deployment, {
      function: '0x1::primary_fungible_store::transfer',
      typeArguments: ['0x1::fungible_asset::Metadata'],
      functionArguments: [token.inner, workers[0]!, 1],
    });
  // The first transfer and the first batch are not measured, because touching an account for the
  // first time costs more.
  await transfer();
  await settle(deployment, 1n, { tasks: MAX_ESCROWS, escrows: MAX_ESCROWS }, 200);
  const bare = await transfer();
  const rows: string[][] = [['bare transfer of SYM', '1', '-', ...costCells(bare, 1, bare)]];
  for (const [i, shape] of shapes(tasks).entries()) {
    const cost = await settle(deployment, BigInt(FIRST_MEASURED_BATCH + i), shape);
    rows.push([
      'batch',
      shape.tasks.toLocaleString('en-US'),
      String(shape.escrows),
      ...costCells(cost, shape.tasks, bare),
    ]);
  }
  return {
    head: [
      'transaction',
      'tasks',
      'escrows, and as many credits',
      'gas',
      'bytes',
      'gas a task',
      'bytes a task',
      'gas beside a transfer a task',
    ],
    rows,
  };
};

const sharesOf = (count: number): Transfer[] =>
  Array.from({ length: count }, (_, i) => ({ account: submitters[i % MAX_ESCROWS]!, amount: BigInt(1 + (i % 3)) }));
const treeRow = (count: number): string[] => {
  const shares = sharesOf(count);
  const node = Buffer.alloc(TREE_NODE_BYTES, 1);
  const bare = timed(() => {
    for (let i = 1; i < 2 * count; i++) hash('sha3-256', node, 'buffer');
  });
  const built = timed(() => dividendTree(1n, shares));
  const proofs = timed(() => shares.reduce((sum, _, i) => sum + built.result.claim(i).path.length, 0));
  const both = built.ms + proofs.ms;
  return [
    count.toLocaleString('en-US'),
    seconds(built.ms),
    seconds(proofs.ms),
    seconds(both),
    seconds(bare.ms),
    times(both, bare.ms),
    digits(proofs.result / count),
  ];
};

type DividendTree = ReturnType<typeof dividendTree>;

const execute = (vm: VmContracts, operation: Parameters<VmContracts['step']>[0]): void => {
  const abort = vm.step(operation);
  if (abort !== undefined) throw new Error(`a claim of the benchmark aborted: ${abort}`);
};

/** Fills the pot of dividends by one batch, and publishes `roots` trees of `leaves` claims. */
const publishTrees = (vm: VmContracts, batchNumber: bigint, leaves: number, roots: number): DividendTree[] => {
  const shares = sharesOf(leaves);
  const trees = Array.from({ length: roots }, (_, i) => dividendTree(BigInt(i + 1), shares));
  const pot = trees.reduce((sum, { root }) => sum + root.total, 0n);
  const batch = {
    number: batchNumber,
    epoch: 1n,
    tasksRoot: digestOf('root'),
    taskCount: 1n,
    debits: [{ account: submitters[0]!, amount: pot }],
    credits: [],
    dividends: pot,
    treasury: 0n,
  };
  execute(vm, { kind: 'settle', votes, batch });
  for (const { root } of trees)
    execute(vm, { kind: 'publish_dividends', votes, number: root.number, total: root.total, terms: root, shares });
  return trees;
};

/** The leaf's owner as an index into `Deployment.accounts`. */
const ownerOf = (leaf: number): number => 1 + (leaf % MAX_ESCROWS);

const loopMs = (count: number, work: (i: number) => unknown): number => {
  const start = processorMs();
  for (let i = 0; i < count; i++) work(i);
  return processorMs() - start;
};

/** Times claims in the bare VM: no signatures of accounts, no disk. */
const claimRows = (vm: VmContracts, trees: readonly DividendTree[], claims: number, leaves: number): string[][] => {
  const claim = (leaf: number, from: readonly DividendTree[]): void =>
    execute(vm, { kind: 'claim_dividends', who: ownerOf(leaf), claims: from.map((tree) => tree.claim(leaf)) });
  const firstTree = trees[0]!;
  const otherTrees = trees.slice(1);
  const combinedClaims = Math.ceil(claims / otherTrees.length);

  for (let i = 0; i < WARM_UP_CLAIMS; i++) claim(leaves - 1 - i, [firstTree]);
  const singleMs = loopMs(claims, (i) => claim(i, [firstTree]));
  const combinedMs = loopMs(combinedClaims, (i) => claim(i, otherTrees));
  const viewsMs = loopMs(claims, (i) => vm.view('sym', 'balance', fromHex(submitters[i % MAX_ESCROWS]!.slice(2))));
  const donationsMs = loopMs(claims, (i) => execute(vm, { kind: 'fund', who: ownerOf(i), amount: 1n }));

  const row = (title: string, count: number, ms: number): string[] => [
    title,
    perSecond(count, ms),
    times(ms / count, donationsMs / claims),
  ];
  return [
    row('view of a balance', claims, viewsMs),
    ['bare: a donation, which moves SYM once', perSecond(claims, donationsMs), '1.0 x'],
    row(`claim of one dividend, path of ${firstTree.claim(0).path.length}`, claims, singleMs),
    row(`dividends of ${otherTrees.length} roots in one claim`, combinedClaims * otherTrees.length, combinedMs),
  ];
};

interface Size {
  /** The Tasks of the largest batch. */
  readonly tasks: number;
  /** The leaves of each tree that is only built. */
  readonly trees: readonly number[];
  readonly claims: number;
  readonly leaves: number;
  readonly roots: number;
}

export const chain = async ({ tasks, trees, claims, leaves, roots }: Size): Promise<BenchReport> => {
  const devnet = await startDevnet();
  try {
    const deployment = await publish(devnet);
    const settlement = await settlementTable(deployment, tasks);
    const vm = vmContracts(devnet.chain, deployment.contract, deployment.accounts, deployment.startedAt);
    const treeRows = trees.map(treeRow);
    const nextBatch = BigInt(FIRST_MEASURED_BATCH + shapes(tasks).length);
    const publishedTrees = publishTrees(vm, nextBatch, leaves, roots);
    return {
      name: 'chain',
      work: [
        `Batches of the contracts on the embedded devnet, sent by the SDK, within Aptos' limits. All accounts were touched before. Gas is the devnet's own: read the ratios. A task: one escrow debited, one worker credited. Paths lead through a state of four entries; how many siblings they have depends on the batch's number, 2 to 4, and is all that differs between batches of 1 and of 10,000 tasks. Claims: ${claims.toLocaleString('en-US')} of a root with ${leaves.toLocaleString('en-US')} leaves, in the bare VM, per second of CPU time. Trees: per CPU time, each once; beside them as many bare SHA3-256 of 65 bytes by node:crypto as the tree has nodes.`,
      ],
      tables: [
        settlement,
        {
          head: ['claims', 'tree', 'all proofs', 'together', 'bare hashes', 'times', 'siblings a proof'],
          rows: treeRows,
        },
        {
          head: ['call', 'a second', 'time beside a donation'],
          rows: claimRows(vm, publishedTrees, claims, leaves),
        },
      ],
    };
  } finally {
    await devnet.stop();
  }
};
