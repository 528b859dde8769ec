/**
 * Limits what one party can add to the log free of charge (rule N12). Each has buckets of its own,
 * so a flood delays nobody else. Honest masters also limit each sender's Tasks, so the rules count
 * Tasks only where one lying home could bring them.
 */
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import type { Command, CommandOf, VaultOffer } from '../../log/commands.ts';
import { challengeId } from '../../task/challenge.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { fault, type Fault, type RuleContext } from '../common/context.ts';
import type { Draft, ReadableState } from '../common/draft.ts';
import { enterprisesIn } from '../common/members.ts';
import { returnUnits, takeUnits, unitsLeft, type Bucket } from '../common/rate-limit.ts';

const TASK_RATE = { atOnce: 256, everyMs: 30_000 } as const;
const STATEMENT_RATE = { atOnce: 60, everyMs: 60_000 } as const;
/** An enterprise can register a thousand Vaults at once. */
const OFFER_RATE = { atOnce: 1_024, everyMs: 10_000 } as const;
const UNIT_BYTES = 16 * 1024;
/** A block resolves only one join, so hundreds would keep other homes' tasks from their turn. */
const JOIN_UNITS = 8;
/** Less than a third of `MAX_ACTORS`, so that one master can't fill the group. */
const MAX_REGISTRATIONS = 3_000;

const taskBucket = (namespace: string): Bucket => ({ ...TASK_RATE, index: `rate/task.admit/${namespace}` });

const unitsOf = (value: object): number => Math.ceil(encodeCanonical(value).length / UNIT_BYTES);

export const taskUnitsOf = ({ spec }: Pick<CommandOf<'task.admit'>, 'spec'>): number =>
  Math.max(unitsOf(spec), spec.join ? JOIN_UNITS : 1);

export const taskUnitsLeft = (state: ReadableState, namespace: string, now: number): number =>
  state.get('homes') ? unitsLeft(state, taskBucket(namespace), now) : Infinity;

/** A task with a result has paid for its place in the log. */
export const returnTaskUnits = (draft: Draft, { namespace, rateUnits }: TaskRecord): void => {
  if (rateUnits !== undefined) returnUnits(draft, taskBucket(namespace), rateUnits);
};

const limitStatements = (draft: Draft, { type }: Command, master: number, now: number): Fault | undefined =>
  takeUnits(draft, { ...STATEMENT_RATE, index: `rate/${type}/${master}` }, 1, now)
    ? undefined
    : fault(
        'HomeRateLimited',
        `master ${master} may bring ${STATEMENT_RATE.atOnce} of these at once, and then one a minute`,
      );

const limitRegistrations = (draft: Draft, master: number): Fault | undefined => {
  const index = `registered-by/${master}`;
  const count = Number(draft.get('index', index)?.[0] ?? 0);
  if (count >= MAX_REGISTRATIONS)
    return fault(
      'RegistrationInvalid',
      `master ${master} has brought ${count} registrations: register at another home`,
    );
  draft.put('index', index, [String(count + 1)]);
  return undefined;
};

/**
 * Submitters' requests change an offer's notes. These count apart, so that no submitter can hold
 * back an owner's new terms.
 */
export const limitOffers = (
  draft: Draft,
  offer: VaultOffer,
  change: 'terms' | 'notes',
  now: number,
): Fault | undefined => {
  const bucket = { ...OFFER_RATE, index: `rate/vault.register/${offer.enterprise}/${change}` };
  return takeUnits(draft, bucket, unitsOf(offer), now)
    ? undefined
    : fault('HomeRateLimited', `the enterprise of ${offer.vault} has sent too many offers, so this one must wait`);
};

const limitMember = (draft: Draft, { type }: Command, member: string, now: number): Fault | undefined =>
  takeUnits(draft, { ...STATEMENT_RATE, index: `rate/${type}/${member}` }, 1, now)
    ? undefined
    : fault('HomeRateLimited', `${member} has sent too many of these: try again in a minute`);

/** A home can make up applicants, and an appointment has no voucher by which to count it. */
const applicantFault = (draft: Draft, enterprise: string, genesis: RuleContext['genesis']): Fault | undefined =>
  enterprisesIn(draft, genesis).some(({ address }) => address === enterprise)
    ? undefined
    : fault('EnterpriseNotActive', `${enterprise} is not admitted yet: apply again, with the new agent's key`);

/** Counts a command that its rule has just applied. */
export const homeLimitFault = (draft: Draft, command: Command, { time, genesis }: RuleContext): Fault | undefined => {
  if (command.type === 'agent.appoint') {
    const { enterprise } = command.statement;
    const unadmitted = draft.get('homes') && applicantFault(draft, enterprise, genesis);
    return unadmitted ?? limitMember(draft, command, enterprise, time);
  }
  if (command.type === 'version.announce') return limitStatements(draft, command, command.statement.master, time);
  if (command.type === 'actor.amend' && !command.voucher)
    return limitMember(draft, command, command.statement.actor, time);
  if (!('voucher' in command) || !command.voucher) return undefined;
  const { master } = command.voucher;
  switch (command.type) {
    case 'task.admit':
      return takeUnits(draft, taskBucket(command.namespace), taskUnitsOf(command), time)
        ? undefined
        : fault('HomeRateLimited', `namespace ${command.namespace} has had too many tasks without a result`);
    case 'task.cancel':
      return undefined; // A task is cancelled only once.
    case 'actor.register':
      return limitRegistrations(draft, master);
    case 'actor.amend':
      return limitStatements(draft, command, master, time);
    case 'challenge.open':
      // A challenge with a bond must never miss its window for the sake of refused ones.
      return draft.must('challenge', challengeId(command)).bond
        ? undefined
        : limitStatements(draft, command, master, time);
  }
};
