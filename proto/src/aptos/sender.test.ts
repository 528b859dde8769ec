/** P4: a payment that is under way is neither made twice nor called refused. */
import { Account } from '@aptos-labs/ts-sdk';
import { expect, onTestFinished, test, vi } from 'vitest';
import { skippingClock } from '@scs/runtime/testing/fake-clock.ts';
import { AptosFullnode, rateLimitedReply } from '../testing/aptos-fullnode.ts';
import { connectAptos, senderOf } from './connect.ts';

const account = Account.generate();
const call = {
  function: '0xc::staking::stake' as const,
  functionArguments: [],
  abi: { typeParameters: [], parameters: [] },
};

const aSender = async () => {
  const node = new AptosFullnode({ contract: '0xc', genesis: 'ab' });
  const aptos = connectAptos({ url: await node.start(), timeoutMs: 60_000, isPatient: true, clock: skippingClock() });
  onTestFinished(() => node.stop());
  return { node, aptos, sender: senderOf(aptos) };
};

test('of two calls that follow from one reading, only the first runs', async () => {
  const { node, sender } = await aSender();
  const readAt = node.newest;
  await sender.send(account, call, { asOf: readAt });
  await expect(sender.send(account, call, { asOf: readAt })).rejects.toHaveProperty('fault.kind', 'overtaken');
  expect(node.committed).toHaveLength(1);
  await sender.send(account, call, { asOf: node.newest });
  expect(node.committed).toHaveLength(2);
});

test('a call that follows from a reading is not signed again once it is overtaken', async () => {
  const { node, aptos, sender } = await aSender();
  vi.spyOn(aptos.transaction.submit, 'simple').mockImplementationOnce(() => {
    node.settle();
    return Promise.reject(new Error('reset'));
  });
  await expect(sender.send(account, call, { asOf: node.newest })).rejects.toHaveProperty('fault.kind', 'overtaken');
  expect(node.committed).toHaveLength(1);
});

test('429 is no refusal while the transaction can still run', async () => {
  const { node, sender } = await aSender();
  node.refusals = Array.from({ length: 100 }, () => rateLimitedReply('10'));
  await expect(sender.send(account, call, { lifetimeSeconds: 300 })).rejects.toHaveProperty('fault.kind', 'unknown');
});
