/** The user's own cluster, as the variables of `make demo` describe it. */
import { makeCommand } from '../commands.ts';

export interface Target {
  /** CONTEXT: a context of the user's kubeconfig. */
  readonly context: string;
  /** REGISTRY, such as `registry.example/team`. Only a cluster of kind does without. */
  readonly registry: string | undefined;
  /** VALUES: a file of Helm values for all three charts. */
  readonly valuesFile: string | undefined;
  /** YES=1 answers the question. */
  readonly isConfirmed: boolean;
  /** AUTOSCALING=1 says that the cluster adds nodes when it lacks room. */
  readonly addsNodes: boolean;
}

/** Names the demo's group. Each cluster has its own keys, so a demo on one leaves the demo on another usable. */
export const groupNameOf = (context: string | undefined): string =>
  context ? `demo-${encodeURIComponent(context)}` : 'demo';

export const removalCommand = (context: string | undefined): string =>
  context ? makeCommand('clean-demo', { CONTEXT: context }) : makeCommand('clean-cluster');

export const tourCommand = (target: Target | undefined): string =>
  makeCommand('tour', { CONTEXT: target?.context, REGISTRY: target?.registry });
