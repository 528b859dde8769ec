/** One task over ever more Vaults in the rules: what it costs a master, a Vault and `verify`. */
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

type Kind = Attestation['kind'];
const outputOf = async (program: string, ...files: string[]): Promise<string> =>
  (await promisify(execFile)(process.execPath, [join(import.meta.dirname, program), ...files])).stdout;
const kibibytes = (bytes: number): string => `${digits(bytes / 1024)} KiB`;
const total = (numbers: readonly number[]): number => numbers.reduce((sum, n) => sum + n, 0);

/** Answer, keys, report, release, evidence and masks. The chip's certificate is shared here. */
const SIGNATURES_A_VAULT = 6;
const bareSignaturesMs = (vaults: number): number => {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  const message = Buffer.alloc(512);
  const signature = sign(null, message, privateKey);
  const start = processorMs();
  for (let i = 0; i < vaults * SIGNATURES_A_VAULT; i++) verify(null, message, publicKey, signature);
  return processorMs() - start;
};

/** The bytes of one read by a Vault that holds the task's roster already. */
const readBytes = (world: World, uid: string): number => {
  const reading = { vaults: [world.task(uid).parts[0]!.vault], attestations: true };
  const pieces = piecesToSend(world.state, uid, reading, [world.state.wideTask(uid)!.outline.roster]);
  return world.state.map.get(`task/${uid}`)!.length + total(pieces.map(({ value }) => value.length));
};

const reviewAll = (world: World, uid: string): void => {
  const vaults = world.task(uid).survivors!;
  challenge(world, uid);
  forEachVault(world, vaults, (vault) => reviewerCommand(world, uid, vault));
  forEachVault(world, vaults, (vault) => replayedCommand(world, { task: uid, vault, finding: 'ReplayMatches' }));
};

/** Takes a task to its settlement, and notes the heights between which each part of it lay. */
const play = (count: number, kind: Kind) => {
  const world = aWorldOfEnterprises(count, { kind });
  const first = world.blocks.length;
  const uid = world.submit(aWideTask());
  releaseAll(world, uid);
  world.aggregatorReady(uid);
  const read = readBytes(world, uid);
  world.block(reportCommand(world, world.task(uid), { kind: 'complete' }));
  world.aggregate(uid);
  world.followUp();
  const reviewFrom = world.blocks.length;
  if (kind === 'simulated') reviewAll(world, uid);
  const reviewUntil = world.blocks.length;
  world.settle();
  if (world.task(uid).state !== 'completed') throw new Error(`the task is ${world.task(uid).state}`);
  return { world, uid, read, first, reviewFrom, reviewUntil };
};

const measure = async (folder: string, count: number, kind: Kind) => {
  const { world, uid, read, first, reviewFrom, reviewUntil } = play(count, kind);
  const published = new PublishedTask(world, uid);
  await published.reconcile();
  const { saved, genesis } = await published.save(folder);
  const verifyMs = Number(await outputOf('verifier.ts', genesis, saved));
  const blocks = join(folder, 'blocks');
  writeFileSync(blocks, world.blocks.map((block) => fromUtf8(encodeBlock(block))).join('\n'));
  const msAfterBlock = JSON.parse(await outputOf('master.ts', genesis, blocks)) as number[];
  const reviewMs = msAfterBlock[reviewUntil - 1]! - msAfterBlock[reviewFrom - 1]!;
  const masterMs = msAfterBlock.at(-1)! - msAfterBlock[first - 1]! - reviewMs;
  const taskBlocks = [...world.blocks.slice(first, reviewFrom), ...world.blocks.slice(reviewUntil)];
  const name = `${digits(count, 1)} ${kind}`;
  return {
    times: [
      name,
      seconds(masterMs),
      `${digits(masterMs / count, 2)} ms`,
      kind === 'simulated' ? seconds(bareSignaturesMs(count)) : '',
      kind === 'simulated' ? seconds(reviewMs) : '',
      seconds(verifyMs),
    ],
    sizes: [
      name,
      kibibytes(total(taskBlocks.map((block) => encodeBlock(block).length))),
      kibibytes(Math.max(...taskBlocks.flatMap(({ commands }) => commands.map((one) => encodeCanonical(one).length)))),
      kibibytes(read),
      kibibytes(JSON.stringify(published.task.status).length),
      `${kibibytes(total([...published.configMaps.values()].map(bytesOf)))} in ${published.configMaps.size}`,
      String(
        1 +
          Object.keys(published.configMaps.get(published.task.status!.result!.configMap)!.data!).filter((file) =>
            file.startsWith('installment-'),
          ).length,
      ),
    ],
  };
};

/**
 * One slice's masks, and the aggregator's removal of all own masks. Every dealer here is the same
 * member, which costs the aggregator as much as different ones.
 */
const masksRow = (count: number): string[] => {
  const secrets = Array.from({ length: count }, (_, i) => Buffer.alloc(32, `${i},`));
  const member = { set: '00'.repeat(32), index: 0, secrets };
  const output = { numbers: [1n, 2n, 3n], blinding: 1n };
  const start = processorMs();
  const masked = maskOutput(output, member, { own: true, itemized: false });
  shareKeys(member);
  const slice = processorMs() - start;
  const keyOf = (index: number): string => shareKeys({ ...member, index, secrets: [secrets[index]!] })[0]!;
  const holders = secrets.slice(0, Math.floor(count / 2) + 1).keys();
  const keys = new Map(holders.map((i) => [i, packedKeys(Array<string>(count).fill(keyOf(i)))]));
  const addends = secrets.map(() => ({ output: masked.masks, masked: withPackedShares(masked) }));
  const began = processorMs();
  if (!unmask(addBlinded(output, output), addends, keys)) throw new Error('the keys unlock too few shares');
  return [digits(count, 1), seconds(slice), kibibytes(encodeCanonical(masked).length), seconds(processorMs() - began)];
};

export const wideRules = async (fewer: readonly number[], most: number, hasChips: boolean): Promise<BenchReport> => {
  const cases: readonly (readonly [number, Kind])[] = [
    ...fewer.map((count) => [count, 'simulated'] as const),
    [most, 'simulated'],
    ...(hasChips ? (['sev-snp', 'tdx'] as const) : []).map((kind) => [most, kind] as const),
  ];
  const folder = mkdtempSync(join(tmpdir(), 'scs-bench-'));
  try {
    const rows = [];
    for (const [count, kind] of cases)
      rows.push(await step(`${count} Vaults, ${kind}`, () => measure(folder, count, kind)));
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
