/** The masters' log: commands, blocks, the state, and the succession of masters. */
export * from './anchor.ts';
export * from './block.ts';
export * from './commands.ts';
export * from './recovery.ts';
export * from './state.ts';
export * from './succession.ts';
export * from './task-leaf.ts';
export { listsOf, partPiece, pieceKey, splitTask } from './wide-task.ts';
