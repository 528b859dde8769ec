export * from '../../attestation/simulated-enclave.ts';
