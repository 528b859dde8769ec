/** `join --invitation` checks all that it can before it writes a file. */
import { existsSync } from 'node:fs';
import { CoreV1Api } from '@kubernetes/client-node';
import { genesisDigest, isPilot, type Genesis } from '@scs/protocol/governance';
import { decodeGenesisFile } from '@scs/protocol/log';
import { proxyFor, reachMaster } from '@scs/runtime';
import { apiCaller, connect, Kubeconfig, kubeConfig } from '@scs/client/cluster';
import {
  ignoring,
  printYaml,
  readPublicFile,
  readText,
  ScsError,
  SETTINGS_FILE,
  UsageError,
  withTexts,
  withoutKubeconfigAdvice,
} from '@scs/client/core';
import { printGenesis } from '../genesis/print.ts';
import { secretsOf } from '../keys/secrets.ts';
import { VERSION } from '../shell/version.ts';
import { GENESIS_FILE, GroupFolder, namespaceObject, writePrivate } from '../founding/group-folder.ts';
import { agentKeys, enterpriseKeys, submitterKeys } from '../keys/generate.ts';
import type { Invocation } from '../shell/command.ts';
import { confirm } from '../shell/confirm.ts';
import { MEMBERS_NAMESPACE, secretNames } from './access.ts';
import {
  checkInviters,
  installedGenesis,
  invitationDigest,
  kubeconfigOf,
  readInvitation,
  type Invitation,
} from './invitation.ts';
import { actorCalled, waitFor, type Actor } from './objects.ts';

const KUBECONFIG = 'kubeconfig';
const SET_BY_INVITATION = ['keys', 'agent', 'name', 'namespace', 'genesis', 'kubeconfig', 'context'] as const;

/** Checks the invitation's genesis against the folder's, and against --digest or by asking. */
const compareGenesis = async (
  invocation: Invocation<'digest'>,
  folder: GroupFolder,
  genesis: Genesis,
): Promise<void> => {
  const digest = genesisDigest(genesis);
  const digestToCompare = invitationDigest(genesis);
  const expected = invocation.text('digest')?.toLowerCase();
  const advice = "Do not join, and tell the group's operator.";
  if (expected !== undefined && expected !== digest && expected !== digestToCompare)
    throw new ScsError(
      'WrongGenesis',
      `The invitation is to another group, or from masters that were replaced: its digest is ${digestToCompare}. ${advice}`,
    );
  const earlier = await folder.genesis();
  if (earlier && genesisDigest(earlier) !== digest)
    throw new ScsError('WrongGenesis', `${folder.path} holds another group's genesis. Give --out with a new folder.`);
  if (earlier) checkInviters(genesis, earlier);
  printGenesis(genesis, invocation);
  if (expected !== undefined && expected !== digestToCompare)
    invocation.err(
      "Warning: the genesis' digest does not show whether a replaced master has signed. Give --digest what invite printed.",
    );
  if (expected) return;
  invocation.out(`\nCompare this digest with the one that the operator told you in another way: ${digestToCompare}`);
  if (!invocation.ask) invocation.err('Warning: nobody has compared the digest. In a script, give --digest.');
  await confirm(invocation, 'Are they the same?', `Nothing was made. ${advice}`);
};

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
 * Whether this machine can try the address. Only a pod can try a Service of the cluster, or the way
 * through its proxy, as `doctor` does.
 */
const canProbe = (address: string): boolean =>
  !/\.svc[.:]/.test(address) && !proxyFor(new URL(`https://${address}`), process.env);

const checkMasters = async ({ masters }: Invitation, genesis: Genesis): Promise<void> => {
  const outcomes = await Promise.allSettled(
    masters.map(async (address, i) => canProbe(address) && reachMaster(address, genesis.masters[i]!.tlsAuthority)),
  );
  const unreachable = masters.filter((_, i) => outcomes[i]?.status === 'rejected');
  if (unreachable.length > 0)
    throw new ScsError(
      'MastersUnavailable',
      `No master answers at ${unreachable.join(', ')}. Have that way opened, and run this again. If only your cluster has it, add --no-probe.`,
    );
};

/** Checks that the name is free, or held by `ownAddress`, the key in the member's folder. */
const checkName = (name: string, holder: Actor | undefined, ownAddress: string | undefined): void => {
  if (!holder) return;
  const { address, role } = holder.spec;
  if (role === 'submitter' && holder.status?.state === 'left')
    throw new ScsError(
      'ActorNotActive',
      `${name} was dismissed. To come back, add --new-key, and --out with a new folder.`,
    );
  if (address === ownAddress) return;
  const orNewKey = role === 'submitter' ? ', or add --new-key if its key is lost or stolen' : '';
  throw new ScsError(
    'NameTaken',
    `The name ${name} belongs to ${address}. If that is you, give --out with your folder${orNewKey}. Otherwise ask for an invitation under another name.`,
  );
};

const checkNewKey = (name: string, holder: Actor | undefined, ownAddress: string | undefined): void => {
  if (holder?.spec.role !== 'submitter')
    throw new UsageError(`--new-key replaces a submitter's key, and none is called ${name}. Leave it out.`);
  if (holder.spec.address === ownAddress)
    throw new UsageError(
      `This folder has the present key of ${name}. Keep it for its results, and give --out with a new folder.`,
    );
};

/** Refuses another party's folder, whose token, Secrets and values would be overwritten. */
const checkFolder = async (folder: GroupFolder, keys: string): Promise<void> => {
  const file = folder.at(SETTINGS_FILE);
  if (existsSync(file) && !new RegExp(`${keys}(?![\\w-])`).test(await readText(file, "a group's settings")))
    throw new UsageError(`${folder.path} is another party's folder. Give --out with a new one.`);
};

/** Ends the invitation by deleting the Secret to which its token is bound. */
const useUp = async (member: Invocation, { name }: Invitation): Promise<void> => {
  const config = kubeConfig(member);
  const secret = { namespace: MEMBERS_NAMESPACE, name: secretNames(name).invitation };
  const remove = () => config.makeApiClient(CoreV1Api).deleteNamespacedSecret(secret);
  await apiCaller(member.signal, config)('the invitation', remove).catch(ignoring('NotFound'));
};

/**
 * Returns the Helm flags that the owner must add. The owner must accept simulated enclaves itself,
 * so no invitation sets that value.
 */
const valuesToAdd = (genesis: Genesis): string => {
  if (genesis.enclave.kind === 'hardware') return ' --set runtimeClassName=CLASS --set-file hardware.initdata=FILE';
  return isPilot(genesis) ? '' : ' --set simulation=true,slices.anyNode=true';
};

/** Sets up a member's folder, and calls `enrol` with the options that name it. Throws ScsError. */
export const acceptInvitation = async <
  Given extends Invocation<'invitation' | 'out' | 'registry' | 'digest' | 'agent' | 'name', 'no-probe' | 'new-key'>,
>(
  invocation: Given,
  enrol: Readonly<Record<Invitation['role'], (member: NoInfer<Given>) => Promise<unknown>>>,
): Promise<void> => {
  const conflicting = SET_BY_INVITATION.find((option) => invocation.text(option) !== undefined);
  if (conflicting) throw new UsageError(`The invitation takes the place of --${conflicting}. Leave it out.`);
  const { invitation, genesis } = await readInvitation(invocation.required('invitation'));
  const { name, role, namespace, expires } = invitation;
  const folder = new GroupFolder(invocation.text('out') ?? name);
  await compareGenesis(invocation, folder, genesis);

  const isExpired = Date.parse(expires) <= invocation.now().getTime();
  const token = isExpired ? undefined : await fetchToken(invocation, invitation);
  // A run that was interrupted goes on with the token that it has stored.
  if (!token && !existsSync(folder.at(KUBECONFIG)))
    throw new ScsError(
      'InvitationExpired',
      `The invitation ${isExpired ? `expired at ${expires}` : `was used or withdrawn, or a front end at ${invitation.cluster.server} refuses its token`}. Ask the group's operator for a new one.`,
    );
  const access = token ? kubeconfigOf(invitation, token) : folder.at(KUBECONFIG);
  const keys = `keys/${role}-${name}`;
  await checkFolder(folder, keys);
  const memberOptions = {
    namespace,
    keys: folder.at(keys),
    agent: folder.at('keys', `agent-${name}`),
    genesis: folder.at(GENESIS_FILE),
    'system-namespace': invitation.systemNamespace,
    'chain-url': invocation.text('chain-url') ?? invitation.chainUrl,
  };
  // From here on, ask the cluster as the member.
  const member = { ...withTexts(invocation, memberOptions), kubeConfig: new Kubeconfig(access, undefined) };
  const installedText = Buffer.from(await installedGenesis(member, genesis)).toString();
  checkInviters(genesis, decodeGenesisFile(Buffer.from(installedText)));
  const actor = await actorCalled(member, name);
  const ownAddress = existsSync(memberOptions.keys) ? (await readPublicFile(memberOptions.keys)).address : undefined;
  const asksNewKey = invocation.flag('new-key');
  (asksNewKey ? checkNewKey : checkName)(name, actor, ownAddress);
  if (!invocation.flag('no-probe')) await checkMasters(invitation, genesis);

  // All checks have passed. Write the folder, end the invitation, and make the keys.
  await writePrivate(memberOptions.genesis, installedText);
  await folder.writeSettings({ keys, kubeconfig: KUBECONFIG, 'chain-url': memberOptions['chain-url'] });
  if (token) await writePrivate(folder.at(KUBECONFIG), `${printYaml(access)}\n`);
  await useUp(member, invitation);
  if (role === 'submitter') await folder.ensureKeys(submitterKeys(role, name));
  else {
    await folder.ensureKeys(await enterpriseKeys(name, invocation.now(), invitation.chip));
    await folder.ensureKeys(await agentKeys(name, invocation.now(), memberOptions.keys));
    const objects = [namespaceObject(namespace), ...(await secretsOf(memberOptions.agent, namespace))];
    await folder.writeInstallation(invocation, objects, { masters: invitation.masters, genesis: installedText });
  }
  // Register or apply, and print the next steps.
  invocation.out('');
  const isMember = !asksNewKey && actor?.status?.state === 'active';
  if (isMember) invocation.out(`${name} is a member already.`);
  else await enrol[role](member);
  await folder.remember(invocation);
  if (invitation.accessEnds) invocation.out(`Ask the operator for a new invitation before ${invitation.accessEnds}.`);
  invocation.out(`Keep a copy of ${folder.at('keys')} offline.`);
  if (!isMember) invocation.out('Tell the operator your address.');
  if (role === 'enterprise')
    invocation.out(`This installs the agent in your own cluster. Add another -f for any values of your own, such as a proxy:
  kubectl apply --server-side -f kit/crds -f ${folder.at('secrets.yaml')}
  helm upgrade --install scs-enterprise scs-enterprise-${VERSION}.tgz -n ${namespace} -f ${folder.at('values.yaml')}${valuesToAdd(genesis)}
In the masters' own cluster, leave out -f kit/crds.`);
};
