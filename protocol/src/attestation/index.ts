/** Verification of attestation reports: AMD SEV-SNP, Intel TDX and simulated enclaves. */
export { Attestation, reportData, type EnclaveIdentity, type VirtualTpm } from './attestation.ts';
export { asChip, chipLabel, cloudAsChip, listedHostData, type FirmwarePolicy, type Guest } from './guest.ts';
export { attest, attestData, chipStatement, SimulatedChip } from './simulated-enclave.ts';
export {
  canonicalSnpReport,
  cloudOf,
  endorsementProblem,
  isByVlek,
  isTurin,
  verifyReportSignature,
} from './snp-certificates.ts';
export { KEY_REVOKED } from './snp-guest.ts';
export { encodeSnpReport, isVenice, parseSnpReport, unsupportedSnpReport, type SnpReport } from './snp-report.ts';
export { START_NONCE, StartReport, startReportData } from './start-report.ts';
export { isTcbSigner } from './tdx-collateral.ts';
export { readQeIdentity, readTcbInfo } from './tdx-documents.ts';
export { platformOf, type TdxPlatform } from './tdx-platform.ts';
export { encodeTdxQuote, parseTdxQuote } from './tdx-quote.ts';
export { attestationFault, guestOf, rehearse, STRICT, type CheckName, type Rehearsal } from './verify-attestation.ts';
export {
  anyCertificate,
  issuedBy,
  listHeading,
  pemsIn,
  revocationList,
  validityOf,
  type ParsedCertificate,
  type RevocationList,
} from './x509.ts';
