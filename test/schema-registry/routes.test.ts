/**
 * Goal: each route answers with the status, code and text of Confluent's registry, and writes the same records. The first table is
 * a recorded session of cp-schema-registry 7.4.0.
 */
import { describe, expect, test } from 'vitest';
import type { SchemaRegistry } from '../../src/schema-registry/index.ts';
import { type Broker, startBroker } from '../../src/testing/start-broker.ts';
import { sharedSetup } from '../support/shared-setup.ts';
import { ask, avroRecord, registryAt, requestOf } from './harness.ts';

type Row = [line: string, body: unknown, status: number, expected: unknown];

const rejected = (error_code: number, message: string) => ({ error_code, message });
const [A, B, C] = ['A', 'B', 'C'].map((name) => avroRecord(name));

/** Sends all requests in their order. An expected object may have fewer fields than the response. */
async function checkRows(registry: SchemaRegistry, rows: readonly Row[]): Promise<void> {
  for (const [line, body, status, expected] of rows) {
    const answer = await ask(registry, line, body);
    expect({ line, ...answer }).toMatchObject({ line, status, body: expected });
  }
}

describe('a recorded session', () => {
  let broker: Broker;
  let registry: SchemaRegistry;
  sharedSetup(async () => {
    broker = await startBroker();
    registry = registryAt(broker.bootstrapServers);
    return async () => {
      registry.close();
      await broker.close();
    };
  });

  test('has the same answers', async () => {
    await checkRows(registry, [
      ['PUT /config/t', { compatibility: 'NONE' }, 200, { compatibility: 'NONE' }],
      ['POST /subjects/t/versions', { schema: A }, 200, { id: 1 }],
      ['POST /subjects/t/versions', { schema: B }, 200, { id: 2 }],
      ['DELETE /subjects/t/versions/1', undefined, 200, 1],
      ['GET /subjects/t/versions', undefined, 200, [2]],
      ['GET /subjects/t/versions?deleted=true', undefined, 200, [1, 2]],
      ['GET /subjects/t/versions/1', undefined, 404, rejected(40402, 'Version 1 not found.')],
      ['GET /subjects/t/versions/1?deleted=true', undefined, 200, { subject: 't', version: 1, id: 1, schema: A }],
      [
        'DELETE /subjects/t/versions/2?permanent=true',
        undefined,
        404,
        rejected(40407, "Subject 't' Version 2 was not deleted first before being permanently deleted"),
      ],
      ['DELETE /subjects/t/versions/1?permanent=true', undefined, 200, 1],
      ['POST /subjects/d/versions', { schema: A }, 200, { id: 3 }],
      [
        'DELETE /subjects/d?permanent=true',
        undefined,
        404,
        rejected(40405, "Subject 'd' was not deleted first before being permanently deleted"),
      ],
      ['DELETE /subjects/d', undefined, 200, [1]],
      [
        'DELETE /subjects/d',
        undefined,
        404,
        rejected(40404, "Subject 'd' was soft deleted.Set permanent=true to delete permanently"),
      ],
      ['DELETE /subjects/d?permanent=true', undefined, 200, [1]],
      ['PUT /mode/r', { mode: 'READONLY' }, 200, { mode: 'READONLY' }],
      ['POST /subjects/r/versions', { schema: A }, 422, rejected(42205, 'Subject r is in read-only mode')],
      ['GET /mode', undefined, 200, { mode: 'READWRITE' }],
      ['GET /mode/r', undefined, 200, { mode: 'READONLY' }],
      ['GET /mode/nope', undefined, 404, rejected(40409, "Subject 'nope' does not have subject-level mode configured")],
      ['DELETE /mode/r', undefined, 200, { mode: 'READONLY' }],
      ['PUT /mode/i', { mode: 'IMPORT' }, 200, { mode: 'IMPORT' }],
      ['POST /subjects/i/versions', { schema: C, id: 42, version: 5 }, 200, { id: 42 }],
      [
        'GET /schemas',
        undefined,
        200,
        [
          { subject: 'i', version: 5, id: 42, schema: C },
          { subject: 't', version: 2, id: 2, schema: B },
        ],
      ],
      ['GET /schemas/ids/1/versions', undefined, 404, rejected(40403, 'Schema not found')],
      ['GET /subjects/i/versions/5/referencedby', undefined, 200, []],
    ]);

    // It has written the same records to _schemas, byte for byte.
    const schemaOf = (subject: string, version: number, id: number, schema: string | undefined, deleted = false) => {
      return JSON.stringify({ subject, version, id, schema, deleted });
    };
    // Confluent's registry has no record for the highest id, and skips this one.
    const records = (await broker.records('_schemas')).filter(({ key }) => key !== '{"magic":0,"keytype":"NOOP"}');
    expect(records.map(({ key, value }) => [key, value])).toEqual([
      ['{"keytype":"CONFIG","subject":"t","magic":0}', '{"subject":"t","compatibilityLevel":"NONE"}'],
      ['{"keytype":"SCHEMA","subject":"t","version":1,"magic":1}', schemaOf('t', 1, 1, A)],
      ['{"keytype":"SCHEMA","subject":"t","version":2,"magic":1}', schemaOf('t', 2, 2, B)],
      ['{"keytype":"SCHEMA","subject":"t","version":1,"magic":1}', schemaOf('t', 1, 1, A, true)],
      ['{"keytype":"SCHEMA","subject":"t","version":1,"magic":1}', null],
      ['{"keytype":"SCHEMA","subject":"d","version":1,"magic":1}', schemaOf('d', 1, 3, A)],
      ['{"keytype":"DELETE_SUBJECT","subject":"d","magic":0}', '{"subject":"d","version":1}'],
      ['{"keytype":"SCHEMA","subject":"d","version":1,"magic":1}', null],
      ['{"keytype":"MODE","subject":"r","magic":0}', '{"subject":"r","mode":"READONLY"}'],
      ['{"keytype":"MODE","subject":"r","magic":0}', null],
      ['{"keytype":"CLEAR_SUBJECT","subject":"i","magic":0}', '{"subject":"i"}'],
      ['{"keytype":"MODE","subject":"i","magic":0}', '{"subject":"i","mode":"IMPORT"}'],
      ['{"keytype":"SCHEMA","subject":"i","version":5,"magic":1}', schemaOf('i', 5, 42, C)],
    ]);
  });
});

describe('the other routes', () => {
  let broker: Broker;
  let registry: SchemaRegistry;
  sharedSetup(async () => {
    broker = await startBroker();
    registry = registryAt(broker.bootstrapServers);
    return async () => {
      registry.close();
      await broker.close();
    };
  });
  const name = { name: 'name', type: 'string' };
  const user = avroRecord('User', name);
  const userWithAge = avroRecord('User', name, { name: 'age', type: 'int', default: 7 });
  const userWithMail = avroRecord('User', name, { name: 'mail', type: 'string' });

  test('an unknown path gets the error that serializers expect, and no subject has another name', async () => {
    await checkRows(registry, [
      ['GET /nothing', undefined, 404, rejected(404, 'HTTP 404 Not Found')],
      ['GET /subjects/a/b/c/d/e', undefined, 404, rejected(404, 'HTTP 404 Not Found')],
      ['GET /schemas/ids/x', undefined, 404, rejected(404, 'HTTP 404 Not Found')],
      ['PATCH /subjects', undefined, 405, rejected(405, 'HTTP 405 Method Not Allowed')],
      ['GET /subjects/%E0%A4%A/versions', undefined, 400, { error_code: 400 }],
      ['GET /associations/resources/-/orders?resourceType=topic&associationType=value', undefined, 200, []],
    ]);
    const { contentType } = await registry.handle(requestOf('GET /nothing'));
    expect(contentType).toBe('application/vnd.schemaregistry.v1+json');
  });

  test('the same schema has one id, and a subject gets no second version of it', async () => {
    await checkRows(registry, [
      ['GET /subjects/users-value/versions', undefined, 404, rejected(40401, "Subject 'users-value' not found.")],
      ['POST /subjects/users-value/versions', { schema: user }, 200, { id: 1, version: 1 }],
      ['POST /subjects/users-value/versions', { schema: user }, 200, { id: 1, version: 1 }],
      ['POST /subjects/copy-value/versions', { schema: user }, 200, { id: 1, version: 1 }],
      ['GET /subjects/users-value/versions', undefined, 200, [1]],
      [
        'GET /schemas/ids/1/versions',
        undefined,
        200,
        [
          { subject: 'copy-value', version: 1 },
          { subject: 'users-value', version: 1 },
        ],
      ],
      ['GET /schemas/ids/1/subjects', undefined, 200, ['copy-value', 'users-value']],
      ['DELETE /subjects/copy-value', undefined, 200, [1]],
      ['GET /schemas/ids/1/subjects', undefined, 200, ['users-value']],
      ['GET /schemas/ids/1/subjects?deleted=true', undefined, 200, ['copy-value', 'users-value']],
      ['GET /subjects', undefined, 200, ['users-value']],
      ['GET /subjects?deletedOnly=true', undefined, 200, ['copy-value']],
      ['GET /subjects?deleted=true&limit=1&offset=1', undefined, 200, ['users-value']],
      ['GET /subjects?subjectPrefix=copy&deleted=true', undefined, 200, ['copy-value']],
    ]);
  });

  test('an incompatible schema is rejected with the reason', async () => {
    await checkRows(registry, [
      ['POST /subjects/users-value/versions', { schema: user }, 200, { id: 1, version: 1 }],
      ['POST /subjects/users-value/versions', { schema: userWithAge }, 200, { id: 2, version: 2 }],
      [
        'POST /compatibility/subjects/users-value/versions/latest',
        { schema: userWithMail },
        200,
        { is_compatible: false },
      ],
      ['POST /compatibility/subjects/users-value/versions/1', { schema: user }, 200, { is_compatible: true }],
      ['POST /compatibility/subjects/nobody/versions/latest', { schema: user }, 200, { is_compatible: true }],
      ['POST /compatibility/subjects/users-value/versions/9', { schema: user }, 404, { error_code: 40402 }],
      [
        'POST /compatibility/subjects/users-value/versions?verbose=true',
        { schema: '{' },
        200,
        { is_compatible: false },
      ],
    ]);
    const { status, body } = await ask(registry, 'POST /subjects/users-value/versions', { schema: userWithMail });
    expect([status, body]).toMatchObject([409, { error_code: 409 }]);
    const { message } = body as { message: string };
    expect(message).toContain(
      'Schema being registered is incompatible with an earlier schema for subject "users-value"',
    );
    expect(message).toContain(`{oldSchemaVersion: 2}, {oldSchema: '${userWithAge}'}`);
    expect(message).toContain("{validateFields: 'false', compatibility: 'BACKWARD'}]");
  });

  test.each([
    ['NONE', true, true, true],
    ['BACKWARD', false, true, true],
    ['BACKWARD_TRANSITIVE', false, true, false],
    ['FORWARD', true, false, true],
    ['FORWARD_TRANSITIVE', true, false, true],
    ['FULL', false, false, true],
    ['FULL_TRANSITIVE', false, false, false],
  ])(
    '%s allows a new field: %s, a removed field: %s, a change against an older version: %s',
    async (level, ...expected) => {
      const subject = `level-${level}`;
      const field = { name: 'mail', type: 'string' };
      const [without, withField] = [avroRecord('L', name), avroRecord('L', name, field)];
      const check = async (schema: string) => {
        return (await ask(registry, `POST /compatibility/subjects/${subject}/versions`, { schema })).body;
      };
      await ask(registry, `PUT /config/${subject}`, { compatibility: 'NONE' });
      await ask(registry, `POST /subjects/${subject}/versions`, { schema: without });
      await ask(registry, `PUT /config/${subject}`, { compatibility: level.toLowerCase() });
      const added = await check(withField);
      await ask(registry, `PUT /config/${subject}`, { compatibility: 'NONE' });
      await ask(registry, `POST /subjects/${subject}/versions`, { schema: withField });
      await ask(registry, `PUT /config/${subject}`, { compatibility: level });
      const removed = await check(without);
      const older = await check(withField);
      expect([added, removed, older]).toEqual(expected.map((is_compatible) => ({ is_compatible })));
    },
  );

  test('configs keep metadata and rules, and only change the fields of a request', async () => {
    const defaultRuleSet = { domainRules: [{ name: 'r', kind: 'TRANSFORM', type: 'ENCRYPT', mode: 'WRITEREAD' }] };
    await checkRows(registry, [
      ['GET /config', undefined, 200, { compatibilityLevel: 'BACKWARD' }],
      [
        'GET /config/c',
        undefined,
        404,
        rejected(40408, "Subject 'c' does not have subject-level compatibility configured"),
      ],
      ['GET /config/c?defaultToGlobal=true', undefined, 200, { compatibilityLevel: 'BACKWARD' }],
      ['PUT /config/c', { compatibility: 'WRONG' }, 422, { error_code: 42203 }],
      ['PUT /config/c', { compatibility: 'FULL' }, 200, { compatibility: 'FULL' }],
      ['PUT /config/c', { defaultRuleSet }, 200, { compatibility: 'FULL', defaultRuleSet }],
      ['GET /config/c', undefined, 200, { compatibilityLevel: 'FULL', defaultRuleSet }],
      ['DELETE /config/c', undefined, 200, { compatibilityLevel: 'FULL' }],
      ['DELETE /config/c', undefined, 404, rejected(40401, "Subject 'c' not found.")],
      ['PUT /config', { compatibility: 'FORWARD' }, 200, { compatibility: 'FORWARD' }],
      ['GET /config/c?defaultToGlobal=true', undefined, 200, { compatibilityLevel: 'FORWARD' }],
      ['DELETE /config', undefined, 200, { compatibilityLevel: 'FORWARD' }],
      ['GET /config', undefined, 200, { compatibilityLevel: 'BACKWARD' }],
    ]);
  });

  test('a config adds metadata and rules to new schemas, and later versions keep those of the latest', async () => {
    const rule = (ruleName: string, type: string) => ({ name: ruleName, type });
    const config = {
      defaultMetadata: { properties: { team: 'a', owner: 'b' } },
      overrideRuleSet: { domainRules: [rule('mask', 'NEW')] },
    };
    const sent = {
      metadata: { properties: { owner: 'c' } },
      ruleSet: { domainRules: [rule('mask', 'OLD'), rule('x', 'X')] },
    };
    const stored = {
      metadata: { properties: { team: 'a', owner: 'c' } },
      ruleSet: { domainRules: [rule('x', 'X'), rule('mask', 'NEW')] },
    };
    await checkRows(registry, [
      ['PUT /config/rules', config, 200, config],
      ['POST /subjects/rules/versions', { schema: user, ...sent }, 200, { version: 1 }],
      ['GET /subjects/rules/versions/1', undefined, 200, { schema: user, ...stored }],
      ['POST /subjects/rules', { schema: user }, 200, { version: 1 }],
      ['POST /subjects/rules/versions', { schema: userWithAge }, 200, { version: 2 }],
      ['GET /subjects/rules/versions/2', undefined, 200, { schema: userWithAge, ...stored }],
    ]);
  });

  test('schemas refer to others, which cannot be deleted as long as they are used', async () => {
    const money = avroRecord('Money', { name: 'cents', type: 'long' });
    const order = avroRecord('Order', { name: 'price', type: 'Money' });
    const references = [{ name: 'Money', subject: 'money', version: 1 }];
    const missing = [{ name: 'Money', subject: 'nope', version: 1 }];
    await ask(registry, 'POST /subjects/money/versions', { schema: money });
    const { body } = await ask(registry, 'POST /subjects/order/versions', { schema: order, references });
    const { id } = body as { id: number };
    const key = '{magic=1,keytype=SCHEMA,subject=money,version=1}';
    await checkRows(registry, [
      [`GET /schemas/ids/${id}`, undefined, 200, { schema: order, references }],
      ['GET /subjects/money/versions/1/referencedby', undefined, 200, [id]],
      ['DELETE /subjects/money', undefined, 422, rejected(42206, `One or more references exist to the schema ${key}.`)],
      ['DELETE /subjects/money/versions/latest', undefined, 422, { error_code: 42206 }],
      [
        'POST /subjects/bad/versions',
        { schema: order, references: missing },
        422,
        rejected(
          42201,
          `Invalid schema {subject=bad,version=0,id=-1,schemaType=AVRO,references=[{name='Money', subject='nope', version=1}],metadata=null,ruleSet=null,schema=${order}} with refs [{name='Money', subject='nope', version=1}] of type AVRO, details: No schema reference found for subject "nope" and version 1`,
        ),
      ],
      ['DELETE /subjects/order', undefined, 200, [1]],
      ['DELETE /subjects/money', undefined, 200, [1]],
    ]);
  });

  test('a schema is found by its text, its GUID and its metadata', async () => {
    const metadata = { properties: { owner: 'Ada' } };
    const { body } = await ask(registry, 'POST /subjects/found/versions', { schema: user, metadata });
    const { id, guid } = body as { id: number; guid: string };
    await checkRows(registry, [
      ['POST /subjects/found', { schema: user }, 200, { subject: 'found', version: 1, id, guid, metadata }],
      ['POST /subjects/found', { schema: userWithMail }, 404, rejected(40403, 'Schema not found')],
      ['POST /subjects/lost', { schema: user }, 404, rejected(40401, "Subject 'lost' not found.")],
      [`GET /schemas/guids/${guid}`, undefined, 200, { guid, schema: user, metadata }],
      [`GET /schemas/guids/${guid}/ids`, undefined, 200, [{ context: '.', id }]],
      ['GET /schemas/guids/0', undefined, 404, rejected(40403, 'Schema 0 not found')],
      ['GET /subjects/found/metadata?key=owner&value=Ada', undefined, 200, { version: 1 }],
      ['GET /subjects/found/metadata?key=owner&value=Bob', undefined, 404, { error_code: 40403 }],
      ['GET /subjects/found/versions/1/schema', undefined, 200, JSON.parse(user)],
      [`GET /schemas/ids/${id}/schema`, undefined, 200, JSON.parse(user)],
    ]);
  });

  test('subjects can have slashes, spaces and the prefix of a context', async () => {
    await checkRows(registry, [
      ['POST /subjects/a%2Fb%20c%3F/versions', { schema: user }, 200, { version: 1 }],
      ['GET /subjects/a%2Fb%20c%3F/versions/-1', undefined, 200, { subject: 'a/b c?' }],
      ['GET /subjects/%3A.%3Aa%2Fb%20c%3F/versions', undefined, 200, [1]],
      ['POST /subjects/:.other:x/versions', { schema: user }, 200, { id: 1, version: 1 }],
      ['GET /contexts', undefined, 200, ['.', '.other']],
      ['GET /subjects?subjectPrefix=:.other:', undefined, 200, [':.other:x']],
      ['POST /subjects/%20%01/versions', { schema: user }, 422, { error_code: 42208 }],
    ]);
  });

  test('lists types, the latest versions, the cluster and the version of the interface', async () => {
    for (const schema of [user, userWithAge]) await ask(registry, 'POST /subjects/users-value/versions', { schema });
    const { body } = await ask(registry, 'GET /schemas?subjectPrefix=users&latestOnly=true');
    expect(body).toMatchObject([{ subject: 'users-value', version: 2 }]);
    await checkRows(registry, [
      ['GET /', undefined, 200, {}],
      ['GET /schemas/types', undefined, 200, ['JSON', 'PROTOBUF', 'AVRO']],
      ['GET /v1/metadata/id', undefined, 200, { id: '', scope: { clusters: { 'kafka-cluster': broker.clusterId } } }],
      ['GET /v1/metadata/version', undefined, 200, { commitId: 'ottla' }],
    ]);
  });

  test('read-only mode for all subjects stops every change, and import mode needs an empty registry', async () => {
    for (const schema of [user, userWithAge]) await ask(registry, 'POST /subjects/users-value/versions', { schema });
    await checkRows(registry, [
      ['PUT /mode', { mode: 'WRONG' }, 422, { error_code: 42204 }],
      ['PUT /mode', { mode: 'IMPORT' }, 422, rejected(42205, 'Cannot import since found existing subjects')],
      ['PUT /mode', { mode: 'readonly' }, 200, { mode: 'READONLY' }],
      ['POST /subjects/new/versions', { schema: user }, 422, { error_code: 42205 }],
      ['DELETE /subjects/users-value', undefined, 422, { error_code: 42205 }],
      ['PUT /config', { compatibility: 'NONE' }, 422, { error_code: 42205 }],
      ['GET /mode/new?defaultToGlobal=true', undefined, 200, { mode: 'READONLY' }],
      ['DELETE /mode', undefined, 200, { mode: 'READONLY' }],
      [
        'POST /subjects/new/versions',
        { schema: user, id: 7 },
        422,
        rejected(42205, 'Subject new is not in import mode'),
      ],
    ]);
  });

  test.each([
    ['a body that is not JSON', '{', 400, 400],
    ['no body', '', 400, 400],
    ['a body that is too large', `{"schema":"${'x'.repeat(2 ** 22)}"}`, 413, 413],
    ['a schema that is too large', { schema: avroRecord('R', { ...name, doc: 'x'.repeat(1_200_000) }) }, 422, 42209],
    ['no schema', {}, 422, 42201],
    ['a schema that is not text', { schema: 5 }, 422, 42201],
    ['an unknown type', { schema: user, schemaType: 'XML' }, 422, 42201],
    [
      'metadata that is nested too deeply',
      `{"schema":"\\"int\\"","metadata":${'{"a":'.repeat(10 ** 5)}1${'}'.repeat(10 ** 5)}}`,
      400,
      400,
    ],
    ['references that are no list', { schema: user, references: 5 }, 422, 42201],
    ['a schema that is nested too deeply', { schema: '{"type":'.repeat(10 ** 5) }, 422, 42201],
    [
      'deep and valid nesting',
      { schema: `${'{"type":"array","items":'.repeat(30_000)}"int"${'}'.repeat(30_000)}` },
      422,
      42201,
    ],
  ])('%s is rejected, and the registry goes on', async (_, body, status, error_code) => {
    expect(await ask(registry, 'POST /subjects/hostile/versions', body)).toMatchObject({
      status,
      body: { error_code },
    });
    expect(await ask(registry, 'GET /subjects/hostile/versions/x')).toMatchObject({ status: 422 });
  });
});
