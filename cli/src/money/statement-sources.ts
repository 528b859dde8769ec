/** Reads from the cluster what an escrow's fees were for. The chain has only one sum for each batch. */
import { CoreV1Api, CustomObjectsApi } from '@kubernetes/client-node';
import * as z from 'zod';
import { apiCaller, connect, kubeConfig } from '@scs/client/cluster';
import { ignoring } from '@scs/client/core';
import { decodeCanonical, fromHex } from '@scs/protocol/core';
import { ChallengeStatus, GROUP, VERSION, type Task } from '@scs/protocol/resources';
import type { Invocation } from '../shell/command.ts';

const ChallengeObject = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({ challenger: z.string().optional() }),
  status: ChallengeStatus.pick({ bond: true, bondState: true, proof: true }).default({}),
});
const Cancellation = z.object({ involvedObject: z.object({ name: z.string(), uid: z.string() }) });
const BatchContents = z.object({ tasks: z.array(z.string()), bonds: z.array(z.string()).default([]) });
/** The IDs of a batch's tasks, or of the challenges whose bonds it takes. */
export type BatchContents = z.infer<typeof BatchContents>;

/** The objects of one namespace, whoever pays for them. */
export interface NamespaceObjects {
  readonly namespace: string;
  readonly tasks: readonly Task[];
  readonly challenges: readonly z.infer<typeof ChallengeObject>[];
  /** The names of cancelled Tasks by their uids, for as long as the API server keeps the events. */
  readonly cancelled: ReadonlyMap<string, string>;
}

const itemsOf = <T>(schema: z.ZodType<T>, list: unknown): T[] =>
  (z.object({ items: z.array(z.unknown()) }).safeParse(list).data?.items ?? []).flatMap(
    (item) => schema.safeParse(item).data ?? [],
  );

/** Throws ScsError. */
export const readNamespace = async (invocation: Invocation): Promise<NamespaceObjects> => {
  const kube = connect(invocation);
  const { namespace } = kube;
  const config = kubeConfig(invocation);
  const send = apiCaller(invocation.signal, config);
  const [tasks, challenges, events] = await Promise.all([
    kube.tasks(namespace, Infinity),
    send(`the challenges of ${namespace}`, () =>
      config
        .makeApiClient(CustomObjectsApi)
        .listNamespacedCustomObject({ group: GROUP, version: VERSION, plural: 'challenges', namespace }),
    ),
    send(`the events of ${namespace}`, () =>
      config
        .makeApiClient(CoreV1Api)
        .listNamespacedEvent({ namespace, fieldSelector: 'involvedObject.kind=Task,reason=Cancelled' }),
    ).catch(ignoring('Forbidden')),
  ]);
  return {
    namespace,
    tasks,
    challenges: itemsOf(ChallengeObject, challenges),
    cancelled: new Map(itemsOf(Cancellation, events).map(({ involvedObject: { uid, name } }) => [uid, name])),
  };
};

/** Leaves out the batches that the masters no longer show. Throws ScsError. */
export const readBatchContents = async (
  invocation: Invocation,
  numbers: readonly bigint[],
): Promise<ReadonlyMap<bigint, BatchContents>> => {
  const kube = connect(invocation);
  const found = new Map<bigint, BatchContents>();
  for (const number of numbers) {
    const object = await kube.settlement(`settlement-${number}`).catch(ignoring('Forbidden'));
    const record = object?.status?.proof?.value;
    const contents = record === undefined ? undefined : BatchContents.safeParse(decodeCanonical(fromHex(record))).data;
    if (contents) found.set(number, contents);
  }
  return found;
};
