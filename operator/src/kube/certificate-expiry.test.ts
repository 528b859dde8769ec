import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { createAuthority, issueCertificate } from '@scs/proto';
import { expiryWarning, publishCertificateExpiry } from './certificate-expiry.ts';

const DAY_MS = 86_400_000;
const SINCE = new Date(Date.UTC(2026, 0, 1));
const seed = '11'.repeat(32);
const lasting = async (years: number) =>
  issueCertificate(await createAuthority(seed, 'scs://master/0', SINCE, years), seed, 'scs://master/0', SINCE, years);
const afterDays = (days: number): number => SINCE.getTime() + days * DAY_MS;

test('the metric counts down', async () => {
  const registry = new Registry();
  let now = afterDays(0);
  publishCertificateExpiry(registry, await lasting(1), () => now);
  now = afterDays(364);
  expect(await registry.metrics()).toMatch(/^scs_tls_certificate_remaining_seconds 86400$/m);
});

test.each([
  [1, 274, undefined],
  [1, 276, expect.stringContaining('expires on 2027-01-01')],
  [Infinity, 36_500, undefined],
])('a certificate for %s years, after %s days', async (years, days, warning) =>
  expect(expiryWarning(await lasting(years), afterDays(days))).toEqual(warning),
);
