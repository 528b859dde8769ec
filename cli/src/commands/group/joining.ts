/**
 * `register`, `join` and `leave` (rules N3, N4). Each is idempotent and does only the missing
 * steps.
 *
 * An actor is a member's identity, and its `standing` is the status that the masters show for it. A
 * submitter or a producer only registers. An enterprise also bonds any stake on the chain, and
 * needs a vote. It goes through `applied`, `active`, `leaving` and `left`.
 */
import { parseSym, signStatement } from '@scs/protocol/core';
import { economyOf, stakeRoles } from '@scs/protocol/economy';
import { genesisDigest, isPilot, Registration, type Genesis } from '@scs/protocol/governance';
import { asChip, cloudAsChip } from '@scs/protocol/attestation';
import {
  certifiedPolicy,
  connect,
  findGenesis,
  formatChainTime,
  readBond,
  type Bond,
  type Ledger,
} from '@scs/client/cluster';
import {
  chainUrlOf,
  ignoring,
  kindWithArticle,
  parseWithSchema,
  readPublicFile,
  readSeed,
  ScsError,
  UsageError,
  type PublicFile,
} from '@scs/client/core';
import { defineCommand, lacking, type Invocation, type Options } from '../../shell/command.ts';
import { REGISTRY_OPTIONS } from '../../founding/group-folder.ts';
import { getProposal, openProposal, type ProposalObject } from '../../governance/objects.ts';
import { proposalLines } from '../../governance/view.ts';
import { acceptInvitation } from '../../joining/accept.ts';
import { proposeNewKey } from '../../joining/new-key.ts';
import {
  declareRegistration,
  currentUserName,
  lastingUserName,
  readActorStanding,
  statusOf,
  waitForActor,
  type ActorStanding,
} from '../../joining/objects.ts';
import { checkBeforePaying } from '../../money/code-comparison.ts';
import { parseAmountArgument, openChain, sym } from '../../money/money.ts';
import { GENESIS_OPTIONS, keysOf } from '../../shell/options.ts';
import { checkContracts } from '../../joining/accept-checks.ts';

const CHAIN_OPTIONS = {
  'chain-url': { value: 'URL', help: 'Aptos fullnode REST API, ending in /v1 (or $SCS_CHAIN_URL)' },
} satisfies Options;
export const CLUSTER_OPTIONS = {
  ...GENESIS_OPTIONS,
  context: { value: 'NAME', help: "kubeconfig context of the masters' cluster" },
  kubeconfig: { value: 'FILE', help: 'kubeconfig file' },
} satisfies Options;

const HOME_OPTIONS = {
  home: { value: 'N', help: "in a group with homes: the number of this cluster's master. Repeat it for a second home" },
} satisfies Options;

export const masterNumberOf = (text: string): number => {
  if (/^[0-2]$/.test(text)) return Number(text);
  throw new UsageError(`A home is named by its master, which is 0, 1 or 2, not ${text}.`);
};

/** Reads a key folder's public file. Throws ScsError unless the folder is of one of `kinds`. */
const folderOf = async (folder: string, ...kinds: PublicFile['kind'][]): Promise<PublicFile> => {
  const publicFile = await readPublicFile(folder);
  if (kinds.includes(publicFile.kind)) return publicFile;
  throw new ScsError(
    'KeyFolderKind',
    `${folder} belongs to ${kindWithArticle(publicFile.kind)}, and this needs ${kinds.map(kindWithArticle).join(' or ')}.`,
  );
};

export interface Signer extends PublicFile {
  readonly seed: string;
  readonly genesis: Genesis;
}
export const signerOf = async (invocation: Invocation, ...kinds: PublicFile['kind'][]): Promise<Signer> => {
  const publicFile = await folderOf(keysOf(invocation), ...kinds);
  const { genesis } = await findGenesis(invocation, () => connect(invocation));
  return {
    ...publicFile,
    genesis,
    seed: await readSeed(keysOf(invocation), 'actor.key'),
  };
};

const renamed = (signer: Signer, { text }: Invocation<'name'>): Signer => ({
  ...signer,
  name: text('name') ?? signer.name,
});

/**
 * Registers the signer, unless its last statement has these terms already. An actor numbers its
 * signed statements, and `standing.statements` is the last number. Signatures are deterministic, so
 * the same terms with that number lead to the same object.
 */
const ensureRegistered = async (
  invocation: Invocation<'home'>,
  signer: Signer,
  terms: object,
): Promise<ActorStanding> => {
  const { publicKey, kind: role, name, address, seed, genesis } = signer;
  const homes = [...new Set(invocation.texts('home').map(masterNumberOf))];
  const signed = (number: number) => {
    const statement = { number, publicKey, role, name, ...terms, ...(homes.length > 0 && { homes }) };
    const register = parseWithSchema(Registration, statement, 'the registration', 'RegistrationInvalid');
    return { register, signature: signStatement(seed, 'actor.register', genesisDigest(genesis), register) };
  };
  const standing = await readActorStanding(invocation, address);
  if (standing?.statements && standing.state !== 'left') {
    const lastStatus = await statusOf(invocation, signed(standing.statements));
    if (lastStatus?.state === 'Decided') return standing;
  }
  // Send nothing for a member. The masters would reject the registration now, and then accept it
  // unexpectedly once the enterprise has left.
  if (standing?.state === 'active' || standing?.state === 'leaving')
    throw new ScsError(
      'RegistrationInvalid',
      `This key is registered, and its actor is ${standing.state}. Change its users or chips with kubectl symphony group amend.`,
    );
  return declareRegistration(invocation, address, signed((standing?.statements ?? 0) + 1));
};

const openLedger = async (invocation: Invocation): Promise<Ledger> =>
  (await openChain(lacking(invocation, 'contract'))).ledger;
const bondOf = async (ledger: Ledger, address: string): Promise<Bond> =>
  readBond(ledger, stakeRoles.enterprise, address, await ledger.check());

/** Returns the Kubernetes user names to register for the caller. */
const ownUserNames = async (invocation: Invocation): Promise<string[]> => {
  const user = await currentUserName(invocation);
  const lasting = lastingUserName(user);
  if (lasting === user) return [user];
  invocation.err(`Your user name changes with each AWS session. ${lasting} matches everybody with that role.`);
  return [lasting];
};

const registerKey = async (
  invocation: Invocation<'name' | 'user' | 'affiliation' | 'home', 'new-key'>,
): Promise<void> => {
  const signer = renamed(await signerOf(invocation, 'submitter', 'producer'), invocation);
  const given = invocation.texts('user');
  const affiliation = invocation.text('affiliation');
  const kubernetesUsers = given.length > 0 || signer.kind === 'producer' ? given : await ownUserNames(invocation);
  if (invocation.flag('new-key')) {
    if (affiliation) throw new UsageError("A new key keeps the old one's affiliation. Leave out --affiliation.");
    await folderOf(keysOf(invocation), 'submitter');
    return proposeNewKey(invocation, signer, kubernetesUsers);
  }
  await ensureRegistered(invocation, signer, { kubernetesUsers, ...(affiliation && { affiliation }) });
  invocation.out(
    `${signer.name} is registered as ${kindWithArticle(signer.kind)}, with the address ${signer.address}.`,
  );
  if (signer.kind !== 'submitter') return;
  const nextStep = isPilot(signer.genesis) ? '' : ' Fill its escrow next: kubectl symphony account deposit AMOUNT.';
  invocation.out(`Its tasks may come from ${kubernetesUsers.join(', ')}.${nextStep}`);
};

export const register = defineCommand({
  usage: 'kubectl symphony group register --keys keys/submitter-bakery',
  about: 'The key signs its own registration. No vote is needed.',
  options: {
    keys: { value: 'FOLDER', help: 'key folder of a submitter or a producer (or $SCS_KEYS)' },
    name: { value: 'NAME', help: 'how it is called (default: as its key folder says)' },
    user: { value: 'NAME', help: 'a Kubernetes user who may present its tasks; repeats (default: you)' },
    affiliation: { value: 'ADDRESS', help: 'the enterprise that it belongs to' },
    'new-key': { help: 'ask the masters to let this key replace that of the submitter of this name' },
    ...HOME_OPTIONS,
    ...CLUSTER_OPTIONS,
  },
  run: registerKey,
});

export const chipOf = (id: string): string => {
  if (/^[0-9a-f]+$/i.test(id) && [16, 32, 128].includes(id.length)) return asChip(id.toLowerCase());
  throw new UsageError(`A chip has 128 hex digits, or 16 for Turin and 32 for TDX, not ${id}.`);
};
const chipsOf = ({ texts }: Invocation<'chip' | 'cloud'>): string[] => [
  ...texts('chip').map(chipOf),
  ...texts('cloud').map(cloudAsChip),
];

/** Returns the amount of --stake, which defaults to the policy's minimum. */
const stakeWanted = async (invocation: Invocation<'stake'>, genesis: Genesis): Promise<bigint> => {
  const minimumStake = economyOf((await certifiedPolicy(invocation, genesis)).policy).stakes.enterprise;
  const given = invocation.text('stake');
  const stake = given === undefined ? minimumStake : parseAmountArgument(given);
  if (stake < minimumStake) throw new ScsError('AmountInvalid', `The policy asks for a stake of ${sym(minimumStake)}.`);
  return stake;
};

/** Tops the stake up to `wanted`, and waits until the masters have seen it on the chain. */
const bondUpTo = async (
  invocation: Invocation,
  ledger: Ledger,
  { address, seed, name, genesis }: Signer,
  wanted: bigint,
): Promise<void> => {
  await ledger.catchUp();
  const readAt = await ledger.check();
  const missing = wanted - (await readBond(ledger, stakeRoles.enterprise, address, readAt)).bonded;
  if (missing > 0n) {
    await checkBeforePaying(invocation, ledger, genesis);
    // An earlier run's stake may still be pending.
    await ledger.call(seed, { name: 'staking::stake', args: [stakeRoles.enterprise, missing] }, readAt);
  }
  const standing = await waitForActor(
    invocation,
    address,
    'read the stake from the chain',
    ({ bonded = '0' }) => parseSym(bonded) >= wanted,
  );
  invocation.out(`${name} has bonded ${standing.bonded} SYM.`);
};

/** Finds or opens the proposal to admit the signer. `application` is its registration's number. */
const ensureAdmissionProposal = async (
  invocation: Invocation<'proposal' | 'reason'>,
  { name, address }: Signer,
  application: number,
): Promise<ProposalObject> => {
  const proposal = {
    name: invocation.text('proposal') ?? `admit-${name.slice(0, 48)}-${application}`,
    reason: invocation.text('reason') ?? `${name} applies for membership.`,
    change: { kind: 'admit', enterprise: address, application } as const,
  };
  const existing = await getProposal(invocation, proposal.name).catch(ignoring('NotFound'));
  const object = existing ?? (await openProposal(invocation, proposal));
  if (object.spec.change.kind !== 'admit' || object.spec.change['enterprise'] !== address)
    throw new ScsError('AlreadyExists', `Another proposal is called ${proposal.name}. Give --proposal NAME.`);
  return object;
};

/**
 * Registers an enterprise, bonds its stake, and proposes its admission. Returns the proposal,
 * unless the enterprise was voted in already.
 */
const applyForMembership = async (
  invocation: Invocation<
    'agent' | 'user' | 'proposal' | 'reason' | 'chip' | 'cloud' | 'name' | 'stake' | 'invitation' | 'home',
    'compute'
  >,
): Promise<ProposalObject | undefined> => {
  const namespace = invocation.text('namespace');
  const chips = chipsOf(invocation);
  const { publicKey: agentKey } = await folderOf(invocation.text('agent')!, 'agent');
  const signer = renamed(await signerOf(invocation, 'enterprise'), invocation);
  const { name, address, tlsAuthority } = signer;
  const stake = await stakeWanted(invocation, signer.genesis);
  const ledger = stake > 0n ? await openLedger(invocation) : undefined;
  if (!invocation.text('invitation')) await checkContracts(invocation, signer.genesis);
  const enterprise = {
    namespace,
    tlsAuthority,
    contributesCompute: invocation.flag('compute'),
    agentKey,
    ...(chips.length > 0 && { chips }),
  };
  const { state, statements: application = 1 } = await ensureRegistered(invocation, signer, {
    kubernetesUsers: invocation.texts('user'),
    enterprise,
  });
  if (state !== 'applied') {
    invocation.out(`${name} was voted in, and is ${state}.`);
    return undefined;
  }
  invocation.out(`${name} has applied, with the address ${address}.`);
  if (ledger) await bondUpTo(invocation, ledger, signer, stake);
  return ensureAdmissionProposal(invocation, signer, application);
};

export const join = defineCommand({
  usage: `kubectl symphony join --invitation FILE [--registry PREFIX] [--compute]
kubectl symphony join --keys keys/enterprise-acme --agent keys/agent-acme -n acme [--compute]`,
  about: `With an invitation it makes your keys, writes what an enterprise installs, and remembers the group.
A second run does only what is missing.

Once two masters have voted yes, an enterprise is a member from the end of the epoch on. Its
namespace and --compute then hold for good, and "group amend" changes its users and chips.`,
  options: {
    invitation: { value: 'FILE', help: 'what "group invite" wrote for you, as an enterprise or a submitter' },
    digest: {
      value: 'HEX',
      help: 'the digest that the operator told you: join only that group. A script must give it',
    },
    out: { value: 'FOLDER', help: 'where to write (default: your name in the invitation)' },
    ...REGISTRY_OPTIONS,
    'new-key': { help: "with a submitter's invitation: make a key that replaces its lost or stolen one" },
    'no-probe': { help: "don't try whether this machine reaches the masters" },
    keys: { value: 'FOLDER', help: 'key folder of the enterprise (or $SCS_KEYS)' },
    agent: { value: 'FOLDER', help: 'key folder of its agent (keygen agent), or its public.json' },
    namespace: { short: 'n', value: 'NS', help: 'where its agent and its Vaults will run' },
    compute: { help: 'it runs aggregators, too' },
    chip: { value: 'HEX', help: 'a chip on which its enclaves run; repeats. Hardware needs them' },
    cloud: { value: 'NAME', help: 'a cloud provider whose VLEK signs its reports, in place of chips; repeats' },
    user: { value: 'NAME', help: 'a Kubernetes user who may present tasks of its own; repeats' },
    name: { value: 'NAME', help: 'how it is called (default: as its key folder says)' },
    stake: { value: 'AMOUNT', help: 'SYM to have bonded (default: what the policy asks)' },
    reason: { value: 'TEXT', help: 'what the voters should know' },
    proposal: { value: 'NAME', help: 'name of the proposal, to ask again after one has failed' },
    ...HOME_OPTIONS,
    ...CHAIN_OPTIONS,
    ...CLUSTER_OPTIONS,
  },
  run: async (invocation) => {
    // A wrong chip must show before an invitation is used up.
    chipsOf(invocation);
    if (invocation.text('invitation'))
      return acceptInvitation(lacking(invocation, 'affiliation'), {
        submitter: registerKey,
        enterprise: applyForMembership,
      });
    if (invocation.flag('new-key')) throw new UsageError('Without an invitation, use group register --new-key.');
    const namespace = invocation.required('namespace');
    invocation.required('agent');
    const proposal = await applyForMembership(invocation);
    if (proposal)
      invocation.out(
        `\n${proposalLines(proposal).join('\n')}\n\nInstall chart scs-enterprise in namespace ${namespace} next. Its agent waits for the vote.`,
      );
  },
});

/**
 * Requests the unbonding of the whole stake. The contract allows one request at a time, so an
 * earlier one is merged into this one.
 */
const unbondAll = async ({ out }: Invocation, ledger: Ledger, { address, seed }: Signer): Promise<void> => {
  const role = stakeRoles.enterprise;
  const { bonded, unbonding } = await bondOf(ledger, address);
  if (bonded > 0n && unbonding > 0n) await ledger.call(seed, { name: 'staking::cancel_unbond', args: [role] });
  if (bonded > 0n) await ledger.call(seed, { name: 'staking::request_unbond', args: [role, bonded + unbonding] });
  const bondAfter = await bondOf(ledger, address);
  if (bondAfter.unbonding > 0n)
    out(
      `Its stake of ${sym(bondAfter.unbonding)} unbonds. Collect it after ${formatChainTime(bondAfter.ripensAt)}: kubectl symphony account unstake.`,
    );
};

/** Declares that the enterprise leaves, unless it has done so already. */
const ensureLeaving = async (
  invocation: Invocation,
  { address, seed, genesis }: Signer,
  standing: ActorStanding,
): Promise<ActorStanding> => {
  const statement = { enterprise: address, number: (standing.statements ?? 0) + 1 };
  const spec = {
    leave: statement,
    signature: signStatement(seed, 'enterprise.leave', genesisDigest(genesis), statement),
  };
  if (standing.state === 'leaving' || standing.state === 'left') return standing;
  return declareRegistration(invocation, address, spec);
};

export const leave = defineCommand({
  usage: 'kubectl symphony group leave --keys keys/enterprise-acme',
  about: 'The enterprise gets no new task, and finishes those that it has. Coming back takes a new vote.',
  options: {
    keys: { value: 'FOLDER', help: 'key folder of the enterprise; $SCS_KEYS does not count here' },
    ...CHAIN_OPTIONS,
    ...CLUSTER_OPTIONS,
  },
  run: async (invocation) => {
    invocation.required('keys');
    const signer = await signerOf(invocation, 'enterprise');
    const standing = await readActorStanding(invocation, signer.address);
    if (!standing)
      throw new ScsError('ActorUnknown', `${signer.name} is no enterprise of this group. See kubectl get actors.`);
    const mayHaveStake = Boolean(standing.bonded ?? chainUrlOf(invocation));
    const ledger = mayHaveStake ? await openLedger(invocation) : undefined;
    const { state } = await ensureLeaving(invocation, signer, standing);
    invocation.out(state === 'left' ? 'The enterprise has left.' : `The enterprise is ${state}, and gets no new task.`);
    if (state === 'leaving')
      invocation.out('Keep its agent and its Vaults running until kubectl get actors says that it has left.');
    if (ledger) await unbondAll(invocation, ledger, signer);
  },
});
