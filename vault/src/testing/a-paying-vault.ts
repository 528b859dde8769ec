/**
 * For tests: a Vault whose people earn by receipts, under the masters' real rules. An epoch's pot
 * of rewards has 9,000 base units, and the cap is 5,000. The Vault can lose its volume.
 */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fromHex, utf8 } from '@scs/protocol/core';
import { economyOf } from '@scs/protocol/economy';
import { RECEIPT_DOMAIN } from '@scs/protocol/task';
import { vaultKey } from '@scs/protocol/testing/keys.ts';
import { aReadingGenesis, aReadingOffer, aReceipt, DIGEST_KEY, sure } from '@scs/protocol/testing/parse.ts';
import { registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { storeTypedAccount } from './typed-account.ts';
import { Dividends } from '../dividends/dividends.ts';
import { Receipts } from '../receipts/receipts.ts';
import { requestWallet } from '../store/subjects/wallet-changes.ts';
import { manifestOf, mastersOf, OURS } from './a-group.ts';
import { aCannedReader } from './a-reading-vault.ts';
import { aRestorableStore } from './restorable-store.ts';

interface Terms {
  readonly payoutEpochs?: number;
  readonly receiptsPerWeek?: number;
}

const genesisWith = ({ payoutEpochs, receiptsPerWeek }: Terms) => {
  const { policy, ...genesis } = aReadingGenesis();
  const { dividends, quality, ...rest } = economyOf(policy);
  const economy = {
    ...rest,
    dividends: { ...dividends, ...(payoutEpochs && { payoutMs: payoutEpochs * policy.epoch.lengthMs }) },
    quality: { ...quality, ...(receiptsPerWeek && { receiptsPerWeek }) },
  };
  return { ...genesis, policy: { ...policy, economy } };
};

export const aPayingVault = async (terms: Terms = {}) => {
  const genesis = genesisWith(terms);
  const world = World.ready(genesis);
  world.block(registerCommand(world, aReadingOffer(OURS, { revision: 1 })));
  const volume = await aRestorableStore({ vault: OURS, catalogue: genesis.catalogue, domains: [RECEIPT_DOMAIN] });
  const digestKeyFile = join(volume.importFolder, 'key');
  await writeFile(digestKeyFile, fromHex(DIGEST_KEY));
  const manifest = manifestOf({
    domains: [{ name: RECEIPT_DOMAIN, usages: ['marketing'], classes: ['parse'] }],
    receipts: {},
  });
  const group = { masters: mastersOf(world), genesis, genesisDigest: world.genesisDigest, manifest, log: silent };
  let total = 1000;

  const start = async () => {
    const { store } = volume;
    // The builders answer paid tasks for this Vault, so it signs with their key.
    Object.assign(store.keys, { signSeed: vaultKey(OURS).seed });
    const receipts = new Receipts({ ...group, store, digestKeyFile, now: () => world.time });
    await aCannedReader({ ...group, receipts }, () => aReceipt({ total: sure(total) }));
    return { store, receipts, dividends: new Dividends({ ...group, store }) };
  };
  const vault = {
    ...(await start()),
    ...group,
    world,
    folder: volume.importFolder,
    put: volume.put.bind(volume),
    backUp: async (): Promise<void> => {
      await volume.backUp();
      Object.assign(vault, await start());
    },
    restore: async (): Promise<void> => {
      await volume.restore();
      Object.assign(vault, await start());
    },
    join: async (...subjects: readonly string[]): Promise<void> => {
      for (const subject of subjects)
        for (const usage of ['personal', 'marketing'] as const)
          await volume.store.consent({ subject, usage, state: 'granted', time: Date.now() });
    },
    /** `signers` are the accounts whose keys sign too. */
    prove: (subject: string, address: string, ...signers: readonly string[]): Promise<boolean> =>
      volume.store.write('key', (sql) => requestWallet(sql, volume.store, subject, { address, proved: true }, signers)),
    /** With a `producer`, the receipt comes from the enterprise's folder. */
    add: (subject: string, producer?: string): ReturnType<Receipts['add']> =>
      vault.receipts.add({
        subject,
        name: 'a.jpg',
        content: utf8(`picture ${++total}`),
        ...(producer && { producer }),
      }),
    /** `account` becomes the person's without a proof, as some stored accounts are. */
    keep: async (subject: string, account?: string): ReturnType<Receipts['keep']> => {
      if (account) await storeTypedAccount(volume.store, subject, account);
      const { document } = await vault.add(subject);
      return vault.receipts.keep(subject, document, { date: '2025-12-31', total, items: [] });
    },
    /** Settles a task that charges everybody, and closes the epoch. */
    closeEpoch: async (): Promise<void> => {
      await vault.receipts.sendDueBatches();
      world.observe();
      const task = world.submit(
        aTask()
          .epsilon('0.05')
          .expiring(new Date(world.time + 86_400_000).toISOString()),
      );
      const charge = { task, submitter: 'x', nonce: task, domain: RECEIPT_DOMAIN, usage: 'marketing' } as const;
      assert.ok((await volume.store.reserve({ ...charge, ask: 1n, limit: 999n })).ok);
      await volume.store.commit(task, 1n, 1n);
      assert.equal(world.runTo(task, 'completed').state, 'completed');
      world.advance(world.state.must('meta').epochStart + genesis.policy.epoch.lengthMs - world.time);
      await vault.dividends.runOnce();
    },
    amountsOf: async (account: string): Promise<bigint[]> =>
      (await vault.dividends.earnedBy(account)).claims.map(({ amount }) => amount),
  };
  return vault;
};
export type PayingVault = Awaited<ReturnType<typeof aPayingVault>>;

/** The task of `closeEpoch` costs 3.45 SYM, of which three Vaults share 15 %. */
export const EPOCH_POT = 17_250_000n;
/** One subject's dividend in size band 1. Each Vault gives 3,000 where an epoch has rewards. */
export const SHARE = (EPOCH_POT - 3_000n) / 2n ** 14n;
export const CAP = 5_000n;
