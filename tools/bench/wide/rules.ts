/**
 * Benchmarks one task over more and more Vaults: its cost for a master, a Vault and `verify`. The
 * task is played in a `World`, which runs the protocol's rules in memory, without a cluster.
 */
import { execFile } from 'node:child_process';
import { generateKeyPairSync, sign, verify } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Attestation } from '@scs/protocol/attestation';
import { encodeCanonical, fromUtf8 } from '@scs/protocol/core';
import { encodeBlock, piecesToSend } from '@scs/protocol/log';
import { addBlinded, maskOutput, packedKeys, shareKeys, unmask, withPackedShares } from '@scs/protocol/task';
import { challenge, replayedCommand, reviewerCommand } from '@scs/protocol/testing/challenges.ts';
import { aWideTask, aWorldOfEnterprises, forEachVault, releaseAll } from '@scs/protocol/testing/many-vaults.ts';
import { reportCommand } from '@scs/protocol/testing/statements.ts';
import type { World } from '@scs/protocol/testing/world.ts';
import { step } from '../../scripts/host/progress.ts';
import { digits, seconds } from '../figures.ts';
import { processorMs } from '../machine.ts';
import type { BenchReport } from '../report.ts';
import { bytesOf, PublishedTask } from './published.ts';

interface BenchCase {
  readonly vaults: number;
  readonly kind: Attestation['kind'];
}

/** Indices into `world.blocks`. The end is exclusive. */
interface BlockRange {
  readonly start: number;
  readonly end: number;
}

interface PlayedTask {
  readonly world: World;
  readonly uid: string;
  readonly vaultReadBytes: number;
  /** The blocks from submission to settlement. */
  readonly taskRange: BlockRange;
  /** The challenge's blocks among them. Only a task with simulated attestations is challenged. */
  readonly challengeRange: BlockRange;
}

interface MasterTimes {
  /** This leaves out the challenge. */
  readonly taskMs: number;
  readonly challengeMs: number;
}

/** A case's rows in the report's first two tables. */
interface CaseRows {
  readonly times: string[];
  readonly sizes: string[];
}

/** Runs a script of this folder in a new process, whose caches are empty. Returns its output. */
const runScript = async (script: string, ...files: string[]): Promise<string> => {
  const { stdout } = await promisify(execFile)(process.execPath, [join(import.meta.dirname, script), ...files]);
  return stdout;
};
const kibibytes = (bytes: number): string => `${digits(bytes / 1024)} KiB`;
const total = (numbers: readonly number[]): number => numbers.reduce((sum, n) => sum + n, 0);

/**
 * Each Vault adds a signature for its answer, keys, report, release, evidence and masks. The chip's
 * certificate does not count, because all Vaults share one chip here.
 */
const SIGNATURES_PER_VAULT = 6;

/** Measures a baseline: verifying as many signatures as the task has, and nothing else. */
const bareSignaturesMs = (vaults: number): number => {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  const message = Buffer.alloc(512);
  const signature = sign(null, message, privateKey);
  const start = processorMs();
  for (let i = 0; i < vaults * SIGNATURES_PER_VAULT; i++) verify(null, message, publicKey, signature);
  return processorMs() - start;
};

/**
 * Counts the bytes that a Vault receives when it reads the task once. A task over many Vaults is
 * stored in pieces. The Vault already has the roster, the piece that lists all Vaults.
 */
const bytesOfVaultRead = (world: World, uid: string): number => {
  const reading = { vaults: [world.task(uid).parts[0]!.vault], attestations: true };
  const heldPieces = [world.state.wideTask(uid)!.outline.roster];
  const sentPieces = piecesToSend(world.state, uid, reading, heldPieces);
  const recordBytes = world.state.map.get(`task/${uid}`)!.length;
  return recordBytes + total(sentPieces.map(({ value }) => value.length));
};

/** Challenges the result, and replays the slice of each Vault that is in it (the `survivors`). */
const challengeAndReplayAll = (world: World, uid: string): void => {
  const vaults = world.task(uid).survivors!;
  challenge(world, uid);
  forEachVault(world, vaults, (vault) => reviewerCommand(world, uid, vault));
  forEachVault(world, vaults, (vault) => replayedCommand(world, { task: uid, vault, finding: 'ReplayMatches' }));
};

const playToSettlement = ({ vaults, kind }: BenchCase): PlayedTask => {
  const world = aWorldOfEnterprises(vaults, { kind });
  const taskStart = world.blocks.length;
  const uid = world.submit(aWideTask());
  releaseAll(world, uid);
  world.aggregatorReady(uid);
  const vaultReadBytes = bytesOfVaultRead(world, uid);
  world.block(reportCommand(world, world.task(uid), { kind: 'complete' }));
  world.aggregate(uid);
  world.followUp();

  const challengeStart = world.blocks.length;
  if (kind === 'simulated') challengeAndReplayAll(world, uid);
  const challengeRange = { start: challengeStart, end: world.blocks.length };

  world.settle();
  if (world.task(uid).state !== 'completed') throw new Error(`the task is ${world.task(uid).state}`);
  return { world, uid, vaultReadBytes, taskRange: { start: taskStart, end: world.blocks.length }, challengeRange };
};

/** Has master.ts apply all blocks. It prints the CPU time that it has used after each one. */
const measureMaster = async (folder: string, genesisFile: string, played: PlayedTask): Promise<MasterTimes> => {
  const blocksFile = join(folder, 'blocks');
  writeFileSync(blocksFile, played.world.blocks.map((block) => fromUtf8(encodeBlock(block))).join('\n'));
  const msAfterBlock = JSON.parse(await runScript('master.ts', genesisFile, blocksFile)) as number[];
  const msFor = ({ start, end }: BlockRange): number => msAfterBlock[end - 1]! - msAfterBlock[start - 1]!;
  const challengeMs = msFor(played.challengeRange);
  return { taskMs: msFor(played.taskRange) - challengeMs, challengeMs };
};

const timeCells = ({ vaults, kind }: BenchCase, { taskMs, challengeMs }: MasterTimes, verifyMs: number): string[] => [
  seconds(taskMs),
  `${digits(taskMs / vaults, 2)} ms`,
  kind === 'simulated' ? seconds(bareSignaturesMs(vaults)) : '',
  kind === 'simulated' ? seconds(challengeMs) : '',
  seconds(verifyMs),
];

/** The result has an installment file for each batch of the settlement but the last. */
const countBatches = ({ configMaps, task }: PublishedTask): number => {
  const result = configMaps.get(task.status!.result!.configMap)!;
  const installments = Object.keys(result.data!).filter((file) => file.startsWith('installment-'));
  return 1 + installments.length;
};

const sizeCells = (played: PlayedTask, published: PublishedTask): string[] => {
  const { world, vaultReadBytes, taskRange, challengeRange } = played;
  const blocks = [
    ...world.blocks.slice(taskRange.start, challengeRange.start),
    ...world.blocks.slice(challengeRange.end),
  ];
  const logBytes = total(blocks.map((block) => encodeBlock(block).length));
  const commandSizes = blocks.flatMap(({ commands }) => commands.map((command) => encodeCanonical(command).length));
  const configMapBytes = total([...published.configMaps.values()].map(bytesOf));
  return [
    kibibytes(logBytes),
    kibibytes(Math.max(...commandSizes)),
    kibibytes(vaultReadBytes),
    kibibytes(JSON.stringify(published.task.status).length),
    `${kibibytes(configMapBytes)} in ${published.configMaps.size}`,
    String(countBatches(published)),
  ];
};

const measureCase = async (folder: string, benchCase: BenchCase): Promise<CaseRows> => {
  const played = playToSettlement(benchCase);
  const published = new PublishedTask(played.world, played.uid);
  await published.reconcile();
  const files = await published.save(folder);
  const verifyMs = Number(await runScript('verifier.ts', files.genesis, files.saved));
  const masterTimes = await measureMaster(folder, files.genesis, played);
  const label = `${digits(benchCase.vaults, 1)} ${benchCase.kind}`;
  return {
    times: [label, ...timeCells(benchCase, masterTimes, verifyMs)],
    sizes: [label, ...sizeCells(played, published)],
  };
};

type MaskSetMember = Parameters<typeof shareKeys>[0];
type KeysByHolder = Parameters<typeof unmask>[2];

/** Returns the keys with which the smallest majority of members unlocks `dealer`'s shares. */
const keysOfMajority = (dealer: MaskSetMember): KeysByHolder => {
  const members = dealer.secrets.length;
  const majority = Math.floor(members / 2) + 1;
  return new Map(
    dealer.secrets.slice(0, majority).map((secret, index) => {
      const key = shareKeys({ ...dealer, index, secrets: [secret] })[0]!;
      const keyForEachDealer = Array<string>(members).fill(key);
      return [index, packedKeys(keyForEachDealer)] as const;
    }),
  );
};

/**
 * Measures secure aggregation. Each member masks its output, and deals shares of its own mask to
 * the others. The aggregator restores all own masks from those shares, and removes them. Every
 * dealer here is the same member, which costs the aggregator as much as different ones.
 */
const masksRow = (members: number): string[] => {
  const secrets = Array.from({ length: members }, (_, i) => Buffer.alloc(32, `${i},`));
  const dealer = { set: '00'.repeat(32), index: 0, secrets };
  const output = { numbers: [1n, 2n, 3n], blinding: 1n };

  const maskingStart = processorMs();
  const masked = maskOutput(output, dealer, { own: true, itemized: false });
  shareKeys(dealer);
  const maskingMs = processorMs() - maskingStart;

  const keys = keysOfMajority(dealer);
  const addends = secrets.map(() => ({ output: masked.masks, masked: withPackedShares(masked) }));
  const unmaskingStart = processorMs();
  if (!unmask(addBlinded(output, output), addends, keys)) throw new Error('the keys unlock too few shares');
  const unmaskingMs = processorMs() - unmaskingStart;
  return [digits(members, 1), seconds(maskingMs), kibibytes(encodeCanonical(masked).length), seconds(unmaskingMs)];
};

/** `fewer` and `most` are numbers of Vaults. `hasChips` adds cases with hardware attestations. */
export const wideRules = async (fewer: readonly number[], most: number, hasChips: boolean): Promise<BenchReport> => {
  const cases = [...fewer, most].map((vaults): BenchCase => ({ vaults, kind: 'simulated' }));
  if (hasChips) cases.push({ vaults: most, kind: 'sev-snp' }, { vaults: most, kind: 'tdx' });
  const folder = mkdtempSync(join(tmpdir(), 'scs-bench-'));
  try {
    const rows: CaseRows[] = [];
    for (const benchCase of cases)
      rows.push(await step(`${benchCase.vaults} Vaults, ${benchCase.kind}`, () => measureCase(folder, benchCase)));
    return {
      name: 'wide-rules',
      work: [
        "The demo's query over one Vault at each of many enterprises, from admission to settlement. A new process decodes and applies the blocks, with each state root. That is a master's work in the rules, and `replay` does the same. Reports and quotes are signed under a root of the tests, and all come from one chip. A challenge has every slice replayed. `verify` makes its checks on a saved result. All times are CPU times.",
      ],
      tables: [
        {
          head: ['Vaults', 'a master', 'a Vault', 'beside: the bare signatures', 'a challenge', 'verify'],
          rows: rows.map(({ times }) => times),
        },
        {
          head: ['Vaults', 'log', 'largest command', "a Vault's read", 'status', 'ConfigMaps', 'batches'],
          rows: rows.map(({ sizes }) => sizes),
        },
        {
          head: ['members of an open set', "a slice's masks", 'its message', "the aggregator's unmasking"],
          rows: [masksRow(Math.max(3, most / 10)), masksRow(most)],
        },
      ],
    };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
};
