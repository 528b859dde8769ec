/**
 * Applies `vault.register`, a Vault's offer signed by its enterprise's agent (rules N3, S3, B1, B6,
 * C5). Revisions only increase, so an old offer can't be replayed. The enterprise and the noise
 * key's commitment never change.
 */
import { firstFound } from '../../core/lists.ts';
import { MAX_OFFERED_FIELDS, type CommandOf, type VaultOffer } from '../../log/commands.ts';
import { equalBytes } from '../../core/encoding/bytes.ts';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import type { Policy } from '../../governance/policy.ts';
import type { VaultRecord } from '../../log/state.ts';
import { isSignedByEnterprise } from './agents.ts';
import { fault, policyInForce, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { stopWaitingFor } from '../execution/interrupted-rounds.ts';
import { journalFault, recordJournalHead } from '../execution/journal.ts';
import { updateOwnAttributes } from './own-attributes.ts';
import { registerWithCharges } from '../budget/odometer.ts';
import { slotFault, slotsIn } from '../budget/slots.ts';
import { catalogueInForce } from '../governance/catalogue-versions.ts';
import { joinedIndex, offeringIndex } from '../common/domain-index.ts';
import { endWithdrawnJoins } from '../joins/withdrawal.ts';
import { limitOffers } from '../homes/limits.ts';

type Register = CommandOf<'vault.register'>;

const domainNames = (offer: VaultOffer): readonly string[] => offer.domains.map(({ name }) => name);

const enterpriseFault = (draft: Draft, { offer, signature }: Register, ctx: RuleContext): Fault | undefined => {
  const actor = draft.get('actor', offer.enterprise);
  if (!actor?.enterprise) return fault('ActorUnknown', `${offer.enterprise} is no registered enterprise`);
  if (actor.state !== 'active') return fault('EnterpriseNotActive', `enterprise ${offer.enterprise} is ${actor.state}`);
  const namespace = offer.vault.split('/')[0];
  if (namespace !== actor.enterprise.namespace)
    return fault(
      'NamespaceMismatch',
      `Vault ${offer.vault} is outside its enterprise's namespace ${actor.enterprise.namespace}`,
    );
  return isSignedByEnterprise(draft, offer.enterprise, { kind: 'vault.register', statement: offer, signature }, ctx)
    ? undefined
    : fault(
        'SignatureInvalid',
        `the offer of ${offer.vault} is signed neither by its enterprise nor by that one's agent`,
      );
};

/** The journal and the charges advance independently, so comparisons of offers ignore them. */
const offerBytes = (offer: VaultOffer): Uint8Array => encodeCanonical({ ...offer, journal: null, charges: null });
export const sameOffer = (known: VaultRecord, offer: VaultOffer): boolean => {
  const { registeredAt: _, removedAt: _removed, away: _away, uncounted: _uncounted, ...offered } = known;
  return equalBytes(offerBytes(offered), offerBytes(offer));
};

const changesOnlyNotes = (known: VaultRecord, offer: VaultOffer): boolean =>
  known.removedAt === undefined &&
  sameOffer({ ...known, rules: [], imports: 0 }, { ...offer, rules: [], imports: 0, revision: known.revision });

const revisionFault = (known: VaultRecord, offer: VaultOffer): Fault | undefined => {
  if (offer.revision > known.revision) {
    const kept = offer.enterprise === known.enterprise && offer.noiseKeyCommitment === known.noiseKeyCommitment;
    return kept
      ? undefined
      : fault('OfferInvalid', `enterprise and noise key of ${offer.vault} can't change; register another Vault`);
  }
  if (offer.revision < known.revision)
    return fault('RevisionNotNewer', `revision ${known.revision} of ${offer.vault} is decided`);
  if (known.removedAt !== undefined)
    return fault('RevisionNotNewer', `${offer.vault} was removed at revision ${known.revision}`);
  return sameOffer(known, offer)
    ? fault('AlreadyDecided', `revision ${offer.revision} of ${offer.vault} is decided`)
    : fault('Conflicts', `revision ${offer.revision} of ${offer.vault} was decided with another offer`);
};

/** A Vault can't join a domain beyond its overlap bound (rule B1). */
const domainFault = (draft: Draft, vault: string, name: string, policy: Policy): Fault | undefined => {
  const domain = catalogueInForce(draft).domains.find((d) => d.name === name);
  if (!domain) return fault('DomainUnknown', `there is no domain ${name}`);
  return slotFault(draft, vault, domain, policy);
};

const hasDuplicates = (names: readonly string[]): boolean => new Set(names).size !== names.length;

/** Finds a duplicate or an overlong list. */
const formProblem = (offer: VaultOffer): string | undefined => {
  if (hasDuplicates(domainNames(offer))) return 'names a domain twice';

  const fields = offer.domains.flatMap((domain) => domain.fields ?? []);
  if (fields.length > MAX_OFFERED_FIELDS) return `names more than ${MAX_OFFERED_FIELDS} fields`;

  const unsupplied = offer.domains.flatMap((domain) => domain.unsupplied ?? []);
  if (unsupplied.length > MAX_OFFERED_FIELDS) return `names more than ${MAX_OFFERED_FIELDS} unsupplied columns`;

  if (hasDuplicates((offer.charges ?? []).map(({ usage }) => usage))) return 'charges a usage twice';

  const limitedUsages = (offer.limits ?? []).map(({ usage }) => usage);
  return hasDuplicates(limitedUsages) ? 'limits a usage twice' : undefined;
};

const offerFault = (draft: Draft, offer: VaultOffer, ctx: RuleContext): Fault | undefined => {
  const problem = formProblem(offer);
  if (problem) return fault('OfferInvalid', `${offer.vault} ${problem}`);
  const policy = policyInForce(ctx);
  if (offer.sizeBand >= policy.fees.query.perSizeBand.length)
    return fault('OfferInvalid', `size band ${offer.sizeBand} has no price`);
  return firstFound(domainNames(offer), (name) => domainFault(draft, offer.vault, name, policy));
};

const withName = (list: readonly string[], name: string): readonly string[] =>
  list.includes(name) ? list : [...list, name].toSorted();

/**
 * Moves the Vault from the indexes of the domains `before` to those of the domains `now`.
 * `offeringIndex` lists the Vaults that offer a domain. `joinedIndex` lists those that may hold one
 * of its limited slots, which a Vault can keep after it has stopped offering the domain.
 */
const changeIndex = (draft: Draft, vault: string, before: readonly string[], now: readonly string[]): void => {
  for (const name of before) {
    if (now.includes(name)) continue;
    const others = draft.must('index', offeringIndex(name)).filter((other) => other !== vault);
    draft.put('index', offeringIndex(name), others);
  }
  for (const name of now) {
    // Vaults that have freed their slot are dropped, so the list never outgrows the bound.
    const joined = slotsIn(draft, name).map((place) => place.vault);
    draft.put('index', joinedIndex(name), withName(joined, vault));
    draft.put('index', offeringIndex(name), withName(draft.get('index', offeringIndex(name)) ?? [], vault));
  }
};
/** Removes the Vault from its domains' indexes, so that no new task selects it. */
export const withdrawOffer = (draft: Draft, offer: VaultOffer): void =>
  changeIndex(draft, offer.vault, domainNames(offer), []);

export const registerVault: Rule<'vault.register'> = (draft, command, ctx) => {
  const { offer } = command;
  const known = draft.get('vault', offer.vault);
  const refusal =
    enterpriseFault(draft, command, ctx) ??
    (known && revisionFault(known, offer)) ??
    offerFault(draft, offer, ctx) ??
    journalFault(draft, offer.vault, offer.journal) ??
    limitOffers(draft, offer, known && changesOnlyNotes(known, offer) ? 'notes' : 'terms', ctx.time);
  if (refusal) return refusal;
  const ownAttributes = updateOwnAttributes(draft.get('own', offer.vault), offer, draft.must('meta').epoch + 1);
  if (typeof ownAttributes === 'string') return fault('OfferInvalid', ownAttributes);
  if (ownAttributes) draft.put('own', offer.vault, ownAttributes);
  const offeredBefore = known && known.removedAt === undefined ? domainNames(known) : [];
  changeIndex(draft, offer.vault, offeredBefore, domainNames(offer));
  const { charges, ...terms } = offer;
  const record = { ...terms, registeredAt: ctx.height };
  if (charges) registerWithCharges(draft, record, charges);
  else draft.put('vault', offer.vault, record);
  stopWaitingFor(draft, offer.vault);
  recordJournalHead(draft, offer.vault, offer.journal);
  if (known?.matching) endWithdrawnJoins(draft, draft.must('vault', offer.vault), ctx);
  return undefined;
};
