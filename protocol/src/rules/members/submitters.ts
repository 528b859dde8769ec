/**
 * The votes that dismiss a submitter or give it a new key (rules N4, B4). A new key is a new actor,
 * with its own address and escrow. The index of names keeps the first address, so that no vote
 * changes whom a Vault's manifest permits.
 */
import { addressOf } from '../../core/keys.ts';
import { verifyStatement } from '../../core/statements.ts';
import type { Dismissal, SubmitterKeyChange } from '../../governance/membership.ts';
import type { ReadableState } from '../common/draft.ts';
import type { ProposalKindRules } from '../governance/proposal-kind.ts';
import { capacityProblem, endedKeyProblem, enrol, isEndedSubmitter } from './joining.ts';
import { dismissalLines, dismissEnterprise } from './leaving.ts';

export const membershipOf = (address: string): string[] => [`the membership of ${address}`];

const submitterAt = (state: ReadableState, address: string) => {
  const actor = state.get('actor', address);
  return actor?.role === 'submitter' ? actor : undefined;
};

export const dismissalKind: ProposalKindRules<Dismissal> = {
  about: ({ enterprise }) => membershipOf(enterprise),
  enact: (draft, change, ctx) => {
    const submitter = submitterAt(draft, change.enterprise);
    if (!submitter) return dismissEnterprise(draft, change, ctx);
    if (isEndedSubmitter(submitter)) return endedKeyProblem(submitter);
    draft.put('actor', submitter.address, { ...submitter, state: 'left' });
    return undefined;
  },
  difference: (state, change, ctx) => {
    const submitter = submitterAt(state, change.enterprise);
    if (!submitter) return dismissalLines(state, change, ctx);
    return [`submitter ${submitter.name} (${submitter.address}) can start no more tasks`];
  },
};

export const submitterKeyKind: ProposalKindRules<SubmitterKeyChange> = {
  about: ({ submitter }) => membershipOf(submitter),
  enact: (draft, { signature, ...terms }, ctx) => {
    const { publicKey, kubernetesUsers } = terms;
    const former = submitterAt(draft, terms.submitter);
    if (!former) return `${terms.submitter} is no submitter: kubectl get actors lists them`;
    if (former.successor !== undefined) return endedKeyProblem(former);
    if (!verifyStatement(publicKey, 'submitter.key', ctx.genesisDigest, terms, signature))
      return 'this is not signed by the new key, for this group';
    const address = addressOf(publicKey);
    const known = draft.get('actor', address);
    if (known) return `the new key is registered already, as ${known.role} ${known.name}: make another`;
    const full = capacityProblem(draft, former, ctx);
    if (full !== undefined) return full;
    const formerAddresses = [...(former.formerAddresses ?? []), former.address];
    const next = { ...former, address, publicKey, kubernetesUsers, formerAddresses, allocation: 0n };
    enrol(draft, next);
    draft.put('actor', address, { ...next, state: 'active' });
    draft.put('actor', former.address, { ...former, state: 'left', successor: address });
    return undefined;
  },
  difference: (state, { submitter, publicKey, kubernetesUsers }) => {
    const former = state.must('actor', submitter);
    return [
      `address of submitter ${former.name}: ${submitter} -> ${addressOf(publicKey)}`,
      ...(isEndedSubmitter(former) ? ['it was dismissed, and becomes a member again'] : []),
      ...kubernetesUsers.map((user) => `its tasks may come from ${user}`),
      'the new key inherits what the old one has spent, and each owner of a Vault must accept it',
    ];
  },
};
