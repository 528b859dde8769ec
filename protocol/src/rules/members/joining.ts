/**
 * Applies `actor.register` and the vote that admits an enterprise (rules N3, N4, G5; ADR 0046). An
 * actor is identified by its key. Escrow, bond, credits and penalties belong to its address, so a
 * new name escapes none of them.
 */
import { formatSym } from '../../core/amounts.ts';
import type { CommandOf } from '../../log/commands.ts';
import { economyOf } from '../../economy/parameters.ts';
import { equalBytes } from '../../core/encoding/bytes.ts';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { verifyStatement } from '../../core/statements.ts';
import { MAX_ACTORS } from '../../governance/genesis.ts';
import { addressOf } from '../../core/keys.ts';
import type { Admission, Registration } from '../../governance/membership.ts';
import type { Records } from '../../log/state.ts';
import { fault, policyInForce, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import type { Draft, ReadableState } from '../common/draft.ts';
import { bondedBy } from '../settlement/chain-leaves.ts';
import { ADMITTED, AGGREGATORS, enterprisesIn, REGISTERED } from '../common/members.ts';
import { enqueue, queueLength } from '../common/queue.ts';
import { has, featureInactiveFault } from '../common/versions.ts';

type Register = CommandOf<'actor.register'>;
type Actor = Records['actor'];
type Group = Pick<RuleContext, 'genesis'>;

/** The rate limit applies per role, so that many producers can't delay an enterprise. */
export const REGISTRATION_RATE = { atOnce: 20, everyMs: 60_000 } as const;
/** This part of `MAX_ACTORS` is reserved for enterprises. */
const KEPT_FOR_ENTERPRISES = 500;
/** The index holds the actor that first had the name. It is never released. */
export const nameIndex = (name: string): string => `named/${name}`;

/** Refuses a statement that is decided or out of order. An actor numbers them without a gap. */
export const numberFault = (known: Actor | undefined, number: number, signature: string): Fault | undefined => {
  if (known?.signed?.signature === signature) return fault('AlreadyDecided', `${known.name} is ${known.state}`);
  const next = (known?.signed?.number ?? 0) + 1;
  return number === next ? undefined : fault('Conflicts', `statement ${next} of this actor is next, not ${number}`);
};

const recordOf = ({ statement, signature }: Register, known: Actor | undefined): Actor => {
  const { number, enterprise, ...declared } = statement;
  const actor = {
    ...declared,
    address: addressOf(declared.publicKey),
    allocation: known?.allocation ?? 0n,
    signed: { number, signature },
    ...(known?.removedUsers && { removedUsers: known.removedUsers }),
    ...(known?.signedChips && { signedChips: known.signedChips }),
  };
  if (!enterprise) return { ...actor, state: 'active' };
  const { agentKey: _, ...terms } = enterprise;
  const formerNames = known
    ? [...(known.formerNames ?? []), known.name].filter((name) => name !== declared.name).slice(-8)
    : [];
  return { ...actor, state: 'applied', enterprise: terms, formerNames };
};

const formProblem = (
  state: ReadableState,
  { role, enterprise, affiliation }: Registration,
  { genesis }: Group,
): string | undefined => {
  if ((role === 'enterprise') !== (enterprise !== undefined))
    return 'an enterprise, and nobody else, names a namespace and an agent';
  if (enterprise && genesis.enclave.kind !== 'simulated' && !enterprise.chips?.length)
    return 'this group runs on hardware: name the chips of your machines';
  return affiliation === undefined || state.get('actor', affiliation)?.enterprise
    ? undefined
    : `the affiliation ${affiliation} is no registered enterprise`;
};

const termsOf = ({ enterprise, kubernetesUsers }: Actor): Uint8Array =>
  encodeCanonical({ enterprise, kubernetesUsers });
const wasMember = (state: ReadableState, { address }: Actor, { genesis }: Group): boolean =>
  enterprisesIn(state, genesis).some((member) => member.address === address);

export const isEndedSubmitter = ({ role, state }: Actor): boolean => role === 'submitter' && state === 'left';
export const endedKeyProblem = ({ name, successor }: Actor): string =>
  successor === undefined
    ? `${name} was dismissed, and comes back only by a vote on a new key`
    : `this key of ${name} was replaced by ${successor}`;

/**
 * Says why a known key may not register again. An applicant may change everything. A former member
 * must keep its terms, which others have pinned.
 */
const returnProblem = (state: ReadableState, known: Actor, next: Actor, group: Group): string | undefined => {
  if (known.state === 'suspended') return `this key is that of ${known.name}, which lost its membership for good`;
  if (isEndedSubmitter(known)) return endedKeyProblem(known);
  if (known.role !== next.role || (known.state !== 'applied' && known.state !== 'left'))
    return `this key is registered as ${known.role} ${known.name}, which is ${known.state}`;
  return !wasMember(state, known, group) || equalBytes(termsOf(known), termsOf(next))
    ? undefined
    : `${known.name} comes back with the namespace (${known.enterprise!.namespace}), chips, users and compute that it had`;
};

const nameProblem = (state: ReadableState, { name, address }: Actor, { genesis }: Group): string | undefined => {
  const holder =
    state.get('index', nameIndex(name))?.[0] ?? genesis.actors.find((actor) => actor.name === name)?.address;
  return holder === undefined || holder === address
    ? undefined
    : `the name ${name} belongs to ${holder}: choose another`;
};

const othersThan = (state: ReadableState, { address }: Actor, { genesis }: Group): readonly Actor[] =>
  enterprisesIn(state, genesis).filter((other) => other.address !== address);

/**
 * Refuses a namespace that a current or former member has. Applicants own none, or an application
 * could block others.
 */
const namespaceProblem = (state: ReadableState, actor: Actor, group: Group): string | undefined => {
  const namespace = actor.enterprise?.namespace;
  const holder = othersThan(state, actor, group).find(({ enterprise }) => enterprise!.namespace === namespace);
  const advice = holder?.state === 'left' ? ', which comes back with its own key alone' : '';
  return holder && `namespace ${namespace} belongs to enterprise ${holder.name}${advice}`;
};

export const capacityProblem = (state: ReadableState, { role }: Actor, { genesis }: Group): string | undefined => {
  const count = genesis.actors.length + queueLength(state, REGISTERED);
  const most = role === 'enterprise' ? MAX_ACTORS : MAX_ACTORS - KEPT_FOR_ENTERPRISES;
  return count < most ? undefined : `this group has ${count} actors, and takes no more of role ${role}`;
};

/**
 * Limits the rate with a leaky bucket in log time. The index stores when the bucket will be empty.
 */
const applyRateLimit = (draft: Draft, role: Actor['role'], now: number): Fault | undefined => {
  const { atOnce, everyMs } = REGISTRATION_RATE;
  const emptyAt = Math.max(now, Number(draft.get('index', `registering/${role}`)?.[0] ?? 0)) + everyMs;
  if (emptyAt - now > atOnce * everyMs)
    return fault(
      'TooManyRegistrations',
      `the masters register ${atOnce} ${role}s at once, and then one in ${everyMs / 1000} s`,
    );
  draft.put('index', `registering/${role}`, [String(emptyAt)]);
  return undefined;
};

export const enrol = (draft: Draft, { address: account, role }: Actor): void => {
  enqueue(draft, REGISTERED, [account, role]);
  if (role !== 'producer')
    draft.put('escrow', account, { account, balance: 0n, withdrawing: 0n, locked: 0n, ledgerVersion: 0n });
};

export const registerActor: Rule<'actor.register'> = (draft, command, ctx) => {
  if (!has(draft, 'membership')) return featureInactiveFault('actor.register', 'membership');
  const { statement, signature } = command;
  if (!verifyStatement(statement.publicKey, 'actor.register', ctx.genesisDigest, statement, signature))
    return fault('SignatureInvalid', `the registration of ${statement.name} is not signed by its key, for this group`);
  const address = addressOf(statement.publicKey);
  const known = draft.get('actor', address);
  const misnumbered = numberFault(known, statement.number, signature);
  if (misnumbered) return misnumbered;
  const actor = recordOf(command, known);
  const problem =
    formProblem(draft, statement, ctx) ??
    (known ? returnProblem(draft, known, actor, ctx) : capacityProblem(draft, actor, ctx)) ??
    nameProblem(draft, actor, ctx) ??
    namespaceProblem(draft, actor, ctx);
  if (problem !== undefined) return fault('RegistrationInvalid', problem);
  if (!known) enrol(draft, actor);
  draft.put('actor', address, actor);
  draft.put('index', nameIndex(actor.name), [address]);
  if (statement.enterprise)
    draft.put('agent', address, {
      key: statement.enterprise.agentKey,
      number: (draft.get('agent', address)?.number ?? -1) + 1,
    });
  return applyRateLimit(draft, actor.role, ctx.time);
};

export const addToIndex = (draft: Draft, index: string, address: string): void =>
  draft.put('index', index, [...new Set([...(draft.get('index', index) ?? []), address])].toSorted());

/** Enacts an `admit` proposal, or returns the reason why it can't. */
export const admitEnterprise = (
  draft: Draft,
  { enterprise, application }: Admission,
  ctx: RuleContext,
): string | undefined => {
  const actor = draft.get('actor', enterprise);
  if (!actor?.enterprise) return `${enterprise} has not applied: it does so with kubectl symphony join`;
  if (actor.state !== 'applied') return `${actor.name} is ${actor.state}, and only an applicant can be admitted`;
  if (actor.signed?.number !== application)
    return `the application of ${actor.name} has number ${actor.signed?.number}, not ${application}`;
  const bonded = bondedBy(draft, 'enterprise', enterprise);
  const needed = economyOf(policyInForce(ctx)).stakes.enterprise;
  if (bonded < needed)
    return `${actor.name} has bonded ${formatSym(bonded)} of ${formatSym(needed)} SYM: it adds the rest with kubectl symphony stake`;
  draft.put('actor', enterprise, { ...actor, state: 'active' });
  addToIndex(draft, ADMITTED, enterprise);
  if (actor.enterprise.contributesCompute) addToIndex(draft, AGGREGATORS, enterprise);
  return namespaceProblem(draft, actor, ctx);
};

/**
 * Tells the voters which other enterprises have one of these chips. A shared chip may mean the same
 * enterprise under another key, or the same cloud provider.
 */
export const sharedChipLines = (
  state: ReadableState,
  actor: Actor,
  chips: readonly string[],
  group: Group,
): string[] => {
  const ownChips = new Set(chips);
  return othersThan(state, actor, group)
    .filter((other) => other.enterprise!.chips?.some((chip) => ownChips.has(chip)))
    .slice(0, 20)
    .map((other) => `it shares a chip or a cloud with ${other.name} (${other.state})`);
};

/** Describes an applicant to the voters. */
export const admissionLines = (state: ReadableState, { enterprise }: Admission, group: Group): string[] => {
  const actor = state.get('actor', enterprise);
  if (!actor?.enterprise) return [];
  const { namespace, contributesCompute, chips = [] } = actor.enterprise;
  const offences = state.get('conduct', enterprise)?.offences ?? 0;
  return [
    `enterprise ${actor.name} (${enterprise}) becomes a member`,
    `its Vaults are in namespace ${namespace}, it runs ${contributesCompute ? '' : 'no '}aggregators, and it names ${chips.length} chips`,
    ...(group.genesis.chain ? [`it has bonded ${formatSym(bondedBy(state, 'enterprise', enterprise))} SYM`] : []),
    ...(actor.formerNames?.length ? [`it was called ${actor.formerNames.join(', ')}`] : []),
    ...(wasMember(state, actor, group) ? [`it was a member before; penalties against it: ${offences}`] : []),
    ...sharedChipLines(state, actor, chips, group),
  ];
};
