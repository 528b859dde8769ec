/** `group new` writes all that a new group installs, and `group use` chooses a group (rule G7). */
import { existsSync } from 'node:fs';
import { economyOf } from '@scs/protocol/economy';
import { allocationsOf, encodeGenesis, genesisDigest, isPilot, type Genesis } from '@scs/protocol/governance';
import { readSeed, readText, rememberedFolder, ScsError, SETTINGS_FILE, UsageError } from '@scs/client/core';
import { shellWord } from '@scs/runtime/escapes';
import { chainInstallation, pluginChainUrl } from '../../founding/chain-installation.ts';
import { FUNDS_TO_PUBLISH } from '../../founding/contracts.ts';
import {
  foundersNamespaces,
  readGroupFile,
  SEATS,
  SYSTEM_NAMESPACE,
  type GroupFile,
} from '../../founding/group-file.ts';
import {
  GENESIS_FILE,
  GroupFolder,
  namespaceObject,
  REGISTRY_OPTIONS,
  writePrivate,
} from '../../founding/group-folder.ts';
import { overlapLines } from '../../founding/overlap.ts';
import { ownHome, type OwnHome } from '../../founding/own-home.ts';
import { payoutWarnings } from '../../founding/payouts.ts';
import { rehearsalLines, requireFitForMoney } from '../../founding/real-money.ts';
import { buildGenesis, requireYearlyLimit } from '../../genesis/build.ts';
import type { GenesisConfig } from '../../genesis/config.ts';
import { costOfLies } from '../../governance/cost-of-lies.ts';
import { binding } from '../../joining/access.ts';
import { agentKeys, enterpriseKeys, masterKeys, simulatedChip, singleKey, submitterKeys } from '../../keys/generate.ts';
import { defineCommand, type Invocation } from '../../shell/command.ts';
import { confirm } from '../../shell/confirm.ts';
import { ALLOW_OPTION, parseAllowOption, type AllowedBuilds } from '../../source/allowed.ts';
import { simulatedSidecar } from '../../source/images.ts';
import { VERSION } from '../../shell/version.ts';
import { printGenesis } from '../../genesis/print.ts';
import { secretsOf } from '../../keys/secrets.ts';

const AWAIT_MASTERS = `kubectl -n ${SYSTEM_NAMESPACE} wait statefulset --all --for=jsonpath={.status.readyReplicas}=1 --timeout=10m`;

/** Returns the enclave builds of --allow. A simulation defaults to the release's own sidecar. */
const allowedBuilds = async (
  { texts, required }: Invocation<'allow' | 'release'>,
  { profile }: GroupFile,
): Promise<AllowedBuilds> => {
  if (texts('allow').length > 0 || profile === 'hardware') return parseAllowOption(texts('allow'));
  const { measurement, image } = await simulatedSidecar(required('release')).catch((cause: unknown) => {
    if (!(cause instanceof ScsError) || cause.code !== 'FileMissing') throw cause;
    throw new ScsError(cause.code, `${cause.message} Work in a release's folder, or give --release FOLDER.`);
  });
  return { allow: [{ measurement, ...(image.commit && { source: image.commit }) }] };
};

const ensureAllKeys = async (folder: GroupFolder, group: GroupFile, now: Date): Promise<void> => {
  if (group.chain) await folder.ensureKeys(singleKey('publisher'));
  for (const seat of SEATS) {
    await folder.ensureKeys(await masterKeys(Number(seat), now));
    await folder.ensureKeys(singleKey('recovery', seat));
  }
  const root = group.profile === 'hardware' ? undefined : await folder.ensureKeys(singleKey('simulated-root'));
  for (const { name } of group.enterprises) {
    const chip = root && simulatedChip(await readSeed(root, 'root.key'));
    const enterprise = await folder.ensureKeys(await enterpriseKeys(name, now, chip));
    await folder.ensureKeys(await agentKeys(name, now, enterprise));
  }
  for (const { name } of group.submitters) await folder.ensureKeys(submitterKeys('submitter', name));
};

const NETWORK_CAVEATS = {
  mainnet: '',
  testnet: ', whose reset would end the group',
  devnet: ', which is for tests only',
};

const permanentChoices = ({ name, profile, chain }: GroupFile, genesis: Genesis): string => {
  const maxPeople = 2 ** Math.max(...economyOf(genesis.policy).dividends.subjectBits);
  const chainChoice = chain
    ? chain.network + NETWORK_CAVEATS[chain.network]
    : "none, so only the masters' cluster records their decisions";
  const profileChoice = isPilot(genesis)
    ? 'the yearly loss below, which no vote can raise'
    : 'who gets the first SYM, and the delay of withdrawals';
  return `No vote can change these choices:
  - the name ${name}, and the profile ${profile}
  - the chain: ${chainChoice}
  - the three recovery keys
  - at most ${maxPeople.toLocaleString('en')} people in a Vault
  - ${profileChoice}\n`;
};

const seatKeysIn = (folder: GroupFolder): string[] =>
  SEATS.flatMap((seat) => [folder.at('keys', `master-${seat}`), folder.at('keys', `recovery-${seat}`)]);

const printForReview = (invocation: Invocation, folder: GroupFolder, group: GroupFile, genesis: Genesis): void => {
  invocation.out(permanentChoices(group, genesis));
  for (const line of overlapLines(genesis)) invocation.out(line);
  for (const { heading, sentences } of costOfLies(genesis.policy, genesis).sections)
    invocation.out(`${[`${heading}:`, ...sentences].join('\n  ')}\n`);
  printGenesis(genesis, invocation);
  for (const line of rehearsalLines(genesis, seatKeysIn(folder))) invocation.out(line);
  for (const warning of payoutWarnings(genesis.policy)) invocation.err(warning);
};

/** Writes the genesis, or checks that the file still describes the one of an earlier run. */
const ensureGenesis = async (
  invocation: Invocation<'file' | 'registry' | 'allow' | 'release'>,
  folder: GroupFolder,
  group: GroupFile,
  config: GenesisConfig,
): Promise<Genesis> => {
  const file = invocation.required('file');
  const allowed = await allowedBuilds(invocation, group);
  const existing = await folder.genesis();
  if (!group.homes) await ensureAllKeys(folder, group, invocation.now());
  const foundingTime = existing ? new Date(existing.time) : invocation.now();
  const genesis = await buildGenesis(config, file, [], allowed, foundingTime);
  if (existing && genesisDigest(existing) !== genesisDigest(genesis))
    throw new ScsError(
      'WrongGenesis',
      `${folder.at(GENESIS_FILE)} was made from other choices, keys or images. If it is installed, change the group by a proposal. Otherwise delete that file, and run this again.`,
    );
  if (genesis.policy.fees.query.base > 0n && allocationsOf(genesis).length === 0)
    throw new ScsError(
      'GroupInvalid',
      `Nobody could ever pay a fee. In ${file}, give SYM to chain.holders or a member.`,
    );
  if (!existing) requireYearlyLimit(genesis);
  requireFitForMoney(genesis, seatKeysIn(folder));
  printForReview(invocation, folder, group, genesis);
  if (existing) return existing;
  await confirm(invocation, 'Found this group?', 'Nothing was made.');
  await writePrivate(folder.at(GENESIS_FILE), encodeGenesis(genesis));
  return genesis;
};

/** Returns the namespaces, the masters' Secrets, and the bindings that let each founder submit in its own. */
const mastersObjects = async (
  folder: GroupFolder,
  group: GroupFile,
  { masters, namespaces }: OwnHome,
  actors: Genesis['actors'],
): Promise<object[]> => {
  const objects = [SYSTEM_NAMESPACE, ...namespaces].map(namespaceObject);
  for (const seat of masters) objects.push(...(await secretsOf(folder.at('keys', `master-${seat}`), SYSTEM_NAMESPACE)));
  for (const { name, namespace } of foundersNamespaces(group)) {
    const { kubernetesUsers } = actors.find((actor) => actor.name === name)!;
    const users = kubernetesUsers.map((user) => ({ kind: 'User', name: user }));
    objects.push(binding({ name: `scs-founder-${name}`, namespace: namespace! }, 'scs-submitter', users));
  }
  return objects;
};

/** Writes the Secrets and Helm values for the masters, and for each founding enterprise. */
const writeInstallations = async (
  invocation: Invocation<'registry'>,
  folder: GroupFolder,
  group: GroupFile,
  home: OwnHome,
  { actors }: Genesis,
): Promise<void> => {
  const sharedValues = {
    ...(group.profile === 'simulation' && { simulation: true }),
    genesis: await readText(folder.at(GENESIS_FILE), 'a genesis'),
  };
  const objects = await mastersObjects(folder, group, home, actors);
  const chain = chainInstallation(group, home, invocation.err);
  await folder.writeInstallation(invocation, [...objects, ...chain.secrets], {
    submitterNamespaces: home.namespaces,
    masters: {
      ...(group.homes && { seats: home.masters }),
      ...(group.addresses && { addresses: group.addresses }),
      loadBalancers: { enabled: group.loadBalancers },
    },
    ...chain.values,
    ...sharedValues,
  });
  for (const { name, enterprise } of actors) {
    if (!enterprise) continue;
    const secrets = await secretsOf(folder.at('keys', `agent-${name}`), enterprise.namespace);
    const enterpriseFolder = new GroupFolder(folder.at('enterprises', name));
    await enterpriseFolder.writeInstallation(
      invocation,
      [namespaceObject(enterprise.namespace), ...secrets],
      sharedValues,
    );
  }
};

const printNextSteps = ({ out }: Invocation, folder: GroupFolder, group: GroupFile, genesis: Genesis): void => {
  const publishes = genesis.chain !== undefined && existsSync(folder.at('keys', 'publisher'));
  if (group.homes)
    out(
      `The genesis has your keys. Go on only if each other operator tells you this digest: ${genesisDigest(genesis)}`,
    );
  if (genesis.chain && publishes && group.chain?.network !== 'devnet')
    out(
      `Send ${FUNDS_TO_PUBLISH} to the publisher, ${genesis.chain.contract}, once "group publish" has built the contracts.`,
    );
  const needsBucket = group.profile !== 'simulation' && group.chain?.network !== 'devnet';
  if (needsBucket)
    out("Write masters.archive.bucket into site.yaml, for the masters' backup: see docs/operate/backups.md.");
  if (group.loadBalancers)
    out(
      'Write masters.loadBalancers.sourceRanges into site.yaml, to say who may connect: see docs/operate/clusters.md.',
    );
  const siteValues = needsBucket || group.loadBalancers ? ' -f site.yaml' : '';
  out(`Keep a copy of ${folder.at('keys')} offline. Then install the masters, with another -f for any values of your own:
  kubectl apply --server-side -f ${shellWord(folder.at('secrets.yaml'))}
  helm upgrade --install scs scs-${VERSION}.tgz -n ${SYSTEM_NAMESPACE} -f ${shellWord(folder.at('values.yaml'))}${siteValues}
  ${publishes ? 'kubectl symphony group publish' : AWAIT_MASTERS}`);
};

export const groupNew = defineCommand({
  usage: 'kubectl symphony group new -f group.yaml --registry PREFIX',
  about: `Lists the choices that can't be changed. Then it writes keys, genesis, Secrets and Helm values into one folder, and
remembers the group. It installs nothing. A second run keeps the keys and the genesis.

If the file lists homes, each operator runs this with its own keys and the others' public keys, and all get the same genesis.
Outside a pilot, mainnet takes only such a group, with stakes and hardware enclaves. See docs/operate/seats.md.`,
  options: {
    file: { short: 'f', value: 'FILE', help: "the group's file (see docs/reference/group.md)" },
    out: { value: 'FOLDER', help: "where to write (default: the group's name)" },
    ...REGISTRY_OPTIONS,
    release: {
      value: 'FOLDER',
      default: '.',
      help: 'the release whose simulated enclave is allowed, unless --allow is given (default: .)',
    },
    ...ALLOW_OPTION,
  },
  run: async (invocation) => {
    const { group, config, folder: path } = await readGroupFile(invocation.required('file'), invocation.text('out'));
    const folder = new GroupFolder(path);
    const home = await ownHome(folder, group, invocation.required('file'));
    const genesis = await ensureGenesis(invocation, folder, group, config).catch(async (cause: unknown) => {
      await folder.discardNewKeys();
      throw cause;
    });
    await folder.writeSettings({ 'chain-url': pluginChainUrl(group, home) });
    await writeInstallations(invocation, folder, group, home, genesis);
    invocation.out('');
    await folder.remember(invocation);
    printNextSteps(invocation, folder, group, genesis);
  },
});

export const groupUse = defineCommand({
  usage: 'kubectl symphony group use [FOLDER]',
  about: `Remembers a folder that "group new" or "join --invitation" wrote, or shows which is remembered. Its ${SETTINGS_FILE} has
the defaults of --genesis, --keys, --kubeconfig and --chain-url. None of them counts beside --genesis or $SCS_GENESIS.`,
  options: {},
  arguments: 1,
  run: async (invocation) => {
    const [path] = invocation.positionals;
    if (path === undefined) return invocation.out(rememberedFolder(invocation) ?? 'No group is remembered.');
    const folder = new GroupFolder(path);
    if (!existsSync(folder.at(SETTINGS_FILE)))
      throw new UsageError(
        `${path} has no ${SETTINGS_FILE}. Give a folder that "group new" or "join --invitation" wrote.`,
      );
    await folder.remember(invocation);
  },
});
