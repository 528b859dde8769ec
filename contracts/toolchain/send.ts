/** Sends a transaction with 1.5 times its simulated gas, as storage costs differ between chains. */
import { isUserTransactionResponse } from '@aptos-labs/ts-sdk';
import type {
  Account,
  Aptos,
  InputGenerateTransactionOptions,
  SimpleTransaction,
  UserTransactionResponse,
} from '@aptos-labs/ts-sdk';

type Build = (options: InputGenerateTransactionOptions) => Promise<SimpleTransaction>;

/**
 * How often the gas price is doubled if a simulation runs out of gas. Storage is priced in coins,
 * so it takes fewer gas units at a higher price.
 */
const MAX_DOUBLINGS = 3;

const simulated = async (aptos: Aptos, signer: Account, build: Build): Promise<UserTransactionResponse> => {
  const options: InputGenerateTransactionOptions = {};
  for (let doublings = 0; ; doublings += 1) {
    const [result] = await aptos.transaction.simulate.simple({
      signerPublicKey: signer.publicKey,
      transaction: await build(options),
      options: { estimateMaxGasAmount: true },
    });
    if (result?.success) return result;
    if (!result || !result.vm_status.startsWith('Out of gas') || doublings === MAX_DOUBLINGS)
      throw new Error(`The chain would refuse the transaction: ${result?.vm_status ?? 'it answers no simulation'}`);
    options.gasUnitPrice = Number(result.gas_unit_price) * 2;
  }
};

/** Resolves on success. If the simulation fails, it throws and nothing is sent or paid. */
export const sendTransaction = async (
  aptos: Aptos,
  signer: Account,
  build: Build,
): Promise<UserTransactionResponse> => {
  const { gas_used, max_gas_amount, gas_unit_price } = await simulated(aptos, signer, build);
  const maxGasAmount = Math.min(Math.ceil(Number(gas_used) * 1.5), Number(max_gas_amount));
  const transaction = await build({ maxGasAmount, gasUnitPrice: Number(gas_unit_price) });
  const { hash } = await aptos.signAndSubmitTransaction({ signer, transaction });
  const done = await aptos.waitForTransaction({ transactionHash: hash });
  if (!isUserTransactionResponse(done)) throw new Error(`Transaction ${hash} came back as something else`);
  return done;
};
