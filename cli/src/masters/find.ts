/** Finds the masters' pods, and reads their metrics. */
import { brokenLinks, linkTableOf } from '@scs/runtime';
import { ScsError } from '@scs/client/core';
import type { KubeAccess } from '@scs/client/cluster';
import type { Invocation } from '../shell/command.ts';
import { parseMetrics, type MasterMetricValues } from './metrics.ts';
import { isRemote } from './peers.ts';

const HEALTH_PORT = 8080;
const POLICY_ADVICE =
  "If the masters' pods are ready, a NetworkPolicy may keep the API server from them: set the chart's networkPolicy.apiServerFrom.";

type GroupMetrics = readonly MasterMetricValues[];
/**
 * Reads the metrics of the masters in a namespace. A master that doesn't answer is part of the
 * group's status. Missing pods, missing permissions and an unreachable API server say nothing about
 * the group, so they give an error.
 */
const mastersIn = async (
  kube: KubeAccess,
  namespace: string,
  err: Invocation['err'],
): Promise<GroupMetrics | ScsError> => {
  const readMetrics = (index: number): Promise<string | ScsError | undefined> =>
    kube.getFromPod(namespace, `scs-master-${index}-0`, HEALTH_PORT, 'metrics').catch((cause: unknown) => {
      if (cause instanceof ScsError) return cause;
      throw cause;
    });
  const answers = await Promise.all([0, 1, 2].map(readMetrics));
  const problems = answers.filter((answer) => answer instanceof ScsError);
  const forbidden = problems.find(({ code }) => code === 'Forbidden');
  if (forbidden) return forbidden;
  const [firstProblem] = problems;
  // An enforced NetworkPolicy drops the calls or refuses them, except on the API server's own node.
  if (firstProblem && problems.length === answers.length && problems.every(({ code }) => code === 'ClusterUnreachable'))
    return new ScsError(firstProblem.code, `${firstProblem.message} ${POLICY_ADVICE}`);
  if (answers.every((answer) => answer === undefined))
    return new ScsError(
      'NotFound',
      `There are no masters in namespace ${namespace}. Where they are, say with -n NAMESPACE.`,
    );
  const group = answers.map((answer) => (typeof answer === 'string' ? parseMetrics(answer) : undefined));
  // A master that its peers can't hear either is down, and the advice would lead away from the cause.
  const unheard = brokenLinks(linkTableOf(group.map((metrics) => metrics?.keys() ?? []))).map(({ to }) => to);
  if (answers.some((answer, index) => answer instanceof ScsError && !unheard.includes(index))) err(POLICY_ADVICE);
  for (const [index, answer] of answers.entries()) {
    if (typeof answer === 'string' || isRemote(group, index)) continue;
    err(`master ${index}: ${answer?.message ?? `there is no pod scs-master-${index}-0 in namespace ${namespace}.`}`);
  }
  return group;
};

/** Uses the first namespace that has masters. If none has, it throws the first one's ScsError. */
export const findMasters = async (
  kube: KubeAccess,
  namespaces: readonly string[],
  err: Invocation['err'],
): Promise<GroupMetrics> => {
  const problems: ScsError[] = [];
  for (const namespace of namespaces) {
    const outcome = await mastersIn(kube, namespace, err);
    if (!(outcome instanceof ScsError)) return outcome;
    problems.push(outcome);
  }
  throw problems[0]!;
};
