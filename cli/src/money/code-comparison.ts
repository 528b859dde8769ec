/**
 * Keeps the outcome of `group check-code` in the user's configuration, for `doctor` and for the
 * check before a payment (rule G7). Immutable code needs to be compared only once.
 */
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { requireSafeContracts, type Ledger } from '@scs/client/cluster';
import { groupPointer } from '@scs/client/core';
import { CODE_NOT_COMPARED } from '@scs/proto';
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import type { Invocation } from '../shell/command.ts';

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

/** Call it before paying in. Throws ScsError if the contracts are not safe. */
export const checkBeforePaying = async (
  invocation: Invocation,
  ledger: Ledger,
  genesis: Genesis | undefined,
): Promise<void> => {
  const own = genesis && (await lastComparison(invocation, genesis));
  const doubts = own?.differences.length === 0 ? [] : [own ? comparisonText(own) : CODE_NOT_COMPARED];
  return requireSafeContracts(ledger, genesis, invocation.err, doubts);
};
