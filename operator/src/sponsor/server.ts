/** Serves the sponsor to the Vaults of its own enterprise. Its log names no person or account. */
import type { IncomingMessage } from 'node:http';
import https from 'node:https';
import type { ListenOptions } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { pinnedHttps, type TlsFiles } from '@scs/proto';
import { sponsorCalls, type SponsorRefusal } from '@scs/protocol/economy';
import { close, errorCode, listen, readAtMost, type Logger } from '@scs/runtime';
import { FailedAfterSigning, SponsorError } from './refusal.ts';
import type { Sponsor } from './sponsor.ts';

/** A year of daily proofs from a Vault of a million people takes 0.5 MiB. */
const MAX_REQUEST_BYTES = 16 * 1024 ** 2;

const answer = async (sponsor: Sponsor, request: IncomingMessage): Promise<object> => {
  const body: unknown = JSON.parse(String(await readAtMost(request, MAX_REQUEST_BYTES)));
  if (request.url === '/wallet') return sponsor.wallet(sponsorCalls.wallet.request.parse(body));
  if (request.url === '/prepare') return sponsor.prepare(sponsorCalls.prepare.request.parse(body));
  if (request.url === '/submit') return sponsor.submit(sponsorCalls.submit.request.parse(body));
  throw new SponsorError('SponsorAway', 'a Vault made an unknown call');
};

const refusalOf = (error: unknown, log: Logger): SponsorRefusal => {
  const isOwn = error instanceof SponsorError;
  log.warn({ code: errorCode(error) }, isOwn ? error.message : 'a request failed');
  return { code: isOwn ? error.code : 'SponsorAway', ...(error instanceof FailedAfterSigning && { hash: error.hash }) };
};

export interface SponsorTls extends TlsFiles {
  /** The certificate that the Vaults show, without its key. */
  readonly vaultsPem: string;
}

export const serveSponsor = async (sponsor: Sponsor, tls: SponsorTls, at: ListenOptions, log: Logger) => {
  const pinned = pinnedHttps(tls, [tls.vaultsPem]);
  const server = https.createServer(pinned.server, (request, response) => {
    const reply = (status: number, body: object): void =>
      void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    if (!pinned.isPeer((request.socket as TLSSocket).getPeerCertificate())) return reply(403, {});
    answer(sponsor, request).then(
      (body) => reply(200, body),
      (error: unknown) => reply(409, refusalOf(error, log)),
    );
  });
  return { port: await listen(server, at), close: () => close(server) };
};
