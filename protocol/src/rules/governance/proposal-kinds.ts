/**
 * The table of proposal kinds (rule G5). Most share their rule with the command that two masters
 * approve by hand. Each kind names the topics that it decides (`about`), makes its change or says
 * why it can't (`enact`), and describes the change to the voters (`difference`).
 */
import { tryChanges, type CatalogueChange } from '../../catalogue/catalogue-change.ts';
import { connectionDifference, tableDifference } from '../../catalogue/tables/difference.ts';
import { fromUtf8 } from '../../core/encoding/bytes.ts';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import type { Policy } from '../../governance/policy.ts';
import type { Change, ChangeOf } from '../../governance/proposal.ts';
import { chipsKind } from '../members/amending.ts';
import { admissionLines, admitEnterprise } from '../members/joining.ts';
import { dismissalKind, membershipOf, submitterKeyKind } from '../members/submitters.ts';
import { policyKind } from './policy-versions.ts';
import type { ProposalKindRules } from './proposal-kind.ts';
import { stageSeat } from '../members/replace-master.ts';
import { stageReplenishment } from '../budget/replenishment.ts';
import { catalogueOf, latestCatalogueVersion, stageCatalogue } from './catalogue-versions.ts';
import { policyInForce } from '../common/context.ts';
import type { ReadableState } from '../common/draft.ts';
import { stageVersion } from '../common/versions.ts';
import { actorHomesKind, homesKind } from '../members/home-votes.ts';

const catalogueLine = (change: Exclude<CatalogueChange, { kind: 'setTable' }>, { privacy }: Policy): string => {
  const boundCountsSlots = privacy.vaultsPerPerson !== undefined;
  switch (change.kind) {
    case 'addDomain':
      return `adds the domain ${change.domain.name}, in which ${change.domain.overlapBound} Vaults may ${boundCountsSlots ? 'serve' : 'hold one person'}`;
    case 'addCanonical':
      return `adds the canonical attribute ${change.attribute.name} (${change.attribute.type}) to ${change.attribute.domain}`;
    case 'addQuery':
      return `adds the query attribute ${change.attribute.name}, derived by ${fromUtf8(encodeCanonical(change.attribute.derivation))}`;
    case 'promote':
      return `promotes the local attribute ${change.local} to ${change.attribute.name} of ${change.attribute.domain}`;
    case 'approveCrossDomain':
      return `lets ${change.name} derive from the domain ${change.from}: ${change.why}`;
    case 'withdrawCrossDomain':
      return `no longer lets ${change.name} derive from another domain: ${change.why}`;
    case 'approveJoin':
      return `lets joins match people of ${change.domains.join(' and ')} by ${change.name}: ${change.why}`;
    case 'withdrawJoin':
      return `no longer lets joins match people of ${change.domains.join(' and ')} by ${change.name}: ${change.why}`;
    case 'raiseBound':
      return `lets ${change.overlapBound} Vaults ${boundCountsSlots ? 'serve' : 'hold one person of'} ${change.domain}`;
    case 'move': {
      const successor = change.successor ? `, with the successor ${change.successor}` : '';
      return `makes the ${change.layer} attribute ${change.name} ${change.to}${successor}`;
    }
  }
};

const catalogueLines = (state: ReadableState, changes: readonly CatalogueChange[], policy: Policy): string[] => {
  const before = catalogueOf(state, latestCatalogueVersion(state));
  const after = tryChanges(before, changes).catalogue;
  return [
    ...connectionDifference(before, after),
    ...changes.flatMap((change) =>
      change.kind === 'setTable' ? tableDifference(before, after, change.table.name) : catalogueLine(change, policy),
    ),
  ];
};

/**
 * Marks a change that connects tables, so that an epoch accepts only one. Two proposals could
 * connect tables that neither of them shows together.
 */
const connectionTopics = ({ joins, links }: { readonly joins?: unknown; readonly links?: unknown }): string[] =>
  (joins ?? links) ? ['which tables go together'] : [];

const catalogueTopics = (change: CatalogueChange): string[] => {
  if (change.kind === 'setTable') return [`the table ${change.table.name}`, ...connectionTopics(change.table)];
  if (change.kind === 'addDomain') return connectionTopics(change.domain);
  // Approvals and withdrawals of a use across domains are the changes that give a reason.
  return 'why' in change ? [`whether ${change.name} may cross domains`] : [];
};

const catalogueKind: ProposalKindRules<ChangeOf<'catalogue'>> = {
  about: ({ changes }) => changes.flatMap(catalogueTopics),
  enact: (draft, { changes }, ctx) => {
    const number = draft.must('semantics').changes + 1;
    return stageCatalogue(draft, { number, base: latestCatalogueVersion(draft), changes }, ctx)?.message;
  },
  difference: (state, { changes }, ctx) => catalogueLines(state, changes, policyInForce(ctx)),
};

const protocolKind: ProposalKindRules<Pick<ChangeOf<'protocol'>, 'version'>> = {
  about: () => ['the version of the protocol'],
  enact: (draft, { version }) => stageVersion(draft, version)?.message,
  difference: (state, { version }) => [`protocol version: ${state.must('meta').protocolVersion} -> ${version}`],
};

/** A change of the policy may also activate a version of the protocol. */
const policyAndProtocolKind: ProposalKindRules<ChangeOf<'policy'>> = {
  about: (change) => {
    const topics = policyKind.about(change);
    if (change.protocol === undefined) return topics;
    return [...topics, ...protocolKind.about({ version: change.protocol })];
  },
  enact: (draft, change, ctx, record) => {
    const problem = policyKind.enact(draft, change, ctx, record);
    if (problem !== undefined || change.protocol === undefined) return problem;
    return protocolKind.enact(draft, { version: change.protocol }, ctx, record);
  },
  difference: (state, change, ctx) => {
    const lines = policyKind.difference(state, change, ctx);
    if (change.protocol === undefined) return lines;
    return [...lines, ...protocolKind.difference(state, { version: change.protocol }, ctx)];
  },
};

/** `closesEarly` ends the epoch while such a proposal is accepted. */
const closingKind = {
  about: () => ['the end of the epoch'],
  enact: () => undefined,
  difference: (state: ReadableState) => [`epoch ${state.must('meta').epoch} closes at once`],
};

/** Lets a kind of proposal also close the epoch. */
const withClosing = <C extends { readonly closeEpoch?: true }>(kind: ProposalKindRules<C>): ProposalKindRules<C> => ({
  about: (change) => [...kind.about(change), ...(change.closeEpoch ? closingKind.about() : [])],
  // Only a proposal that stays accepted closes the epoch, which then enacts it.
  appliesAtOnce: (change) => !change.closeEpoch && kind.appliesAtOnce?.(change) === true,
  enact: (draft, change, ctx, record) => kind.enact(draft, change, ctx, record),
  difference: (state, change, ctx) => [
    ...kind.difference(state, change, ctx),
    ...(change.closeEpoch ? closingKind.difference(state) : []),
  ],
});

const kinds: { readonly [K in Change['kind']]: ProposalKindRules<ChangeOf<K>> } = {
  policy: withClosing(policyAndProtocolKind),
  admit: { about: ({ enterprise }) => membershipOf(enterprise), enact: admitEnterprise, difference: admissionLines },
  dismiss: dismissalKind,
  submitterKey: submitterKeyKind,
  chips: chipsKind,
  homes: withClosing(homesKind),
  actorHomes: withClosing(actorHomesKind),
  catalogue: withClosing(catalogueKind),
  replenish: {
    about: ({ usage }) => [`the budgets for ${usage}`],
    enact: (draft, { usage }, ctx) =>
      stageReplenishment(draft, { usage, epoch: draft.must('meta').epoch }, policyInForce(ctx))?.message,
    difference: (_, { usage }) => [
      `what people have spent of their privacy budgets for ${usage} counts from nothing again`,
    ],
  },
  protocol: protocolKind,
  master: {
    about: () => ['the next committee'],
    enact: (draft, { terms, signature }, ctx) =>
      stageSeat(draft, { terms: { ...terms, generation: BigInt(terms.generation) }, signature }, ctx)?.message,
    difference: (_, { terms }, { genesis }) => [
      `key of master ${terms.master}: ${genesis.masters[terms.master]!.publicKey} -> ${terms.publicKey}`,
      `its rewards go to ${terms.rewardAddress}`,
    ],
  },
  closeEpoch: closingKind,
};
export const kindOf = (change: Change): ProposalKindRules<Change> => kinds[change.kind];
