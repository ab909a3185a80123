import { describe, expect, test } from 'vitest';
import { ApiKey, apiNames } from '../../../src/common/protocol/api-keys.ts';
import {
  decodeFully,
  encodeRequest,
  encodeResponse,
  readRequestHeader,
  readResponseHeader,
  skipTags,
} from '../../../src/common/protocol/header.ts';
import { apis } from '../../../src/common/protocol/messages/all.ts';
import { Reader } from '../../../src/common/protocol/reader.ts';
import { realFrames } from './real-frames.ts';

type Direction = 'request' | 'response';

/** Decodes a frame that has no size in front, and encodes its content again. */
function decodeFrame(apiKey: number, version: number, direction: Direction, frame: Buffer) {
  const api = apis.get(apiKey);
  if (api === undefined) throw new Error(`no API ${apiKey}`);
  const reader = new Reader(frame);
  if (direction === 'request') {
    const header = readRequestHeader(reader);
    expect(header).toMatchObject({ apiKey, apiVersion: version });
    if (api.request.isFlexible(version)) skipTags(reader);
    const body = decodeFully(api.request, version, reader);
    const again = encodeRequest(api.request, version, header.correlationId, header.clientId, body);
    return { body, again: Buffer.concat(again).subarray(4) };
  }
  const correlationId = readResponseHeader(api.response, version, reader);
  const body = decodeFully(api.response, version, reader);
  return { body, again: Buffer.concat(encodeResponse(api.response, version, correlationId, body)).subarray(4) };
}

// Goal: frames of real clients and brokers are decoded to the last byte, and encoding them again gives the same bytes.
describe('frames of Apache Kafka and kafkajs', () => {
  test.each(realFrames.map((frame) => [`${apiNames.get(frame[0])} v${frame[1]} ${frame[2]}`, frame] as const))(
    '%s is decoded, and encoded to the same bytes',
    (_name, [apiKey, version, direction, hex]) => {
      const { again } = decodeFrame(apiKey, version, direction, Buffer.from(hex, 'hex'));
      expect(again.toString('hex')).toBe(hex);
    },
  );

  const bodyOf = (apiKey: number, version: number, direction: Direction): unknown => {
    const frame = realFrames.find((one) => one[0] === apiKey && one[1] === version && one[2] === direction);
    return decodeFrame(apiKey, version, direction, Buffer.from(frame?.[3] ?? '', 'hex')).body;
  };

  test('a flexible ApiVersions request names the client software', () => {
    expect(bodyOf(ApiKey.ApiVersions, 5, 'request')).toMatchObject({
      clientSoftwareName: 'apache-kafka-java',
      clientSoftwareVersion: '4.4.0',
    });
  });

  test('a Produce request is decoded with its acks and partitions', () => {
    const body = bodyOf(ApiKey.Produce, 13, 'request');
    expect(body).toMatchObject({ transactionalId: null, acks: -1, topicData: [{ partitionData: [{ index: 0 }] }] });
    expect(bodyOf(ApiKey.Produce, 7, 'request')).toMatchObject({ acks: -1, topicData: [{ name: 'vec' }] });
  });

  test('an old and a new JoinGroup request list their protocols', () => {
    expect(bodyOf(ApiKey.JoinGroup, 5, 'request')).toMatchObject({
      groupId: 'g',
      protocolType: 'consumer',
      protocols: [{ name: 'RoundRobinAssigner' }],
    });
    expect(bodyOf(ApiKey.JoinGroup, 9, 'request')).toMatchObject({
      groupId: 'gg',
      protocols: [{ name: 'range' }, { name: 'cooperative-sticky' }],
    });
  });

  test('a DescribeTopicPartitions response has the leader of a partition', () => {
    expect(bodyOf(ApiKey.DescribeTopicPartitions, 0, 'response')).toMatchObject({
      topics: [{ name: 'vec2', partitions: [{ partitionIndex: 0, leaderId: 1, isrNodes: [1] }] }],
      nextCursor: null,
    });
  });
});
