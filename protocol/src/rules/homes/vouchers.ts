/**
 * In a group with homes, only one cluster's masters can see an object there. One of them signs each
 * command that stands for such an object, and that signature is the command's voucher (rule N11).
 * Nothing follows from a master's silence.
 */
import { signStatement, verifyStatement } from '../../core/statements.ts';
import { waysToAHome } from '../../core/ways-to-a-home.ts';
import { homeOfMaster, mastersChosenBy, type Homes } from '../../governance/homes.ts';
import { MAX_TASK_BYTES, type Command, type CommandOf } from '../../log/commands.ts';
import { objectUidOf, taggedTaskId } from '../../task/task-id.ts';
import { fault, type Fault, type RuleContext } from '../common/context.ts';
import type { ReadableState } from '../common/draft.ts';
import { encodeCanonical } from '../../core/encoding/canonical.ts';

const vouchedTypes = ['task.admit', 'task.cancel', 'actor.register', 'actor.amend', 'challenge.open'] as const;
export type HomeCommand = CommandOf<(typeof vouchedTypes)[number]>;

export const isHomeCommand = (command: Command): command is HomeCommand =>
  vouchedTypes.some((type) => type === command.type);

const signedPart = (vouched: HomeCommand, expiry: number): object => {
  const { voucher: _, ...command } = vouched;
  return { command, expiry };
};

interface VouchingMaster {
  readonly index: number;
  readonly seed: string;
  readonly genesisDigest: string;
}

export const withVoucher = <C extends HomeCommand>(command: C, by: VouchingMaster, expiry: number): C => {
  const signature = signStatement(by.seed, 'home.vouch', by.genesisDigest, signedPart(command, expiry));
  return { ...command, voucher: { master: by.index, expiry, signature } };
};

const namespaceFault = (homes: Homes, master: number, namespace: string): Fault | undefined =>
  homeOfMaster(homes, master).namespaces.includes(namespace)
    ? undefined
    : fault('NamespaceNotAtHome', `namespace ${namespace} is not at home with master ${master}`);

/** A task that was admitted before the group had homes keeps its ID for its second admission. */
const taskIdFault = (state: ReadableState, { uid, namespace }: CommandOf<'task.admit'>): Fault | undefined =>
  uid === taggedTaskId({ uid: objectUidOf(uid), namespace }) || state.get('task', uid)
    ? undefined
    : fault('VoucherInvalid', `${uid} is no ID of a task in namespace ${namespace}`);

const MAX_TASK_NAME = 63;

/** Agents and Vaults rely on these limits, which no honest cluster checks for a liar's Task. */
const sizeFault = ({ name, spec }: CommandOf<'task.admit'>): Fault | undefined =>
  name.length <= MAX_TASK_NAME && encodeCanonical(spec).length <= MAX_TASK_BYTES
    ? undefined
    : fault('VoucherInvalid', 'no cluster takes a Task with so long a name or spec');

const actorFault = (state: ReadableState, homes: Homes, master: number, address = ''): Fault | undefined => {
  const actor = state.get('actor', address);
  if (!actor) return undefined; // The command's own rule says so.
  const chosen = mastersChosenBy(homes, actor);
  if (chosen.includes(master)) return undefined;
  // All masters of a home write this message into one status.
  const [first] = homeOfMaster(homes, master).masters;
  return fault('HomeNotChosen', `${actor.name} has not chosen this cluster as a home. ${waysToAHome(first!, chosen)}`);
};

/** Refuses a command about a namespace or an actor of another home. */
const authorityFault = (
  state: ReadableState,
  homes: Homes,
  master: number,
  command: HomeCommand,
): Fault | undefined => {
  switch (command.type) {
    case 'task.admit':
      // The submitter's choice is checked at admission, so that the Task shows a rejection.
      return namespaceFault(homes, master, command.namespace) ?? taskIdFault(state, command) ?? sizeFault(command);
    case 'task.cancel': {
      const task = state.get('task', command.uid);
      return task && namespaceFault(homes, master, task.namespace);
    }
    case 'actor.register': {
      if (mastersChosenBy(homes, command.statement).includes(master)) return undefined;
      // All masters of a home write this message into one status.
      const [first] = homeOfMaster(homes, master).masters;
      return fault(
        'HomeNotChosen',
        `this is the cluster of master ${first}: to make it your home, add --home ${first}`,
      );
    }
    case 'actor.amend':
      return actorFault(state, homes, master, command.statement.actor);
    case 'challenge.open':
      return (
        namespaceFault(homes, master, command.namespace) ?? actorFault(state, homes, master, command.spec.challenger)
      );
  }
};

export const ONE_CLUSTER = 'the masters of this group share one cluster, so it has no homes to choose from';

const oneClusterFault = (command: HomeCommand): Fault | undefined => {
  if (command.voucher) return fault('VoucherInvalid', 'a group without homes takes no voucher');
  return 'statement' in command && command.statement.homes ? fault('RegistrationInvalid', ONE_CLUSTER) : undefined;
};

export const voucherFault = (state: ReadableState, command: Command, ctx: RuleContext): Fault | undefined => {
  if (!isHomeCommand(command)) return undefined;
  const homes = state.get('homes');
  if (!homes) return oneClusterFault(command);
  if (!command.voucher) return fault('VoucherInvalid', `no master has vouched for this ${command.type}`);
  const { master, expiry, signature } = command.voucher;
  if (expiry < ctx.time) return fault('VoucherInvalid', `the voucher of master ${master} has expired`);
  const { publicKey } = ctx.genesis.masters[master]!;
  if (!verifyStatement(publicKey, 'home.vouch', ctx.genesisDigest, signedPart(command, expiry), signature))
    return fault('VoucherInvalid', `master ${master} has not vouched for this ${command.type}`);
  return authorityFault(state, homes, master, command);
};
