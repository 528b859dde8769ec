/** Answers clients of PostgreSQL from a submitter's session. */
export { runServer } from './serve.ts';
