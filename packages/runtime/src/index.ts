/**
 * The parts that every program needs: clock, logger, health pages, addresses and child processes.
 */
export { bindAddress, HOST_PORT, LISTEN, parseHostPort } from './address.ts';
export { alignColumns } from './align-columns.ts';
export { backoffMs, type Backoff } from './backoff.ts';
export { BoundedMap } from './bounded-map.ts';
export { monotonic, realClock, sleep, WOKEN, type Clock } from './clock.ts';
export { CodedError } from './coded-error.ts';
export { ConcurrencyLimiter } from './concurrency-limiter.ts';
export { FreshProcesses, isFreshProcess, startFreshProcess, waitForTask } from './fresh-process.ts';
export { serveHealth, type HealthOptions, type HealthServer } from './health.ts';
export { allowHeapToDouble } from './heap-growth.ts';
export { httpRequest } from './http-request.ts';
export { GUEST_ANNOTATIONS, guestAnnotations, guestResources, isPeerPod, PEER_POD_ANNOTATIONS } from './kata-guest.ts';
export { errorCode, errorFields, type Logger } from './logger.ts';
export {
  areOthersLinked,
  brokenLinks,
  describeLink,
  HEARD,
  linkStateOf,
  linkTableOf,
  type LinkFault,
  type LinkState,
  type MasterLink,
} from './master-links.ts';
export { agentProxy, grpcProxyFor, grpcProxyVariables, proxyFor } from './proxy.ts';
export { reachMaster } from './reach-master.ts';
export { readAtMost } from './read-at-most.ts';
export { AGAIN, retry, type RetryOptions } from './retry.ts';
export { close, listen } from './server.ts';
export { logIfSlow } from './slow-operations.ts';
export { strictDecoder } from './strict-decoder.ts';
export { writeTerminationMessage } from './termination-message.ts';
export { ThreadFailure, ThreadPool, type ThreadReply } from './thread-pool.ts';
export { withoutFormulas } from './spreadsheet.ts';
export { wallClockIn } from './wall-clock.ts';
export { NO_SERVER_NAME, serverNameOptions } from './server-name.ts';
