/**
 * Adds what the tutorials need and `make demo` leaves out:
 * - the image that reads pictures of receipts;
 * - a sponsor, which pays people's gas on the chain;
 * - a certificate for the Vault's web page;
 * - the key and the records of Ann, the tutorials' shopper, and other people's receipts.
 */
import { randomBytes } from 'node:crypto';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { addressOf, publicKeyOf } from '@scs/protocol/core';
import { issue, newAuthority, type Certificate } from '../../cluster/pki/certificates.ts';
import { assembleImage } from '../../images/oci/build-image.ts';
import { imageSpec } from '../../images/specs.ts';
import { installMember } from '../cluster-under-test.ts';
import { repository } from '../folders.ts';
import type { DemoScenario } from '../scenario.ts';
import { faucet, SYSTEM } from '../system.ts';
import { KEY_FILE, PAGE_SECRET, RETAILER } from './page-address.ts';

export const AUTHORITY_FILE = 'page-ca.crt';
const EXAMPLES = ['receipts/table.yaml', 'receipts/vault-patch.yaml', 'predictor/train.yaml'];
const OTHER_PEOPLE = 600;
export const OTHERS_AT_LUCKIN = 200;

export const today = (): string => new Date().toISOString().slice(0, 10);

const othersReceipts = (): string[] => [
  'subject,receipt.day,receipt.merchant,receipt.item,receipt.cents',
  ...Array.from(
    { length: OTHER_PEOPLE },
    (_, i) => `guest-${i},${today()},${i < OTHERS_AT_LUCKIN ? 'Luckin Coffee' : 'Corner Shop'},latte,${400 + i}`,
  ),
];

/**
 * Returns Ann's CSV with all columns. A file that lacked a column would make the Vault report that
 * column as not supplied.
 */
const annsPurchases = (account: string): string[] => [
  'subject,producer,purchase.day,purchase.basket,purchase.commodity,purchase.department,purchase.brand,purchase.quantity,' +
    'purchase.cents,purchase.coupon,household.age,household.income,household.size,person.email',
  ...['2017-03-04', '2017-06-10', '2017-09-16'].map(
    (day, i) => `ann,${account},${day},ann-${i},COFFEE,GROCERY,National,1,799,maker,25-34,50-74K,2,ann@example.com`,
  ),
];

const writeFiles = ({ group: { folder } }: DemoScenario): void => {
  const seed = randomBytes(32).toString('hex');
  const publicKey = publicKeyOf(seed);
  const files = {
    [KEY_FILE]: [seed],
    'ann.pub': [publicKey],
    'ann-purchases.csv': annsPurchases(addressOf(publicKey)),
    'receipts.csv': othersReceipts(),
  };
  for (const [name, lines] of Object.entries(files))
    writeFileSync(join(folder, name), `${lines.join('\n')}\n`, { mode: 0o600 });
  for (const file of EXAMPLES) cpSync(join(repository, 'examples', file), join(folder, 'examples', file));
};

const tlsSecret = (name: string, { certificate, key }: Certificate): object => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name, namespace: RETAILER },
  type: 'kubernetes.io/tls',
  stringData: { 'tls.crt': certificate, 'tls.key': key },
});

const certifyPage = async ({ kubectl, group }: DemoScenario): Promise<void> => {
  const authority = newAuthority('scs-demo');
  writeFileSync(join(group.folder, AUTHORITY_FILE), authority.certificate);
  await kubectl.apply(tlsSecret(PAGE_SECRET, issue(authority, { user: 'localhost' }, ['localhost', '127.0.0.1'])));
};

/** The sponsor runs from the signer's image, which the demo has loaded. */
const installSponsor = async ({ kubectl, cluster, group, images, chainUrl }: DemoScenario): Promise<void> => {
  await group.symphony('keygen', 'producer', 'sponsor', '--out', group.keys(''));
  const key = join(group.keys('producer-sponsor'), 'actor.key');
  await kubectl('create', 'secret', 'generic', 'scs-sponsor-keys', '-n', RETAILER, `--from-file=${key}`);
  await kubectl.apply(
    tlsSecret('scs-sponsor-tls', issue(newAuthority('scs-sponsor'), { user: 'scs-sponsor' }, ['scs-sponsor'])),
  );
  await faucet(chainUrl, group.addressOf('producer-sponsor'));
  await installMember({ cluster, group }, RETAILER, [
    `--set=subjectRights.enabled=true,sponsor.enabled=true,image.sponsor=${images.signer}`,
    `--set=sponsor.chainUrl=http://scs-devnet.${SYSTEM}.svc:8080/v1`,
    '--wait',
  ]);
};

const loadReader = async ({ cluster }: DemoScenario): Promise<void> =>
  cluster.load([await assembleImage(await imageSpec('scs-reader'))]);

export const prepareStories = async (scenario: DemoScenario): Promise<void> => {
  await certifyPage(scenario);
  writeFiles(scenario);
  await Promise.all([loadReader(scenario), installSponsor(scenario)]);
};
