/**
 * Applies `actor.register` and the vote that admits an enterprise (rules N3, N4, G5;
 * docs/design/governance.md, "Membership"). An actor is identified by its key. Escrow, bond, credits and penalties
 * belong to its address, so a new name escapes none of them.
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
import { takeUnits } from '../common/rate-limit.ts';

type Register = CommandOf<'actor.register'>;
type Actor = Records['actor'];
type Group = Pick<RuleContext, 'genesis'>;

/** The rate limit applies per role, so that many producers can't delay an enterprise. */
export const REGISTRATION_RATE = { atOnce: 20, everyMs: 60_000 } as const;
/** This part of `MAX_ACTORS` is reserved for enterprises. */
const KEPT_FOR_ENTERPRISES = 500;
const MAX_FORMER_NAMES = 8;
const MAX_SHARED_CHIP_LINES = 20;

/** The index holds the actor that first had the name. It is never released. */
export const nameIndex = (name: string): string => `named/${name}`;

/** Refuses a statement that is decided or out of order. An actor numbers them without a gap. */
export const numberFault = (known: Actor | undefined, number: number, signature: string): Fault | undefined => {
  if (known?.signed?.signature === signature) return fault('AlreadyDecided', `${known.name} is ${known.state}`);
  const next = (known?.signed?.number ?? 0) + 1;
  return number === next ? undefined : fault('Conflicts', `statement ${next} of this actor is next, not ${number}`);
};

const formerNamesOf = (known: Actor | undefined, newName: string): string[] => {
  if (!known) return [];
  const names = [...(known.formerNames ?? []), known.name];
  return names.filter((name) => name !== newName).slice(-MAX_FORMER_NAMES);
};

/** An enterprise becomes an applicant until a vote admits it. Other actors are active at once. */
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
  return { ...actor, state: 'applied', enterprise: terms, formerNames: formerNamesOf(known, declared.name) };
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
  if (affiliation !== undefined && !state.get('actor', affiliation)?.enterprise)
    return `the affiliation ${affiliation} is no registered enterprise`;
  return undefined;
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
const reregistrationProblem = (state: ReadableState, known: Actor, next: Actor, group: Group): string | undefined => {
  if (known.state === 'suspended') return `this key is that of ${known.name}, which lost its membership for good`;
  if (isEndedSubmitter(known)) return endedKeyProblem(known);
  if (known.role !== next.role || (known.state !== 'applied' && known.state !== 'left'))
    return `this key is registered as ${known.role} ${known.name}, which is ${known.state}`;
  if (wasMember(state, known, group) && !equalBytes(termsOf(known), termsOf(next)))
    return `${known.name} comes back with the namespace (${known.enterprise!.namespace}), chips, users and compute that it had`;
  return undefined;
};

const nameProblem = (state: ReadableState, { name, address }: Actor, { genesis }: Group): string | undefined => {
  const holder =
    state.get('index', nameIndex(name))?.[0] ?? genesis.actors.find((actor) => actor.name === name)?.address;
  return holder === undefined || holder === address
    ? undefined
    : `the name ${name} belongs to ${holder}: choose another`;
};

const otherEnterprises = (state: ReadableState, { address }: Actor, { genesis }: Group): readonly Actor[] =>
  enterprisesIn(state, genesis).filter((other) => other.address !== address);

/**
 * Refuses a namespace that a current or former member has. Applicants own none, or an application
 * could block others.
 */
const namespaceProblem = (state: ReadableState, actor: Actor, group: Group): string | undefined => {
  const namespace = actor.enterprise?.namespace;
  const holder = otherEnterprises(state, actor, group).find(({ enterprise }) => enterprise!.namespace === namespace);
  if (!holder) return undefined;
  const advice = holder.state === 'left' ? ', which comes back with its own key alone' : '';
  return `namespace ${namespace} belongs to enterprise ${holder.name}${advice}`;
};

export const capacityProblem = (state: ReadableState, { role }: Actor, { genesis }: Group): string | undefined => {
  const count = genesis.actors.length + queueLength(state, REGISTERED);
  const most = role === 'enterprise' ? MAX_ACTORS : MAX_ACTORS - KEPT_FOR_ENTERPRISES;
  return count < most ? undefined : `this group has ${count} actors, and takes no more of role ${role}`;
};

/** In a group with homes, each master has a limit of its own (rule N12). */
const applyRateLimit = (draft: Draft, { statement: { role }, voucher }: Register, now: number): Fault | undefined => {
  const { atOnce, everyMs } = REGISTRATION_RATE;
  const index = voucher ? `registering/${role}/${voucher.master}` : `registering/${role}`;
  if (takeUnits(draft, { index, atOnce, everyMs }, 1, now)) return undefined;
  return fault(
    'TooManyRegistrations',
    `the masters register ${atOnce} ${role}s at once, and then one in ${everyMs / 1000} s`,
  );
};

/** Lists a new actor, and opens its escrow unless it is a producer. */
export const enrol = (draft: Draft, { address: account, role }: Actor): void => {
  enqueue(draft, REGISTERED, [account, role]);
  if (role !== 'producer')
    draft.put('escrow', account, { account, balance: 0n, withdrawing: 0n, locked: 0n, ledgerVersion: 0n });
};

const setAgentKey = (draft: Draft, enterprise: string, key: string): void => {
  const last = draft.get('agent', enterprise);
  draft.put('agent', enterprise, { key, number: last ? last.number + 1 : 0 });
};

export const registerActor: Rule<'actor.register'> = (draft, command, ctx) => {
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
    (known ? reregistrationProblem(draft, known, actor, ctx) : capacityProblem(draft, actor, ctx)) ??
    nameProblem(draft, actor, ctx) ??
    namespaceProblem(draft, actor, ctx);
  if (problem !== undefined) return fault('RegistrationInvalid', problem);
  if (!known) enrol(draft, actor);
  draft.put('actor', address, actor);
  draft.put('index', nameIndex(actor.name), [address]);
  if (statement.enterprise) setAgentKey(draft, address, statement.enterprise.agentKey);
  // A fault discards the draft, so this check may follow the writes.
  return applyRateLimit(draft, command, ctx.time);
};

export const addToIndex = (draft: Draft, index: string, address: string): void => {
  const addresses = new Set(draft.get('index', index) ?? []);
  addresses.add(address);
  draft.put('index', index, [...addresses].toSorted());
};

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
    return `${actor.name} has bonded ${formatSym(bonded)} of ${formatSym(needed)} SYM: it adds the rest with kubectl symphony account stake AMOUNT`;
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
  return otherEnterprises(state, actor, group)
    .filter((other) => other.enterprise!.chips?.some((chip) => ownChips.has(chip)))
    .slice(0, MAX_SHARED_CHIP_LINES)
    .map((other) => `it shares a chip or a cloud with ${other.name} (${other.state})`);
};

/** Describes an applicant to the voters. */
export const admissionLines = (state: ReadableState, { enterprise }: Admission, group: Group): string[] => {
  const actor = state.get('actor', enterprise);
  if (!actor?.enterprise) return [];
  const { namespace, contributesCompute, chips = [] } = actor.enterprise;
  const offences = state.get('conduct', enterprise)?.offences ?? 0;
  const lines = [
    `enterprise ${actor.name} (${enterprise}) becomes a member`,
    `its Vaults are in namespace ${namespace}, it runs ${contributesCompute ? '' : 'no '}aggregators, and it names ${chips.length} chips`,
  ];
  if (group.genesis.chain) lines.push(`it has bonded ${formatSym(bondedBy(state, 'enterprise', enterprise))} SYM`);
  if (actor.formerNames?.length) lines.push(`it was called ${actor.formerNames.join(', ')}`);
  if (wasMember(state, actor, group)) lines.push(`it was a member before; penalties against it: ${offences}`);
  return [...lines, ...sharedChipLines(state, actor, chips, group)];
};
