export { addNumbers, combine, minShownCount } from './aggregator/combine.ts';
export { joinInProcess } from './join/in-process.ts';
export { joinPlanOf } from './join/side.ts';
export { noisedOutput } from './slice/output.ts';
export type { EnclaveSession } from './session.ts';
