/**
 * The gRPC services, their mutual TLS, sealing to a key, and the client that believes two of three
 * masters.
 */
export { createAuthority, issueCertificate, type TlsIdentity } from './tls/authority.ts';
export * from './certified-leaf.ts';
export * from './disclosure.ts';
export { fetchSuccession, SuccessionForked } from './fetch-succession.ts';
export * from './first-version.ts';
export * from './gen/onnx/onnx_pb.ts';
export * from './gen/scs/v1/enclave_pb.ts';
export * from './gen/scs/v1/masters_pb.ts';
export * from './gen/scs/v1/peers_pb.ts';
export * from './gen/scs/v1/reading_pb.ts';
export * from './gen/scs/v1/vault_pb.ts';
export * from './gen/scs/v1/worker_pb.ts';
export { channelOptions, grpcClient, serviceDefinition, type GrpcClient } from './grpc.ts';
export * from './grpc-server.ts';
export * from './hardware/assemble.ts';
export * from './hardware/guest-evidence.ts';
export { partialShapes, rowPooling, type CarriedColumn, type PartialShape, type PoolRows } from './join-rows.ts';
export * from './masters-client.ts';
export * from './tls/member-authority.ts';
export * from './policies.ts';
export * from './aptos-transport.ts';
export { honorRetryAfter, RateLimited } from './retry-after.ts';
export * from './sealing.ts';
export * from './segment-files.ts';
export * from './subjects-parquet.ts';
export * from './succession.ts';
export * from './tls/tls.ts';
export * from './result-pages.ts';
export * from './rule-notes.ts';
