/** A master opens the volume that the fourth release left in `testing/fourth-release` (X1, T9). */
import { testReleasedVolume } from './testing/released-volume.ts';

testReleasedVolume({
  name: 'fourth-release',
  height: 295n,
  root: '0995e6df2569e0aba454ced978eff843a41555bb3a8068169caa6e812126a96f',
  uids: {
    filed: '2b0208da837911c49151e97c3ffb3c15',
    unfiled: '1a72c87b6fcd242988eb37951a12c517',
    kept: 'dfb73396eb602f0355600e2e12b2e822',
    running: '013cae443851f938cd951c4f376324a8',
  },
});
