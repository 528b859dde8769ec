/**
 * Reads and writes Actor and Registration objects (rules N3, N4). A Registration holds a member's
 * numbered statement: register, amend or leave. The masters show the outcome in the member's Actor,
 * whose status counts the statements. All functions throw ScsError.
 */
import { AuthenticationV1Api } from '@kubernetes/client-node';
import * as z from 'zod';
import type { Genesis } from '@scs/protocol/governance';
import { decodeRecord, type Records } from '@scs/protocol/log';
import {
  ActorSpec,
  ActorStatus,
  API_VERSION,
  GROUP,
  registrationName,
  RegistrationStatus,
  VERSION,
  type RegistrationSpec,
} from '@scs/protocol/resources';
import { sleep } from '@scs/runtime';
import { ignoring, relayedError, ScsError } from '@scs/client/core';
import { checkCertified, kubeConfig, requestClusterObject } from '@scs/client/cluster';
import type { Invocation } from '../shell/command.ts';
import { LOOK_MS, POLL_LIMITS } from '../shell/polling.ts';

/** Polls `look` until it gives a value. `what` completes "Waiting for the masters to ...". */
export const waitFor = async <T>(
  invocation: Invocation,
  what: string,
  look: () => Promise<T | undefined>,
): Promise<T> => {
  for (let polls = 0; polls < POLL_LIMITS.most; polls++) {
    const found = await look();
    if (found !== undefined) return found;
    if (polls === POLL_LIMITS.quiet) invocation.err(`Waiting for the masters to ${what} ...`);
    await sleep(LOOK_MS, invocation.signal);
  }
  throw new ScsError(
    'MastersUnavailable',
    `The masters did not ${what} in time. See kubectl symphony masters, and run this again.`,
  );
};

export const currentUserName = async (invocation: Invocation): Promise<string> => {
  const review = z.object({ status: z.object({ userInfo: z.object({ username: z.string() }) }) });
  const ask = () => kubeConfig(invocation).makeApiClient(AuthenticationV1Api).createSelfSubjectReview({ body: {} });
  return (await requestClusterObject(invocation, 'your user name', review, ask)).status.userInfo.username;
};

/** AWS's SDKs name a role's session after the time, and EC2 after the instance. */
const GENERATED_SESSION = /(?<=:assumed-role\/[^/]+\/)([a-zA-Z-]*\d{10,}|i-[0-9a-f]{17})$/;

/** Returns the entry that keeps matching this user when its credentials are renewed. */
export const lastingUserName = (user: string): string => user.replace(GENERATED_SESSION, '*');

export type ActorStanding = z.infer<typeof ActorStatus>;
const Actor = z.object({ spec: ActorSpec, status: ActorStatus.optional() });
export type Actor = z.infer<typeof Actor>;

export const listActors = (
  invocation: Invocation,
  filter: { fieldSelector?: string } = {},
): Promise<{ items: Actor[] }> =>
  requestClusterObject(invocation, 'the actors', z.object({ items: z.array(Actor) }), (api) =>
    api.listClusterCustomObject({ group: GROUP, version: VERSION, plural: 'actors', ...filter }),
  );

/** Returns the records of the actors that the cluster shows, after checking their certificates. */
export const certifiedActors = async (invocation: Invocation, genesis: Genesis): Promise<Records['actor'][]> => {
  const proofs = (await listActors(invocation)).items
    .flatMap(({ status }) => (status?.successor ? [] : (status?.proof ?? [])))
    .filter(({ key }) => key.startsWith('actor/'));
  await checkCertified(invocation, genesis, proofs, 'the actors');
  return proofs.map(({ value }) => decodeRecord('actor', value));
};

/** Finds the actor of this name. A key that was replaced is left out. */
export const actorCalled = async (invocation: Invocation, name: string): Promise<Actor | undefined> =>
  (await listActors(invocation)).items.find(({ spec, status }) => spec.displayName === name && !status?.successor);

/** Returns the actor's status as the masters show it. After a rename, two objects exist briefly. */
export const readActorStanding = async (
  invocation: Invocation,
  address: string,
): Promise<ActorStanding | undefined> => {
  const { items } = await listActors(invocation, { fieldSelector: `spec.address=${address}` });
  const standings = items.flatMap(({ status }) => status ?? []);
  const [newest] = standings.toSorted((a, b) => (b.statements ?? 0) - (a.statements ?? 0));
  return newest;
};

export const waitForActor = (
  invocation: Invocation,
  address: string,
  what: string,
  holds: (standing: ActorStanding) => boolean,
): Promise<ActorStanding> =>
  waitFor(invocation, what, async () => {
    const standing = await readActorStanding(invocation, address);
    return standing && holds(standing) ? standing : undefined;
  });

const REGISTRATIONS = { group: GROUP, version: VERSION, plural: 'registrations' };
export const statusOf = async (
  invocation: Invocation,
  spec: RegistrationSpec,
): Promise<RegistrationStatus | undefined> => {
  const name = registrationName(spec);
  const object = z.object({ status: RegistrationStatus.optional() });
  const asked = requestClusterObject(invocation, `registration ${name}`, object, (api) =>
    api.getClusterCustomObject({ ...REGISTRATIONS, name }),
  );
  return (await asked.catch(ignoring('NotFound')))?.status;
};

/** Creates the Registration, unless an earlier run has done so. */
const createRegistration = async (invocation: Invocation, name: string, spec: RegistrationSpec): Promise<void> => {
  const body = { apiVersion: API_VERSION, kind: 'Registration', metadata: { name }, spec };
  const created = requestClusterObject(invocation, `registration ${name}`, z.unknown(), (api) =>
    api.createClusterCustomObject({ ...REGISTRATIONS, body }),
  );
  await created.catch(ignoring('AlreadyExists')).catch((cause: unknown) => {
    if (!(cause instanceof ScsError) || cause.code !== 'Forbidden') throw cause;
    throw new ScsError(
      cause.code,
      "You may not create Registrations. Ask the cluster's administrator for the ClusterRole scs-applicant.",
    );
  });
};

/** Submits the statement to the masters, and waits until the Actor shows it. */
export const declareRegistration = async (
  invocation: Invocation,
  address: string,
  spec: RegistrationSpec,
): Promise<ActorStanding> => {
  const name = registrationName(spec);
  await createRegistration(invocation, name, spec);
  const status = await waitFor(invocation, `look at registration ${name}`, () => statusOf(invocation, spec));
  const { state, reason = 'Refused', message } = status;
  if (state === 'Waiting')
    throw relayedError(reason, `Registration ${name} waits for its turn: ${message}. Run this again later.`);
  if (state !== 'Decided') throw relayedError(reason, `The masters refuse it: ${message}.`);
  const { number } = spec.register ?? spec.amend ?? spec.leave!;
  return waitForActor(invocation, address, 'show the actor', ({ statements = 0 }) => statements >= number);
};
