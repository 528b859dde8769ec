/** Tests which certificate the subject rights service shows to a browser. */
import { once } from 'node:events';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { Issuer, openRights, rightsManifest, writeCertificate } from '../testing/a-rights.ts';
import { aFolder, openStore } from '../testing/a-store.ts';

/** Fingerprint of the certificate that a browser is shown. */
const shownBy = async (port: number): Promise<string> => {
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  const { fingerprint256 } = socket.getPeerCertificate();
  socket.destroy();
  return fingerprint256;
};

test('without a certificate nobody is served; once it is there, and again when it is renewed, the present one is shown', async () => {
  const { folder, remove } = await aFolder();
  const store = await openStore(folder);
  const certificate = join(folder, 'late');
  await mkdir(certificate);
  const logged: object[] = [];
  const note = (fields: object): void => void logged.push(fields);
  const log = { info: note, warn: note, error: note };
  const server = await openRights(folder, store, rightsManifest((await Issuer.make()).jwks), { log, certificate });
  onTestFinished(async () => {
    await server.close();
    await store.close();
    await remove();
  });

  await expect(shownBy(server.port)).rejects.toThrow(/handshake|alert|ECONNRESET|disconnected/);
  expect(JSON.stringify(logged)).toContain('CertificateMissing');

  const shown: string[] = [];
  for (let i = 0; i < 2; i++) {
    await cp(await writeCertificate(join(folder, `made-${i}`)), certificate, { recursive: true });
    await server.renew();
    shown.push(await shownBy(server.port));
  }
  expect(new Set(shown).size).toBe(2);

  await writeFile(join(certificate, 'tls.crt'), 'half written');
  await server.renew();
  expect(await shownBy(server.port)).toBe(shown[1]);
});
