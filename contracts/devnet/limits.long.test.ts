/** Tests Aptos' limits on a transaction, and calls that need two signers. */
import { fileURLToPath } from 'node:url';
import { Account, generateSignedTransaction } from '@aptos-labs/ts-sdk';
import type { Ed25519Account, InputGenerateTransactionPayloadData } from '@aptos-labs/ts-sdk';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { publishPackage } from '../testing/publish-package.ts';
import * as limits from './limits.ts';
import { call, defaultGas, fundedAccount, startDevnet } from './testing/devnet.ts';
import type { TestDevnet } from './testing/devnet.ts';
import { maxTransactionBytes } from './transaction.ts';

const sample = fileURLToPath(new URL('sample', import.meta.url));

let devnet: TestDevnet;
let publisher: Ed25519Account;
let address: string;
beforeAll(async () => {
  devnet = await startDevnet();
  publisher = await fundedAccount(devnet.aptos);
  address = publisher.accountAddress.toString();
  await publishPackage(devnet.aptos, publisher, sample, { sample: address });
});
afterAll(() => devnet.stop());

const jar = (name: string): `${string}::${string}::${string}` => `${address}::jar::${name}`;
/** So much storage costs more coins than a transaction has gas units at the lowest price. */
const gasUnitPrice = 100_000;
const run = async (name: string, ...functionArguments: number[]) =>
  call(
    devnet.aptos,
    await fundedAccount(devnet.aptos, 1_000_000_000_000),
    { function: jar(name), functionArguments },
    { gasUnitPrice },
  );
const reached = (detail: string) => ({
  success: false,
  vm_status: expect.stringContaining(`STORAGE_WRITE_LIMIT_REACHED: ${detail}`) as string,
});
const done = { success: true, vm_status: 'Executed successfully' };

describe('one transaction', () => {
  test('writes no more entries than Aptos takes', async () => {
    expect(await run('sow', limits.maxWriteOps)).toMatchObject(reached('too many write operations'));
  });

  test("counts each read of a table against Aptos' limit on execution, whatever it pays", async () => {
    expect(await run('sow', 2_500)).toMatchObject(done);
    expect(await run('sow', 3_000)).toMatchObject({
      success: false,
      vm_status: expect.stringContaining('EXECUTION_LIMIT_REACHED') as string,
    });
  });

  test('writes no entry above a mebibyte', async () => {
    expect(await run('swell', limits.maxWriteOpBytes - 8192)).toMatchObject(done);
    expect(await run('swell', limits.maxWriteOpBytes)).toMatchObject(reached('a write operation is too large'));
  });

  test('a refused one left sequence number and fee, and nothing else', async () => {
    const alice = await fundedAccount(devnet.aptos);
    const refused = await call(devnet.aptos, alice, {
      function: jar('swell'),
      functionArguments: [limits.maxWriteOpBytes],
    });
    expect(refused.events).toEqual([]);
    const left = await devnet.aptos.getBalance({
      accountAddress: alice.accountAddress,
      asset: '0x1::aptos_coin::AptosCoin',
    });
    expect(left).toBe(defaultGas - Number(refused.gas_used) * Number(refused.gas_unit_price));
    expect((await devnet.aptos.getAccountInfo({ accountAddress: alice.accountAddress })).sequence_number).toBe('1');
    await expect(
      devnet.aptos.getAccountResource({ accountAddress: alice.accountAddress, resourceType: jar('Field') }),
    ).rejects.toMatchObject({ status: 404 });
  });

  test('says no more than events may hold', async () => {
    expect(await run('shout', 2, 1000)).toMatchObject({
      ...done,
      events: [{ type: jar('Shout') }, { type: jar('Shout') }],
    });
    expect(await run('shout', 1, limits.maxEventBytes)).toMatchObject(reached('an event is too large'));
  });

  test('pays for storage in coins, whatever a gas unit costs', async () => {
    const fees = await Promise.all(
      [100, 10_000].map(async (price) => {
        const rich = await fundedAccount(devnet.aptos, 1_000_000_000_000);
        const data = { function: jar('sow'), functionArguments: [100] };
        const { gas_used, success } = await call(devnet.aptos, rich, data, { gasUnitPrice: price });
        expect(success).toBe(true);
        return Number(gas_used) * price;
      }),
    );
    const entries = 100 * Number(limits.storageFeePerEntry);
    expect(fees[0]).toBeGreaterThan(entries);
    expect(fees[0]).toBeLessThan(entries * 1.3);
    const poor = await fundedAccount(devnet.aptos);
    const expensive = await call(
      devnet.aptos,
      poor,
      { function: jar('sow'), functionArguments: [100] },
      { maxGasAmount: 300_000 },
    );
    expect(expensive).toMatchObject({ success: false, vm_status: 'Out of gas', gas_used: '300000' });
  });

  test('of 64 KiB is taken, of one byte more is not', async () => {
    const alice = await fundedAccount(devnet.aptos);
    const signed = async (length: number): Promise<Uint8Array> => {
      const transaction = await devnet.aptos.transaction.build.simple({
        sender: alice.accountAddress,
        data: { function: jar('put'), functionArguments: [1, 'x'.repeat(length)] },
      });
      return generateSignedTransaction({
        transaction,
        senderAuthenticator: alice.signTransactionWithAuthenticator(transaction),
      });
    };
    const beside = maxTransactionBytes - (await signed(40_000)).length + 40_000;
    const fits = await signed(beside);
    const above = await signed(beside + 1);
    expect([fits.length, above.length]).toEqual([maxTransactionBytes, maxTransactionBytes + 1]);
    expect(devnet.chain.submit(fits)).toMatchObject({ type: 'pending_transaction' });
    expect(() => devnet.chain.submit(above)).toThrow('EXCEEDED_MAX_TRANSACTION_SIZE');
  });
});

describe('the unmodified SDK', () => {
  test('is told a gas price', async () => {
    const price = Number(limits.minGasUnitPrice);
    expect(await devnet.aptos.getGasPriceEstimation()).toMatchObject({
      gas_estimate: price,
      prioritized_gas_estimate: price,
    });
  });

  test('simulates as much as the account can pay for, and says what would be refused', async () => {
    const simulated = async (balance: number) => {
      const alice = balance === 0 ? Account.generate() : await fundedAccount(devnet.aptos, balance);
      const data: InputGenerateTransactionPayloadData = { function: jar('mint'), functionArguments: [3] };
      const transaction = await devnet.aptos.transaction.build.simple({ sender: alice.accountAddress, data });
      const options = { estimateMaxGasAmount: true };
      return (
        await devnet.aptos.transaction.simulate.simple({ signerPublicKey: alice.publicKey, transaction, options })
      )[0];
    };
    expect(await simulated(5_000_000)).toMatchObject({ ...done, max_gas_amount: '50000' });
    const refused = 'Transaction Executed and Committed with Error INSUFFICIENT_BALANCE_FOR_TRANSACTION_FEE';
    expect(await simulated(0)).toMatchObject({ success: false, vm_status: refused });
  });

  test('simulates for a fee payer, and for two who sign', async () => {
    const alice = await fundedAccount(devnet.aptos);
    const bob = await fundedAccount(devnet.aptos);
    const data: InputGenerateTransactionPayloadData = { function: jar('mint_for_both'), functionArguments: [3] };
    const sender = alice.accountAddress;
    const transaction = await devnet.aptos.transaction.build.multiAgent({
      sender,
      secondarySignerAddresses: [bob.accountAddress],
      data,
    });
    const keys = { signerPublicKey: alice.publicKey, secondarySignersPublicKeys: [bob.publicKey] };
    const [both] = await devnet.aptos.transaction.simulate.multiAgent({ ...keys, transaction });
    expect(both).toMatchObject(done);

    const poor = Account.generate();
    const mint: InputGenerateTransactionPayloadData = { function: jar('mint'), functionArguments: [3] };
    const sponsored = await devnet.aptos.transaction.build.simple({
      sender: poor.accountAddress,
      withFeePayer: true,
      data: mint,
    });
    sponsored.feePayerAddress = bob.accountAddress;
    const [paid] = await devnet.aptos.transaction.simulate.simple({
      signerPublicKey: poor.publicKey,
      feePayerPublicKey: bob.publicKey,
      transaction: sponsored,
    });
    expect(paid).toMatchObject(done);
    expect((await devnet.aptos.getAccountInfo({ accountAddress: poor.accountAddress })).sequence_number).toBe('0');
  });

  test('two sign, and one of them for the other is refused', async () => {
    const alice = await fundedAccount(devnet.aptos);
    const bob = await fundedAccount(devnet.aptos);
    const transaction = await devnet.aptos.transaction.build.multiAgent({
      sender: alice.accountAddress,
      secondarySignerAddresses: [bob.accountAddress],
      data: { function: jar('mint_for_both'), functionArguments: [5] },
    });
    const senderAuthenticator = devnet.aptos.transaction.sign({ signer: alice, transaction });
    const twice = { transaction, senderAuthenticator, additionalSignersAuthenticators: [senderAuthenticator] };
    await expect(devnet.aptos.transaction.submit.multiAgent(twice)).rejects.toThrow('INVALID_AUTH_KEY');
    const additionalSignersAuthenticators = [devnet.aptos.transaction.sign({ signer: bob, transaction })];
    const pending = await devnet.aptos.transaction.submit.multiAgent({
      transaction,
      senderAuthenticator,
      additionalSignersAuthenticators,
    });
    expect(await devnet.aptos.waitForTransaction({ transactionHash: pending.hash })).toMatchObject(done);
  });

  test('an arithmetic error is told in words, with its place', async () => {
    const alice = await fundedAccount(devnet.aptos);
    const overflow = await call(devnet.aptos, alice, {
      function: jar('mint'),
      functionArguments: ['18446744073709551615'],
    });
    expect(overflow.success).toBe(false);
    expect(overflow.vm_status).toMatch(/^(Move abort|Execution failed) in 0x1::/);
  });
});
