/** The problem of a regression whose rounds ended too early, under either method. */
import { ifSettable, mention, msg, noteOf, perTool, type Note } from '@scs/protocol/core';

const FAULT = 'The coefficients still moved in the last round. A feature may separate the labels completely';
const MORE_ROUNDS = perTool(
  { study: msg`, or else raise ${mention('rounds')}` },
  ifSettable(msg`, or else give more ${mention('rounds')}`),
);

export const NOT_CONVERGED: Note = noteOf('not-converged', msg`${FAULT}: remove it${MORE_ROUNDS}.`);
