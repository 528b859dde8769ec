/** `propose`, `vote` and `proposals` manage changes that affect the whole group (rule G5). */
import { publicKeyOf, signStatement } from '@scs/protocol/core';
import { genesisDigest, readProposal, type Proposal } from '@scs/protocol/governance';
import { voterProblem } from '@scs/protocol/rules';
import { connect, findGenesis, withCurrentMasters } from '@scs/client/cluster';
import { printYaml, readSeed, ScsError, UsageError } from '@scs/client/core';
import { defineCommand, outputOption, type Invocation } from '../../shell/command.ts';
import { CHANGE_OPTIONS, changeOf } from '../../governance/change.ts';
import {
  addVote,
  getProposal,
  listProposals,
  manifestOf,
  openProposal,
  type ProcessedProposal,
  type ProposalObject,
} from '../../governance/objects.ts';
import { proposalDigest, proposalIn, proposalLines, proposalTable } from '../../governance/view.ts';
import { formatOf, GENESIS_OPTIONS, keysOf, KUBE_OPTIONS } from '../../shell/options.ts';

/** A vote expires, so that one that is rejected now can't count unexpectedly much later. */
const VOTE_VALIDITY_MS = 10 * 60_000;

const nameOf = ({ positionals: [word] }: Invocation): string => {
  if (!word) throw new UsageError("Give the proposal's name.");
  return word.replace(/^proposals?\//, '');
};
/** Throws ScsError if the parser returned a problem's text in place of a proposal. */
const validProposal = (proposal: Proposal | string): Proposal => {
  if (typeof proposal === 'string') throw new ScsError('ProposalInvalid', `That is no proposal: ${proposal}.`);
  return proposal;
};
const printProposal = ({ out }: Invocation, object: ProposalObject): void => out(proposalLines(object).join('\n'));

/** Signs and adds a vote. Throws ScsError unless the masters count it. */
type CastVote = (proposal: Proposal, approve: boolean) => Promise<ProcessedProposal>;

/** Checks the key at once, and returns a function that votes with it. */
export const voter = async (invocation: Invocation): Promise<CastVote> => {
  const seed = await readSeed(keysOf(invocation), 'durable.key');
  const found = await findGenesis(invocation, () => connect(invocation));
  const genesis = await withCurrentMasters(invocation, found.genesis);
  const key = publicKeyOf(seed);
  const masters = genesis.masters.map(({ publicKey }) => publicKey);
  const problem = voterProblem({ genesis }, key);
  if (problem) throw new ScsError('WrongKey', `The vote would not count: ${problem}.`);
  return async (proposal, approve) => {
    const terms = { key, approve, expiry: invocation.now().getTime() + VOTE_VALIDITY_MS };
    const signature = signStatement(seed, 'proposal.vote', genesisDigest(genesis), { proposal, ...terms });
    const object = await addVote(invocation, proposal.name, { ...terms, signature }, masters);
    if (object.status.votes.some((counted) => counted.key === key && counted.approve === approve)) return object;
    const why =
      object.status.uncounted.find((refused) => refused.key === key)?.message ??
      'the object changed meanwhile; read it again';
    throw new ScsError('VoteRefused', `The masters do not count the vote: ${why}.`);
  };
};

/** The masters report only a change's first fault, so this adds those that `checkFile` finds. */
const withFaultsOfFile = async (error: unknown, checkFile: (() => Promise<unknown>) | undefined): Promise<unknown> => {
  if (!(error instanceof ScsError) || error.code !== 'ProposalRefused') return error;
  try {
    await checkFile?.();
  } catch (faults) {
    if (faults instanceof ScsError && faults.code === 'ProposalInvalid')
      return new ScsError(error.code, `${error.message}\n${faults.message}`);
  }
  return error;
};

export const propose = defineCommand({
  usage: 'kubectl symphony group propose NAME --reason TEXT CHANGE [--keys FOLDER]',
  about: `Makes a Proposal and prints what it would change, or why the masters refuse it. Once two masters
have voted yes, it applies at the end of the epoch. A change of one member's homes applies at once. For example:

  kubectl symphony group propose cheaper --reason "Small shops ask too little" --set fees.query.base=0.5`,
  options: {
    ...CHANGE_OPTIONS,
    reason: { value: 'TEXT', help: 'why the group should make the change' },
    keys: { value: 'FOLDER', help: "a master's key folder: votes yes at once" },
    'dry-run': { help: 'check a change of the catalogue, print the manifest, and send nothing' },
    ...GENESIS_OPTIONS,
    ...KUBE_OPTIONS,
  },
  arguments: 1,
  run: async (invocation) => {
    const name = nameOf(invocation);
    const reason = invocation.required('reason');
    const { change, checkFile } = await changeOf(invocation);
    const proposal = validProposal(readProposal({ name, reason, change }));
    if (invocation.flag('dry-run')) {
      await checkFile?.();
      return invocation.out(printYaml(manifestOf(proposal)));
    }
    const castVote = invocation.text('keys') === undefined ? undefined : await voter(invocation);
    const opened = await openProposal(invocation, proposal).catch(async (error: unknown) => {
      throw await withFaultsOfFile(error, checkFile);
    });
    // The masters remember a proposal after its object is deleted, and its old success would pass for a new one.
    if (opened.status.state !== 'open')
      invocation.err(
        `Proposal ${name} was made before, and is ${opened.status.state}. To make its change again, use another name.`,
      );
    printProposal(invocation, castVote ? await castVote(proposal, true) : opened);
  },
});

export const vote = defineCommand({
  usage: 'kubectl symphony group vote NAME yes|no --keys FOLDER [--digest HEX]',
  about: `Signs the vote, adds it to the Proposal and waits until the masters have counted it. Until the proposal
is enacted, a yes can become a no. A no stands.`,
  options: {
    keys: { value: 'FOLDER', help: "the master's key folder" },
    digest: { value: 'HEX', help: 'sign only the text with this digest, as group proposals NAME printed it' },
    ...GENESIS_OPTIONS,
    ...KUBE_OPTIONS,
  },
  arguments: 2,
  run: async (invocation) => {
    const name = nameOf(invocation);
    const verdict = invocation.positionals[1];
    const digest = invocation.text('digest');
    if (verdict !== 'yes' && verdict !== 'no')
      throw new UsageError(`Say yes or no: kubectl symphony group vote ${name} yes.`);
    const castVote = await voter(invocation);
    const object = await getProposal(invocation, name);
    const proposal = validProposal(proposalIn(object));
    if (digest !== undefined && digest !== proposalDigest(proposal))
      throw new ScsError(
        'ProposalChanged',
        `Proposal ${name} is not the text with that digest, so nothing was signed. Read it again.`,
      );
    if (object.status?.state === 'refused')
      throw new ScsError('ProposalRefused', `The masters refuse proposal ${name}: ${object.status.message}.`);
    printProposal(invocation, await castVote(proposal, verdict === 'yes'));
  },
});

const proposalJson = ({ metadata, spec, status }: ProposalObject): object => ({
  name: metadata.name,
  reason: spec.reason,
  change: spec.change,
  ...status,
});

const showOne = async (invocation: Invocation, format: string): Promise<void> => {
  const object = await getProposal(invocation, nameOf(invocation));
  if (format === 'json') invocation.out(JSON.stringify(proposalJson(object), undefined, 2));
  else printProposal(invocation, object);
};

const showAll = async (invocation: Invocation, format: string): Promise<void> => {
  const objects = await listProposals(invocation);
  if (format === 'json') invocation.out(JSON.stringify(objects.map(proposalJson), undefined, 2));
  else if (objects.length > 0) invocation.out(proposalTable(objects).join('\n'));
  else invocation.out('There are no proposals. kubectl symphony group propose makes one.');
};

export const proposals = defineCommand({
  usage: 'kubectl symphony group proposals [NAME]',
  options: {
    output: outputOption('text or json'),
    ...KUBE_OPTIONS,
  },
  arguments: 1,
  run: async (invocation) => {
    const format = formatOf(invocation, ['text', 'json']);
    return invocation.positionals.length > 0 ? showOne(invocation, format) : showAll(invocation, format);
  },
});
