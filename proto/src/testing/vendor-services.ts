/**
 * A fake of AMD's Key Distribution Service and Intel's Provisioning Certification Service, on one
 * port of loopback. Give its `url` to a fetcher as the mirror. It has the services' paths, formats
 * and status codes, and AMD's limit of one request in ten seconds for each VCEK.
 */
import { X509Certificate } from 'node:crypto';
import { createServer, type OutgoingHttpHeaders } from 'node:http';
import { parseTdxQuote, platformOf, type Attestation } from '@scs/protocol/attestation';
import { fromHex } from '@scs/protocol/core';
import type { TestChip } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import { close, listen, realClock, type Clock } from '@scs/runtime';

export interface VendorReply {
  readonly status: number;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string | Uint8Array;
}
type AmdChip = Pick<TestChip, 'root' | 'collateral' | 'chipId' | 'tcb' | 'revocation'>;

export interface VendorServices extends AsyncDisposable {
  readonly url: string;
  /** The chips that AMD knows. One with an ID of 8 bytes is a Turin, and any other a Genoa. */
  chips: readonly AmdChip[];
  /** Intel serves the collateral of these attestations. A model's first is the default, and its last the early one. */
  quotes: readonly Attestation[];
  /** Answers a request in the service's place, unless it returns undefined. */
  trouble: (path: string) => VendorReply | 'hang up' | undefined;
  readonly requests: { readonly path: string; readonly at: number; readonly status: number }[];
}

const ok = (body: string | Uint8Array | undefined, headers: OutgoingHttpHeaders = {}): VendorReply =>
  body === undefined ? { status: 404 } : { status: 200, headers, body };

const TURIN_LEVELS = ['fmcSPL', 'blSPL', 'teeSPL', 'snpSPL', '', '', '', 'ucodeSPL'];
const GENOA_LEVELS = ['blSPL', 'teeSPL', '', '', '', '', 'snpSPL', 'ucodeSPL'];
const isTurinChip = ({ chipId }: AmdChip): boolean => /^.{16}0+$/.test(chipId);

const amdReply = (chips: readonly AmdChip[], { pathname, searchParams }: URL): VendorReply => {
  const [, , , product, name = ''] = pathname.split('/');
  const ofProduct = chips.filter((chip) => product === (isTurinChip(chip) ? 'Turin' : 'Genoa'));
  const [first] = ofProduct;
  if (name === 'cert_chain') return ok(first && first.collateral[1] + first.root);
  if (name === 'crl') return ok(first?.revocation);
  if (name.length !== (product === 'Turin' ? 16 : 128)) return { status: 400 };
  // A level that the query omits is zero.
  const levels = (product === 'Turin' ? TURIN_LEVELS : GENOA_LEVELS).map((level) => Number(searchParams.get(level)));
  const tcb = Buffer.from(levels).readBigUInt64LE();
  const chip = ofProduct.find((one) => one.chipId.startsWith(name) && one.tcb === tcb);
  return ok(chip && new X509Certificate(chip.collateral[0]).raw);
};

const evaluationOf = ({ collateral }: Pick<Attestation, 'collateral'>): number =>
  Number(/"tcbEvaluationDataNumber":(\d+)/.exec(collateral[1] ?? '')?.[1]);

const intelReply = (quotes: readonly Attestation[], { pathname, searchParams }: URL): VendorReply => {
  const machines = quotes.map(({ report, collateral }) => ({
    ...platformOf(parseTdxQuote(fromHex(report))!)!,
    collateral,
  }));
  const fmspc = searchParams.get('fmspc')?.toLowerCase();
  const issues = machines.filter((one) => fmspc === undefined || one.fmspc === fmspc);
  const [update, number] = [searchParams.get('update'), searchParams.get('tcbEvaluationDataNumber')];
  if (update !== null && number !== null) return { status: 400 };
  const numbered = issues.filter((one) => number === null || evaluationOf(one) === Number(number));
  const machine = numbered.at(update === 'early' ? -1 : 0);
  if (!machine) return { status: issues[0] && Number(number) < evaluationOf(issues[0]) ? 410 : 404 };
  const [signer = '', tcb, qe, rootList = '', pckList = ''] = machine.collateral;
  const root = machine.root.toString();
  const chain = encodeURIComponent(signer + root);
  const ofAuthority = { 'SGX-PCK-CRL-Issuer-Chain': encodeURIComponent(machine.authority.toString() + root) };
  switch (pathname) {
    case '/tdx/certification/v4/tcb':
      return fmspc ? ok(tcb, { 'TCB-Info-Issuer-Chain': chain }) : { status: 400 };
    case '/tdx/certification/v4/qe/identity':
      return ok(qe, { 'SGX-Enclave-Identity-Issuer-Chain': chain });
    case '/sgx/certification/v4/pckcrl':
      if (searchParams.get('ca') !== 'platform') return { status: 400 };
      return searchParams.get('encoding') === 'der'
        ? ok(Buffer.from(pckList, 'base64'), ofAuthority)
        : ok(`-----BEGIN X509 CRL-----\n${pckList}\n-----END X509 CRL-----\n`, ofAuthority);
    case '/IntelSGXRootCA.der':
      return ok(Buffer.from(rootList, 'base64'));
    case '/Intel_SGX_Provisioning_Certification_RootCA.pem':
      return ok(root);
    default:
      return { status: 404 };
  }
};

export const startVendorServices = async (
  known: Partial<Pick<VendorServices, 'chips' | 'quotes'>>,
  clock: Pick<Clock, 'now'> = realClock,
): Promise<VendorServices> => {
  const replyTo = (path: string): VendorReply => {
    const url = new URL(path, services.url);
    if (!/^\/v[cl]ek\/v1\//.test(path)) return intelReply(services.quotes, url);
    const isRepeated = services.requests.some((one) => one.path === path && clock.now() - one.at < 10_000);
    return url.search && isRepeated ? { status: 429, headers: { 'Retry-After': 10 } } : amdReply(services.chips, url);
  };
  const server = createServer(({ url: path = '', socket }, response) => {
    const reply = services.trouble(path) ?? replyTo(path);
    services.requests.push({ path, at: clock.now(), status: reply === 'hang up' ? 0 : reply.status });
    if (reply === 'hang up') socket.destroy();
    else response.writeHead(reply.status, reply.headers).end(reply.body);
  });
  const services: VendorServices = {
    url: `http://127.0.0.1:${await listen(server, { host: '127.0.0.1', port: 0 })}`,
    chips: [],
    quotes: [],
    ...known,
    trouble: () => undefined,
    requests: [],
    [Symbol.asyncDispose]: () => close(server),
  };
  return services;
};
