/**
 * Links the tasks that ended or went on without a Vault's answer, so that the Vault can add them to its log when it is
 * back (rule C5; docs/design/governance.md, "Waiting for approval"). The state has one uid for each Vault.
 */
import type { VaultPart } from '../../task/task-record.ts';
import type { Draft } from '../common/draft.ts';

export const lastMissedIndex = (vault: string): string => `missed/${vault}`;

export const linkMissed = (draft: Draft, uid: string, part: VaultPart): VaultPart => {
  const missedBefore = draft.get('index', lastMissedIndex(part.vault))?.[0];
  draft.put('index', lastMissedIndex(part.vault), [uid]);
  return missedBefore === undefined ? part : { ...part, missedBefore };
};
