/**
 * Privacy losses by their total rho, rounded up to three digits. OpenDP 0.16 gave them:
 *
 *   space = dp.atom_domain(T=float, nan=False), dp.absolute_distance(T=float)
 *   gaussian = dp.m.make_gaussian(*space, scale=(2 * rho) ** -0.5)
 *   dp.c.make_zCDP_to_approxDP(gaussian).map(1.0).epsilon(delta)
 */

export const LOSS_AT_DELTA_6 = {
  0.01: { epsilon: '0.622', delta: 1e-6 },
  0.03087: { epsilon: '1.14', delta: 1e-6 },
  0.04: { epsilon: '1.31', delta: 1e-6 },
  0.06174: { epsilon: '1.65', delta: 1e-6 },
  0.275: { epsilon: '3.74', delta: 1e-6 },
  0.375: { epsilon: '4.45', delta: 1e-6 },
  0.55: { epsilon: '5.52', delta: 1e-6 },
  0.775: { epsilon: '6.71', delta: 1e-6 },
  0.825: { epsilon: '6.95', delta: 1e-6 },
  1.5: { epsilon: '9.85', delta: 1e-6 },
} as const;

export const LOSS_AT_DELTA_9 = {
  0.005: { epsilon: '0.565', delta: 1e-9 },
  0.06: { epsilon: '2.08', delta: 1e-9 },
  0.125: { epsilon: '3.06', delta: 1e-9 },
  0.25: { epsilon: '4.44', delta: 1e-9 },
} as const;
