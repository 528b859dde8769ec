/** Opens the journal's copy of the deleted Vault that `spec.predecessor` names (rule B8). */
import { join } from 'node:path';
import { bucketPlaceOf } from '@scs/protocol/resources';
import type { VaultConfig } from './config.ts';
import { journalCopyOf, keyRingOf, NO_JOURNAL_KEY } from './external-storage.ts';
import { KeyManager } from './keys/key-file.ts';
import { openSpareKeys } from './keys/spare-keys.ts';
import { PredecessorError, type Predecessor } from './store/inheritance.ts';

/** The copy lies on the predecessor's own claim, or else under its name in this Vault's bucket. */
const possibleCopies = ({ environment, manifest }: Pick<VaultConfig, 'environment' | 'manifest'>) => {
  const { SCS_PREDECESSOR_JOURNAL: folder } = environment;
  const onClaim = {
    environment: { ...environment, SCS_JOURNAL: folder },
    manifest: { ...manifest, journal: undefined },
  };
  const inBucket = bucketPlaceOf(manifest.journal) && journalCopyOf({ environment, manifest });
  return [journalCopyOf(onClaim), inBucket].filter((copyOf) => copyOf !== undefined);
};

export const predecessorIn = ({ environment: env, manifest }: VaultConfig): Predecessor | undefined => {
  const name = manifest.predecessor;
  if (name === undefined) return undefined;
  const vault = `${env.SCS_VAULT.split('/')[0]}/${name}`;
  const config = {
    environment: { ...env, SCS_VAULT: vault, SCS_DATA_KEY: join(env.SCS_PREDECESSOR_KEY, 'key') },
    manifest,
  };
  const unusable = (why: string) => new PredecessorError('PredecessorUnusable', `spec.predecessor: ${why}`);
  const open: Predecessor['open'] = async () => {
    for (const copyOf of possibleCopies(config)) {
      const text = await copyOf(NO_JOURNAL_KEY).readSpareKeys();
      if (text === undefined) continue;
      const { identity, entries } = await openSpareKeys(text, new KeyManager(env.SCS_DATA, keyRingOf(config)));
      const copy = copyOf({ journalKey: identity['key/journalKey']! });
      const { sequence } = await copy.head();
      if (sequence < entries) throw unusable(`the journal of ${vault} ends at ${sequence}, and had ${entries} entries`);
      return { identity, copy };
    }
    throw unusable(
      `${vault} has no journal with spare keys on the claim journal-vault-${name}-0, or in the bucket of spec.journal`,
    );
  };
  return { vault, open };
};
