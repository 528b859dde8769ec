export { addNumbers, combine } from './combine.ts';
export { joinInProcess } from './join/in-process.ts';
export { joinPlanOf } from './join/side.ts';
export { noisedOutput, withBestPart } from './slice/output.ts';
export type { EnclaveSession } from './session.ts';
