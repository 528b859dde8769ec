/** Publishes the contracts on a devnet of their own, and runs them in its VM. */
import { fundedAccount, startDevnet } from '../devnet/testing/devnet.ts';
import { publishScs } from '../publish.ts';
import { committeeKeys, genesisOfModel, recoveryKeys } from './certified.ts';
import { vmContracts, type VmContracts } from './vm-contracts.ts';

/** Account 0 is the payer, and holds all SYM. Account 1 has never touched the chain. */
export const freshContracts = async (
  payer: string,
  amount: bigint,
  newcomer: string,
): Promise<VmContracts & AsyncDisposable> => {
  const devnet = await startDevnet();
  const genesis = {
    digest: genesisOfModel,
    masters: committeeKeys(0),
    recoveryKeys,
    simulated: true,
    allocations: [{ address: payer, amount }],
    treasuryReserve: 0n,
    escrowDelaySeconds: 3600n,
    escrowWindowSeconds: 600n,
  };
  const publisher = await fundedAccount(devnet.aptos, 10_000_000_000);
  const { contract } = await publishScs({ aptos: devnet.aptos, publisher, genesis });
  const vm = vmContracts(devnet.chain, contract, [payer, newcomer], BigInt(Math.ceil(Date.now() / 1000)));
  return { ...vm, [Symbol.asyncDispose]: () => devnet.stop() };
};
