/**
 * `join --invitation` turns an invitation into a member's folder, with its kubeconfig and keys, and
 * enrols the member. It checks all that it can before it writes a file.
 */
import { existsSync } from 'node:fs';
import { CoreV1Api } from '@kubernetes/client-node';
import { isPilot, type Genesis } from '@scs/protocol/governance';
import { decodeGenesisFile } from '@scs/protocol/log';
import { apiCaller, connect, Kubeconfig, kubeConfig } from '@scs/client/cluster';
import {
  ignoring,
  printYaml,
  readPublicFile,
  ScsError,
  UsageError,
  withTexts,
  withoutKubeconfigAdvice,
} from '@scs/client/core';
import { shellWord } from '@scs/runtime/escapes';
import { secretsOf } from '../keys/secrets.ts';
import { VERSION } from '../shell/version.ts';
import { GENESIS_FILE, GroupFolder, namespaceObject, writePrivate } from '../founding/group-folder.ts';
import { agentKeys, enterpriseKeys, submitterKeys } from '../keys/generate.ts';
import type { Invocation } from '../shell/command.ts';
import {
  checkContracts,
  checkFolder,
  checkMasters,
  checkName,
  checkNewKey,
  compareGenesis,
  warnOfOtherHome,
} from './accept-checks.ts';
import { MEMBERS_NAMESPACE, secretNames } from './access.ts';
import { checkInviters, installedGenesis, kubeconfigOf, readInvitation, type Invitation } from './invitation.ts';
import { actorCalled, waitFor } from './objects.ts';

const KUBECONFIG = 'kubeconfig';
const SET_BY_INVITATION = ['keys', 'agent', 'name', 'namespace', 'genesis', 'kubeconfig', 'context'] as const;

/** An invitation, with its decoded genesis and the folder that the member gets. */
interface Joining {
  readonly invitation: Invitation;
  readonly genesis: Genesis;
  readonly folder: GroupFolder;
}

/** Both paths are relative to the member's folder. */
const memberKeysPath = ({ role, name }: Invitation): string => `keys/${role}-${name}`;
const agentKeysPath = ({ name }: Invitation): string => `keys/agent-${name}`;

/** Returns the member's own token, or undefined if the invitation no longer opens the cluster. */
const fetchToken = async (invocation: Invocation, invitation: Invitation): Promise<string | undefined> => {
  const kube = connect({
    ...invocation,
    kubeConfig: new Kubeconfig(kubeconfigOf(invitation, invitation.token), undefined),
  });
  const secrets = secretNames(invitation.name);
  const invitationSecret = await kube.secret(MEMBERS_NAMESPACE, secrets.invitation).catch((cause: unknown) => {
    if (!(cause instanceof ScsError) || cause.code !== 'ClusterUnreachable') return ignoring('Forbidden')(cause);
    const why = withoutKubeconfigAdvice(cause);
    throw new ScsError(cause.code, `${why} Have the way to ${invitation.cluster.server} opened, and run this again.`);
  });
  if (!invitationSecret) return undefined;
  const read = async () => (await kube.secret(MEMBERS_NAMESPACE, secrets.token))?.['token'];
  return Buffer.from(await waitFor(invocation, 'issue your token', read)).toString();
};

/**
 * Returns a kubeconfig with the member's own token. Returns undefined if the invitation has ended,
 * but an interrupted run has stored its kubeconfig in the folder.
 */
const fetchKubeconfig = async (
  invocation: Invocation,
  { invitation, folder }: Joining,
): Promise<object | undefined> => {
  const isExpired = Date.parse(invitation.expires) <= invocation.now().getTime();
  const token = isExpired ? undefined : await fetchToken(invocation, invitation);
  if (token) return kubeconfigOf(invitation, token);
  if (existsSync(folder.at(KUBECONFIG))) return undefined;
  const why = isExpired
    ? `expired at ${invitation.expires}`
    : `was used or withdrawn, or a front end at ${invitation.cluster.server} refuses its token`;
  throw new ScsError('InvitationExpired', `The invitation ${why}. Ask the group's operator for a new one.`);
};

/** Returns an invocation that asks the cluster as the member, and whose options name its folder. */
const asMember = <Given extends Invocation<'home'>>(
  invocation: Given,
  { invitation, folder }: Joining,
  newKubeconfig: object | undefined,
): Given => {
  const withOptions = withTexts(invocation, {
    namespace: invitation.namespace,
    keys: folder.at(memberKeysPath(invitation)),
    agent: folder.at(agentKeysPath(invitation)),
    genesis: folder.at(GENESIS_FILE),
    'system-namespace': invitation.systemNamespace,
    'chain-url': invocation.text('chain-url') ?? invitation.chainUrl,
  });
  const invitingHome = invitation.home === undefined ? [] : [String(invitation.home)];
  const texts: Invocation<'home'>['texts'] = (name) => [
    ...(name === 'home' ? invitingHome : []),
    ...withOptions.texts(name),
  ];
  return { ...withOptions, texts, kubeConfig: new Kubeconfig(newKubeconfig ?? folder.at(KUBECONFIG), undefined) };
};

/**
 * Checks the masters' genesis, the member's name and the way to the masters. Returns the masters'
 * own genesis file, and whether the member is enrolled already.
 */
const checkAgainstGroup = async (
  member: Invocation<never, 'no-probe' | 'new-key'>,
  { invitation, genesis, folder }: Joining,
): Promise<{ genesisText: string; isEnrolled: boolean }> => {
  const genesisText = Buffer.from(await installedGenesis(member, genesis)).toString();
  checkInviters(genesis, decodeGenesisFile(Buffer.from(genesisText)));

  const holder = await actorCalled(member, invitation.name);
  const keyFolder = folder.at(memberKeysPath(invitation));
  const ownAddress = existsSync(keyFolder) ? (await readPublicFile(keyFolder)).address : undefined;
  const asksNewKey = member.flag('new-key');
  if (asksNewKey) checkNewKey(invitation.name, holder, ownAddress);
  else checkName(invitation.name, holder, ownAddress);

  if (!member.flag('no-probe')) await checkMasters(member, invitation, genesis);
  const isEnrolled = !asksNewKey && holder?.status?.state === 'active';
  if (isEnrolled) warnOfOtherHome(member, invitation, holder?.status?.homes);
  else await checkContracts(member, genesis);
  return { genesisText, isEnrolled };
};

/** Ends the invitation by deleting the Secret to which its token is bound. */
const endInvitation = async (member: Invocation, { name }: Invitation): Promise<void> => {
  const config = kubeConfig(member);
  const secret = { namespace: MEMBERS_NAMESPACE, name: secretNames(name).invitation };
  const remove = () => config.makeApiClient(CoreV1Api).deleteNamespacedSecret(secret);
  await apiCaller(member.signal, config)('the invitation', remove).catch(ignoring('NotFound'));
};

/** Writes the keys of an enterprise and of its agent, and the files that install the agent. */
const writeEnterpriseFiles = async (
  invocation: Invocation<'registry'>,
  { invitation, folder }: Joining,
  genesisText: string,
): Promise<void> => {
  const { name, namespace, masters, chip } = invitation;
  await folder.ensureKeys(await enterpriseKeys(name, invocation.now(), chip));
  await folder.ensureKeys(await agentKeys(name, invocation.now(), folder.at(memberKeysPath(invitation))));
  const secrets = await secretsOf(folder.at(agentKeysPath(invitation)), namespace);
  const objects = [namespaceObject(namespace), ...secrets];
  await folder.writeInstallation(invocation, objects, { masters, genesis: genesisText });
};

/**
 * Returns the Helm flags that the owner must add. The owner must accept simulated enclaves itself,
 * so no invitation sets that value.
 */
const valuesToAdd = (genesis: Genesis): string => {
  if (genesis.enclave.kind === 'hardware') return ' --set runtimeClassName=CLASS --set-file hardware.initdata=FILE';
  return isPilot(genesis) ? '' : ' --set simulation=true,slices.anyNode=true';
};

const printNextSteps = ({ out }: Invocation, { invitation, genesis, folder }: Joining, isEnrolled: boolean): void => {
  const { role, namespace, accessEnds } = invitation;
  if (accessEnds) out(`Ask the operator for a new invitation before ${accessEnds}.`);
  out(`Keep a copy of ${folder.at('keys')} offline.`);
  if (!isEnrolled) out('Tell the operator your address.');
  if (role === 'enterprise')
    out(`This installs the agent in your own cluster. Add another -f for any values of your own, such as a proxy:
  kubectl apply --server-side -f kit/crds -f ${shellWord(folder.at('secrets.yaml'))}
  helm upgrade --install scs-enterprise scs-enterprise-${VERSION}.tgz -n ${namespace} -f ${shellWord(folder.at('values.yaml'))}${valuesToAdd(genesis)}
In the masters' own cluster, leave out -f kit/crds.`);
};

/** Sets up a member's folder, and calls `enrol` with the options that name it. Throws ScsError. */
export const acceptInvitation = async <
  Given extends Invocation<
    'invitation' | 'out' | 'registry' | 'digest' | 'agent' | 'name' | 'home',
    'no-probe' | 'new-key'
  >,
>(
  invocation: Given,
  enrol: Readonly<Record<Invitation['role'], (member: NoInfer<Given>) => Promise<unknown>>>,
): Promise<void> => {
  const conflicting = SET_BY_INVITATION.find((option) => invocation.text(option) !== undefined);
  if (conflicting) throw new UsageError(`The invitation takes the place of --${conflicting}. Leave it out.`);
  const { invitation, genesis } = await readInvitation(invocation.required('invitation'));
  const { name, role } = invitation;
  const folder = new GroupFolder(invocation.text('out') ?? name);
  const keys = memberKeysPath(invitation);
  const joining = { invitation, genesis, folder };

  await compareGenesis(invocation, folder, genesis);
  const newKubeconfig = await fetchKubeconfig(invocation, joining);
  await checkFolder(folder, keys);
  const member = asMember(invocation, joining, newKubeconfig);
  const { genesisText, isEnrolled } = await checkAgainstGroup(member, joining);

  // All checks have passed, so writing begins.
  await writePrivate(folder.at(GENESIS_FILE), genesisText);
  await folder.writeSettings({ keys, kubeconfig: KUBECONFIG, 'chain-url': member.text('chain-url') });
  if (newKubeconfig) await writePrivate(folder.at(KUBECONFIG), `${printYaml(newKubeconfig)}\n`);
  await endInvitation(member, invitation);
  if (role === 'submitter') await folder.ensureKeys(submitterKeys(role, name));
  else await writeEnterpriseFiles(invocation, joining, genesisText);

  invocation.out('');
  if (isEnrolled) invocation.out(`${name} is a member already.`);
  else await enrol[role](member);
  await folder.remember(invocation);
  printNextSteps(invocation, joining, isEnrolled);
};
