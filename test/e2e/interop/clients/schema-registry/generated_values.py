"""Seeded schemas and values of the three formats, each value in the forms that the comparison needs."""
import datetime
import decimal
import json
import random
import struct
import uuid
from dataclasses import dataclass
from typing import Any

from google.protobuf import descriptor_pb2, descriptor_pool, duration_pb2, message_factory, timestamp_pb2, wrappers_pb2
from google.protobuf.descriptor import FieldDescriptor
from google.protobuf.message import Message

TEXTS = ['', 'a', '123', 'null', '{"a":1}', 'café \U0001f600', 'two\nlines\t"\\', '\x00\x1b\x7f\u2028', 'NaN']
DOUBLES = [0.0, -0.0, 1.1, 1e300, 5e-324, 1e21, float('inf'), float('-inf'), float('nan'), 123456789.125]
FLOATS = [0.0, -0.0, 1.5, struct.unpack('f', struct.pack('f', 0.1))[0], 16777216.0, float('inf'), float('nan')]
KEYS = ['b', '10', '2', 'a', '', 'string', 'é']
EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.timezone.utc)


def integer(chance: random.Random, bits: int, signed: bool = True) -> int:
    low, high = (-(2 ** (bits - 1)), 2 ** (bits - 1) - 1) if signed else (0, 2**bits - 1)
    return chance.choice([0, 1, low, high, chance.randint(low, high), chance.randint(0, 300)])


def json_number(value: float) -> Any:
    return {'nan': 'NaN', 'inf': 'Infinity', '-inf': '-Infinity'}.get(repr(value), value)


@dataclass
class AvroValue:
    native: Any
    """The value for the serializer; that of a union is a pair with the name of its type."""
    specified: Any
    """The JSON encoding of Avro's specification."""
    shown: Any
    """The form that ottla shows."""


class Avro:
    def __init__(self, chance: random.Random) -> None:
        self.chance = chance
        self.count = 0

    def named(self, kind: str, **rest: Any) -> dict[str, Any]:
        self.count += 1
        return {'type': kind, 'name': f'shop.N{self.count}', **rest}

    def schema(self, depth: int = 0, in_union: bool = False) -> Any:
        chance = self.chance
        kinds = ['scalar', 'logical', 'enum', 'fixed'] + ['record', 'record', 'array', 'map'] * (depth < 3)
        kind = chance.choice(kinds + ['union', 'union'] * (depth < 3 and not in_union))
        if kind == 'scalar':
            return chance.choice(['boolean', 'int', 'long', 'float', 'double', 'string', 'bytes'])
        if kind == 'logical' and depth > 0:
            return chance.choice([
                {'type': 'bytes', 'logicalType': 'decimal', 'precision': 24, 'scale': 2},
                {'type': 'int', 'logicalType': 'date'},
                {'type': 'long', 'logicalType': 'timestamp-micros'},
                {'type': 'string', 'logicalType': 'uuid'},
            ])
        if kind == 'enum':
            return self.named('enum', symbols=['A', 'B', 'NaN'])
        if kind == 'fixed':
            return self.named('fixed', size=3)
        if kind in ('array', 'map'):
            return {'type': kind, 'items' if kind == 'array' else 'values': self.schema(depth + 1)}
        if kind == 'union':
            twins = [self.named('record', fields=[{'name': 'id', 'type': 'long'}]) for _ in range(chance.choice([0, 2]))]
            branches = ['null'] * (depth > 0) + twins + [self.schema(depth + 1, True) for _ in range(3)]
            return list({branch_name(branch): branch for branch in branches}.values())
        fields = [{'name': f'f{index}', 'type': self.schema(depth + 1)} for index in range(chance.randint(1, 4))]
        return self.named('record', fields=fields)

    def value(self, schema: Any) -> AvroValue:
        chance = self.chance
        if isinstance(schema, list):
            branch = chance.choice(schema)
            inner, name = self.value(branch), branch_name(branch)
            return inner if branch == 'null' else AvroValue((name, inner.native), {name: inner.specified}, inner.shown)
        if isinstance(schema, dict) and 'logicalType' in schema:
            return self.logical(schema['logicalType'])
        kind = schema if isinstance(schema, str) else schema['type']
        if kind == 'array':
            items = [self.value(schema['items']) for _ in range(chance.randint(0, 3))]
            return AvroValue(*([getattr(item, form) for item in items] for form in ('native', 'specified', 'shown')))
        if kind in ('map', 'record'):
            fields = schema.get('fields') or [{'name': key, 'type': schema['values']} for key in chance.sample(KEYS, chance.randint(0, 3))]
            parts = {field['name']: self.value(field['type']) for field in fields}
            return AvroValue(*({key: getattr(part, form) for key, part in parts.items()} for form in ('native', 'specified', 'shown')))
        if kind in ('bytes', 'fixed'):
            raw = chance.randbytes(3 if kind == 'fixed' else chance.randint(0, 9))
            return AvroValue(raw, raw.decode('latin1'), raw.decode('latin1'))
        if kind in ('float', 'double'):
            number = chance.choice(FLOATS if kind == 'float' else DOUBLES)
            return AvroValue(number, json_number(number), json_number(float(f'{number:.8g}') if kind == 'float' else number))
        choices = {'null': [None], 'boolean': [True, False], 'string': TEXTS, 'enum': ['A', 'B', 'NaN']}
        plain = chance.choice(choices[kind]) if kind in choices else integer(chance, 32 if kind == 'int' else 64)
        return AvroValue(plain, plain, plain)

    def logical(self, name: str) -> AvroValue:
        chance = self.chance
        if name == 'decimal':
            unscaled = chance.choice([110, 49, -1, 10**24 - 1, chance.randint(-(10**20), 10**20)])
            raw = unscaled.to_bytes((unscaled.bit_length() + 8) // 8, 'big', signed=True)
            number = decimal.Decimal(unscaled).scaleb(-2)
            return AvroValue(number, raw.decode('latin1'), number)
        if name == 'date':
            days = chance.randint(-50_000, 50_000)
            day = EPOCH.date() + datetime.timedelta(days=days)
            return AvroValue(day, days, day.isoformat())
        if name == 'uuid':
            text = str(uuid.UUID(int=chance.getrandbits(128)))
            return AvroValue(text, text, text)
        micros = chance.randint(-(10**15), 4 * 10**15)
        moment = EPOCH + datetime.timedelta(microseconds=micros)
        return AvroValue(moment, micros, moment.strftime('%Y-%m-%dT%H:%M:%S.%fZ'))


def branch_name(schema: Any) -> str:
    return schema if isinstance(schema, str) else schema.get('name', schema['type'])


Field = descriptor_pb2.FieldDescriptorProto
Features = descriptor_pb2.FeatureSet
SCALARS = [1, 2, 3, 4, 5, 6, 7, 8, 9, 12, 13, 15, 16, 17, 18]
GOOGLE_FILES = [timestamp_pb2, duration_pb2, wrappers_pb2]
GOOGLE_TYPES = ['.google.protobuf.Timestamp', '.google.protobuf.Duration', '.google.protobuf.Int64Value']


def protobuf_classes(chance: random.Random, package: str) -> list[type[Message]]:
    """Makes a file in proto2, proto3 or the edition 2023 with three messages, one of them nested."""
    syntax = chance.choice(['proto2', 'proto3', 'editions'])
    file = descriptor_pb2.FileDescriptorProto(name=f'{package}.proto', package=package, syntax=syntax)
    file.dependency.extend(module.DESCRIPTOR.name for module in GOOGLE_FILES)
    if syntax == 'editions':
        file.edition = descriptor_pb2.EDITION_2023
        if chance.random() < 0.5:
            file.options.features.field_presence = Features.IMPLICIT
        if chance.random() < 0.3:
            file.options.features.message_encoding = Features.DELIMITED
    enum = file.enum_type.add(name='State')
    for number in (0, 1, -5):
        enum.value.add(name=f'S{abs(number)}', number=number)
    names = [f'{package}.{name}' for name in ('A', 'B', 'B.C')]
    first, second = file.message_type.add(name='A'), file.message_type.add(name='B')
    add_fields(chance, first, names[0], names, syntax)
    add_fields(chance, second, names[1], names, syntax)
    add_fields(chance, second.nested_type.add(name='C'), names[2], names, syntax)
    pool = descriptor_pool.DescriptorPool()
    for module in GOOGLE_FILES:
        pool.AddSerializedFile(module.DESCRIPTOR.serialized_pb)
    pool.Add(file)
    return [message_factory.GetMessageClass(pool.FindMessageTypeByName(name)) for name in names]


def add_fields(chance: random.Random, message: Any, own_name: str, names: list[str], syntax: str) -> None:
    def set_type(field: Any) -> None:
        kind = chance.random()
        field.type = chance.choice(SCALARS) if kind < 0.6 else Field.TYPE_ENUM if kind < 0.7 else Field.TYPE_MESSAGE
        if field.type == Field.TYPE_ENUM:
            field.type_name = f'.{own_name.split(".")[0]}.State'
        if field.type == Field.TYPE_MESSAGE:
            field.type_name = chance.choice([f'.{name}' for name in names] + GOOGLE_TYPES)

    numbers = chance.sample([*range(1, 20), 300, 70_000], 7)
    for index, number in enumerate(numbers[:5]):
        shape = chance.choice(['one', 'one', 'list', 'map'])
        field = message.field.add(name=f'my_f{index}', number=number, label=1 if shape == 'one' else 3)
        if shape == 'map':
            entry = message.nested_type.add(name=f'MyF{index}Entry')
            entry.options.map_entry = True
            entry.field.add(name='key', number=1, label=1, type=chance.choice([3, 5, 8, 9]))
            set_type(entry.field.add(name='value', number=2, label=1))
            field.type, field.type_name = Field.TYPE_MESSAGE, f'.{own_name}.{entry.name}'
            continue
        set_type(field)
        if syntax == 'editions' and chance.random() < 0.5:
            if field.type == Field.TYPE_MESSAGE:
                field.options.features.message_encoding = Features.DELIMITED
            elif shape == 'list':
                field.options.features.repeated_field_encoding = Features.EXPANDED
            else:
                field.options.features.field_presence = chance.choice([Features.EXPLICIT, Features.IMPLICIT])
    message.oneof_decl.add(name='choice')
    for index, number in enumerate(numbers[5:]):
        set_type(message.field.add(name=f'pick{index}', number=number, label=1, oneof_index=0))


def protobuf_scalar(chance: random.Random, field: FieldDescriptor) -> Any:
    bits = {field.CPPTYPE_INT32: (32, True), field.CPPTYPE_INT64: (64, True), field.CPPTYPE_UINT32: (32, False), field.CPPTYPE_UINT64: (64, False)}
    if field.cpp_type in bits:
        return integer(chance, *bits[field.cpp_type])
    choices = {1: DOUBLES, 2: FLOATS, 8: [True, False], 9: TEXTS, 12: [b'', chance.randbytes(4)], 14: [0, 1, -5]}
    return chance.choice(choices[field.type])


def fill(chance: random.Random, message: Message, depth: int = 0) -> Message:
    message.SetInParent()
    if message.DESCRIPTOR.name in ('Timestamp', 'Duration'):
        message.FromNanoseconds(chance.choice([0, 1_500_000_000, chance.randint(-(10**18), 10**18)]))
        return message
    for field in message.DESCRIPTOR.fields:
        if chance.random() < 0.3 or (field.message_type and depth > 1):
            continue
        held = getattr(message, field.name)
        if field.message_type and field.message_type.GetOptions().map_entry:
            key_field, value_field = field.message_type.fields
            for key in [protobuf_scalar(chance, key_field) for _ in range(chance.choice([1, 1, 3]))]:
                if value_field.message_type:
                    fill(chance, held[key], depth + 1)
                else:
                    held[key] = protobuf_scalar(chance, value_field)
        elif field.is_repeated and field.message_type:
            for _ in range(2):
                fill(chance, held.add(), depth + 1)
        elif field.is_repeated:
            held.extend(protobuf_scalar(chance, field) for _ in range(2))
        elif field.message_type:
            fill(chance, held, depth + 1)
        else:
            setattr(message, field.name, protobuf_scalar(chance, field))
    return message


DRAFTS = ['http://json-schema.org/draft-07/schema#', 'https://json-schema.org/draft/2020-12/schema']
NUMBERS = [0, 1, 2, 6, -3, 1.5, 4.0, 202601180000000014, 2**70]
NAMES = ['b', '10', '2', 'ab']


def json_value(chance: random.Random, depth: int = 0) -> Any:
    kind = chance.choice(['number', 'string', 'word'] + ['array', 'object', 'object'] * (depth < 2))
    if kind == 'array':
        return [json_value(chance, depth + 1) for _ in range(chance.randint(0, 3))]
    if kind == 'object':
        return {name: json_value(chance, depth + 1) for name in chance.sample(NAMES, chance.randint(0, 3))}
    return chance.choice({'number': NUMBERS, 'string': ['', 'a', 'ab', 'AB1', '12', '\U0001f600é'], 'word': [True, False] + [None] * depth}[kind])


def json_schema(chance: random.Random, depth: int = 0) -> dict[str, Any]:
    def part() -> Any:
        return json_schema(chance, depth + 1) if chance.random() < 0.85 else chance.random() < 0.5

    simple = {
        'type': lambda: chance.sample(['object', 'array', 'string', 'integer', 'number', 'null', 'boolean'], 4),
        'enum': lambda: list({json.dumps(value): value for value in [*NUMBERS[:3], 'a', [], {}, json_value(chance, 1)]}.values()),
        'pattern': lambda: chance.choice(['^[a-z]+$', '^(?!a)', 'B[0-9]', '^.{2}$']),
        'multipleOf': lambda: chance.choice([2, 3]),
        'uniqueItems': lambda: True,
        'required': lambda: chance.sample(NAMES, 1),
        'dependentRequired': lambda: {'b': ['2']},
        **{name: lambda: chance.choice([1, 202601180000000013]) for name in ('minimum', 'maximum', 'exclusiveMinimum', 'exclusiveMaximum')},
        **{f'{end}{size}': lambda: chance.randint(1, 2) for end in ('min', 'max') for size in ('Length', 'Items', 'Properties', 'Contains')},
    }
    nested = {
        **dict.fromkeys(['items', 'contains', 'not', 'if', 'then', 'else', 'additionalProperties', 'propertyNames'], part),
        **dict.fromkeys(['unevaluatedItems', 'unevaluatedProperties'], part),
        **{name: lambda: [{**json_schema(chance, depth + 1), 'title': title} for title in 'xy'] for name in ('allOf', 'anyOf', 'oneOf', 'prefixItems')},
        **{name: lambda: {chance.choice(NAMES): part()} for name in ('properties', 'patternProperties', 'dependentSchemas')},
    }
    keywords = {**simple, **nested} if depth < 2 else simple
    return {name: keywords[name]() for name in chance.sample(list(keywords), 5 if depth == 0 else 2)}
