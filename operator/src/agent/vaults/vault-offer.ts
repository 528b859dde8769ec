/** A Vault's offer: the part of its manifest that it registers with the masters (rules C5, N3). */
import { versionHas } from '@scs/protocol/core';
import type { VaultOffer, VaultRecord } from '@scs/protocol/log';
import { permittedActors, VaultSpec, type Matching } from '@scs/protocol/resources';
import { sameOffer, wholeMicroRho } from '@scs/protocol/rules';
import { withFields, withImportedFacts, type ImportedFacts } from './offered-fields.ts';
import { offeredBand } from './size-band.ts';
import type { JudgedInput, VaultHealth, VaultInput } from './vault-input.ts';

const MAX_OFFERED_ACTORS = 1000;

/**
 * Returns the encrypted rules that the Vault has reported, for the actors who still have a rule in
 * the manifest. Returns undefined if there are none.
 */
export const sealedRules = ({ vault, health }: VaultInput): VaultOffer['rules'] => {
  const rules = health?.rules?.rules.filter(({ actor }) => vault.spec.rules?.some((rule) => rule.actor === actor));
  return rules?.length ? rules : undefined;
};

/**
 * Builds the offer that registers the Vault with the masters.
 *
 * The revision is the manifest's generation, so an older manifest cannot overwrite a newer one. An
 * offer takes the next revision if it differs for another reason:
 * - the Vault was removed, or recreated under the same name;
 * - an import changed its local attributes (S3) or its import count;
 * - somebody registered the Vault with a stolen key.
 */
export const offerOf = (
  input: JudgedInput,
  health: VaultHealth,
  rules: VaultOffer['rules'],
  imported: ImportedFacts = {},
): VaultOffer => {
  const { vault, enterprise, certified, unenforced, protocolVersion = 0 } = input;
  const spec = VaultSpec.parse(vault.spec);
  const isOutdated = unenforced?.reason === 'VaultOutdated';
  const limits = publicLimits(spec);
  const { imports } = imported;
  const offer = {
    vault: `${vault.metadata.namespace}/${vault.metadata.name}`,
    uid: vault.metadata.uid!,
    enterprise,
    publicKey: health.publicKey,
    noiseKeyCommitment: health.noiseKeyCommitment,
    domains: withImportedFacts(withFields(spec), imported),
    // An outdated Vault can't be told to stop, so the masters must stop asking it.
    actors: isOutdated ? [] : permittedActors(spec).slice(0, MAX_OFFERED_ACTORS),
    sizeBand: offeredBand(input),
    revision: certified?.revision ?? 0,
    journal: health.journal,
    ...(limits.length > 0 && { limits }),
    ...(health.charges && versionHas(protocolVersion, 'ownCharges') && { charges: [...health.charges] }),
    ...(imports !== undefined && versionHas(protocolVersion, 'importCounts') && { imports }),
    ...(spec.attributes.length > 0 && { attributes: spec.attributes }),
    ...publicPrograms(spec),
    ...(spec.period && { period: spec.period }),
    ...(spec.matching && { matching: publicMatching(spec.matching) }),
    ...(spec.labels && { labels: spec.labels }),
    ...(spec.sharedNoise && { sharedNoise: spec.sharedNoise }),
    ...(rules && !isOutdated && { rules }),
    ...(health.localAttributes?.length && { localAttributes: [...health.localAttributes] }),
  };
  const keepsRevision = certified === undefined || (certified.removedAt === undefined && sameOffer(certified, offer));
  return { ...offer, revision: Math.max(vault.metadata.generation ?? 0, offer.revision + (keepsRevision ? 0 : 1)) };
};

/**
 * Returns the registered offer with the import count of `latest`, if that differs. New terms wait for their sources,
 * and a source can fail for days while others import. Stored answers must not pass for current meanwhile.
 */
export const withLatestImports = (certified: VaultRecord, latest: VaultOffer): VaultOffer | undefined => {
  const { registeredAt: _at, removedAt, away: _away, uncounted: _uncounted, ...offer } = certified;
  const { uid, imports, journal, charges } = latest;
  if (removedAt !== undefined || uid !== offer.uid || imports === undefined || imports === offer.imports)
    return undefined;
  return { ...offer, imports, journal, ...(charges && { charges }), revision: offer.revision + 1 };
};

/** An offer names `neutralHost` only if it is set. */
const publicMatching = ({ neutralHost, ...lists }: Matching): Matching =>
  neutralHost ? { ...lists, neutralHost } : lists;
const publicPrograms = ({ programs }: VaultSpec): Pick<VaultOffer, 'programs'> => {
  if (programs?.allow === 'all') return { programs: 'all' };
  return programs?.allow === 'listed' ? { programs: programs.digests ?? [] } : {};
};
/**
 * Publishes a Vault's own limit of the privacy budget, so that the masters' public count of that
 * budget matches the Vault's (C5, B4).
 */
const publicLimits = ({ limits }: VaultSpec): NonNullable<VaultOffer['limits']> =>
  limits.flatMap(({ usage, microRho, replenishEvery }) =>
    usage === 'all'
      ? []
      : {
          usage,
          ...(microRho !== undefined && { microRho: wholeMicroRho(microRho) }),
          ...(replenishEvery !== undefined && { replenishEvery }),
        },
  );
