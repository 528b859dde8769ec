/** Calls the enterprise's gas sponsor, which must show its own certificate or the Vault's. */
import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pinnedHttps, type TlsFiles } from '@scs/proto';
import {
  sponsorCalls,
  SponsorRefusal,
  type SponsorCall,
  type SponsorReply,
  type SponsorRequest,
} from '@scs/protocol/economy';
import { errorCode, httpRequest, readAtMost, type Logger } from '@scs/runtime';
import { problems, RequestRefused } from '../rights-api/problem.ts';
import { ConcurrencyLimit } from '../stream-reply.ts';

/** The sponsor waits 20 s for a transaction, and a subject's connection may be idle for 30 s. */
const TIMEOUT_MS = 25_000;
const MAX_CALLS = 64;
const MAX_REPLY_BYTES = 256 * 1024;

/** Rejects with RequestRefused. */
export type SponsorClient = <Call extends SponsorCall>(
  call: Call,
  request: SponsorRequest<Call>,
) => Promise<SponsorReply<Call>>;

/** The usual "nothing was moved" would let a lying node talk a person into paying twice. */
const REPORTED_AS_FAILED =
  'The blockchain’s node says that this did not work. Check your balance in two minutes, before you try again.';

const refusalOf = ({ code, hash }: SponsorRefusal): RequestRefused => {
  if (hash === undefined) return new RequestRefused(code);
  const detail = code === 'TransactionUnconfirmed' ? problems[code].detail : REPORTED_AS_FAILED;
  return new RequestRefused(code, `${detail} Its reference is ${hash}.`);
};

/** A missing or broken file must not cut off a sponsor that still shows the Vault's certificate. */
const certificatesIn = (folder: string): Promise<string[]> =>
  readFile(join(folder, 'tls.crt'))
    .then((pem) => [new X509Certificate(pem).toString()])
    .catch(() => []);

/** `folder` may hold the sponsor's certificate. It is read for each call, so it can come later. */
export const sponsorClient = (address: string, tls: TlsFiles, folder: string, log: Logger): SponsorClient => {
  const calls = new ConcurrencyLimit(MAX_CALLS);
  return async (call, request) => {
    using slot = calls.enter();
    if (!slot) throw new RequestRefused('Busy');
    try {
      const { client } = pinnedHttps(tls, [...(await certificatesIn(folder)), tls.certificatePem]);
      const options = { ...client, method: 'POST', agent: false, timeout: TIMEOUT_MS };
      const response = await httpRequest(`https://${address}/${call}`, options, JSON.stringify(request));
      const body: unknown = JSON.parse(String(await readAtMost(response, MAX_REPLY_BYTES)));
      if (response.statusCode !== 200) throw refusalOf(SponsorRefusal.parse(body));
      return sponsorCalls[call].reply.parse(body) as SponsorReply<typeof call>;
    } catch (error) {
      if (error instanceof RequestRefused) throw error;
      log.warn({ code: errorCode(error) }, 'the sponsor gave no answer');
      throw new RequestRefused(call === 'submit' ? 'TransactionUnconfirmed' : 'SponsorAway');
    }
  };
};
