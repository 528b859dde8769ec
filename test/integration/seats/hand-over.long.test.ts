/** G5: a group in one cluster hands a seat to a new operator, as docs/operate/seats.md says. */
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { commandsOf, handOver, writeYaml, yamlOf } from '../../group/seats-page.ts';
import { GROUP, POLL, SITE_VALUES, Sites, type Operator } from './sites.ts';

const VOTE = 'Hand a seat to a new operator';
const START = 'Start the new generation';

/** This stands for waiting a day. The masters may stop before they confirm the second vote. */
const END_THE_EPOCH = `
kubectl symphony group propose now --reason "No wait" --close-epoch --keys partners/keys/master-0
kubectl symphony group vote now yes --keys partners/keys/master-1 &
until [[ $(kubectl symphony masters) == *GenerationOver* ]]; do sleep 2; done
kill $! || true`;

const fundMaster = async (operator: Operator, devnet: string): Promise<void> => {
  const { gasAddress } = JSON.parse(await operator.run('cat partners/keys/master-2/public.json')) as {
    gasAddress: string;
  };
  const body = JSON.stringify({ address: gasAddress, amount: 1e9 });
  const response = await fetch(`${devnet}/fund`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body,
  });
  expect(response.ok).toBe(true);
};

test("the new operator's key votes from its own cluster, and the old key no longer counts", async () => {
  const sites = new Sites();
  onTestFinished(() => sites.stop());
  const [founder, west] = (await sites.start('hand-over-founder', 'hand-over-west')) as [Operator, Operator];
  const addresses = await Promise.all(
    [founder, founder, west].map((one, seat) => sites.expose(one, `scs-master-${seat}`, 7444)),
  );
  const devnet = `http://${await sites.expose(founder, 'scs-devnet', 8080)}`;
  writeYaml(founder, 'group.yaml', GROUP);
  await founder.run(`kubectl symphony group new -f group.yaml
${commandsOf('Install your seat', 'each operator')}
kubectl symphony group publish
cp partners/genesis.bin .`);

  handOver('genesis.bin', founder, west);
  await west.run(`SEAT=2\n${commandsOf(VOTE, 'the new operator')}`);
  await fundMaster(west, devnet);
  handOver('replace.json', west, founder);
  writeYaml(founder, 'homes.yaml', parse(yamlOf(VOTE)) as object);
  await founder.run(`SEAT=0\n${commandsOf(VOTE, 'one operator')}`);
  await founder.run(`SEAT=1\n${commandsOf(VOTE, 'another operator')}`);
  await founder.run(END_THE_EPOCH);

  writeYaml(founder, 'site.yaml', { ...SITE_VALUES, masters: { seats: [0, 1], addresses } });
  await founder.run(`SEAT=0 MASTERS=${addresses.join()}\n${commandsOf(START, 'each remaining operator')}`);
  handOver('genesis-1.bin', founder, west);
  writeYaml(west, 'site.yaml', {
    ...(parse(yamlOf(START)) as object),
    ...SITE_VALUES,
    simulation: true,
    masters: { seats: [2], addresses },
    chain: { url: `${devnet}/v1` },
  });
  await west.run(`SEAT=2\n${commandsOf(START, 'the new operator')}`);
  for (const operator of [founder, west])
    await expect
      .poll(() => operator.run(commandsOf('Check your seat', 'each operator')), POLL)
      .toContain('One of three may fail.');

  await west.run(`SEAT=2\n${commandsOf('Vote', 'one operator')}`);
  await expect.poll(() => founder.run('kubectl get proposal cheaper'), POLL).toContain('1 yes');
  const vote = commandsOf('Vote', 'another operator');
  await expect(founder.run(`SEAT=2\n${vote}`)).rejects.toThrow('is retired');
  expect(await founder.run(`SEAT=0\n${vote}`)).toMatch(/^state +accepted/m);
}, 1_800_000);
