import type {
  EventsV1Event,
  V1ConfigMap,
  V1Namespace,
  V1NetworkPolicy,
  V1Node,
  V1PersistentVolumeClaim,
  V1Pod,
  V1Secret,
  V1Service,
  V1ReplicaSet,
  V1StatefulSet,
} from '@kubernetes/client-node';
import type { ObjectMeta } from '@scs/protocol/resources';

export type { ObjectMeta, OwnerReference } from '@scs/protocol/resources';

/** The fields that every object has. */
export interface KubeObject {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly metadata: ObjectMeta;
}

/** Replaces the `Date` fields of client-node's types with the strings that the wire has. */
export type Raw<T> = T extends Date
  ? string
  : T extends readonly (infer U)[]
    ? Raw<U>[]
    : T extends object
      ? { [K in keyof T]: Raw<T[K]> }
      : T;

/** A client-node type as raw JSON with metadata. */
export type Wire<T> = Omit<Raw<T>, 'metadata' | 'apiVersion' | 'kind'> & KubeObject;

export type Pod = Wire<V1Pod>;
export type ConfigMap = Wire<V1ConfigMap>;
export type Secret = Wire<V1Secret>;
export type Service = Wire<V1Service>;
export type ReplicaSet = Wire<V1ReplicaSet>;
export type StatefulSet = Wire<V1StatefulSet>;
export type PersistentVolumeClaim = Wire<V1PersistentVolumeClaim>;
export type NetworkPolicy = Wire<V1NetworkPolicy>;
export type KubeEvent = Wire<EventsV1Event>;
export type Node = Wire<V1Node>;
export type Namespace = Wire<V1Namespace>;
