/**
 * T9 with three masters, an API server, real Vaults and a real bucket: a group that has run tasks
 * under earlier versions begins to forget them.
 */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { hex } from '@scs/protocol/core';
import { decodeDividendRoot, dividendKey, dividendLeaf, rootFromPath } from '@scs/protocol/economy';
import { forgottenIn } from '@scs/protocol/rules';
import { S3Bucket } from '@scs/runtime/cloud';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { ConfigMap, scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { TaskObject } from '@scs/operator/internal/master/task-objects.ts';
import { Dividends } from '@scs/vault/internal/dividends/dividends.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { certifiedEnvelope, certifiedTask } from '@scs/vault/internal/masters/certified.ts';
import { PRODUCER } from '@scs/vault/testing/a-store.ts';
import { SEAWEED_KEYS, startSeaweed } from '../../../tools/cluster/seaweed.ts';
import { until, type InProcessGroup } from './group.ts';

interface Stage {
  readonly group: () => InProcessGroup;
  /** The store of Alder's Vault, which has not computed any dividends yet. */
  readonly store: () => VaultStore;
  /** The names of two Tasks with results. */
  readonly tasks: readonly [string, string];
  /** Runs the plugin, and rejects unless it succeeds. */
  readonly plugin: (...args: string[]) => Promise<string>;
  readonly keys: () => string;
  /** Resolves when a proposal with these flags is in force. */
  readonly enact: (name: string, ...change: string[]) => Promise<void>;
}

const BUCKET = 'masters';
const region = 'us-east-1';
const namespace = 'roastery';

export const forgettingScenarios = ({ group, store, tasks: [name, other], plugin, keys, enact }: Stage): void => {
  describe('T9: forgetting', () => {
    let seaweed: Awaited<ReturnType<typeof startSeaweed>>;
    let answer: string;
    const bucketAt = (prefix: string): S3Bucket =>
      new S3Bucket(
        { bucket: BUCKET, prefix, region, endpoint: seaweed.endpoint },
        { credentials: async () => SEAWEED_KEYS },
      );
    const namesUnder = async (prefix: string): Promise<string[]> => {
      const names: string[] = [];
      for await (const object of bucketAt(prefix).list()) names.push(object.name);
      return names;
    };
    const read = async (task: string): Promise<TaskObject> =>
      (await group().admin.get<TaskObject>({ kind: scpKind('Task'), namespace, name: task }))!;
    const result = (): Promise<string> => plugin('result', `task/${name}`, '--keys', keys());
    const restart = async (index: number, prefix: string, meanwhile = (): void => {}): Promise<void> => {
      await group().stopMaster(index);
      meanwhile();
      group().buckets[index] = (part) => bucketAt(prefix + part);
      await group().startMaster(index);
    };

    beforeAll(async () => {
      seaweed = await startSeaweed();
      const admin = new S3Client({
        region,
        endpoint: seaweed.endpoint,
        credentials: SEAWEED_KEYS,
        forcePathStyle: true,
      });
      await admin.send(new CreateBucketCommand({ Bucket: BUCKET }));
      for (const task of [name, other])
        await until('it is settled', async () => (await read(task)).status?.state === 'completed');
      answer = await result();
    });
    afterAll(() => seaweed?.stop());

    test('the tasks leave the state and the caches, and their results still open and verify', async () => {
      await enact('forget', '--set', 'epoch.retention=10s');
      const cached = () => group().admin.list(scpKind('Task'), { namespace, fieldSelector: 'status.forgotten!=true' });
      await until('both are forgotten', async () => (await cached()).items.length === 0);
      await until('all masters know', () => group().masters.every((one) => forgottenIn(one!.log.state()).tasks === 2));
      const entries = group().masters.flatMap((one) => [...one!.log.state().map.keys()]);
      expect(entries.filter((key) => /^(task|envelope)\//.test(key))).toEqual([]);
      expect(await result()).toBe(answer);
      expect(await plugin('verify', `task/${name}`, '--keys', keys())).toContain('task-record');
    });

    test('a master that gets a bucket moves its archive there', async () => {
      await restart(0, 'master-0/');
      const onVolume = (): string[] =>
        ['folds', 'results'].flatMap((part) => {
          const folder = join(group().folderOf(0), part);
          return existsSync(folder) ? readdirSync(folder) : [];
        });
      await until('the results are sent', async () => (await namesUnder('master-0/results/')).length === 2);
      await until('the volume has no file', () => onVolume().length === 0);
      expect(await namesUnder('master-0/folds/')).not.toEqual([]);
    });

    test('a master with a new volume admits none of them again, and serves a Vault their records', async () => {
      await restart(1, 'master-1/', () => rmSync(group().folderOf(1), { recursive: true }));
      await until('it has the results again', async () => (await namesUnder('master-1/results/')).length === 2);
      // Only the two masters with buckets answer from here on.
      await group().stopMaster(2);
      const masters = group().mastersFor('alder');
      try {
        const { metadata, status } = await read(name);
        const record = await certifiedTask(masters, metadata.uid!);
        expect([record?.state, status?.state, status?.forgotten]).toEqual(['completed', 'completed', true]);
        expect(await certifiedEnvelope(masters, record!)).toMatchObject({ uid: metadata.uid });
        expect(group().masters[1]!.log.state().get('task', metadata.uid)).toBeUndefined();
      } finally {
        masters.close();
      }
    });

    test('K6: a Vault that was away computes their dividends, and its proofs fit the decided roots', async () => {
      const masters = group().mastersFor('alder');
      const { genesis, genesisDigest } = group();
      const dividends = new Dividends({
        store: store(),
        masters,
        genesis,
        genesisDigest,
        manifest: { sizeBand: 0 },
        log: silent,
      });
      try {
        const { claims } = await until('the producer has a claim', async () => {
          await dividends.runOnce();
          const earned = await dividends.earnedBy(PRODUCER);
          return earned.claims.length > 0 ? earned : undefined;
        });
        const { number, index, amount, path } = claims[0]!;
        const decided = decodeDividendRoot(Buffer.from((await masters.getLeaf(dividendKey(number)))!.value, 'hex'));
        const leaf = dividendLeaf({ account: PRODUCER, amount });
        expect(hex(rootFromPath(index, Number(decided.count), leaf, path)!)).toBe(decided.root);
      } finally {
        masters.close();
      }
    });

    test('a deleted result comes back from the bucket, as the refusal says, and goes with its Task', async () => {
      const { admin } = group();
      await admin.delete({ kind: ConfigMap, namespace, name: `${name}-result` });
      const refusal = await result().catch(String);
      // A master that is still checking its new archive batches may have been faster.
      if (refusal !== answer) expect(refusal).toContain(`kubectl annotate task ${name} -n ${namespace}`);
      const task = await read(name);
      await admin.replace({
        ...task,
        metadata: { ...task.metadata, annotations: { ...task.metadata.annotations, restore: '1' } },
      });
      expect(await until('the result', result)).toBe(answer);
      await plugin('verify', `task/${name}`, '--keys', keys());

      await admin.delete({ kind: scpKind('Task'), namespace, name: other });
      await until('its result is gone', async () => (await namesUnder('master-0/results/')).length === 1);
      expect(await namesUnder('master-0/results/')).toEqual([`${task.metadata.uid}.sealed`]);
    });
  });
};
