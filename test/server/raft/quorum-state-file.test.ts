import { describe, expect, test } from 'vitest';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import { QuorumStateFile } from '../../../src/server/raft/election/quorum-state-file.ts';
import { SimulatedClock } from '../../e2e/simulation/simulated-clock.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';

const PATH = '/d/quorum-state';
const DIRECTORY_ID = 'wIUPl8xATKiYWS0MncKCHQ';

function fileWith(text?: string) {
  const disk = new SimulatedFileSystem({ clock: new SimulatedClock(), random: seededRandom(1) });
  disk.makeDirectory('/d');
  if (text !== undefined) disk.writeFileAtomically(PATH, text);
  return { disk, file: new QuorumStateFile(disk, '/d', silentLogger) };
}

// Goal: the file has Kafka's format, in both versions, and an unreadable file does not count as a missing one.
describe('quorum-state', () => {
  test('is written as Kafka writes it with kraft.version 1', () => {
    const { disk, file } = fileWith();
    file.write({ epoch: 8, leaderId: 2, votedKey: { id: 2, directoryId: DIRECTORY_ID } }, 1, [1, 2, 3]);
    expect(disk.readFile(PATH).toString()).toBe(
      `{"leaderId":2,"leaderEpoch":8,"votedId":2,"votedDirectoryId":"${DIRECTORY_ID}","data_version":1}`,
    );
    file.write({ epoch: 9, leaderId: undefined, votedKey: undefined }, 1, []);
    expect(disk.readFile(PATH).toString()).toBe(
      '{"leaderId":-1,"leaderEpoch":9,"votedId":-1,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}',
    );
  });

  test('is written as Kafka writes it with kraft.version 0', () => {
    const { disk, file } = fileWith();
    file.write({ epoch: 1, leaderId: 1, votedKey: undefined }, 0, [1]);
    expect(disk.readFile(PATH).toString()).toBe(
      '{"clusterId":"","leaderId":1,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,"currentVoters":[{"voterId":1}],"data_version":0}',
    );
  });

  test('is read in both versions', () => {
    const v1 = `{"leaderId":-1,"leaderEpoch":8,"votedId":2,"votedDirectoryId":"${DIRECTORY_ID}","data_version":1}`;
    expect(fileWith(v1).file.read(true)).toEqual({
      epoch: 8,
      leaderId: undefined,
      votedKey: { id: 2, directoryId: DIRECTORY_ID },
    });
    const v0 =
      '{"clusterId":"","leaderId":1,"leaderEpoch":4,"votedId":3,"appliedOffset":0,"currentVoters":[],"data_version":0}';
    expect(fileWith(v0).file.read(true)).toEqual({
      epoch: 4,
      leaderId: 1,
      votedKey: { id: 3, directoryId: undefined },
    });
    expect(fileWith().file.read(true)).toBeUndefined();
  });

  test.each([
    ['', /not valid JSON/],
    ['{"leaderId":1', /not valid JSON/],
    ['[]', /data_version/],
    ['{"leaderId":1,"leaderEpoch":4,"votedId":-1,"data_version":2}', /data_version 2/],
    ['{"leaderId":1,"leaderEpoch":"4","votedId":-1,"data_version":0}', /leaderEpoch/],
    ['{"leaderId":1,"leaderEpoch":4,"votedId":2,"votedDirectoryId":"x","data_version":1}', /votedDirectoryId/],
  ])('is rejected with the content %j', (text, message) => {
    expect(() => fileWith(text).file.read(true)).toThrow(message);
  });

  test.each([
    ['a vote for another node', (text: string) => text.replace('"votedId":2', '"votedId":3')],
    ['an older epoch', (text: string) => text.replace('"leaderEpoch":8', '"leaderEpoch":0')],
    ['a missing end', (text: string) => text.slice(0, 30)],
    ['only zeros', (text: string) => '\0'.repeat(text.length)],
    ['no content', () => ''],
  ])('is read from its copy when damage left it with %s, so that no vote is forgotten', (_what, damage) => {
    const { disk, file } = fileWith();
    const state = { epoch: 8, leaderId: undefined, votedKey: { id: 2, directoryId: DIRECTORY_ID } };
    file.write(state, 1, [1, 2, 3]);
    const whole = disk.readFile(PATH);
    disk.writeFileAtomically(PATH, damage(whole.toString()));
    expect(file.read(true)).toEqual(state);
    expect(disk.readFile(PATH)).toEqual(whole);
  });

  test('is used when it is newer than its copy, for example after Apache Kafka ran on this directory', () => {
    const { disk, file } = fileWith();
    const votedKey = { id: 2, directoryId: DIRECTORY_ID };
    file.write({ epoch: 8, leaderId: undefined, votedKey: undefined }, 1, []);
    const text = `{"leaderId":-1,"leaderEpoch":8,"votedId":2,"votedDirectoryId":"${DIRECTORY_ID}","data_version":1}`;
    disk.writeFileAtomically(PATH, text);
    expect(file.read(true)).toEqual({ epoch: 8, leaderId: undefined, votedKey });
    disk.writeFileAtomically(PATH, text.replace(':8', ':9'));
    expect(file.read(true)).toEqual({ epoch: 9, leaderId: undefined, votedKey });
  });

  test('may be damaged on the only voter; on other nodes the error says what to do', () => {
    expect(fileWith('').file.read(false)).toBeUndefined();
    expect(() => fileWith('').file.read(true)).toThrow(/quorum-state is damaged: .* remove the file and start again/);
  });
});
