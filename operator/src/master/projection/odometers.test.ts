import { expect, test } from 'vitest';
import { DomainStatus } from '@scs/protocol/resources';
import { aGenesis, aPolicy, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { aRegistration } from '@scs/protocol/testing/governance/joining.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { aWorldOfEnterprises } from '@scs/protocol/testing/many-vaults.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { objectsOfKey, desiredObject } from './cluster-objects.ts';
import { odometersOf } from './odometers.ts';

const genesis = aGenesis();
const domain = genesis.catalogue.domains.find(({ name }) => name === 'retail.purchase')!;

test('B4: each Vault and usage it offers, with what each actor took in the epoch', () => {
  const world = World.ready(genesis);
  world.runTo(world.submit(aTask()), 'verifying');
  world.submit(aTask());
  const rows = odometersOf(world, domain, aPolicy());
  expect(rows.filter(({ usage }) => usage === 'marketing')).toEqual(
    vaultNames.map((vault) => ({
      vault,
      usage: 'marketing',
      limit: '500000',
      reserved: '125000',
      spent: '125000',
      actorShare: '500000',
      actors: [{ actor: world.address('roastery'), taken: '250000' }],
    })),
  );
  expect(rows.find(({ usage }) => usage !== 'marketing')).toMatchObject({ reserved: '0', spent: '0', actors: [] });
  const wanted = desiredObject({ genesis, state: world.state, leaf: () => undefined }, 'Domain', 'retail.purchase');
  expect(DomainStatus.parse(wanted?.status).odometers).toEqual(rows);
});

test('B4: what a submitter took shows in the share of its whole side', () => {
  const names = ['roastery', 'alder', 'stranger'];
  const actors = genesis.actors.map((one) => ({
    ...one,
    ...(['roastery', 'stranger'].includes(one.name) && { affiliation: actorKey('alder').address }),
  }));
  const world = World.ready(aGenesis({ actors }));
  world.submit(aTask());
  const row = odometersOf(world, domain, aPolicy()).find(({ usage }) => usage === 'marketing')!;
  expect(new Set(row.actors)).toEqual(new Set(names.map((name) => ({ actor: world.address(name), taken: '125000' }))));
});

test('B4: a claimed affiliation shows in the share of the claimant alone', () => {
  const founders = genesis.actors.map((one) => ({ ...one, kubernetesUsers: [one.name] }));
  const world = World.ready(aGenesis({ actors: founders }));
  const actors = ['alder', 'claimant'].map((name) => world.address(name));
  world.block(aRegistration(world, 'claimant', { affiliation: world.address('alder') }));
  world.block(...vaultNames.map((vault) => registerCommand(world, anOffer(vault, { revision: 1, actors }))));
  for (const name of ['alder', 'claimant']) world.fund(name, '100');
  world.observe();
  const takenAfter = (name: string) => {
    world.submit(aTask().by(name));
    const row = odometersOf(world, domain, aPolicy()).find(({ usage }) => usage === 'marketing')!;
    return actors.map((address) => row.actors.find(({ actor }) => actor === address)?.taken);
  };
  expect(takenAfter('claimant')).toEqual([undefined, '125000']);
  expect(takenAfter('alder')).toEqual(['125000', '250000']);
});

test('B4: a domain of hundreds of Vaults shows them all, so that `resolve` can count a large quorum', () => {
  const world = aWorldOfEnterprises(201);
  const wanted = desiredObject(
    { genesis: world.genesis, state: world.state, leaf: () => undefined },
    'Domain',
    'retail.purchase',
  );
  expect(DomainStatus.parse(wanted?.status).odometers).toHaveLength(402);
});

test('an odometer or a replenishment that changes shows in its domain', () => {
  const shown = ['Domain', 'retail.purchase'];
  const sources = { genesis, state: World.ready(genesis).state };
  expect(objectsOfKey(`odometer/${vaultNames[0]}/marketing/retail.purchase`, sources)).toEqual([shown]);
  expect(objectsOfKey('replenishment/marketing', sources)).toContainEqual(shown);
  // B1: the Vault has served another domain, too; each of its domains shows all that it took.
  expect(objectsOfKey(`odometer/${vaultNames[0]}/marketing/retail`, sources)).toEqual([['Domain', 'retail'], shown]);
});
