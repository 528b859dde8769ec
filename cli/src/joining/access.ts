/**
 * An invited member is a service account in the masters' cluster. Its invitation has a short-lived
 * token, with which it fetches its own. The first token is bound to a Secret, so deleting that
 * Secret uses the invitation up. A member can't make tokens, and so can't extend its access.
 */
import * as z from 'zod';
import { manifestText, namespaceObject } from '../founding/group-folder.ts';
import type { Invocation } from '../shell/command.ts';
import { kubectl } from '../shell/programs.ts';
import type { Invitation } from './invitation.ts';

export const MEMBERS_NAMESPACE = 'scs-members';
/** A member's name has no dot, so these can't be another member's. */
export const secretNames = (member: string) => ({ token: `${member}.token`, invitation: `${member}.invitation` });

const INVITATION_HOURS = 72;
const RBAC = 'rbac.authorization.k8s.io';
const MEMBER_LABEL = 'scp.symphony.foundation/member';

/** Binds a role in the namespace of `metadata`, or without one in the whole cluster. */
export const binding = (
  metadata: { readonly name: string; readonly namespace?: string },
  role: string,
  subjects: readonly object[],
  kind: 'Role' | 'ClusterRole' = 'ClusterRole',
): object => ({
  apiVersion: `${RBAC}/v1`,
  kind: metadata.namespace ? 'RoleBinding' : 'ClusterRoleBinding',
  metadata,
  roleRef: { apiGroup: RBAC, kind, name: role },
  subjects,
});

const labelsOf = (name: string) => ({ [MEMBER_LABEL]: name });

const objectsOf = (name: string, tasksNamespace: string | undefined): object[] => {
  const secrets = secretNames(name);
  const labels = labelsOf(name);
  const own = { name, namespace: MEMBERS_NAMESPACE, labels };
  const elsewhere = { name: `scs-member-${name}`, labels };
  const subjects = [{ kind: 'ServiceAccount', name, namespace: MEMBERS_NAMESPACE }];
  const onSecret = (secret: string, ...verbs: string[]) => ({
    apiGroups: [''],
    resources: ['secrets'],
    resourceNames: [secret],
    verbs,
  });
  return [
    namespaceObject(MEMBERS_NAMESPACE),
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: own },
    { apiVersion: 'v1', kind: 'Secret', metadata: { ...own, name: secrets.invitation } },
    {
      apiVersion: `${RBAC}/v1`,
      kind: 'Role',
      metadata: own,
      rules: [onSecret(secrets.token, 'get'), onSecret(secrets.invitation, 'get', 'delete')],
    },
    binding(own, name, subjects, 'Role'),
    binding(elsewhere, 'scs-applicant', subjects),
    ...(tasksNamespace ? [binding({ ...elsewhere, namespace: tasksNamespace }, 'scs-submitter', subjects)] : []),
  ];
};

/** Without a token, the cluster fills in one that never expires. */
const tokenSecret = (name: string, token: string | undefined): object => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: {
    name: secretNames(name).token,
    namespace: MEMBERS_NAMESPACE,
    labels: labelsOf(name),
    annotations: { 'kubernetes.io/service-account.name': name },
  },
  ...(token ? { stringData: { token } } : { type: 'kubernetes.io/service-account-token' }),
});

const TokenRequest = z.object({ status: z.object({ token: z.string(), expirationTimestamp: z.string() }) });

/** The API server may grant fewer hours. */
const issueToken = async (invocation: Invocation, name: string, hours: number, ...flags: readonly string[]) => {
  const request = ['create', 'token', name, `--namespace=${MEMBERS_NAMESPACE}`, `--duration=${hours}h`, ...flags];
  const { status } = TokenRequest.parse(JSON.parse(await kubectl(invocation, [...request, '--output=json'])));
  return { token: status.token, expires: status.expirationTimestamp };
};

/** Ends the earlier tokens of that name, and returns the invitation's. Throws ScsError. */
export const grantAccess = async (
  invocation: Invocation,
  { name, role, namespace }: Pick<Invitation, 'name' | 'role' | 'namespace'>,
  days: number | 'unlimited',
): Promise<Pick<Invitation, 'token' | 'expires' | 'accessEnds'>> => {
  const apply = (objects: readonly object[]) =>
    kubectl(invocation, ['apply', '--server-side', '--filename=-'], manifestText(objects));
  const earlier = ['--all-namespaces', `--selector=${MEMBER_LABEL}=${name}`];
  await kubectl(invocation, ['delete', 'secrets,serviceaccounts,rolebindings', ...earlier]);
  await apply(objectsOf(name, role === 'submitter' ? namespace : undefined));
  const hours = days === 'unlimited' ? Infinity : days * 24;
  const own = days === 'unlimited' ? undefined : await issueToken(invocation, name, hours);
  await apply([tokenSecret(name, own?.token)]);
  const bound = ['--bound-object-kind=Secret', `--bound-object-name=${secretNames(name).invitation}`];
  const invited = await issueToken(invocation, name, Math.min(hours, INVITATION_HOURS), ...bound);
  return { ...invited, ...(own && { accessEnds: own.expires }) };
};
