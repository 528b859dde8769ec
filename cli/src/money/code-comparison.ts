/**
 * Keeps the outcome of `group check-code` in the user's configuration, for `doctor` and for the
 * check before a payment (rule G7). Immutable code needs to be compared only once.
 */
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { requireFitToPayInto, type ContractsStanding, type Ledger } from '@scs/client/cluster';
import { genesisFileOf, groupPointer, ScsError } from '@scs/client/core';
import { CODE_NOT_COMPARED } from '@scs/proto';
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import { shellWord } from '@scs/runtime/escapes';
import { writePrivate } from '../founding/group-folder.ts';
import type { Invocation } from '../shell/command.ts';

export const IF_CODE_DIFFERS =
  'Run group check-code with the release that the group published, and the Aptos CLI that it names. If the code still differs, pay nothing in.';

const CodeComparison = z.object({
  date: z.string(),
  /** A sentence for each package whose published modules are not the user's own. */
  differences: z.array(z.string()),
});
export type CodeComparison = z.infer<typeof CodeComparison>;

/** A process without a home has no such file. */
export const comparisonFile = (invocation: Invocation, genesis: Genesis): string | undefined => {
  const pointer = groupPointer(invocation);
  return pointer && join(dirname(pointer), 'compared-code', `${genesisDigest(genesis)}.json`);
};

/** Returns undefined if this user has not compared the group's code, or the note is damaged. */
export const lastComparison = async (invocation: Invocation, genesis: Genesis): Promise<CodeComparison | undefined> => {
  const file = comparisonFile(invocation, genesis);
  if (!file) return undefined;
  return readFile(file, 'utf8')
    .then((text) => CodeComparison.parse(JSON.parse(text)))
    .catch(() => undefined);
};

export const comparisonText = ({ date, differences }: CodeComparison): string =>
  differences.length === 0
    ? `The contracts' code equals your own build, as compared on ${date}.`
    : `The contracts' code differs from your own build, as compared on ${date}. ${differences.join(' ')} Other code could take every deposit.`;

/** Returns false in a process without a home. */
export const keepComparison = async (
  invocation: Invocation,
  genesis: Genesis,
  comparison: CodeComparison,
): Promise<boolean> => {
  const file = comparisonFile(invocation, genesis);
  if (file) await writePrivate(file, `${JSON.stringify(comparison)}\n`);
  return file !== undefined;
};

export const comparisonNow = ({ now }: Invocation, differences: string[]): CodeComparison => ({
  date: now().toISOString().slice(0, 10),
  differences,
});

/** Call it before paying in. Throws ScsError if the contracts are not safe, or their code is not known to be. */
export const checkBeforePaying = async (
  invocation: Invocation,
  ledger: Ledger,
  genesis: Genesis,
): Promise<ContractsStanding> => {
  const standing = await requireFitToPayInto(ledger, genesis);
  if (standing.isCodeCompared) return standing;
  const own = await lastComparison(invocation, genesis);
  if (!own) {
    // A first `join` has not remembered the group yet.
    const file = genesisFileOf(invocation);
    const flags = `${file ? `--genesis ${shellWord(file)} and ` : ''}--chain-url with a node that you trust`;
    throw new ScsError('CodeNotCompared', `${CODE_NOT_COMPARED} Run it in the release's folder, and give ${flags}.`);
  }
  if (own.differences.length > 0) throw new ScsError('OwnBuildDiffers', `${comparisonText(own)} ${IF_CODE_DIFFERS}`);
  return standing;
};
