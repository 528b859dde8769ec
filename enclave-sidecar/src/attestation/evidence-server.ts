/**
 * Serves the pod of `group attest check` (docs/operate/hardware.md). Kata's policy hides logs, so
 * the evidence leaves by HTTP. Anybody may ask, so no caller chooses the report's data.
 */
import { START_NONCE } from '@scs/protocol/attestation';
import { close, listen, parseHostPort } from '@scs/runtime';
import type { CheckEnvironment } from '../config.ts';
import { faultOf } from '../fault.ts';
import { hardwareReport, rawEvidence, type GuestMachine } from './hardware.ts';
import { makeStartReport } from './start-report.ts';

/** No enclave's identity has this digest, so the evidence admits nobody to a task. */
const REPORT_DATA = Buffer.from('ff01'.padEnd(128, '0'), 'hex');

type Reply = readonly [status: number, body: Uint8Array | string];

/** `/report-NONCE` gives a start report. `/evidence` gives the guest's own answer, also one that SCS can't read. */
export const serveEvidence = async (machine: GuestMachine, environment: CheckEnvironment) => {
  const tee = { report: (data: string) => hardwareReport(data, machine) };
  const answer = async (path: string): Promise<Reply> => {
    const [, page, nonce = ''] = path.split(/[/-]/);
    if (page === 'livez' || page === 'readyz') return [200, 'ok\n'];
    if (page === 'evidence') return [200, await rawEvidence(machine, REPORT_DATA)];
    if (page !== 'report' || !START_NONCE.test(nonce)) return [404, 'not found\n'];
    return [200, JSON.stringify(await makeStartReport(tee, environment, nonce))];
  };
  const server = process.getBuiltinModule('node:http').createServer(({ url = '/' }, response) => {
    void answer(url)
      .catch((error: unknown): Reply => [503, faultOf(error).message])
      .then(([status, body]) => response.writeHead(status, { 'content-type': 'text/plain' }).end(body));
  });
  return { port: await listen(server, parseHostPort(environment.SCS_HEALTH_LISTEN)), close: () => close(server) };
};
