/** Tells when a program's own TLS certificate expires. A sponsor's does, and so does one of release 10. */
import { X509Certificate } from 'node:crypto';
import type { Registry } from 'prom-client';
import { instrumentsOf } from './metrics.ts';

export interface Certified {
  readonly certificatePem: string;
}

const REMAINING_METRIC = 'scs_tls_certificate_remaining_seconds';
/** The alert CertificateExpiring and `doctor` have the same notice. */
const NOTICE_SECONDS = 90 * 86_400;

const expiryOf = ({ certificatePem }: Certified): Date => new X509Certificate(certificatePem).validToDate;

const remainingSeconds = (tls: Certified, nowMs: number): number =>
  Math.floor((expiryOf(tls).getTime() - nowMs) / 1000);

export const publishCertificateExpiry = (registry: Registry, tls: Certified, now: () => number): void =>
  void instrumentsOf(registry).gauge(REMAINING_METRIC, 'Time until its TLS certificate expires.', [], (gauge) =>
    gauge.set(remainingSeconds(tls, now())),
  );

/** Returns what an enterprise must do, once its certificate is about to expire. */
export const expiryWarning = (tls: Certified, nowMs: number): string | undefined =>
  remainingSeconds(tls, nowMs) < NOTICE_SECONDS
    ? `The certificate in Secret scs-tls expires on ${expiryOf(tls).toISOString().slice(0, 10)}. Rotate the agent's key (docs/reference/operations.md).`
    : undefined;
