/** The rows of the changelog that a Vault's manifest shows. */
import { cursorProblem } from '@scs/ingest';
import { kindOfSource, type Source, type VaultSpec } from '@scs/protocol/resources';
import { naming, type Rows } from './rows.ts';
import { CHANGED_SCHEDULES, changesItsTimes } from './schedules.ts';

export interface NamedVault {
  readonly name: string;
  readonly spec: VaultSpec;
}
export interface VaultFacts extends NamedVault {
  /** The other Vaults of its namespace. */
  readonly others: readonly NamedVault[];
}

/** A row that names the sources for which `applies` holds. */
const ofSources =
  (message: string, applies: (source: Source) => boolean) =>
  ({ spec }: VaultFacts): string | false =>
    naming(
      message,
      spec.sources.filter(applies).map(({ name, path }) => name ?? path),
    );

const isSingleFileOfConsents = (source: Source): boolean =>
  source.consents !== undefined &&
  kindOfSource(source)?.name === 'files' &&
  !source.whole &&
  !source.path?.endsWith('/');

const differInGrant = ({ sources }: VaultSpec): boolean => {
  const grants = sources.filter(({ domain }) => domain !== undefined).map(({ grant = [] }) => grant.toSorted().join());
  return new Set(grants).size > 1;
};

const leavesHostOpen = ({ matching }: VaultSpec): boolean =>
  matching !== undefined &&
  matching.neutralHost === undefined &&
  matching.hosts.some((host) => matching.partners.some((partner) => partner.startsWith(`${host}/`)));

/** Returns whether `other` could be taken for the Vault's predecessor. */
const isUnexplainedTwin = ({ name, spec }: NamedVault, other: NamedVault): boolean =>
  spec.domains.some((table) => other.spec.domains.some((theirs) => theirs.name === table.name)) &&
  !spec.notReplacing?.includes(other.name) &&
  !other.spec.notReplacing?.includes(name);

export const VAULT_ROWS: Rows<VaultFacts> = {
  'single-file-consents': ofSources(
    'It will take no Task while these sources are single files',
    isSingleFileOfConsents,
  ),
  'consent-sources': ofSources('These sources of consents need a check', ({ consents }) => consents !== undefined),
  'ending-consents': ofSources(
    'These sources are read again, for the ends of consents',
    ({ consents }) => consents?.revokedAt !== undefined,
  ),
  'own-act': ofSources(
    'These sources will bring back no erased person',
    ({ consents }) => consents?.time !== undefined && consents.timeIsOwnAct === undefined,
  ),
  'legal-basis': ({ spec }) => differInGrant(spec) && 'Its sources of records differ in their grant.',
  'kind-code': ({ spec }) =>
    spec.subjects?.kind === 'code' && 'Its kind of names is code, which suits no addresses or hashes.',
  'record-sources': ofSources('The next file of these sources can be refused', ({ domain }) => domain !== undefined),
  'deleted-rows': ofSources(
    'These sources must say what a deleted row means',
    ({ domain, postgres, mapping }) =>
      domain !== undefined && postgres !== undefined && cursorProblem(postgres, mapping) !== undefined,
  ),
  schedules: ofSources(CHANGED_SCHEDULES, ({ schedule }) => schedule !== undefined && changesItsTimes(schedule.cron)),
  approvals: ({ spec }) => (spec.approvals ?? []).length > 0 && 'Its spec.approvals may hold plans that are gone.',
  'audience-class': ({ spec }) =>
    naming(
      'New audiences need the class compute in these tables',
      spec.domains
        .filter(({ usages, classes }) => usages.includes('marketing') && !classes.includes('compute'))
        .map(({ name }) => name),
    ),
  'neutral-host': ({ spec }) => leavesHostOpen(spec) && 'A partner may host its joins, and neutralHost is not chosen.',
  receipts: ({ spec }) => spec.receipts !== undefined && 'It takes receipts, and refuses more of them.',
  'sign-in-keys': ({ spec }) =>
    spec.rights !== undefined && 'It serves people, who can no longer remove their last key.',
  'two-vaults': (vault) =>
    naming(
      'If it is created again, it will wait because it shares a table with',
      vault.others.filter((other) => isUnexplainedTwin(vault, other)).map(({ name }) => name),
    ),
};
