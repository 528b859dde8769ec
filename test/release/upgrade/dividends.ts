/** A shopper at alder, who earns by every Task, and collects before and after the upgrade. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatSym, parseSym, publicKeyOf } from '@scs/protocol/core';
import { parseDividendProofs, Wallet } from '@scs/protocol/economy';
import { send, signed } from '@scs/vault/testing/a-rights.ts';
import { repository } from '../../../tools/release/artefact.ts';
import { say } from '../../../tools/scripts/host/progress.ts';
import { kubeconfigPath } from '../../../tools/cluster/cluster.ts';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { IMAGES } from '../../../tools/demo/cluster-under-test.ts';
import { DOMAIN, prepareData, withDuckDb } from '../../../tools/demo/data.ts';
import { publicFile } from '../../../tools/demo/group.ts';
import { Person } from '../../../tools/demo/stories/person.ts';
import { faucet, importFile } from '../../../tools/demo/system.ts';
import { shellBlocksOf } from '../../group/shell-blocks.ts';
import { account, chargedFor, completedTasks, enact, eventually, inGroup, operate, withService } from './operator.ts';

export const PAGE_AUTHORITY = 'page-ca.crt';
/** This account has gas, and no other income. */
const KEYS = 'keys/submitter-stranger';
/** Three Vaults share 15 % of a fee, and each divides its part by its size band. */
const SHARE_OF_FEE = 0.15 / 3 / 2 ** 14;

/** The shopper buys no coffee, and so changes no answer. */
export const addShopper = async (): Promise<void> => {
  const { records } = await prepareData();
  const { address } = publicFile(inGroup(KEYS));
  const purchase = inGroup('purchase.parquet');
  const consent = inGroup('consent.parquet');
  await withDuckDb(async (db) => {
    await db.run(`COPY (SELECT * REPLACE ('ann' AS subject, '${address}' AS producer) FROM '${records.alder}'
      WHERE "purchase.commodity" = 'TEAS' LIMIT 1) TO '${purchase}'`);
    await db.run(`COPY (SELECT 'ann' AS subject, 'marketing' AS usage, 'granted' AS state,
      TIMESTAMPTZ '2017-01-01 00:00:00Z' AS time) TO '${consent}'`);
  });
  const kubectl = await kubectlOf(kubeconfigPath());
  await importFile(kubectl, 'alder', purchase, ['--domain', DOMAIN]);
  await importFile(kubectl, 'alder', consent, ['--consents']);
};

/** Follows docs/operate/sponsor.md with the chart of `checkout`, and gives the shopper her key. */
export const addSponsor = async (checkout: string): Promise<void> => {
  await operate(`kubectl symphony vault key shoppers -n alder --subject ann --key ${publicKeyOf(readSeed())}
    kubectl symphony keygen producer sponsor --out keys
    kubectl -n alder create secret generic scs-sponsor-keys --from-file=keys/producer-sponsor/actor.key`);
  const { address } = publicFile(inGroup('keys/producer-sponsor'));
  await withService('scs', 'scs-devnet', 8080, (port) => faucet(`http://127.0.0.1:${port}`, address));
  await operate(`helm upgrade scs-enterprise '${checkout}/charts/scs-enterprise' -n alder --reset-then-reuse-values \\
    --set sponsor.enabled=true,sponsor.chainUrl=http://scs-devnet.scs.svc:8080/v1,image.sponsor=${IMAGES.signer} --wait`);
  await eventually('the Vault to know its sponsor', async () =>
    (await operate('kubectl get pods -n alder -l app.kubernetes.io/name=scs-vault -o json')).includes('scs-sponsor'),
  );
  await operate('kubectl wait pods -n alder -l app.kubernetes.io/name=scs-vault --for=condition=Ready --timeout=5m');
  await onHerPage((ann) => ann.createWallet());
};

/** Takes the upgrade notes' step for a sponsor that has run without a certificate of its own. */
export const makeSponsorsCertificate = async (): Promise<void> => {
  Wallet.parse(await onHerPage((ann) => ann.get('/v1/wallet')));
  const [block] = await shellBlocksOf(join(repository, 'docs/operate/sponsor.md'));
  await operate(block!.slice(block!.indexOf('openssl')));
};

const readSeed = (): string => readFileSync(inGroup(`${KEYS}/actor.key`), 'utf8').trim();

/** A Vault that has just started refuses each signature that it may have seen before. */
const trySignIn = async (ann: Person): Promise<boolean> => {
  try {
    await ann.signIn();
    return true;
  } catch (error) {
    if (String(error).includes('RequestReplayed')) return false;
    throw error;
  }
};

const onHerPage = <T>(work: (ann: Person) => Promise<T>): Promise<T> =>
  withService('alder', 'vault-shoppers-rights', 443, async (port) => {
    const ca = readFileSync(inGroup(PAGE_AUTHORITY), 'utf8');
    const ann = new Person({ host: `127.0.0.1:${port}`, ca, seed: readSeed() });
    await eventually('her sign-in', () => trySignIn(ann));
    return work(ann);
  });

/** Returns false before the account's first dividend, and while the Vault limits its requests. */
const fetchProofs = async (file: string): Promise<boolean> => {
  const path = '/v1/earnings';
  const seed = readSeed();
  const vaultKey = await operate(`kubectl get -n alder vault/shoppers -o 'jsonpath={.status.publicKey}'`);
  const { status, text, json } = await withService('alder', 'vault-shoppers-rights', 443, (port) =>
    send(port, { path, headers: signed({ path }, { seed, vaultKey, nonce: randomUUID(), now: Date.now() }) }),
  );
  if (status === 401 || status === 429) return false;
  assert.equal(status, 200, text);
  const { proofs } = json as { proofs?: object };
  if (!proofs) return false;
  writeFileSync(inGroup(file), JSON.stringify(proofs));
  return true;
};

const claimsIn = (file: string) => parseDividendProofs(JSON.parse(readFileSync(inGroup(file), 'utf8'))).claims;
const totalIn = (file: string): bigint => claimsIn(file).reduce((sum, { amount }) => sum + amount, 0n);

const balance = async (): Promise<bigint> => parseSym((await account<{ balance: string }>(KEYS)).balance);

/** Closes the epoch, and saves the proofs for all Tasks so far, once the chain has their roots. */
const saveProofs = async (file: string, collected: bigint): Promise<void> => {
  const tasks = await completedTasks();
  const due = Number(chargedFor(tasks)) * SHARE_OF_FEE;
  await enact(`payout-${Date.now()}`);
  // Rounding takes less than one base unit for each Task.
  await eventually(
    `proofs of ${due} base units in ${inGroup(file)}`,
    async () => (await fetchProofs(file)) && Math.abs(Number(totalIn(file)) - due) < tasks.length,
  );
  await eventually('the roots to be on the chain', async () => {
    const { dividends } = await account<{ dividends: { claimable: string } }>(KEYS, `rewards --dividends ${file}`);
    return parseSym(dividends.claimable) === totalIn(file) - collected;
  });
};

const COLLECTED_PROOFS = 'dividends-collected.json';
const OLD_PROOFS = 'dividends-before.json';
const ALL_PROOFS = 'dividends-after.json';

const assertPays = async (amount: bigint, collect: () => Promise<unknown>): Promise<void> => {
  const before = await balance();
  await collect();
  assert.ok(amount > 0n);
  assert.equal((await balance()) - before, amount);
  say(`She has collected ${formatSym(amount)} SYM.`);
};
const collectBySponsor = (): Promise<void> => onHerPage((ann) => ann.collect());

export const collectFirstDividends = async (): Promise<void> => {
  await saveProofs(COLLECTED_PROOFS, 0n);
  await assertPays(totalIn(COLLECTED_PROOFS), collectBySponsor);
};

export const saveOldProofs = (): Promise<void> => saveProofs(OLD_PROOFS, totalIn(COLLECTED_PROOFS));

/** The last file also has the epoch that the old release left open. */
export const collectDividends = async (): Promise<void> => {
  await saveProofs(ALL_PROOFS, totalIn(COLLECTED_PROOFS));
  const oldClaims = claimsIn(OLD_PROOFS);
  const fetchedAgain = oldClaims.map((old) => claimsIn(ALL_PROOFS).find(({ number }) => number === old.number));
  assert.deepEqual(fetchedAgain, oldClaims);
  const claimByFile = (): Promise<unknown> => account(KEYS, `claim --dividends ${OLD_PROOFS}`);
  await assertPays(totalIn(OLD_PROOFS) - totalIn(COLLECTED_PROOFS), claimByFile);
  await assertPays(totalIn(ALL_PROOFS) - totalIn(OLD_PROOFS), collectBySponsor);
  const { collectable, transactionsLeft } = Wallet.parse(await onHerPage((ann) => ann.get('/v1/wallet')));
  // Each release's sponsor has paid for one of her twelve transactions.
  assert.deepEqual({ collectable, transactionsLeft }, { collectable: '0', transactionsLeft: 10 });
};
