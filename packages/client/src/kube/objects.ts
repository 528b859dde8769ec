/** Validates objects from the API server, like any other untrusted input. */
import * as z from 'zod';
import type { CertifiedLeaf } from '@scs/protocol/core';
import {
  DomainStatus,
  Proof,
  SettlementSpec,
  SettlementStatus,
  TaskSpec,
  TaskStatus,
  type Task,
} from '@scs/protocol/resources';

import { parseAs } from '../files/yaml-file.ts';
import { UnsignedTaskError, unsignedTaskFrom } from './unsigned-task.ts';

const SERVER = "The API server's answer";
const TaskObject = z.object({
  apiVersion: z.string(),
  kind: z.literal('Task'),
  metadata: z.looseObject({ name: z.string(), namespace: z.string(), uid: z.string().max(64).optional() }),
  spec: TaskSpec,
  status: TaskStatus.optional(),
});
/** `from` names the object's origin in error messages. */
export const taskFrom = (object: unknown, from = SERVER): Task => {
  const unsigned = unsignedTaskFrom(object);
  if (unsigned) throw new UnsignedTaskError(unsigned);
  return parseAs(TaskObject, object, 'TaskMalformed', `${from} is not a Task`) as Task;
};

const SettlementObject = z.object({ spec: SettlementSpec, status: SettlementStatus.optional() });
export type SettlementObject = z.infer<typeof SettlementObject>;
export const settlementFrom = (object: unknown): SettlementObject =>
  parseAs(SettlementObject, object, 'SettlementMalformed', `${SERVER} is not a Settlement`);

const DomainObject = z.object({ status: z.object({ odometers: DomainStatus.shape.odometers }).optional() });
export const odometersFrom = (object: unknown): readonly PublicOdometer[] | undefined =>
  parseAs(DomainObject, object, 'DomainMalformed', `${SERVER} is not a Domain`).status?.odometers;

export type PublishedSlot = NonNullable<z.infer<typeof DomainStatus>['places']>[number];
const DomainWithSlots = z.object({ status: DomainStatus.pick({ places: true }) });
export const domainSlotsFrom = (object: unknown): readonly PublishedSlot[] =>
  DomainWithSlots.safeParse(object).data?.status.places ?? [];

const ListObject = z.looseObject({
  metadata: z.looseObject({ continue: z.string().optional() }).default({}),
  items: z.array(z.unknown()),
});
export interface TaskPage {
  readonly tasks: readonly Task[];
  readonly next: string | undefined;
}
/** Malformed objects and unsigned Tasks are skipped. */
export const tasksFrom = (list: unknown): TaskPage => {
  const { items, metadata } = ListObject.parse(list);
  return {
    tasks: items
      .filter((item) => !unsignedTaskFrom(item))
      .flatMap((item) => TaskObject.safeParse(item).data ?? [])
      .map((task) => task as Task),
    next: metadata.continue,
  };
};

type Texts = Readonly<Record<string, string>> | undefined;
type Files = Readonly<Record<string, Uint8Array>>;
const bytesOf = (texts: Texts, encoding: 'utf8' | 'base64'): Files =>
  Object.fromEntries(Object.entries(texts ?? {}).map(([key, text]) => [key, Buffer.from(text, encoding)]));
/** Returns a ConfigMap's data and binaryData together. */
export const configMapFiles = ({ data, binaryData }: Partial<Record<'data' | 'binaryData', Texts>>): Files => ({
  ...bytesOf(data, 'utf8'),
  ...bytesOf(binaryData, 'base64'),
});
export const secretFiles = ({ data }: { readonly data?: Texts }): Files => bytesOf(data, 'base64');

/** A Kubernetes event, as `kubectl events` shows it. */
export interface TaskEvent {
  /** The time of its last occurrence, in RFC 3339. */
  readonly time: string;
  readonly type: string;
  readonly reason: string;
  readonly message: string;
}
const when = z.union([z.date().transform((date) => date.toISOString()), z.string()]).nullish();
const EventList = z.looseObject({
  items: z.array(
    z.looseObject({
      type: z.string().nullish(),
      reason: z.string().nullish(),
      message: z.string().nullish(),
      eventTime: when,
      lastTimestamp: when,
      series: z.looseObject({ lastObservedTime: when }).nullish(),
    }),
  ),
});
export const eventsFrom = (list: unknown): readonly TaskEvent[] =>
  EventList.parse(list)
    .items.map(({ type, reason, message, eventTime, lastTimestamp, series }) => ({
      time: series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? '',
      type: type ?? 'Normal',
      reason: reason ?? '',
      message: message ?? '',
    }))
    .toSorted((a, b) => (a.time < b.time ? -1 : 1));

export const leafOf = ({ key, value, siblings, head, votes }: z.infer<typeof Proof>): CertifiedLeaf => ({
  key,
  value,
  siblings,
  certificate: { head: { ...head, generation: BigInt(head.generation), height: BigInt(head.height) }, votes },
});

export type PublicOdometer = NonNullable<z.infer<typeof DomainStatus>['odometers']>[number];
