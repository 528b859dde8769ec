/** Reads and writes Proposal objects (rule G5). All functions throw ScsError. */
import * as z from 'zod';
import { CatalogueChange } from '@scs/protocol/catalogue';
import { GROUP, ProposalSpec, ProposalStatus, VERSION } from '@scs/protocol/resources';
import type { Proposal } from '@scs/protocol/governance';
import { sleep } from '@scs/runtime';
import { ignoring, ScsError } from '@scs/client/core';
import { requestClusterObject } from '@scs/client/cluster';
import { LOOK_MS, POLL_LIMITS } from '../shell/polling.ts';
import type { Invocation } from '../shell/command.ts';

const ProposalObject = z.looseObject({
  metadata: z.looseObject({ name: z.string(), generation: z.int(), creationTimestamp: z.string() }),
  spec: ProposalSpec.extend({ change: z.looseObject({ kind: z.string() }) }),
  status: ProposalStatus.optional(),
});
export type ProposalObject = z.infer<typeof ProposalObject>;
export type ProcessedProposal = ProposalObject & { readonly status: ProposalStatus };
export type SignedVote = NonNullable<ProposalSpec['votes']>[number];
type ApiCall = Parameters<typeof requestClusterObject>[3];

const KIND = { group: GROUP, version: VERSION, plural: 'proposals' };

export const manifestOf = ({ name, ...spec }: Proposal) => ({
  apiVersion: `${GROUP}/${VERSION}`,
  kind: 'Proposal',
  metadata: { name },
  spec,
});

export const catalogueChangesIn = ({ spec }: ProposalObject): readonly CatalogueChange[] =>
  z.array(CatalogueChange).safeParse(spec.change['changes']).data ?? [];

const request = (invocation: Invocation, name: string, call: ApiCall): Promise<ProposalObject> =>
  requestClusterObject(invocation, `proposal ${name}`, ProposalObject, call);

export const getProposal = (invocation: Invocation, name: string): Promise<ProposalObject> =>
  request(invocation, name, (api) => api.getClusterCustomObject({ ...KIND, name }));

/** Oldest first. */
export const listProposals = async (invocation: Invocation): Promise<readonly ProposalObject[]> => {
  const list = z.object({ items: z.array(ProposalObject) });
  const { items } = await requestClusterObject(invocation, 'the proposals', list, (api) =>
    api.listClusterCustomObject(KIND),
  );
  return items.toSorted((a, b) => Date.parse(a.metadata.creationTimestamp) - Date.parse(b.metadata.creationTimestamp));
};

/** Waits until the masters have processed the object's current generation. */
const waitUntilProcessed = async (invocation: Invocation, name: string): Promise<ProcessedProposal> => {
  for (let polls = 0; polls < POLL_LIMITS.most; polls++) {
    await sleep(LOOK_MS, invocation.signal);
    const object = await getProposal(invocation, name);
    if (object.status?.observedGeneration === object.metadata.generation) return { ...object, status: object.status };
    if (polls === POLL_LIMITS.quiet) invocation.err(`Waiting for the masters to look at proposal ${name} ...`);
  }
  throw new ScsError(
    'MastersUnavailable',
    `Proposal ${name} is stored, but no master has looked at it. See kubectl symphony masters.`,
  );
};

/** Creates the Proposal. If the masters reject it, it is deleted so that its name stays free. */
export const openProposal = async (invocation: Invocation, proposal: Proposal): Promise<ProcessedProposal> => {
  const { name } = proposal;
  const parameters = { ...KIND, body: manifestOf(proposal), fieldManager: 'kubectl-symphony' };
  await request(invocation, name, (api) => api.createClusterCustomObject(parameters));
  const object = await waitUntilProcessed(invocation, name);
  if (object.status.state !== 'refused') return object;
  // An applicant may lack permission to delete it, and must still see the reason.
  await Promise.allSettled([
    requestClusterObject(invocation, `proposal ${name}`, z.unknown(), (api) =>
      api.deleteClusterCustomObject({ ...KIND, name }),
    ),
  ]);
  throw new ScsError('ProposalRefused', `The masters refuse proposal ${name}: ${object.status.message}.`);
};

/** Adds a vote, and keeps the existing votes of the other `masters`. */
export const addVote = async (
  invocation: Invocation,
  name: string,
  vote: SignedVote,
  masters: readonly string[],
): Promise<ProcessedProposal> => {
  for (let tries = 1; ; tries++) {
    const object = await getProposal(invocation, name);
    const otherVotes = masters.flatMap((key) =>
      key === vote.key ? [] : (object.spec.votes?.findLast((other) => other.key === key) ?? []),
    );
    const parameters = { ...KIND, name, body: { ...object, spec: { ...object.spec, votes: [...otherVotes, vote] } } };
    try {
      await request(invocation, name, (api) => api.replaceClusterCustomObject(parameters));
      return await waitUntilProcessed(invocation, name);
    } catch (cause) {
      // A 409 means that somebody else wrote the object in between.
      if (!(cause instanceof ScsError) || cause.code !== 'AlreadyExists' || tries === 5) throw cause;
    }
  }
};

/**
 * Finds the proposal of an earlier run, or opens it. A failed proposal keeps its name, so each
 * attempt gets a numbered one.
 */
export const ensureProposal = async (invocation: Invocation, proposal: Proposal): Promise<ProposalObject> => {
  for (let attempt = 1; ; attempt++) {
    const name = `${proposal.name}-${attempt}`;
    const existing = await getProposal(invocation, name).catch(ignoring('NotFound'));
    if (['rejected', 'refused', 'lapsed'].includes(existing?.status?.state ?? '')) continue;
    return existing ?? openProposal(invocation, { ...proposal, name });
  }
};
