import { guestOf, type Attestation } from '@scs/protocol/attestation';
import { fromHex, utf8 } from '@scs/protocol/core';
import { A_SLICE, AN_HOUR } from '@scs/protocol/testing/enclaves/hardware.ts';
import { attestSnp, testChip } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import { attestTdx, TDX_ROOT, tdxFiles } from '@scs/protocol/testing/enclaves/tdx.ts';
import { skippingClock } from '@scs/runtime/testing/fake-clock.ts';
import { expect, onTestFinished, test } from 'vitest';
import { startVendorServices, type VendorReply } from '../testing/vendor-services.ts';
import { assembleAttestation } from './assemble.ts';
import { expiriesIn } from './collateral-expiry.ts';
import { CollateralFetcher } from './collateral-fetcher.ts';
import { renewalsOf, sourcesFor } from './collateral-sources.ts';

const genoa = testChip('c1'.repeat(64), 0x561b_0000_0000_010an, { bits: 1536 });
const turin = testChip('0123456789abcdef', 0x5100_0000_0403_0201n, { bits: 1536 });
const ofGenoa = attestSnp(genoa, A_SLICE, '00'.repeat(48), { version: 5, cpuid: '191101' });
const ofTurin = attestSnp(turin, A_SLICE, '00'.repeat(48), { version: 5, cpuid: '1a0201' });
const quote = attestTdx('00'.repeat(64));

const start = async () => {
  const clock = skippingClock(AN_HOUR.from);
  const services = await startVendorServices({ chips: [genoa, turin], quotes: [quote] }, clock);
  onTestFinished(() => services[Symbol.asyncDispose]());
  const lines: string[] = [];
  const fetcher = new CollateralFetcher({ mirror: services.url, clock, onProgress: (line) => lines.push(line) });
  /** The second and the status of each request whose path has this part. */
  const asked = (part: string) =>
    services.requests
      .filter(({ path }) => path.includes(part))
      .map((one) => [(one.at - AN_HOUR.from) / 1000, one.status]);
  return { services, fetcher, lines, asked, clock };
};

test.each<[string, Attestation, string]>([
  ['Genoa', ofGenoa, genoa.root],
  ['Turin', ofTurin, turin.root],
  ['TDX', quote, TDX_ROOT],
])('the fetched files verify a bare report of %s', async (_, attestation, root) => {
  const { fetcher } = await start();
  const { files, problems } = await fetcher.fetch(sourcesFor(attestation));
  expect(problems).toEqual([]);
  const assembled = assembleAttestation({ raw: fromHex(attestation.report), certificates: [] }, [...files.values()])!;
  const guest = guestOf(assembled, AN_HOUR);
  if (typeof guest === 'string') throw new Error(guest);
  expect(guest.genuine({ kind: 'hardware', roots: [root] })).toBeUndefined();
  expect(guest.upToDate({ minimumTcb: 0n })).toBeUndefined();
});

test('requests for VCEKs are ten seconds apart, also from concurrent calls, so AMD refuses none', async () => {
  const { fetcher, asked, lines } = await start();
  await Promise.all([ofGenoa, ofGenoa, ofTurin].map((one) => fetcher.fetch(sourcesFor(one))));
  expect(asked('SPL=')).toEqual([
    [0, 200],
    [10, 200],
    [20, 200],
  ]);
  expect(lines).toContain('Waiting 10 s before asking for Turin-0123456789abcdef-5100000004030201.der.');
});

test.each<[string, VendorReply | 'hang up', number]>([
  ['429 with seconds', { status: 429, headers: { 'Retry-After': 25 } }, 25],
  ['429 with a date', { status: 429, headers: { 'Retry-After': new Date(AN_HOUR.from + 40_000).toUTCString() } }, 40],
  ['429 alone', { status: 429 }, 10],
  ['500', { status: 500 }, 10],
  ['503', { status: 503 }, 10],
  ['a broken connection', 'hang up', 10],
])('after %s, the file is asked for again', async (_, reply, seconds) => {
  const { services, fetcher, asked } = await start();
  services.trouble = () => (services.requests.length === 0 ? reply : undefined);
  expect((await fetcher.fetch(sourcesFor(quote))).problems).toEqual([]);
  expect(asked('/tcb?')[1]).toEqual([seconds, 200]);
});

test.each<[VendorReply, string]>([
  [{ status: 404 }, 'answers 404: it does not know this machine or file'],
  [{ status: 410 }, 'answers 410'],
  [{ status: 302, headers: { Location: '/elsewhere' } }, 'answers 302'],
  [{ status: 200, body: '<html>Sign in</html>' }, 'answers with something else than collateral'],
  [{ status: 200, body: quote.collateral[1]! }, 'answers without the header TCB-Info-Issuer-Chain'],
  [{ status: 200, body: new Uint8Array(2 ** 20 + 1) }, 'answers with more than 1 MiB'],
])('a final answer loses only its file, and is not asked for again: %#', async (reply, why) => {
  const { services, fetcher, asked } = await start();
  services.trouble = (path) => (path.endsWith('=90c06f000000') ? reply : undefined);
  const { files, problems } = await fetcher.fetch(sourcesFor(quote));
  expect(problems).toEqual([`tcb-90c06f000000.json: ${new URL(services.url).host} ${why}`]);
  expect([...files.keys()]).toEqual([
    'tcb-90c06f000000-early.json',
    'intel-signer.pem',
    'platform.crl',
    'platform-signer.pem',
    'qe.json',
    'qe-early.json',
    'root.crl',
    'intel.pem',
  ]);
  expect(asked('/tcb?')).toHaveLength(2);
});

test('a service that is down gets three requests in all, and the other services still deliver', async () => {
  const { services, fetcher, asked } = await start();
  services.trouble = (path) => (path.includes('/certification/') ? { status: 503 } : undefined);
  const { files, problems } = await fetcher.fetch(sourcesFor(quote));
  expect(asked('/certification/')).toHaveLength(3);
  expect(problems).toHaveLength(5);
  expect([...files.keys()]).toEqual(['root.crl', 'intel.pem']);
});

test('a service that asks for an hour gets no request within it', async () => {
  const { services, fetcher, clock } = await start();
  services.trouble = () =>
    services.requests.length === 0 ? { status: 429, headers: { 'Retry-After': 3600 } } : undefined;
  expect((await fetcher.fetch(sourcesFor(ofGenoa))).problems[0]).toMatch(/^Genoa.pem: .* asks to wait 3600 s$/);
  await clock.sleep(3_000_000);
  await fetcher.fetch(sourcesFor(ofGenoa));
  expect(services.requests).toHaveLength(1);
  await clock.sleep(600_000);
  expect((await fetcher.fetch(sourcesFor(ofGenoa))).problems).toEqual([]);
});

test("files under any name tell which of Intel's documents to renew", () => {
  const files = [...tdxFiles(quote), genoa.revocation, utf8('of no use')];
  expect(renewalsOf(files).map(({ file }) => file)).toEqual([
    'tcb-90c06f000000.json',
    'tcb-90c06f000000-early.json',
    'qe.json',
    'qe-early.json',
    'root.crl',
    'platform.crl',
  ]);
});

test("a document expires with its latest issue, and AMD's list never counts", () => {
  const until = (day: number) => ({ from: 0, until: Date.UTC(2026, 6, day) });
  const issue = (day: number) =>
    tdxFiles(attestTdx('', { valid: { tcb: until(day), qe: until(day + 1), pckList: until(day - 1) } }));
  const expiries = expiriesIn([...issue(20), ...issue(5), genoa.revocation, utf8(genoa.collateral.join(''))]);
  expect(expiries.map(({ document, until: end }) => [document, new Date(end).toISOString().slice(0, 10)])).toEqual([
    ['revocation list of Intel SGX PCK Platform CA', '2026-07-19'],
    ['TCB info 90c06f000000', '2026-07-20'],
    ['QE identity', '2026-07-21'],
    ['TCB signing certificate', '2049-01-01'],
    ['revocation list of Intel SGX Root CA', '2049-01-01'],
  ]);
});

test.each([
  ['5', [0, 10]],
  ['60', [0, 60]],
  ['61', [0]],
  ['+20', [0, 10]],
  ['20.0', [0, 10]],
])('after Retry-After "%s", the requests come at the seconds %j', async (value, seconds) => {
  const { services, fetcher, asked } = await start();
  services.trouble = () =>
    services.requests.length === 0 ? { status: 429, headers: { 'Retry-After': value } } : undefined;
  await fetcher.fetch(sourcesFor(quote).slice(0, 1));
  expect(asked('/tcb?').map(([second]) => second)).toEqual(seconds);
});

test('each request is announced, and a page in place of a certificate is no file', async () => {
  const { services, fetcher, lines } = await start();
  services.trouble = (path) => (path.includes('cert_chain') ? { status: 200, body: '<html>' } : undefined);
  const { files, problems } = await fetcher.fetch(sourcesFor(ofGenoa).slice(0, 2));
  expect([[...files.keys()], problems]).toEqual([['Genoa.crl'], [expect.stringContaining('something else')]]);
  expect(lines).toEqual(['Fetching Genoa.pem.', 'Fetching Genoa.crl.']);
});

test('an interrupted call tries nothing again', async () => {
  const { fetcher, lines } = await start();
  const { problems } = await fetcher.fetch(sourcesFor(ofGenoa).slice(0, 2), AbortSignal.abort());
  const silent = expect.stringContaining('does not answer');
  expect([problems, lines]).toEqual([[silent, silent], ['Fetching Genoa.pem.']]);
});
