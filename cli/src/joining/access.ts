/**
 * An invited member is a service account in the masters' cluster. Its invitation has a short-lived
 * token, with which it fetches its own. The first token is bound to a Secret, so deleting that
 * Secret uses the invitation up. A member can't make tokens, and so can't extend its access.
 */
import { namespaceObject } from '../founding/group-folder.ts';
import type { Invocation } from '../shell/command.ts';
import { kubectl } from '../shell/programs.ts';
import type { Invitation } from './invitation.ts';
import { AccountTokens, applyObjects } from './tokens.ts';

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

/** Returns a member's service account, invitation Secret, role and bindings. */
const objectsOf = (name: string, tasksNamespace: string | undefined): object[] => {
  const secrets = secretNames(name);
  const labels = labelsOf(name);
  const accountMetadata = { name, namespace: MEMBERS_NAMESPACE, labels };
  const bindingMetadata = { name: `scs-member-${name}`, labels };
  const subjects = [{ kind: 'ServiceAccount', name, namespace: MEMBERS_NAMESPACE }];
  const onSecret = (secret: string, ...verbs: string[]) => ({
    apiGroups: [''],
    resources: ['secrets'],
    resourceNames: [secret],
    verbs,
  });
  return [
    namespaceObject(MEMBERS_NAMESPACE),
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: accountMetadata },
    { apiVersion: 'v1', kind: 'Secret', metadata: { ...accountMetadata, name: secrets.invitation } },
    {
      apiVersion: `${RBAC}/v1`,
      kind: 'Role',
      metadata: accountMetadata,
      rules: [onSecret(secrets.token, 'get'), onSecret(secrets.invitation, 'get', 'delete')],
    },
    binding(accountMetadata, name, subjects, 'Role'),
    binding(bindingMetadata, 'scs-applicant', subjects),
    ...(tasksNamespace ? [binding({ ...bindingMetadata, namespace: tasksNamespace }, 'scs-submitter', subjects)] : []),
  ];
};

/** Ends all tokens of that name. Throws ScsError. */
export const endAccess = async (invocation: Invocation, name: string): Promise<void> => {
  const selector = ['--all-namespaces', `--selector=${MEMBER_LABEL}=${name}`];
  await kubectl(invocation, ['delete', 'secrets,serviceaccounts,rolebindings', ...selector]);
};

/** Ends the earlier tokens of that name, and returns the invitation's. Throws ScsError. */
export const grantAccess = async (
  invocation: Invocation,
  { name, role, namespace }: Pick<Invitation, 'name' | 'role' | 'namespace'>,
  days: number | 'unlimited',
): Promise<Pick<Invitation, 'token' | 'expires' | 'accessEnds'>> => {
  await endAccess(invocation, name);
  await applyObjects(invocation, objectsOf(name, role === 'submitter' ? namespace : undefined));
  const secrets = secretNames(name);
  const tokens = new AccountTokens(invocation, { name, namespace: MEMBERS_NAMESPACE, labels: labelsOf(name) });
  const hours = days === 'unlimited' ? Infinity : days * 24;
  const accessEnds = await tokens.storeIn(secrets.token, hours);
  const invited = await tokens.boundTo(secrets.invitation, Math.min(hours, INVITATION_HOURS));
  return { ...invited, ...(accessEnds && { accessEnds }) };
};
