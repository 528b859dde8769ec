/** `vault new` prints the manifest of a Vault. */
import { isWithoutPeople, ownerLinkOf, tryChanges, type Domain } from '@scs/protocol/catalogue';
import { nearestName } from '@scs/protocol/core';
import { usages, type Policy } from '@scs/protocol/governance';
import { API_VERSION, ActorReference, type KeyChange } from '@scs/protocol/resources';
import { bandSubjects } from '@scs/protocol/rules';
import { tablesOf } from '@scs/protocol/sql';
import { connect, findGenesis, rulesInForce, type RulesInForce } from '@scs/client/cluster';
import { printYaml, ScsError, UsageError, yamlDocument } from '@scs/client/core';
import { defineCommand, type Invocation } from '../../shell/command.ts';
import { GENESIS_OPTIONS, VAULT_OPTIONS } from '../../shell/options.ts';
import { formerAddressesOf, membersOf, type Member, type Members } from '../../governance/members.ts';
import { catalogueChangesIn, listProposals } from '../../governance/objects.ts';

/** Returns the member's name for a manifest, or its address if the name is shared or invalid. */
const referenceTo = ({ name, address }: Member, { all }: Members): string =>
  all.filter((other) => other.name === name).length === 1 && ActorReference.safeParse(name).success ? name : address;

const enterpriseOf = ({ text }: Invocation<'enterprise'>, namespace: string, members: Members): string => {
  const given = text('enterprise');
  if (given !== undefined) return given;
  const [owner, secondOwner] = members.all.filter(({ enterprise }) => enterprise?.namespace === namespace);
  if (owner && !secondOwner) return referenceTo(owner, members);
  const namespaces = members.all.flatMap(({ enterprise }) => enterprise?.namespace ?? []);
  throw new UsageError(
    `No single enterprise is known to have the namespace ${namespace}. Give -n with one of ${namespaces.join(', ')}, or --enterprise NAME.`,
  );
};

/** Turns a value of --allow into an entry of `spec.actors`. */
const submitterOf = ({ err }: Invocation, given: string, members: Members): string => {
  const submitters = members.all.filter(({ role, successor }) => role !== 'producer' && !successor);
  const [submitter, namesake] = submitters.filter(({ name, address }) => given === name || given === address);
  if (namesake) throw new UsageError(`Several actors are called ${given}. Give --allow an address.`);
  if (submitter) return given === submitter.address ? given : referenceTo(submitter, members);
  const nearest = nearestName(
    given,
    submitters.map(({ name }) => name),
  );
  const advice = nearest === undefined ? '"kubectl get actors" lists them.' : `Did you mean ${nearest}?`;
  if (members.isCurrent || !ActorReference.safeParse(given).success)
    throw new ScsError('ActorUnknown', `The group has no submitter ${given}. ${advice}`);
  err(`Warning: no cluster shows the actors, and the genesis has no submitter ${given}. ${advice}`);
  return given;
};

/**
 * Checks that a table without people was given by --disclose, and any other table by --table. If
 * its rows find their person through a foreign key, the parent table must be offered too.
 */
const checkOffer = ({ texts }: Invocation<'disclose'>, domain: Domain, wanted: readonly string[]): void => {
  const { name } = domain;
  if (isWithoutPeople(domain) !== texts('disclose').includes(name))
    throw new UsageError(
      isWithoutPeople(domain)
        ? `${name} has no people, so no noise protects its rows. If they tell nothing of a person, give --disclose ${name}.`
        : `${name} is a table of people. Give it with --table.`,
    );
  const parent = ownerLinkOf(domain)?.table;
  if (parent !== undefined && !wanted.includes(parent))
    throw new UsageError(`The rows of ${name} find their person in ${parent}. Give --table ${parent} too.`);
};

const hasTable = (domains: readonly Domain[], name: string): boolean => domains.some((domain) => domain.name === name);

/**
 * Checks that the wanted tables exist and can be offered. A table that the masters have voted for
 * counts too. It comes into force at the end of the epoch, and the Vault waits for that by itself.
 */
const checkTables = async (
  invocation: Invocation<'disclose'>,
  wanted: readonly string[],
  rules: RulesInForce,
): Promise<void> => {
  const notInForce = wanted.filter((name) => !hasTable(rules.catalogue.domains, name));
  const proposals = notInForce.length > 0 && rules.isCurrent ? await listProposals(invocation) : [];
  const voted = proposals
    .filter(({ status }) => status?.state === 'accepted' || status?.state === 'enacted')
    .flatMap(catalogueChangesIn);
  const { domains } = tryChanges(rules.catalogue, voted).catalogue;
  const missing = notInForce.find((name) => !hasTable(domains, name));
  for (const domain of domains.filter(({ name }) => wanted.includes(name))) checkOffer(invocation, domain, wanted);
  if (missing === undefined) return;
  const names = tablesOf(rules.catalogue).map(({ name }) => name);
  const message = `has no table ${missing}, but ${names.join(', ')}. Two masters add one: see docs/start/your-own-data.md.`;
  if (rules.isCurrent) throw new ScsError('DomainUnknown', `The catalogue ${message}`);
  invocation.err(`Warning: no cluster shows the catalogue in force. The genesis ${message}`);
};

/**
 * Returns the first size band that holds --people. A Vault publishes this rough size in place of
 * its number of people. The policy has one fee for each band.
 */
const sizeBandOf = ({ required }: Invocation<'people'>, policy: Policy): number => {
  const people = Number(required('people'));
  if (!Number.isInteger(people) || people < 1) throw new UsageError('--people takes a whole number, such as 50000.');
  const sizes = policy.fees.query.perSizeBand.map((_, band) => bandSubjects(policy, band));
  const band = sizes.findIndex((size) => size >= people);
  if (band >= 0) return band;
  throw new UsageError(`A Vault of this group holds at most ${sizes.at(-1)} people. Divide them among several.`);
};

const usagesOf = ({ texts }: Invocation<'usage'>): readonly string[] => {
  const given = [...new Set(texts('usage'))];
  const unknown = given.find((usage) => !usages.some((known) => known === usage));
  if (unknown !== undefined) throw new UsageError(`--usage takes ${usages.join(', ')}, not ${unknown}.`);
  return given.length > 0 ? given : ['analytics'];
};

/**
 * Links the actors' earlier keys to their current ones. A Vault that is declared again may have
 * served the earlier keys.
 */
const keyChangesOf = (actors: readonly string[], members: Members): KeyChange[] =>
  members.all
    .filter(({ address }) => actors.includes(address))
    .flatMap((member) => formerAddressesOf(member, members.all).map((from) => ({ from, to: member.address })));

/** Returns the manifest's YAML with `spec.sizeBand`, and a comment that gives the band's size. */
const yamlWithSizeBand = (vault: object, sizeBand: number, policy: Policy): string => {
  const manifest = yamlDocument(vault);
  const band = manifest.createNode(sizeBand);
  band.comment = ` up to ${bandSubjects(policy, sizeBand)} people`;
  manifest.setIn(['spec', 'sizeBand'], band);
  return printYaml(manifest, { lineWidth: 0 });
};

export const vaultNew = defineCommand({
  usage: 'kubectl symphony vault new NAME -n NAMESPACE --table TABLE --allow SUBMITTER | kubectl apply -f -',
  about:
    'Prints the manifest of a Vault that answers queries. "kubectl explain vault.spec" shows what else it can say.',
  options: {
    table: { value: 'TABLE', help: 'a table that the Vault offers; repeat it for several' },
    disclose: { value: 'TABLE', help: 'a table without people that it offers; submitters may learn its rows' },
    allow: { value: 'SUBMITTER', help: 'name or address of a submitter who may ask; repeat it for several' },
    usage: { value: 'USAGE', help: `a purpose that it serves: ${usages.join(', ')} (default: analytics)` },
    people: {
      value: 'NUMBER',
      default: '10000',
      help: 'the most people that it will hold, which sets its public size band (default: 10000)',
    },
    enterprise: { value: 'NAME', help: 'its owner (default: the enterprise of the namespace)' },
    ...GENESIS_OPTIONS,
    ...VAULT_OPTIONS,
  },
  arguments: 1,
  run: async (invocation) => {
    const [name = ''] = invocation.positionals;
    if (!/^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$/.test(name))
      throw new UsageError("Give the Vault's name: at most 40 lowercase letters, digits and dashes, such as patients.");
    const disclosed = invocation.texts('disclose');
    const tables = [...new Set([...invocation.texts('table'), ...disclosed])];
    if (tables.length === 0) throw new UsageError('Which table? Give --table; kubectl symphony tables lists them.');
    const allowed = invocation.texts('allow');
    if (allowed.length === 0) throw new UsageError('Who may ask? Give --allow; kubectl get actors lists them.');
    const offeredUsages = usagesOf(invocation);

    const { genesis } = await findGenesis(invocation, () => connect(invocation));
    const namespace = invocation.text('namespace') ?? connect(invocation).namespace;
    const rules = await rulesInForce(invocation, genesis);
    await checkTables(invocation, tables, rules);
    const members = await membersOf(invocation, genesis);

    const sizeBand = sizeBandOf(invocation, rules.policy);
    const actors = [...new Set(allowed.map((given) => submitterOf(invocation, given, members)))];
    const keyChanges = keyChangesOf(actors, members);
    // An audience in SQL has the class compute. A submitter's own programs still need spec.programs.
    const classes = offeredUsages.includes('marketing') ? ['query', 'compute', 'train'] : ['query', 'train'];
    const spec = {
      enterprise: enterpriseOf(invocation, namespace, members),
      domains: tables.map((table) => ({
        name: table,
        usages: offeredUsages,
        classes: [...classes],
        ...(disclosed.includes(table) && { disclosed: true }),
      })),
      actors,
      ...(keyChanges.length > 0 && { keyChanges }),
    };
    const vault = { apiVersion: API_VERSION, kind: 'Vault', metadata: { name, namespace }, spec };
    invocation.out(yamlWithSizeBand(vault, sizeBand, rules.policy));
  },
});
