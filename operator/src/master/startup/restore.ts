/** Applies the blocks of a master's backup before the master starts (rule X1). */
import { committeeOf } from '@scs/protocol/log';
import { Replica } from '../log/replica.ts';
import { loadStateInTurns } from '../log/storage/load-state.ts';
import { rulesOf } from '../rules.ts';
import type { MasterStorage } from '../storage.ts';
import type { MasterOptions } from './master-options.ts';

type RestoreOptions = MasterStorage & Pick<MasterOptions, 'genesis' | 'genesisDigest' | 'liveBlocks' | 'logger'>;

/**
 * The bucket is not trusted: each block needs its certificate, and must give the certified state. An interrupted
 * restore goes on at the next start. Rejects with CloudError, ArchiveError or ReplicaError.
 */
export const restoreFromBackup = async (options: RestoreOptions): Promise<void> => {
  const { genesis, genesisDigest, disk, archive, backup, buckets, logger } = options;
  if (!backup) throw new Error('masters.restore needs the bucket of masters.archive.');
  const replica = new Replica({
    ...options,
    stored: await loadStateInTurns(disk),
    rules: rulesOf(genesis, genesisDigest),
    genesis: genesisDigest,
    genesisTime: genesis.time,
    committee: committeeOf(genesis),
  });
  const { signal } = new AbortController();
  for await (const blocks of backup.blocksAbove(replica.height())) {
    for (const { bytes, certificate } of blocks) replica.decide(bytes, certificate);
    // The whole log may not fit on the volume.
    while (await archive.move(replica.height() - BigInt(options.liveBlocks)));
    for (const bucket of buckets) await bucket.send(signal);
  }
  if (replica.height() === 0n)
    throw new Error('masters.restore: the bucket has no backup of this master. Check masters.archive.prefix.');
  logger.info({ height: Number(replica.height()) }, 'restored from the backup');
};
