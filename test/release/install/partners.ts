/**
 * Tries what a pilot lacks, in a group with simulated enclaves: a join of two Vaults in different
 * clusters, and the claim of its fee from behind the firewall. The masters have load balancers.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { version } from '../../../tools/release/artefact.ts';
import type { Internet } from '../../../tools/cluster/sites/internet.ts';
import { demoFiles } from '../../../tools/demo/group.ts';
import { digestIn } from '../../group/told.ts';
import { assertCountNear, followPage, handOverInvitations, usePublicAddress, type Parties } from './page.ts';
import type { Party } from './party.ts';
import { tryPoliciesWithoutProxy } from './policies.ts';

const IN_BOTH = `SELECT count(DISTINCT email) AS in_both
  FROM retail.purchase(vaults => 'alder/shoppers') a JOIN retail.purchase(vaults => 'cedar/shoppers') b USING (email)`;

/**
 * The operator also plays the founding members. Returns the URL of the devnet, which it exposes.
 */
const found = async (operator: Party): Promise<string> => {
  const user = await operator.run("kubectl auth whoami -o 'jsonpath={.status.userInfo.username}'");
  const demo = parse(demoFiles.group) as { policy: object };
  const group = {
    ...demo,
    // Cedar joins without SYM. The demo has the stakes.
    policy: { ...demo.policy, economy: undefined },
    catalogue: demoFiles.catalogue,
    loadBalancers: true,
    enterprises: [{ name: 'alder', contributesCompute: true }],
    submitters: [{ name: 'roastery', kubernetesUsers: [user], allocation: 1000 }],
    submitterNamespaces: ['roastery'],
  };
  writeFileSync(join(operator.folder, 'group.yaml'), stringify(group));
  await operator.run(`
skopeo copy --all --preserve-digests oci-archive:images/scs-devnet.tar docker://$REGISTRY/scs-devnet
kubectl symphony group new -f group.yaml --registry $REGISTRY
kubectl apply --server-side -f demo/secrets.yaml -f demo/enterprises/alder/secrets.yaml
helm install scs scs-${version}.tgz -n scs -f demo/values.yaml --set 'masters.loadBalancers.sourceRanges={0.0.0.0/0}'
kubectl symphony group publish
helm install scs-enterprise scs-enterprise-${version}.tgz -n alder -f demo/enterprises/alder/values.yaml --set slices.anyNode=true
kubectl -n scs expose service scs-devnet --name chain --labels trial=true --type LoadBalancer --port 8080
kubectl -n scs wait service/chain --for='jsonpath={.status.loadBalancer.ingress}' --timeout=5m`);
  return operator.run("kubectl -n scs get service/chain -o 'jsonpath=http://{..ingress[0].ip}:8080'");
};

const addressOf = async (party: Party, keys: string): Promise<string> =>
  (await party.json<{ address: string }>(`cat ${keys}/public.json`)).address;

/** The Vault has 300 buyers, whose e-mail addresses are numbered from `first`. */
const openVault = async (party: Party, name: string, partner: string, producer: string, first: number) => {
  const partners = [`${partner}/shoppers`];
  const matching = { identifiers: ['person.email'], partners, hosts: ['alder'], neutralHost: false };
  const buyers = Array.from({ length: 300 }, (_, i) => `${name}-${i},${first + i}@mail.example,${producer},2024-03-01`);
  writeFileSync(join(party.folder, 'buyers.csv'), ['subject,person.email,producer,purchase.day', ...buyers].join('\n'));
  await party.run(`
kubectl symphony vault new shoppers -n ${name} --table retail.purchase --allow roastery |
  kubectl patch --local -f - --type merge -p '${JSON.stringify({ spec: { matching } })}' -o yaml | kubectl apply -f -
kubectl symphony vault import shoppers -n ${name} --table retail.purchase -f buyers.csv \\
  --grant analytics,matching --basis Contract`);
};

const tryMisspeltRule = async (cedar: Party): Promise<void> => {
  const rules = [{ actor: 'roastery', tables: [{ name: 'retail.purchase', columns: ['age_grup'] }] }];
  const printed = await cedar.run(`
kubectl -n cedar patch vault shoppers --type merge -p '${JSON.stringify({ spec: { actors: [], rules } })}'
until kubectl -n cedar describe vault shoppers | grep -F 'spec.rules'; do :; done`);
  assert.match(printed, /Did you mean age_group\?/);
};

export const tryPartners = async ({ operator, cedar }: Parties, internet: Internet): Promise<void> => {
  await usePublicAddress(operator);
  await followPage({ operator, cedar }, { until: 'Found the group' });
  const chain = await found(operator);
  const invited = await operator.run(`kubectl symphony group invite cedar --chain-url ${chain}/v1 --days unlimited`);
  handOverInvitations({ operator, cedar });
  await cedar.run(`
kubectl symphony join --invitation cedar.invitation --digest ${digestIn(invited)} --registry $REGISTRY
kubectl apply --server-side -f kit/crds -f cedar/secrets.yaml
helm install scs-enterprise scs-enterprise-${version}.tgz -n cedar -f cedar/values.yaml --set simulation=true,slices.anyNode=true`);
  const address = await addressOf(cedar, 'cedar/keys/enterprise-cedar');
  await operator.run(`kubectl symphony group admit cedar=${address}`);

  await openVault(operator, 'alder', 'cedar', await addressOf(operator, 'demo/keys/enterprise-alder'), 1);
  await openVault(cedar, 'cedar', 'alder', address, 101);
  await operator.run(`export SCS_KEYS=demo/keys/submitter-roastery
kubectl symphony account deposit 100 --chain-url ${chain}/v1`);
  assertCountNear(await operator.run(`kubectl symphony sql -n roastery --epsilon 0.3 "${IN_BOTH}"`), 200, 60);
  await operator.run("kubectl -n roastery wait tasks --all --for='jsonpath={.status.state}=completed' --timeout=5m");

  await cedar.run(`
curl --silent --fail --output /dev/null --json '${JSON.stringify({ address, amount: 1e9 })}' ${chain}/fund
kubectl symphony account claim`);
  const { balance } = await cedar.json<{ balance: string }>('kubectl symphony account -o json');
  assert.ok(Number(balance) > 0, 'cedar was not paid');
  await tryPoliciesWithoutProxy(operator, cedar, internet);
  await tryMisspeltRule(cedar);
};
