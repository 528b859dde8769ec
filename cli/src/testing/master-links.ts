/** The metrics' series of all six links between the masters. Those in `broken`, such as `0>2`, are refused. */
export const links = (...broken: string[]): string =>
  ['0>1', '0>2', '1>0', '1>2', '2>0', '2>1']
    .map(
      (link) =>
        `scs_master_link{from="${link[0]}",to="${link[2]}",state="${broken.includes(link) ? 'refused' : 'heard'}"} 1`,
    )
    .join('\n');
