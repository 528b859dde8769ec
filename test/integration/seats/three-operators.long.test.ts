/** N1, G7: three operators follow docs/operate/seats.md, each with its own folder and cluster. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { commandsOf, handOver, installSeats, yamlOf, type Reader } from '../../group/seats-page.ts';
import { digestIn } from '../../group/told.ts';
import { GROUP, POLL, Sites, type Operator } from './sites.ts';

const sites = new Sites();
let north: Operator;
let south: Operator;
let west: Operator;
let addresses: string[];
let chainUrl: string;
let published: string;

const CHECK = commandsOf('Check your seat', 'each operator');
const tallies = (operator: Operator): Promise<string> =>
  operator.run(`kubectl get proposals -o 'jsonpath={range .items[?(@.status.state=="open")]}{.status.tally};{end}'`);
const pod = (): Promise<string> => south.run("kubectl -n scs get pod scs-master-1-0 -o 'jsonpath={.metadata.uid}'");
const evictions = (operator: Operator): Promise<string> =>
  operator.run("kubectl -n scs get pdb scs-masters -o 'jsonpath={.status.disruptionsAllowed}'");
const untilAllAreWell = async (): Promise<void> => {
  for (const operator of [north, south, west]) await expect.poll(() => evictions(operator), POLL).toBe('1');
};
const addressOf = async (member: Reader, keys: string): Promise<string> =>
  (JSON.parse(await member.run(`cat ${keys}/public.json`)) as { address: string }).address;
let digest: string;
const invited = async (operator: Operator, name: string, flags = ''): Promise<Reader> => {
  const member = await sites.party(name);
  digest = digestIn(await operator.run(`kubectl symphony group invite ${name} --chain-url ${chainUrl} ${flags}`));
  handOver(`${name}.invitation`, operator, member);
  await member.run(`kubectl symphony join --invitation ${name}.invitation --digest ${digest}`);
  return member;
};

beforeAll(async () => {
  const operators = await sites.start('seats-north', 'seats-south', 'seats-west');
  [north, south, west] = operators as [Operator, Operator, Operator];
  addresses = await Promise.all(operators.map((operator, seat) => sites.expose(operator, `scs-master-${seat}`, 7444)));
  chainUrl = `http://${await sites.expose(north, 'scs-devnet', 8080)}/v1`;
  const chain = { ...GROUP.chain, urls: [chainUrl, chainUrl, chainUrl] };
  const { homes } = parse(yamlOf('Build and check the genesis')) as { homes: unknown };
  await installSeats([north, south, west], { ...GROUP, chain, homes, addresses });
  published = await north.run(commandsOf('Install your seat', 'the publisher'));
}, 1_200_000);
afterAll(() => sites.stop());

test('the publisher is not told that the masters of other clusters are ready', () => {
  expect(published).not.toContain('The masters are ready.');
  expect(published).toContain('Check the other seats');
});

test('each cluster has one key, and sees all three masters take part', async () => {
  await untilAllAreWell();
  for (const [seat, operator] of [north, south, west].entries()) {
    await expect.poll(() => operator.run(CHECK), POLL).toMatch(/(remote +fine.*){2}One of three may fail\./s);
    const secrets = await operator.run('kubectl -n scs get secrets --field-selector type=Opaque -o name');
    expect(secrets.trim()).toBe(`secret/scs-master-${seat}-keys`);
  }
});

test('two operators admit an enterprise, each with its own key', async () => {
  const alder = await invited(north, 'alder');
  expect(parse(await alder.run('cat alder/values.yaml'))).toMatchObject({ masters: addresses });
  const address = await addressOf(alder, 'alder/keys/enterprise-alder');
  const admit = `ADDRESS=${address}\n${commandsOf('Invite and admit members', 'two operators, in turn')}`;
  await expect(west.run(admit)).rejects.toThrow('that operator votes first');
  expect(await north.run(admit)).toContain(`a second operator runs:\n  kubectl symphony group admit alder=${address}`);
  expect(await north.run(admit)).not.toContain('is a member');
  await expect.poll(() => tallies(west), POLL).toBe('1 yes, 0 no;'.repeat(2));
  expect(await west.run(admit)).toContain('alder is a member.');
});

test("an analyst's home is its inviter's cluster, and two operators dismiss it", async () => {
  await invited(south, 'mill', '--submitter');
  const homes = `kubectl get actors -o 'jsonpath={.items[?(@.spec.displayName=="mill")].status.homes}'`;
  expect(await south.run(homes)).toBe('[1]');
  const dismiss = 'kubectl symphony group dismiss mill --yes';
  expect(await south.run(dismiss)).not.toContain('is dismissed');
  await expect.poll(() => tallies(west), POLL).toBe('1 yes, 0 no;'.repeat(2));
  expect(await west.run(dismiss)).toContain('mill is dismissed.');
});

test('the seat between two that do not hear each other says so, and neither restarts nor is evicted', async () => {
  await untilAllAreWell();
  const before = await pod();
  onTestFinished(() => sites.heal());
  sites.cut(north, addresses[2]!);
  sites.cut(west, addresses[0]!);
  await expect.poll(() => evictions(south), POLL).toBe('0');
  await expect.poll(() => south.run('kubectl symphony masters'), POLL)
    .toContain(`Not all masters hear each other: without master 1, nothing is decided.
Master 0 does not hear master 2: the connection is closed without an answer.
Master 2 does not hear master 0: the connection is closed without an answer.`);
  expect(await south.run('kubectl symphony doctor || echo failed')).toMatch(/MasterLinkDown.*^failed$/ims);

  await south.run('helm upgrade scs scs-[0-9]*.tgz -n scs --reset-then-reuse-values --set masters.liveBlocks=8000');
  const rolloutLog = (): Promise<string> => south.run('kubectl -n scs logs deployment/scs-rollout || true');
  await expect.poll(rolloutLog, POLL).toContain('a link is down, so a restart would stop the group');
  expect(await pod()).toBe(before);

  sites.heal();
  await south.run('kubectl -n scs rollout status deployment/scs-rollout --timeout=10m');
  expect(await pod()).not.toBe(before);
}, 1_200_000);

test("a seat's only node is drained, even if the rollout's pod goes first", async () => {
  await untilAllAreWell();
  const node = await south.run("kubectl -n scs get pod scs-master-1-0 -o 'jsonpath={.spec.nodeName}'");
  onTestFinished(async () => void (await south.run(`kubectl uncordon ${node}`)));
  const drain = `kubectl drain ${node} --ignore-daemonsets --delete-emptydir-data --timeout=5m`;
  await south.run(`${drain} --pod-selector app.kubernetes.io/name=scs-rollout`);
  // A second drain would meet the rollout's new pod, which the first would not have listed.
  const printed = await south.run(`${drain} --pod-selector app.kubernetes.io/name!=scs-rollout`);
  expect(printed).toContain('pod/scs-master-1-0 evicted');
});

test('a submitter whose only home is lost moves at once by the guide, and an applicant there is admitted elsewhere', async () => {
  await untilAllAreWell();
  const guide = (who: string): string =>
    commandsOf('If your only home is lost', who, 'docs/guides/homes.md').replaceAll('mill', 'dairy');
  const dairy = await invited(west, 'dairy', '--submitter');
  const address = await addressOf(dairy, 'dairy/keys/submitter-dairy');
  handOver('partners/keys/simulated-root', north, west);
  const birch = await invited(west, 'birch');
  const scaleWest = (replicas: number): Promise<string> =>
    west.run(`kubectl -n scs scale statefulset scs-master-2 --replicas=${replicas}`);
  onTestFinished(async () => void (await scaleWest(1)));
  await scaleWest(0);
  await expect.poll(() => evictions(south), POLL).toBe('0');

  await south.run(`SEAT=1 ADDRESS=${address}\n${guide("the new home's operator")}`);
  await expect.poll(() => tallies(north), POLL).toBe('1 yes, 0 no;');
  expect(await north.run(`SEAT=0\n${guide('the other operator')}`)).toMatch(/^state +enacted/m);
  const homes = `kubectl get actors -o 'jsonpath={.items[?(@.spec.displayName=="dairy")].status.homes}'`;
  await expect.poll(() => south.run(homes), POLL).toBe('[1]');
  handOver('dairy.invitation', south, dairy);
  const joined = await dairy.run(`exec 2>&1\nDIGEST=${digest}\n${guide('the submitter')}`);
  expect(joined).toContain('dairy is a member already.');
  expect(joined).not.toContain('no home of');

  const admit = `kubectl symphony group admit birch=${await addressOf(birch, 'birch/keys/enterprise-birch')}`;
  await expect(north.run(admit)).rejects.toThrow('If that cluster is lost, invite it here with --renew');
  await north.run(`kubectl symphony group invite birch --renew --chain-url ${chainUrl}`);
  handOver('birch.invitation', north, birch);
  const applied = await birch.run(`kubectl symphony join --invitation birch.invitation --digest ${digest} 2>&1`);
  expect(applied).toContain(`Warning: no master answers at ${addresses[2]}.`);
  await north.run(admit);
  await expect.poll(() => tallies(south), POLL).toBe('1 yes, 0 no;'.repeat(2));
  expect(await south.run(admit)).toContain('birch is a member.');
});

test('no seat restarts or is evicted while another is down, and a rebuilt seat catches up', async () => {
  await untilAllAreWell();
  const before = await pod();
  await west.run('helm uninstall scs -n scs; kubectl delete namespace scs');
  await expect.poll(() => evictions(south), POLL).toBe('0');

  const upgrade = south.run(`${commandsOf('Upgrade in turn', 'each operator').trim()} --set masters.liveBlocks=9000`);
  await north.run(`SEAT=0\n${commandsOf('Vote', 'one operator')}`);
  await expect.poll(() => tallies(south), POLL).toBe('1 yes, 0 no;');
  expect(await south.run(`SEAT=1\n${commandsOf('Vote', 'another operator')}`)).toMatch(/^state +accepted/m);
  await expect.poll(() => south.run('kubectl -n scs logs deployment/scs-rollout'), POLL).toContain('"masters":[2]');
  expect(await south.run('kubectl symphony masters')).toMatch(/^2 +does not answer/m);
  expect(await pod()).toBe(before);

  await west.run(commandsOf('Install your seat', 'each operator'));
  await upgrade;
  expect(await pod()).not.toBe(before);
  await untilAllAreWell();
  await expect.poll(() => west.run(CHECK), POLL).toContain('One of three may fail.');
  await expect.poll(() => west.run('kubectl get proposal cheaper'), POLL).toContain('accepted');
}, 1_200_000);
