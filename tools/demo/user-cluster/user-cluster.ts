/** Checks the user's own cluster, asks, and makes it ready for the demo's charts. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import type { Kubectl } from '../../cluster/kubectl.ts';
import { checkInterrupt } from '../../scripts/host/interrupt.ts';
import { step } from '../../scripts/host/progress.ts';
import { IMAGES, imagesBy, type ClusterUnderTest } from '../cluster-under-test.ts';
import { groupFolder } from '../folders.ts';
import { stopForwarders } from '../forwarders.ts';
import { say } from '../narration.ts';
import { assertNamesFree, assertOnlyDemoUsesScs, hasDemo } from '../ownership.ts';
import { NAMESPACES, printHelmCommands, SYSTEM } from '../system.ts';
import { impersonating, kubectlFor } from './access.ts';
import { rightsProblem, roomProblem, storageProblem, versionProblem } from './checks.ts';
import { loadIntoKind } from './kind.ts';
import { announce, confirm } from './question.ts';
import { recordedUpload, recordUpload } from './record.ts';
import { loginFor, newUpload, push, refIn, registryProblem, type Upload } from './registry.ts';
import { removeDemo } from './removal.ts';
import { apiServerAdmitted, fittedTo, valuesWith, type SiteValues } from './site-values.ts';
import { identify, missingRights, survey, type Survey } from './survey.ts';
import { groupNameOf, removalCommand, type Target } from './target.ts';
import { TRIAL, TRIAL_IMAGE, tryPulling, tryVolume } from './trial-pods.ts';

const PULL_SECRET = 'scs-demo-pull';
/** A large cluster should not get an image on each of its nodes. */
const MOST_TRIAL_PODS = 5;

const siteFile = (folder: string): string => join(folder, 'site.yaml');

/** Without a demo, no copy of the user's credentials should stay behind. */
const removeIfUnused = (folder: string): void => {
  if (![siteFile(folder), join(folder, 'genesis.bin')].some(existsSync))
    rmSync(folder, { recursive: true, force: true });
};

const throwProblems = (context: string, ...problems: readonly (string | undefined)[]): void => {
  const lines = problems.flatMap((problem) => (problem === undefined ? [] : [`- ${problem}`]));
  if (lines.length > 0)
    throw new Error([`The demo can't run in ${context}. Nothing was changed.`, ...lines].join('\n'));
};

/** Only reads. Throws with all the problems that it finds. */
const check = async (kubectl: Kubectl, target: Target, values: SiteValues): Promise<Survey> => {
  const identity = await identify(kubectl);
  // The other checks need these rights.
  throwProblems(target.context, versionProblem(identity), rightsProblem(await missingRights(kubectl)));
  await assertNamesFree(kubectl, NAMESPACES);
  await assertOnlyDemoUsesScs(kubectl, NAMESPACES);
  const [found, ofRegistry] = await Promise.all([
    survey(kubectl, identity, values),
    target.registry === undefined ? undefined : registryProblem(target.registry),
  ]);
  throwProblems(target.context, storageProblem(found, target), roomProblem(found, target), ofRegistry);
  return found;
};

/** Server-side, because a plain apply would repeat the login in an annotation. */
const applyLogin = async (kubectl: Kubectl, login: string, namespaces: readonly string[]): Promise<void> => {
  const secrets = namespaces.map((namespace) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: PULL_SECRET, namespace },
    type: 'kubernetes.io/dockerconfigjson',
    stringData: { '.dockerconfigjson': login },
  }));
  await kubectl.applyOnServer(...secrets);
};

/**
 * Returns the values with which the nodes can pull. The user's login can also push, so it enters the cluster only
 * if the nodes have no access of their own.
 */
const findWayToPull = async (
  kubectl: Kubectl,
  upload: Upload,
  values: SiteValues,
  nodes: number,
): Promise<SiteValues> => {
  const image = refIn(upload, TRIAL);
  const count = Math.min(Math.max(nodes, 1), MOST_TRIAL_PODS);
  const refusal = (error: string): Error =>
    new Error(`A node can't pull from ${upload.repository}. Give a REGISTRY that the nodes reach and trust.\n${error}`);

  const withoutLogin = await tryPulling(kubectl, { image, values }, count);
  if (withoutLogin === undefined) return values;
  const login = await loginFor(upload.repository).catch((cause: Error) => {
    throw new Error(`A node can't pull from ${upload.repository}.\n${withoutLogin}\n${cause.message}`, { cause });
  });
  if (login === undefined) throw refusal(withoutLogin);
  await applyLogin(kubectl, login, [SYSTEM]);
  const withSecret = { ...values, imagePullSecrets: [{ name: PULL_SECRET }] };
  const withLogin = await tryPulling(kubectl, { image, values: withSecret }, count);
  if (withLogin !== undefined) throw refusal(withLogin);
  say(
    `The nodes can pull with your login, so the demo's namespaces get it as the Secret ${PULL_SECRET}. If it expires, later pulls fail.`,
  );
  return withSecret;
};

/** These checks must create things, so they follow the question. A failure removes those again. */
const tryCluster = async (kubectl: Kubectl, upload: Upload, values: SiteValues, nodes: number): Promise<SiteValues> => {
  try {
    await recordUpload(kubectl, upload);
    await step('pushing a trial image', () => push(upload, [TRIAL_IMAGE]));
    const pulling = await step('the nodes pull it', () => findWayToPull(kubectl, upload, values, nodes));
    const trial = { image: refIn(upload, TRIAL), values: pulling };
    const error = await step('a pod gets a volume', () => tryVolume(kubectl, trial));
    if (error !== undefined) throw new Error(`A node can't pull from ${upload.repository}.\n${error}`);
    return pulling;
  } catch (cause) {
    checkInterrupt();
    // A removal that fails must not hide the check's error.
    const lines = await removeDemo(kubectl).then(
      (notices) => [...notices, 'A check failed, so the demo has removed what it made in the cluster.'],
      (error: unknown) => [`A check failed, and so did the removal. Run make clean-demo. ${String(error)}`],
    );
    for (const line of lines) say(line);
    throw cause;
  }
};

const clusterOf = (context: string, kubectl: Kubectl, folder: string, upload: Upload | undefined): ClusterUnderTest => {
  const { imagePullSecrets = [] } = parse(readFileSync(siteFile(folder), 'utf8')) as SiteValues;
  const needsLogin = imagePullSecrets.some(({ name }) => name === PULL_SECRET);
  const values = [`--values=${siteFile(folder)}`];
  printHelmCommands(context);
  return {
    kubeconfig: kubectl.kubeconfig,
    folder,
    images: upload ? imagesBy((name) => refIn(upload, name)) : IMAGES,
    values,
    enterpriseValues: [...values, '--set=slices.anyNode=true'],
    userKubeconfig: (user) => Promise.resolve(impersonating(kubectl.kubeconfig, user, folder)),
    load: (images) => (upload ? push(upload, images) : loadIntoKind(context, images)),
    admitPods: async (namespaces) => {
      const login = upload && needsLogin ? await loginFor(upload.repository) : undefined;
      if (login !== undefined) await applyLogin(kubectl, login, namespaces);
    },
  };
};

/** Changes nothing until the user agrees. It then removes an earlier demo. */
export const prepareUserCluster = async (target: Target): Promise<ClusterUnderTest> => {
  const { context, registry } = target;
  const folder = groupFolder(groupNameOf(context));
  process.once('exit', () => removeIfUnused(folder));
  const kubectl = await kubectlFor(context, folder);
  const given = valuesWith(target.valuesFile);
  const found = await step('checking the cluster', () => check(kubectl, target, given));
  const hasEarlierDemo = await hasDemo(kubectl);
  announce(target, found, hasEarlierDemo);
  await confirm(target);

  await stopForwarders(folder);
  if (hasEarlierDemo) for (const notice of await removeDemo(kubectl)) say(notice);
  const upload = registry === undefined ? undefined : newUpload(registry);
  const fitted = fittedTo(found, given);
  const values = upload ? await tryCluster(kubectl, upload, fitted, found.nodes.length) : fitted;
  writeFileSync(siteFile(folder), stringify(values));
  process.once('exit', (code) => code === 0 || say(`To remove what the demo made, run:\n  ${removalCommand(context)}`));
  return { ...clusterOf(context, kubectl, folder, upload), masterValues: apiServerAdmitted(found) };
};

/** Returns the cluster as an earlier `prepareUserCluster` left it, if there was one. */
export const preparedUserCluster = async (context: string): Promise<ClusterUnderTest | undefined> => {
  const folder = groupFolder(groupNameOf(context));
  if (!existsSync(siteFile(folder))) return undefined;
  const kubectl = await kubectlFor(context, folder);
  return clusterOf(context, kubectl, folder, await recordedUpload(kubectl));
};

/** `make clean-demo`. */
export const cleanUserCluster = async (context: string): Promise<void> => {
  const folder = groupFolder(groupNameOf(context));
  const kubectl = await kubectlFor(context, folder);
  const { server } = await identify(kubectl);
  if (await hasDemo(kubectl)) {
    await assertOnlyDemoUsesScs(kubectl, NAMESPACES);
    await stopForwarders(folder);
    const notices = await removeDemo(kubectl);
    for (const line of [`The demo is removed from ${context} at ${server}.`, ...notices]) say(line);
  } else say(`${context} at ${server} has no demo.`);
  await stopForwarders(folder);
  rmSync(folder, { recursive: true, force: true });
};
