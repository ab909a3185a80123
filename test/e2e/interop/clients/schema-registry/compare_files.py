"""Judges schema files with protoc and fastavro. `make` writes seeded files and cases.json; `check` reads results.json and prints each difference."""
import base64
import decimal
import io
import json
import random
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import fastavro
from generated_values import GOOGLE_FILES, Avro, Field, fill, protobuf_classes
from google.protobuf import descriptor_pb2, json_format, text_format

step, directory_name, first_seed, seed_count = sys.argv[1:]
directory = Path(directory_name)


@dataclass
class Value:
    payload: Callable[[], bytes]
    """The bytes that the judge writes."""
    text: str
    """The JSON that the format's own library has for the value."""
    is_shown: Callable[[str], bool]
    is_written: Callable[[bytes], bool]


@dataclass
class Case:
    name: str
    file: Path
    message: str | None
    values: list[Value]


def write(path: Path, text: str, chance: random.Random) -> Path:
    """Saves a file for the judges, and a copy as people save it in the directory `saved`."""
    encoding, line_end = chance.choice([('utf-8', '\n'), ('utf-8-sig', '\r\n'), ('utf-16', '\r\n')])
    for root, content in [('plain', text.encode()), ('saved', text.replace('\n', line_end).encode(encoding))]:
        (directory / root / path).parent.mkdir(parents=True, exist_ok=True)
        (directory / root / path).write_bytes(content)
    return directory / 'saved' / path


def exact(value: Any) -> Any:
    if isinstance(value, dict):
        return ('object', [(key, exact(part)) for key, part in value.items()])
    if isinstance(value, list):
        return [exact(item) for item in value]
    return decimal.Decimal(repr(value)) if isinstance(value, float) else value


def avro_case(seed: int, chance: random.Random) -> Case:
    avro = Avro(chance)
    schema = avro.schema()
    parsed = fastavro.parse_schema(schema)

    def split(part: Any, depth: int) -> Any:
        """Moves some named types to files of their own."""
        if isinstance(part, list):
            return [split(item, depth + 1) for item in part]
        if not isinstance(part, dict):
            return part
        inner = {key: split(item, depth + 1) for key, item in part.items()}
        if depth == 0 or not inner.get('name', '').startswith('shop.') or chance.random() < 0.5:
            return inner
        write(Path(f'a{seed}', f'{chance.choice(["", "type-"])}{inner["name"]}.avsc'), json.dumps(inner, indent=2), chance)
        return inner['name']

    def encoded(native: Any) -> bytes:
        output = io.BytesIO()
        fastavro.schemaless_writer(output, parsed, native)
        return output.getvalue()

    def decoded(payload: bytes) -> str:
        return repr(fastavro.schemaless_reader(io.BytesIO(payload), parsed, None, return_record_name=True))

    def value_of(value: Any) -> Value:
        payload = encoded(value.native)
        return Value(lambda: payload, json.dumps(value.specified),
                     lambda text: exact(json.loads(text, parse_float=decimal.Decimal)) == exact(value.shown),
                     lambda written: written == payload and decoded(written) == decoded(payload))

    file = write(Path(f'a{seed}', 'main.avsc'), json.dumps(split(schema, 0), indent=2), chance)
    return Case(f'avro{seed}', file, None, [value_of(avro.value(schema)) for _ in range(6)])


def features_of(options: Any) -> list[str]:
    return [f'features.{field.name} = {field.enum_type.values_by_number[value].name}' for field, value in options.features.ListFields()]


def message_text(message: Any, syntax: str) -> str:
    def type_of(field: Any) -> str:
        return field.type_name or Field.Type.Name(field.type).removeprefix('TYPE_').lower()

    def field_text(field: Any) -> str:
        entry = entries.get(field.type_name.rpartition('.')[2])
        label = 'repeated ' if field.label == 3 else 'optional ' if syntax == 'proto2' and not field.HasField('oneof_index') else ''
        kind = f'map<{type_of(entry.field[0])}, {type_of(entry.field[1])}>' if entry else label + type_of(field)
        options = ', '.join(features_of(field.options))
        return f'  {kind} {field.name} = {field.number}{options and f" [{options}]"};\n'

    entries = {nested.name: nested for nested in message.nested_type if nested.options.map_entry}
    plain, chosen = (''.join(field_text(field) for field in message.field if field.HasField('oneof_index') == in_oneof) for in_oneof in (False, True))
    nested = ''.join(message_text(nested, syntax) for nested in message.nested_type if nested.name not in entries)
    return f'message {message.name} {{\n{plain}  oneof choice {{\n{chosen}  }}\n{nested}}}\n'


def protobuf_case(seed: int, chance: random.Random) -> Case:
    package = f'p{seed}'
    kind = chance.choice(protobuf_classes(chance, package))
    file = descriptor_pb2.FileDescriptorProto.FromString(kind.DESCRIPTOR.file.serialized_pb)
    syntax = file.syntax or 'proto2'
    head = ('edition = "2023";' if syntax == 'editions' else f'syntax = "{syntax}";') + f'\npackage {package};\n'
    write(Path(package, 'common', 'state.proto'), f'{head}// Größe\nenum State {{ S0 = 0; S1 = 1; S5 = -5; }}\n', chance)
    imports = [f'{package}/common/state.proto', *(module.DESCRIPTOR.name for module in GOOGLE_FILES)]
    parts = [f'import "{name}";\n' for name in imports] + [f'option {feature};\n' for feature in features_of(file.options)]
    path = Path(package, 'v1', 'main.proto')
    saved = write(path, head + ''.join(parts + [message_text(message, syntax) for message in file.message_type]), chance)

    def protoc(action: str, given: bytes) -> bytes:
        done = subprocess.run(['protoc', f'--{action}={kind.DESCRIPTOR.full_name}', '-I.', str(path)], input=given, capture_output=True, cwd=directory / 'plain', check=False)
        assert done.returncode == 0, (seed, done.stderr)
        return done.stdout

    def value_of(message: Any) -> Value:
        whole = message.SerializeToString(deterministic=True)
        return Value(lambda: protoc('encode', text_format.MessageToString(message).encode()), json_format.MessageToJson(message, indent=None),
                     lambda text: json_format.Parse(text, kind()).SerializeToString(deterministic=True) == whole,
                     lambda written: protoc('decode', written) == protoc('decode', whole))

    name = kind.DESCRIPTOR.full_name
    name = chance.choice([name, name.partition('.')[2], kind.DESCRIPTOR.name])
    return Case(f'protobuf{seed}', saved, name, [value_of(kind())] + [value_of(fill(chance, kind())) for _ in range(3)])


seeds = range(int(first_seed), int(first_seed) + int(seed_count))
cases = [make(seed, random.Random(seed)) for seed in seeds for make in (avro_case, protobuf_case)]
if step == 'make':
    (directory / 'cases.json').write_text(json.dumps([
        {'name': case.name, 'file': str(case.file), 'message': case.message, 'texts': [value.text for value in case.values],
         'payloads': [base64.b64encode(value.payload()).decode() for value in case.values]} for case in cases]))
else:
    for case, result in zip(cases, json.loads((directory / 'results.json').read_text(encoding='utf-8')), strict=True):
        for value, shown, written in zip(case.values, result['shown'], result['written'], strict=True):
            if not value.is_shown(shown):
                print(f'{case.name}: {value.text} is shown as {shown}')
            if not value.is_written(base64.b64decode(written)):
                print(f'{case.name}: {value.text} is written as {written}')
