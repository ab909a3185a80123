"""Compares ottla with the serializers of confluent-kafka, in both directions. Prints each difference, then the counts as JSON."""
import base64
import decimal
import json
import random
import subprocess
import sys
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from confluent_kafka import Producer
from confluent_kafka.schema_registry import SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import SerializationContext, SerializationError
from generated_values import DRAFTS, Avro, fill, json_schema, json_value, protobuf_classes
from google.protobuf import json_format

node, ottla, first_seed, seed_count, misfits_file, bootstrap, url = sys.argv[1:]
registry = SchemaRegistryClient({'url': url})
counts: Counter[str] = Counter()
Headers = list[tuple[str, bytes]]
SUBJECT = 'subject.name.strategy.type'


@dataclass
class Case:
    seed: int
    kind: str
    part: str
    payload: bytes
    headers: Headers
    read: Callable[[bytes, SerializationContext], Any]
    """Deserializes to something that can be compared."""
    text: str
    """The JSON that the format's own library has for the value."""
    is_shown: Callable[[str], bool]
    has_one_form: bool = True
    """False when equal values can have other bytes: Protobuf's maps have no order."""


cases: list[Case] = []
misfits: list[dict[str, str]] = []


def exact(text: str) -> Any:
    return json.loads(text, parse_float=decimal.Decimal, object_pairs_hook=lambda pairs: ('object', pairs))


def exact_of(value: Any) -> Any:
    if isinstance(value, dict):
        return ('object', [(key, exact_of(part)) for key, part in value.items()])
    if isinstance(value, list):
        return [exact_of(item) for item in value]
    return decimal.Decimal(repr(value)) if isinstance(value, float) else value


def same(value: Any, _: Any) -> Any:
    return value


def add_cases(seed: int) -> None:
    chance = random.Random(seed)
    part = chance.choice(['key', 'value', 'value'])
    conf: dict[str, Any] = {SUBJECT: 'TOPIC'}
    if chance.random() < 0.3:
        conf['schema.id.serializer'] = header_schema_id_serializer

    def write(kind: str, serializer: Any, value: Any) -> tuple[int, str, str, bytes, Headers]:
        context = SerializationContext(f'{kind}{seed}', part, [])
        return seed, kind, part, serializer(value, context), context.headers

    avro = Avro(chance)
    schema = avro.schema()
    serializer = AvroSerializer(registry, json.dumps(schema), conf=conf)
    read_avro = AvroDeserializer(registry, return_record_name=True, conf={SUBJECT: 'TOPIC'})
    for value in [avro.value(schema) for _ in range(4)]:
        cases.append(Case(*write('avro', serializer, value.native), lambda *given: repr(read_avro(*given)), json.dumps(value.specified),
                          lambda text, value=value: exact(text) == exact_of(value.shown)))

    for kind in protobuf_classes(chance, f'p{seed}'):
        serializer, read = ProtobufSerializer(kind, registry, conf), ProtobufDeserializer(kind, {SUBJECT: 'TOPIC'})
        for message in [fill(chance, kind()) for _ in range(2)]:
            whole = message.SerializeToString(deterministic=True)
            cases.append(Case(*write('protobuf', serializer, message), lambda *given, read=read: read(*given).SerializeToString(deterministic=True),
                              json_format.MessageToJson(message, preserving_proto_field_name=chance.random() < 0.5, indent=None),
                              lambda text, kind=kind, whole=whole: json_format.Parse(text, kind()).SerializeToString(deterministic=True) == whole,
                              not has_long_map(message)))

    text = json.dumps({'$schema': chance.choice(DRAFTS), 'title': f'J{seed}', **json_schema(chance)})
    serializer, read_json = JSONSerializer(text, registry, same, conf), JSONDeserializer(text, same, registry, {SUBJECT: 'TOPIC'})
    for value in [json_value(chance) for _ in range(12)]:
        try:
            written = write('json', serializer, value)
        except SerializationError:
            misfits.append({'schema': text, 'value': json.dumps(value)})
            continue
        cases.append(Case(*written, read_json, json.dumps(value), lambda shown, value=value: exact(shown) == exact_of(value), False))


def has_long_map(message: Any) -> bool:
    for field, held in message.ListFields():
        is_map = field.message_type is not None and field.message_type.GetOptions().map_entry
        parts = list(held.values()) if is_map else list(held) if field.is_repeated else [held]
        if (is_map and len(parts) > 1) or any(hasattr(part, 'ListFields') and has_long_map(part) for part in parts):
            return True
    return False


def run(*command: str, lines: str = '') -> str:
    done = subprocess.run(command, input=lines, capture_output=True, encoding='utf-8', check=False)
    if done.returncode != 0:
        number = done.stderr.partition('line ')[2].partition(':')[0]
        culprit = lines.split('\n')[int(number) - 1] if number.isdigit() else ''
        sys.exit(f'{command[2:]}: {done.stderr}{culprit}')
    return done.stdout


def consume(topic: str, *options: str) -> str:
    return run(node, ottla, 'consume', topic, '--exit', '--output', 'json', *options, '--bootstrap-server', bootstrap)


def bytes_in(fields: dict[str, Any], name: str) -> bytes:
    return base64.b64decode(fields[name]) if f'{name}Encoding' in fields else fields[name].encode()


def produce(topic: str, lines: str, *options: str) -> list[tuple[Case, bytes, Headers]]:
    run(node, ottla, 'produce', topic, '--create', '1', '--input', 'json', '--schema', *options, '--bootstrap-server', bootstrap, lines=lines)
    records = [json.loads(line) for line in consume(topic, '--raw').split('\n')[:-1]]
    return [
        (case, bytes_in(record, case.part), [(header['key'], bytes_in(header, 'value')) for header in record['headers']])
        for case, record in zip(cases, records, strict=True)
    ]


def read_back(case: Case, payload: bytes, headers: Headers) -> Any:
    # The deserializers reject fewer than 6 bytes, even those that their serializers wrote.
    if len(payload) < 6:
        return json.loads(payload) if case.kind == 'json' else payload
    return case.read(payload, SerializationContext('t', case.part, headers))


def check(step: str, case: Case, is_right: bool, seen: Any) -> None:
    counts[f'{case.kind} {step}'] += 1
    if not is_right:
        print(f'seed {case.seed}, {case.kind}, {step}: {case.text} {case.payload.hex()} {case.headers}, but {seen}')


for number in range(int(first_seed), int(first_seed) + int(seed_count)):
    add_cases(number)
producer = Producer({'bootstrap.servers': bootstrap})
for one in cases:
    producer.produce('source', partition=0, headers=one.headers, **{one.part: one.payload})
assert producer.flush(60) == 0
dump = consume('source')

fresh: list[str] = []
for one, line in zip(cases, dump.split('\n')[:-1], strict=True):
    fields = json.loads(line)
    name = f'decoded{one.part.title()}'
    if name not in fields:
        # A single number or string of 8 bytes with the schema of another topic is left alone.
        check('left alone', one, len(one.payload) == 8 and not one.headers, line)
        fresh.append(line)
        continue
    shown = line[line.index(f',"{name}":') + len(name) + 4 : -1]
    check('is read', one, one.is_shown(shown), shown)
    facts = {key: value for key, value in fields[f'{one.part}Schema'].items() if key != 'original'}
    rest = {'key': None, 'value': None, 'headers': fields['headers'], f'{one.part}Schema': facts}
    del rest[one.part]
    content = one.text
    if one.kind == 'json' and content.startswith('"'):
        # A string in a line holds JSON text, unless the schema speaks of strings. Bytes always do.
        rest[f'{one.part}Encoding'], content = 'base64', json.dumps(base64.b64encode(content.encode()).decode())
    fresh.append(f'{json.dumps(rest)[:-1]},"{one.part}":{content}}}')

for one, payload, headers in produce('fresh', '\n'.join(fresh), '--avro-json'):
    before, after = read_back(one, one.payload, one.headers), read_back(one, payload, headers)
    check('is written', one, before == after and headers == one.headers and (payload == one.payload or not one.has_one_form), f'{payload.hex()} {headers}')

EDIT = ' | '.join(f'if has("decoded{part.title()}") then .{part} = .decoded{part.title()} | del(.{part}Encoding) else . end' for part in ('key', 'value'))
SCRIPT = '''for (const line of require('fs').readFileSync(0, 'utf8').split('\\n').slice(0, -1)) {
  const { decodedKey, decodedValue, ...record } = JSON.parse(line);
  if (decodedKey !== undefined) Object.assign(record, { key: decodedKey, keyEncoding: undefined });
  if (decodedValue !== undefined) Object.assign(record, { value: decodedValue, valueEncoding: undefined });
  console.log(JSON.stringify(record));
}'''
for way, edited in [('unchanged', dump), ('jq', run('jq', '-S', EDIT, lines=dump)), ('node', run(node, '-e', SCRIPT, lines=dump))]:
    for one, payload, headers in produce(way, edited):
        check(f'is copied {way}', one, (payload, headers) == (one.payload, one.headers), f'{payload.hex()} {headers}')

# The registry's interface must give the same schemas as its topic.
over_http = consume('source', '--schema-registry', url)
for one, line, expected in zip(cases, over_http.split('\n')[:-1], dump.split('\n')[:-1], strict=True):
    check('is read over HTTP', one, line == expected, line)
for one, payload, headers in produce('over-http', run('jq', '-S', EDIT, lines=over_http), '--schema-registry', url):
    check('is copied over HTTP', one, (payload, headers) == (one.payload, one.headers), f'{payload.hex()} {headers}')

with open(misfits_file, 'w', encoding='utf-8') as file:
    json.dump(misfits, file)
print(json.dumps(counts))
