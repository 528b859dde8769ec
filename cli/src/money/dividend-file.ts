/** Reads a Vault's file of dividend proofs (rules K5, K6). */
import * as z from 'zod';
import { formatSym } from '@scs/protocol/core';
import { parseDividendProofs, type DividendProofs } from '@scs/protocol/economy';
import type { AssessedClaim, ClaimState } from '@scs/client/cluster';
import { readText, ScsError } from '@scs/client/core';
import type { Options } from '../shell/command.ts';

export const DIVIDENDS_OPTION = {
  dividends: {
    value: 'FILE',
    help: 'proofs from the Vault: {"account", "claims": [{"number", "index", "amount", "path"}]}',
  },
} satisfies Options;
const MAX_FILE_CHARS = 32 * 1024 * 1024;

/** The output of `-o json`. */
export interface ClaimOutput {
  readonly number: string;
  readonly index: number;
  readonly amount: string;
  readonly pays: string;
  readonly state: ClaimState;
}
export const toClaimOutput = ({ claim: { number, index, amount }, state, pays }: AssessedClaim): ClaimOutput => ({
  number: `${number}`,
  index,
  amount: formatSym(amount),
  pays: formatSym(pays),
  state,
});

/**
 * Throws a ScsError that names the invalid field, or the other account that the proofs belong to.
 */
export const readDividendFile = async (path: string, address: string): Promise<DividendProofs> => {
  const text = await readText(path, 'a file of dividend proofs from the Vault');
  if (text.length > MAX_FILE_CHARS)
    throw new ScsError('DividendFileInvalid', `${path} is above 32 MiB: no Vault writes such a file.`);
  const proofs = parseProofs(text, path);
  if (proofs.account !== address)
    throw new ScsError(
      'DividendsOfAnother',
      `${path} holds the proofs of ${proofs.account}; the wallet is ${address}. Only the owner can claim.`,
    );
  return proofs;
};
const parseProofs = (text: string, path: string): DividendProofs => {
  try {
    return parseDividendProofs(JSON.parse(text));
  } catch (cause) {
    if (cause instanceof SyntaxError)
      throw new ScsError('DividendFileInvalid', `${path} is not JSON: ${cause.message}`);
    if (cause instanceof z.ZodError)
      throw new ScsError(
        'DividendFileInvalid',
        `${path} is not a file of dividend proofs:\n${z.prettifyError(cause).slice(0, 1000)}`,
      );
    throw cause;
  }
};
