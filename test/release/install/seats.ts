/**
 * One master runs at the second site, as docs/operate/seats.md says. Each site is the home of one
 * analyst, and the link between the sites is cut while both have a Task under way.
 */
import assert from 'node:assert/strict';
import type { Internet } from '../../../tools/cluster/sites/internet.ts';
import { version } from '../../../tools/release/artefact.ts';
import { step } from '../../../tools/scripts/host/progress.ts';
import { commandsOf, handOver, installSeats, writeYaml } from '../../group/seats-page.ts';
import { digestIn } from '../../group/told.ts';
import { assertCountNear } from './page.ts';
import type { Party } from './party.ts';
import { pauseExecutors } from './pods.ts';
import { denyByDefault } from './policies.ts';
import { copyImages, openVault, PATIENTS, unpackPlugin } from './small-group.ts';
import { onTwoSites } from './trial.ts';

const PORT = 7444;
const MASTER_IPS = ['198.51.100.10', '198.51.100.11', '203.0.113.200'] as const;
const CHAIN_IP = '198.51.100.20';
const CHAIN_URL = `http://${CHAIN_IP}:8080/v1`;
/** This is more than six standard deviations of a count's noise. */
const MAX_ERROR = 300;
const CHECK = commandsOf('Check your seat', 'each operator');

/** North has masters 0 and 1, the chain, the Vault and the analyst mill. South has bakery. */
type Parties = Readonly<Record<'north' | 'south' | 'alder' | 'mill' | 'bakery', Party>>;

const groupOf = (holders: readonly string[]): object => ({
  name: 'partners',
  profile: 'simulation',
  catalogue: 'kit/examples/hospitals/tables.yaml',
  policy: { privacy: 'study', windows: { challenge: '8s' }, settlement: { maxDelay: '6s' } },
  chain: {
    network: 'devnet',
    urls: [CHAIN_URL, CHAIN_URL, CHAIN_URL],
    holders: holders.map((address) => ({ address, allocation: 1000 })),
  },
  loadBalancers: true,
  homes: [
    { masters: [0, 1], namespaces: ['north'] },
    { masters: [2], namespaces: ['south'] },
  ],
  addresses: MASTER_IPS.map((ip) => `${ip}:${PORT}`),
});

const addressIn = async (party: Party, role: string): Promise<string> =>
  (await party.json<{ address: string }>(`cat $NAME/keys/${role}-$NAME/public.json`)).address;

/** An analyst makes its key early, so that the genesis can give it SYM. `join` keeps that key. */
const newAnalystAddress = async (analyst: Party): Promise<string> => {
  await analyst.run(`unset KUBECONFIG\n${commandsOf('Rehearse without hardware', 'each analyst')}`);
  return addressIn(analyst, 'submitter');
};

/** Gives a load balancer its reserved address, as a cloud would. */
const assignAddress = (operator: Party, service: string, ip: string): Promise<string> => {
  const patch = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip }] } } });
  return operator.run(`kubectl -n scs patch service ${service} --subresource status --type merge -p '${patch}'`);
};

const found = async ({ north, south, mill, bakery }: Parties, internet: Internet): Promise<void> => {
  await copyImages(north, 'scs-master', 'scs-devnet', 'scs-agent', 'scs-vault', 'scs-enclave-sidecar', 'scs-executor');
  await copyImages(south, 'scs-master');
  for (const operator of [north, south]) {
    await operator.run(`tar -xzf scs-kit-${version}.tar.gz`);
    await denyByDefault(operator, 'scs');
    writeYaml(operator, 'site.yaml', { masters: { loadBalancers: { sourceRanges: ['0.0.0.0/0'] } } });
  }
  const operators = [north, north, south] as const;
  await installSeats(operators, groupOf(await Promise.all([mill, bakery].map(newAnalystAddress))));

  for (const [seat, ip] of MASTER_IPS.entries()) await assignAddress(operators[seat]!, `scs-master-${seat}-public`, ip);
  await internet.openInbound(MASTER_IPS[2], PORT);
  await north.run(
    'kubectl -n scs expose service scs-devnet --name chain --labels trial=true --type LoadBalancer --port 8080',
  );
  await assignAddress(north, 'chain', CHAIN_IP);
  await north.run(commandsOf('Install your seat', 'the publisher'));
  for (const operator of [north, south]) await operator.run(CHECK);
};

const invite = async (operator: Party, member: Party, flags = ''): Promise<void> => {
  const invited = await operator.run(`kubectl symphony group invite ${member.name} --chain-url ${CHAIN_URL} ${flags}`);
  handOver(`${member.name}.invitation`, operator, member);
  await member.run(`DIGEST=${digestIn(invited)}`);
};

const addMembers = async ({ north, south, alder, mill, bakery }: Parties): Promise<void> => {
  await invite(north, mill, '--submitter');
  await invite(south, bakery, '--submitter');
  for (const analyst of [mill, bakery])
    await analyst.run(
      'kubectl symphony join --invitation $NAME.invitation --digest $DIGEST\nkubectl symphony account deposit 100',
    );

  await invite(north, alder);
  // Within a cluster, a NetworkPolicy sees the pod behind a load balancer's address.
  const masters = [
    { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'scs' } } },
    { ipBlock: { cidr: `${MASTER_IPS[2]}/32` } },
  ];
  writeYaml(alder, 'site.yaml', { simulation: true, slices: { anyNode: true }, networkPolicy: { masters } });
  await alder.run(`
kubectl symphony join --invitation alder.invitation --digest $DIGEST --registry $REGISTRY --compute
kubectl apply --server-side -f alder/secrets.yaml
helm install scs-enterprise scs-enterprise-${version}.tgz -n alder -f alder/values.yaml -f site.yaml`);
  const address = await addressIn(alder, 'enterprise');
  await north.run(`ADDRESS=${address}\n${commandsOf('Invite and admit members', 'two operators, in turn')}`);
  await openVault(alder, ['mill', 'bakery']);
};

const AT_HOME = 'kubectl --kubeconfig $NAME/kubeconfig';

/** Asks in the background, and waits until the masters have sent the Task to the Vault. */
const ask = (analyst: Party, name: string): Promise<string> =>
  analyst.run(`kubectl symphony sql --fresh --name ${name} --epsilon 0.05 'SELECT count(*) FROM study.patient' > answer.txt &
${AT_HOME} wait task/${name} --for=create --timeout=5m
while [[ $(${AT_HOME} get task/${name} -o 'jsonpath={.status.state}') =~ ^(accepted|resolving)?$ ]]; do sleep 1; done`);

const assertCompletes = async (analyst: Party, name: string): Promise<void> => {
  assertCountNear(await analyst.run('wait $!; cat answer.txt'), PATIENTS.F + PATIENTS.M, MAX_ERROR);
  await analyst.run(`${AT_HOME} wait task/${name} --for=condition=Completed --timeout=5m
kubectl symphony verify task/${name} > /dev/null`);
};

const askAndComplete = async (analysts: readonly Party[], name: string): Promise<void> => {
  await Promise.all(analysts.map((analyst) => ask(analyst, name).then(() => assertCompletes(analyst, name))));
};

/** The Vault's executors are paused until the cut, so that it comes before the answers. */
const cutDuringTasks = async ({ alder, mill, bakery }: Parties, internet: Internet): Promise<void> => {
  using _paused = await pauseExecutors(alder, 'alder');
  await Promise.all([ask(mill, 'interrupted'), ask(bakery, 'interrupted')]);
  await internet.cut();
};

const tryCut = async (parties: Parties, internet: Internet): Promise<void> => {
  const { north, south, mill, bakery } = parties;
  await cutDuringTasks(parties, internet);
  await assertCompletes(mill, 'interrupted');
  await askAndComplete([mill], 'cut');
  assert.match(await north.run('kubectl symphony masters'), /Two of three take part/);
  assert.match(await south.run('kubectl symphony masters'), /The other operators can tell/);

  await internet.fix();
  await assertCompletes(bakery, 'interrupted');
  await askAndComplete([mill, bakery], 'restored');
  for (const operator of [north, south]) await operator.run(CHECK);
};

export const trySeats = (release: string, folder: string): Promise<void> =>
  onTwoSites(release, folder, 'small', async ({ outside, inside, internet }) => {
    const parties = {
      north: await outside('north'),
      alder: await outside('alder'),
      mill: await outside('mill'),
      south: await inside('south'),
      bakery: await inside('bakery'),
    };
    await Promise.all(Object.values(parties).map(unpackPlugin));
    await step('two operators found the group', () => found(parties, internet));
    await step('the members join', () => addMembers(parties));
    await step('a Task in each home', () => askAndComplete([parties.mill, parties.bakery], 'first'));
    await step('the link is cut and restored', () => tryCut(parties, internet));
  });
