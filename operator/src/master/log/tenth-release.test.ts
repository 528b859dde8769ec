/** A master opens the tenth release's volume in `testing/tenth-release` (X1, T9). */
import { testReleasedVolume } from './testing/released-volume.ts';

testReleasedVolume({
  name: 'tenth-release',
  height: 269n,
  root: '3acad4cfebc35a837d7ba0cb40eefa2bd38cf086aeead844b345c8722315fa66',
  uids: {
    filed: '2b0208da837911c49151e97c3ffb3c15',
    unfiled: '1a72c87b6fcd242988eb37951a12c517',
    kept: 'dfb73396eb602f0355600e2e12b2e822',
    running: '013cae443851f938cd951c4f376324a8',
  },
});
