/**
 * Lets the owners' console reach a Vault as the commands do, by `kubectl exec`
 * (docs/design/governance.md, "A Vault's audit log").
 */
import { semanticVersion } from '@scs/protocol/catalogue';
import { ListedAudience, VaultSummary } from '@scs/protocol/rules';
import { tablesOf } from '@scs/protocol/sql';
import { reviewRequest } from '@scs/client/sql';
import type { ShownUse } from '@scs/console/api';
import type { VaultAccess, VaultView } from '@scs/console/owner';
import type { Invocation } from '../shell/command.ts';
import { reviewStudy } from '../vault/study-review.ts';
import { backupStanding } from '../vault/backup-standing.ts';
import { vaultObjects } from '../vault/objects.ts';
import { printedBy } from '../vault/exec.ts';
import { importLines } from '../vault/import-lines.ts';
import { CSV_HEADER, useCsv } from '../vault/log/log-formats.ts';
import { namesOf, ownersView, readLog } from '../vault/log/read-log.ts';
import { decide, decline, listRequests } from '../vault/requests.ts';
import { factRows, requestCard } from './request-card.ts';

const viewOf = async (invocation: Invocation, vault: string): Promise<VaultView> => {
  const group = await ownersView(invocation, vault);
  const nameOf = namesOf(group.members);
  return {
    members: group.members,
    nameOf,
    semanticVersion: semanticVersion(group.catalogue),
    tables: tablesOf(group.catalogue),
    log: async (query) => {
      const uses: ShownUse[] = [];
      await readLog(invocation, vault, group, query, (use) => uses.push(use));
      return uses;
    },
    review: (request) => reviewRequest(request, group.catalogue),
    card: (request) => requestCard(request, nameOf(request.submitter), group.policy, invocation.now().getTime()),
    reviewStudy: async (file, submitter) => {
      const { facts, ...review } = await reviewStudy(invocation, file, { ...group, vault, submitter });
      return { ...review, facts: factRows(facts) };
    },
  };
};

export const vaultAccess = (invocation: Invocation, vault: string): VaultAccess => ({
  name: vault,
  view: () => viewOf(invocation, vault),
  summary: async () => VaultSummary.parse(JSON.parse(await printedBy(invocation, vault, ['summary']))),
  backup: async () => backupStanding(vault, (await vaultObjects(invocation, vault).vault()).status),
  requests: () => listRequests(invocation, vault),
  decline: (decision) => decline(invocation, vault, decision),
  decide: (decision) => decide(invocation, vault, decision),
  audiences: async () => {
    const lines = (await printedBy(invocation, vault, ['offers'])).split('\n').filter(Boolean);
    return lines.map((line) => ListedAudience.parse(JSON.parse(line)));
  },
  showOffer: async (task, { text: message, code, until }, seen) => {
    const lastDay = until === undefined ? [] : [`--until=${until}`];
    await printedBy(invocation, vault, [
      'activate',
      `--task=${task}`,
      `--message=${message}`,
      `--code=${code}`,
      `--seen=${JSON.stringify(seen)}`,
      ...lastDay,
    ]);
  },
  withdrawOffer: async (task, seen) => {
    await printedBy(invocation, vault, ['activate', `--task=${task}`, '--withdraw', `--seen=${JSON.stringify(seen)}`]);
  },
  importLines,
  csv: (uses) => `${[CSV_HEADER, ...uses.map(useCsv)].join('\n')}\n`,
});
