import type { Account, Aptos, UserTransactionResponse } from '@aptos-labs/ts-sdk';
import { buildPackage } from '../toolchain/move.ts';
import { packageMetadata } from '../toolchain/package-metadata.ts';
import type { UpgradePolicy } from '../toolchain/package-metadata.ts';
import { sendTransaction } from '../toolchain/send.ts';

export type PublishOptions = { readonly policy?: UpgradePolicy };

/**
 * Compiles the Move package in `dir` and publishes it under `account` on the network behind `aptos`
 * (a devnet: for a real Aptos network the Aptos CLI builds and publishes). Resolves when the
 * transaction succeeded; throws the compiler's or the chain's error.
 */
export const publishPackage = async (
  aptos: Aptos,
  account: Account,
  dir: string,
  namedAddresses: Readonly<Record<string, string>>,
  options: PublishOptions = {},
): Promise<UserTransactionResponse> => {
  const compiled = await buildPackage(dir, { namedAddresses });
  return sendTransaction(aptos, account, (gas) =>
    aptos.publishPackageTransaction({
      account: account.accountAddress,
      metadataBytes: packageMetadata(compiled, options.policy),
      moduleBytecode: compiled.modules.map((m) => m.bytecode),
      options: gas,
    }),
  );
};
