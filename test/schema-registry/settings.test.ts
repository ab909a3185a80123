/** Goal: every setting, field and parameter that the registry accepts has the effect that it has in Confluent's; the others are rejected by name. */
import { describe, expect, test } from 'vitest';
import { type SchemaRegistry, TopicDecoder, TopicEncoder } from '../../src/schema-registry/index.ts';
import { startBroker } from '../../src/testing/start-broker.ts';
import { sharedSetup } from '../support/shared-setup.ts';
import { ask, avroRecord, registryAt, requestOf } from './harness.ts';

let broker: Awaited<ReturnType<typeof startBroker>>;
let registry: SchemaRegistry;
sharedSetup(async () => {
  broker = await startBroker();
  registry = registryAt(broker.bootstrapServers);
  return async () => {
    registry.close();
    await broker.close();
  };
});

/** A request, and the body that its answer must match. An answer with `error_code` is an error response. */
type Row = readonly [line: string, body: unknown, expected: unknown];

async function check(...rows: readonly Row[]): Promise<void> {
  for (const [line, body, expected] of rows) {
    const answer = await ask(registry, line, body);
    const isErrorResponse = typeof expected === 'object' && expected !== null && 'error_code' in expected;
    expect(answer, `${line} ${JSON.stringify(body)}`).toMatchObject({
      body: expected,
      ...(isErrorResponse ? {} : { status: 200 }),
    });
  }
}

const errorResponse = (error_code: number, text = '') => ({ error_code, message: expect.stringContaining(text) });
const post = (subject: string): string => `POST /subjects/${subject}/versions`;
const properties = (values: Record<string, unknown>) => ({ properties: values });
const INT = avroRecord('R', { name: 'a', type: 'int' });
const TEXT = avroRecord('R', { name: 'a', type: 'string' });
const WIDER = avroRecord('R', { name: 'a', type: 'int' }, { name: 'b', type: 'int', default: 0 });

describe('configs', () => {
  test('compatibilityGroup compares only the versions of one group', async () => {
    const major = (value: unknown) => properties({ major: value });
    await check(
      ['PUT /config/groups', { compatibilityGroup: 'major' }, {}],
      [post('groups'), { schema: INT, metadata: major('1') }, { version: 1 }],
      [post('groups'), { schema: TEXT }, errorResponse(409)],
      ['POST /compatibility/subjects/groups/versions', { schema: TEXT }, { is_compatible: false }],
      [
        'POST /compatibility/subjects/groups/versions/1',
        { schema: TEXT, metadata: major('2') },
        { is_compatible: true },
      ],
      [post('groups'), { schema: TEXT, metadata: major(2) }, { version: 2, metadata: major('2') }],
      [post('groups'), { schema: WIDER, metadata: major('1') }, { version: 3 }],
      [post('groups'), { schema: WIDER, metadata: major('2') }, errorResponse(409, 'oldSchemaVersion: 2')],
      [post('groups'), { schema: TEXT, metadata: major(3) }, { version: 4 }],
    );
  });

  test('an alias stands for its subject, except in configs and modes', async () => {
    await check(
      [post('real'), { schema: INT }, { version: 1 }],
      ['PUT /config/nick', { alias: 'real' }, { alias: 'real' }],
      ['GET /subjects/nick/versions/latest', undefined, { subject: 'real', version: 1 }],
      [post('nick'), { schema: TEXT }, errorResponse(409, '"real"')],
      [post('nick'), { schema: WIDER }, { version: 2 }],
      ['POST /subjects/nick', { schema: WIDER }, { subject: 'real', version: 2 }],
      ['POST /compatibility/subjects/nick/versions/latest', { schema: TEXT }, { is_compatible: false }],
      [
        'GET /schemas?subjectPrefix=nick&aliases=true&latestOnly=true',
        undefined,
        [{ subject: 'real', aliases: ['nick'] }],
      ],
      ['GET /subjects?subjectPrefix=nick', undefined, []],
      ['GET /config/nick', undefined, { alias: 'real' }],
      ['DELETE /config/nick', undefined, {}],
      ['GET /subjects/nick/versions', undefined, errorResponse(40401)],
      ['PUT /config', { alias: 'real' }, errorResponse(42205, 'alias')],
    );
  });

  test.each([
    ['AVRO', INT, WIDER],
    ['JSON', '{"properties":{"a":{}}}', '{"properties":{"a":{},"b":{}}}'],
    [
      'PROTOBUF',
      'syntax="proto3"; message M { int32 a = 1; }',
      'syntax="proto3"; message M { int32 a = 1; int32 b = 2; }',
    ],
  ])('validateFields keeps reserved fields out of %s, also without a level', async (schemaType, schema, withB) => {
    const subject = `reserved-${schemaType}`;
    const metadata = properties({ 'confluent:reserved': 'c, b' });
    await check(
      [`PUT /config/${subject}`, { validateFields: true, compatibility: 'NONE' }, {}],
      [
        post(subject),
        { schemaType, schema: withB, metadata },
        errorResponse(409, 'conflicts with the reserved field b'),
      ],
      [post(subject), { schemaType, schema, metadata }, { version: 1 }],
      [post(subject), { schemaType, schema: withB }, errorResponse(409, 'conflicts with the reserved field b')],
      [post(subject), { schemaType, schema: withB, metadata: {} }, errorResponse(409, 'reserved field b removed')],
      [`PUT /config/${subject}`, { validateFields: false }, {}],
      [post(subject), { schemaType, schema: withB }, { version: 2 }],
    );
  });

  test.each([
    [
      'a default of another type',
      { schema: avroRecord('E', { name: 'n', type: 'string', default: null }) },
      true,
      false,
    ],
    ['a namespace with a hyphen', { schema: avroRecord('shop-eu.orders.E') }, true, false],
    ['letters outside ASCII', { schema: avroRecord('Größe', { name: '名前', type: 'int' }) }, true, false],
    ['a name with a hyphen', { schema: avroRecord('E', { name: 'a-b', type: 'int' }) }, false, false],
    [
      'a number that two fields have',
      { schemaType: 'PROTOBUF', schema: 'syntax="proto3"; message M { int32 a=1; int32 b=1; }' },
      false,
      false,
    ],
    ['nothing unusual', { schema: INT }, true, true],
  ])('validateNewSchemas decides about a schema with %s', async (name, body, byDefault, whenTrue) => {
    for (const [validateNewSchemas, isAccepted] of [
      [null, byDefault],
      [true, whenTrue],
      [false, true],
    ]) {
      const subject = `${name.replaceAll(' ', '-')}-${validateNewSchemas}`;
      await check(
        [`PUT /config/${subject}`, { validateNewSchemas }, {}],
        [post(subject), body, isAccepted ? { version: 1 } : errorResponse(42201)],
      );
      // A stored schema is found and compared, whatever the setting says later.
      if (!isAccepted) continue;
      await check(
        [`PUT /config/${subject}`, { validateNewSchemas: true }, {}],
        [post(subject), body, { version: 1 }],
        [`POST /subjects/${subject}`, body, { version: 1 }],
      );
    }
  });

  test('compatibilityPolicy LENIENT lets an open JSON Schema gain optional properties', async () => {
    const object = (more: object) => ({ schemaType: 'JSON', schema: JSON.stringify({ type: 'object', ...more }) });
    const withA = properties({ a: { type: 'string' } });
    await check(
      [post('lenient'), object({}), { version: 1 }],
      [post('lenient'), object(withA), errorResponse(409)],
      ['PUT /config/lenient', { compatibilityPolicy: 'lenient' }, { compatibilityPolicy: 'LENIENT' }],
      [post('lenient'), object({ ...withA, required: ['a'] }), errorResponse(409)],
      [post('lenient'), object(withA), { version: 2 }],
      [post('lenient'), object(properties({ a: { type: 'number' } })), errorResponse(409)],
      [post('lenient'), object({ additionalProperties: false }), { version: 3 }],
    );
  });

  test('normalize and the level count in the forms in which clients send them', async () => {
    await check(
      [
        'PUT /config/forms',
        { normalize: 'true', compatibilityLevel: 'full' },
        { normalize: true, compatibility: 'FULL' },
      ],
      [post('forms'), { schemaType: 'JSON', schema: '{"title":"t","type":"string"}' }, { version: 1 }],
      [post('forms'), { schemaType: 'JSON', schema: '{"type":"string","title":"t"}' }, { version: 1 }],
    );
  });
});

describe('registrations', () => {
  test('version -1 returns the latest version if it is the same, and else makes a new one', async () => {
    await check(
      [
        post('latest'),
        { schema: INT, version: -1 },
        { version: 1, metadata: properties({ 'confluent:version': '1' }) },
      ],
      [post('latest'), { schema: INT, version: -1 }, { version: 1 }],
      [post('latest'), { schema: WIDER }, { version: 2, metadata: properties({ 'confluent:version': '2' }) }],
      [post('latest'), { schema: INT }, { version: 1 }],
      [post('latest'), { schema: INT, version: -1 }, { version: 3 }],
      ['POST /subjects/latest', { schema: INT }, { version: 3 }],
      ['POST /subjects/latest', { schema: INT, metadata: properties({ 'confluent:version': '1' }) }, { version: 1 }],
      [post('latest'), { schema: WIDER, version: 9 }, errorResponse(42201, 'one more')],
      [post('latest'), { schema: WIDER, version: '4' }, { version: 4 }],
      [post('latest'), { schema: WIDER, version: 4 }, { version: 4 }],
    );
  });

  test('the answer has the text, and the rules that the config adds', async () => {
    const defaultRuleSet = { domainRules: [{ name: 'check', type: 'CEL', kind: 'CONDITION', mode: 'WRITE' }] };
    const whole = { version: 1, schemaType: 'AVRO', schema: INT, ruleSet: defaultRuleSet };
    await check(
      ['PUT /config/ruled', { defaultRuleSet }, {}],
      [post('ruled'), { schema: INT }, whole],
      [post('ruled'), { schema: INT }, whole],
      ['GET /schemas?ruleType=CEL', undefined, [{ subject: 'ruled' }]],
    );
  });

  test('Protobuf in base64 is answered in base64, because clients keep the text of the answer', async () => {
    const body = { schemaType: 'PROTOBUF', schema: 'syntax="proto3"; message Sent {}' };
    const { schema } = (await ask(registry, `${post('binary')}?format=serialized`, body)).body as { schema: string };
    expect(Buffer.from(schema, 'base64').toString()).toContain('\n\u0004Sent');
    await check([post('binary'), { ...body, schema }, { version: 1, schema }]);
  });

  test('a text that is valid in two formats gets two ids', async () => {
    const schema = '{"type":"string","x":1}';
    const ids = [];
    for (const schemaType of ['AVRO', 'JSON']) {
      const { id } = (await ask(registry, post(`both-${schemaType}`), { schemaType, schema })).body as { id: number };
      await check([`GET /schemas/ids/${id}`, undefined, { schemaType }]);
      ids.push(id);
    }
    await check([`GET /schemas/ids/${ids[0]}?fetchMaxId=true`, undefined, { maxId: ids[1] }]);
  });

  test('a byte order mark and UTF-16 give the schema of the clean file, and Latin-1 is named', async () => {
    const schema = avroRecord('R', { name: 'a', type: 'int', doc: 'café' });
    const text = JSON.stringify({ schema });
    const send = async (body: Buffer) =>
      JSON.parse((await registry.handle({ ...requestOf(post('saved')), body })).body);
    const marked = [
      Buffer.from(`\uFEFF${text}`),
      Buffer.from(`\uFEFF${text}`, 'utf16le'),
      Buffer.from(JSON.stringify({ schema: `\uFEFF${schema}` })),
    ];
    for (const body of marked) expect(await send(body)).toMatchObject({ version: 1, schema });
    expect(await send(Buffer.from(text, 'latin1'))).toMatchObject(errorResponse(400, 'UTF-8'));
  });
});

describe('contexts', () => {
  test('have their own ids, subjects, configs and modes, by prefix and by path', async () => {
    await check(
      [post(':.a:s'), { schema: TEXT }, { id: 1 }],
      ['POST /contexts/.b/subjects/s/versions', { schema: INT }, { id: 1 }],
      ['GET /contexts?contextPrefix=.b', undefined, ['.b']],
      ['GET /contexts/a/schemas/ids/1', undefined, { schema: TEXT }],
      ['GET /schemas/ids/1?subject=:.b:', undefined, { schema: INT }],
      ['GET /contexts/:.b:/subjects', undefined, [':.b:s']],
      ['GET /contexts/b/schemas', undefined, [{ subject: ':.b:s' }]],
      ['PUT /config/:.a:', { compatibility: 'NONE' }, {}],
      ['GET /contexts/a/config', undefined, { compatibilityLevel: 'NONE' }],
      [post(':.a:s'), { schema: INT }, { id: 2 }],
      [post(':.b:s'), { schema: TEXT }, errorResponse(409)],
      ['PUT /contexts/b/mode', { mode: 'READONLY' }, {}],
      [post(':.b:other'), { schema: INT }, errorResponse(42205, 'read-only')],
      ['PUT /mode/:.b:s', { mode: 'READWRITE' }, {}],
      ['DELETE /mode/:.b:?recursive=true', undefined, { mode: 'READONLY' }],
      ['GET /mode/:.b:s', undefined, errorResponse(40409)],
      ['PUT /mode/:.a:', { mode: 'IMPORT' }, errorResponse(42205, 'existing subjects')],
      ['PUT /mode/:.empty:', { mode: 'IMPORT' }, {}],
      [post(':.empty:s'), { schema: INT, id: 70, version: 3 }, { id: 70, version: 3 }],
    );
  });

  test('the settings of :.__GLOBAL: count in all of them, and those without a name in the default one', async () => {
    await check(
      ['PUT /config/:.__GLOBAL:', { compatibility: 'FULL' }, {}],
      ['GET /config/x?defaultToGlobal=true', undefined, { compatibilityLevel: 'FULL' }],
      ['PUT /config', { compatibility: 'NONE' }, {}],
      ['GET /config/x?defaultToGlobal=true', undefined, { compatibilityLevel: 'NONE' }],
      ['GET /config/:.c:x?defaultToGlobal=true', undefined, { compatibilityLevel: 'FULL' }],
      ['DELETE /config', undefined, {}],
      ['DELETE /config/:.__GLOBAL:', undefined, {}],
      [post(':.__GLOBAL:x'), { schema: INT }, errorResponse(42208)],
    );
  });

  test('a subject that the default context does not have is found in another one, with its references', async () => {
    const references = [{ name: 'R', subject: 'part', version: 1 }];
    const schema = avroRecord('Whole', { name: 'r', type: 'R' });
    await check(
      [post(':.d:part'), { schema: INT }, { id: 1 }],
      [post(':.d:whole'), { schema, references }, { id: 2 }],
      ['GET /schemas/ids/2?subject=whole', undefined, { subject: ':.d:whole', schema }],
      ['POST /subjects/whole', { schema, references }, { subject: ':.d:whole' }],
      [
        'GET /subjects/whole/versions/1?referenceFormat=qualified',
        undefined,
        { references: [{ subject: ':.d:part' }] },
      ],
    );
  });

  test('records are written and read with the ids of the context that has the subject of their topic', async () => {
    await check([
      post(':.e:events-value'),
      { schema: avroRecord('Event', { name: 'what', type: 'string' }) },
      { id: 1 },
    ]);
    const properties = new Map([['bootstrap.servers', broker.bootstrapServers]]);
    const decoder = new TopicDecoder({ properties, environment: {} }, () => 0);
    try {
      const encoder = await TopicEncoder.create(decoder, 'events');
      const { value } = await encoder.encode({ key: null, value: Buffer.from('{"what":"hi"}'), headers: [] });
      expect(value.toString('hex')).toBe('0000000001046869');
      expect(await decoder.decode('events', 'value', value)).toMatchObject({
        json: '{"what":"hi"}',
        subject: ':.e:events-value',
      });
    } finally {
      decoder.close();
    }
  });

  test('an empty one can be deleted, and its ids are not given again', async () => {
    await check(
      [post(':.gone:s'), { schema: INT }, { id: 1 }],
      [post(':.gone:s'), { schema: WIDER }, { id: 2 }],
      ['DELETE /subjects/:.gone:s/versions/1', undefined, 1],
      ['GET /subjects/:.gone:s/versions?deletedAsNegative=true', undefined, [-1, 2]],
      ['DELETE /subjects/:.gone:s', undefined, [2]],
      ['DELETE /contexts/.gone', undefined, errorResponse(42211)],
      ['DELETE /subjects/:.gone:s?permanent=true', undefined, [1, 2]],
    );
    expect(await registry.handle(requestOf('DELETE /contexts/.gone'))).toMatchObject({ status: 204, body: '' });
    await check(['GET /contexts?contextPrefix=.gone', undefined, []], [post(':.gone:s'), { schema: TEXT }, { id: 3 }]);
  });
});

test.each<Row>([
  ['PUT /config/x', { aliasForDeks: 'y' }, errorResponse(42205, 'aliasForDeks')],
  ['PUT /config/x', { validateRules: true }, errorResponse(42205, 'validateRules')],
  ['PUT /config/x', { compatibilty: 'NONE' }, errorResponse(400, 'compatibilty')],
  ['PUT /config/x', { normalize: 'maybe' }, errorResponse(400, 'normalize')],
  ['PUT /config/x', { compatibilityPolicy: 'LOOSE' }, errorResponse(400, 'compatibilityPolicy')],
  ['PUT /config/x', { defaultMetadata: 'owner' }, errorResponse(400, 'defaultMetadata')],
  ['PUT /config/x', { defaultRuleSet: { domainRules: [{ name: 'r' }] } }, errorResponse(42210, 'no type')],
  ['PUT /mode/:.__GLOBAL:', { mode: 'FORWARD' }, errorResponse(42204, 'FORWARD')],
  [post('x'), { schema: INT, schemaTagsToAdd: [{ tags: ['PII'] }] }, errorResponse(42205, 'schemaTagsToAdd')],
  [post('x'), { schema: INT, propagateSchemaTags: true }, errorResponse(42205, 'propagateSchemaTags')],
  [post('x'), { schema: INT, version: 'latest' }, errorResponse(400, 'version')],
  [
    post('x'),
    { schema: INT, ruleSet: { migrationRules: [{ name: 'r', type: 'T' }] } },
    errorResponse(42210, 'UPGRADE'),
  ],
  ['POST /subjects/x/versions/1/tags', {}, errorResponse(404, 'tags')],
  ['GET /subjects/x/versions/1?findTags=PII', undefined, errorResponse(42205, 'findTags')],
  ['GET /schemas/ids/1?format=ignore_extensions', undefined, errorResponse(42205, 'ignore_extensions')],
  ['GET /schemas?resourceType=topic', undefined, errorResponse(42205, 'resourceType')],
  ['DELETE /subjects/x?permanent=1', undefined, errorResponse(400, 'permanent')],
  ['GET /exporters', undefined, errorResponse(404, 'exporters')],
  ['POST /associations', {}, errorResponse(404, 'associations')],
  ['GET /dek-registry/v1/keks', undefined, errorResponse(404, 'encryption')],
])('%s with %j is rejected by name', (...row) => check(row));

test('a config that an earlier release stored opens, and can be changed', async () => {
  const value = { subject: 'old', aliasForDeks: 'y', validateRules: true, normalize: 'no', defaultMetadata: 5 };
  await broker.produce('_schemas', [
    { key: '{"keytype":"CONFIG","subject":"old","magic":0}', value: JSON.stringify(value) },
  ]);
  await check(
    ['PUT /config/old', { compatibility: 'FULL' }, { compatibility: 'FULL', aliasForDeks: 'y' }],
    [post('old'), { schema: INT }, { version: 1 }],
  );
});
