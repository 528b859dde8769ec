/** The inputs and the desired content of a projected object (rule G7). */
import type { CertifiedLeaf } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import type { State } from '@scs/protocol/log';
import type { StatusProof } from './results/proof.ts';

export interface DesiredObject {
  readonly labels?: Readonly<Record<string, string>>;
  readonly spec: object;
  readonly status: { readonly proof?: StatusProof; readonly [field: string]: unknown };
}
export interface ProjectionSources {
  readonly genesis: Genesis;
  readonly state: State;
  readonly leaf: (key: string) => CertifiedLeaf | undefined;
}
