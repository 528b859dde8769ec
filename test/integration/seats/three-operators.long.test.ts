/** N1, G7: three operators follow docs/operate/seats.md, each with its own folder and cluster. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { commandsOf, handOver, installSeats, yamlOf, type Reader } from '../../group/seats-page.ts';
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
const invited = async (operator: Operator, name: string, flags = ''): Promise<Reader> => {
  const member = await sites.party(name);
  await operator.run(`kubectl symphony group invite ${name} --chain-url ${chainUrl} ${flags}`);
  handOver(`${name}.invitation`, operator, member);
  await member.run(`kubectl symphony join --invitation ${name}.invitation`);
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
  for (const [seat, operator] of [north, south, west].entries()) {
    const printed = await operator.run(CHECK);
    expect(printed.match(/remote +fine/g)).toHaveLength(2);
    expect(printed).toContain('One of three may fail.');
    const secrets = await operator.run('kubectl -n scs get secrets --field-selector type=Opaque -o name');
    expect(secrets.trim()).toBe(`secret/scs-master-${seat}-keys`);
  }
});

test('two operators admit an enterprise, each with its own key', async () => {
  const alder = await invited(north, 'alder');
  expect(parse(await alder.run('cat alder/values.yaml'))).toMatchObject({ masters: addresses });
  const { address } = JSON.parse(await alder.run('cat alder/keys/enterprise-alder/public.json')) as { address: string };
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

test('no seat restarts or is evicted while another is down, and a rebuilt seat catches up', async () => {
  const pod = (): Promise<string> => south.run("kubectl -n scs get pod scs-master-1-0 -o 'jsonpath={.metadata.uid}'");
  const evictions = (): Promise<string> =>
    south.run("kubectl -n scs get pdb scs-masters -o 'jsonpath={.status.disruptionsAllowed}'");
  const before = await pod();
  await expect.poll(evictions, POLL).toBe('1');
  await west.run('helm uninstall scs -n scs; kubectl delete namespace scs');
  await expect.poll(evictions, POLL).toBe('0');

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
  expect(await west.run(CHECK)).toContain('One of three may fail.');
  await expect.poll(() => west.run('kubectl get proposal cheaper'), POLL).toContain('accepted');
}, 1_200_000);
