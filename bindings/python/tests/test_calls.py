"""Goal: data and errors pass the package unchanged, also with logins, TLS and a hostile environment."""

import asyncio
import json
import pickle
import re
import ssl
import urllib.request
import warnings
from decimal import Decimal
from pathlib import Path

import pytest
from aiokafka import AIOKafkaProducer  # type: ignore[import-untyped]
from confluent_kafka import Producer
from support import PATIENT_MS

import ottla
from ottla import Broker, KafkaError, Record

WITHOUT_PROXY = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def test_bytes_and_numbers_stay_exact(kafka_broker: Broker) -> None:
    everything = bytes(range(256))
    headers: list[tuple[str, ottla.Content]] = [("a", b"\xff"), ("a", None), ("é", {"n": 1})]
    value = {"id": 2**70 + 1, "price": Decimal("1.10"), "text": "ü\u2028", "list": (1.5, None, True)}
    records = [Record(key=b"", value=everything, headers=headers, timestamp=1), Record(key=0, value=value, timestamp=2)]
    kafka_broker.produce("exact", [*records, {"value": "", "timestamp": 3}, Record(timestamp=4)])
    binary, document, empty, null = kafka_broker.records("exact")
    assert (binary.key_bytes, binary.value_bytes) == (b"", everything)
    assert binary.header_bytes == [("a", b"\xff"), ("a", None), ("é", b'{"n":1}')]
    assert document.value == '{"id":1180591620717411303425,"price":1.10,"text":"ü\u2028","list":[1.5,null,true]}'
    assert (document.key, document.json()["id"], empty.value, null.value_bytes) == ("0", 2**70 + 1, "", None)
    kafka_broker.create_topic("long", configs={"retention.ms": 2**63 - 1, "preallocate": False})
    described = kafka_broker.run("kafka-topics", "--describe", "--topic", "long")
    assert "retention.ms=9223372036854775807" in described


@pytest.mark.parametrize(
    ("records", "words"),
    [
        ("tea", "records must be a list"),
        ([{"valeu": 1}], "a record has no field valeu"),
        ([Record(value=float("nan"))], "JSON cannot hold the float nan"),
        ([Record(value={"a": b"x"})], "JSON cannot hold the bytes"),
        (["\ud800"], "unpaired surrogate"),
        ([Record(partition=-1)], "partition must be"),
        (["x" * 2**25], "16"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_wrong_records_are_rejected(kafka_broker: Broker, records: list[Record], words: str) -> None:
    with pytest.raises(KafkaError, match=words):
        kafka_broker.produce("orders", records)
    assert kafka_broker.topics() == []


def test_a_long_topic_comes_one_at_a_time(kafka_broker: Broker, monkeypatch: pytest.MonkeyPatch) -> None:
    values = [f"{i}" + 'é\x01"]}' * 100 for i in range(3000)] + ["€" * 300_000]
    kafka_broker.produce("long", values)
    assert [record.value for record in kafka_broker.each_record("long")] == values
    assert [record.value for record in kafka_broker.records("long")] == values
    monkeypatch.setattr("ottla._broker.MAX_LIST_BYTES", 10_000)
    for read in (kafka_broker.records, kafka_broker.wait_for_records):
        with pytest.raises(KafkaError, match=r"too large for one list.*each_record"):
            read("long")
        assert [record.value for record in read("long", limit=2)] == values[:2]
    assert len(list(kafka_broker.each_record("long", limit=100))) == 100


@pytest.mark.parametrize("words", ["removed while it was read", "ottla does not respond|the broker is closed"])
def test_a_read_that_breaks_does_not_just_end(words: str) -> None:
    with ottla.start_broker() as broker:
        for _ in range(3):
            broker.produce("going", ["x" * 500_000] * 20)
        records = broker.each_record("going")
        next(records)
        if "removed" in words:
            broker.delete_topic("going")
        else:
            broker.close()
        with pytest.raises(KafkaError, match=words):
            list(records)


def test_the_wheel_has_every_codec_and_the_page(kafka_broker: Broker) -> None:
    codecs = ["gzip", "snappy", "lz4", "zstd"]
    for codec in codecs:
        producer = Producer({"bootstrap.servers": kafka_broker.bootstrap_servers, "compression.type": codec})
        producer.produce("packed", codec * 100)
        assert producer.flush(60) == 0
    assert [record.value for record in kafka_broker.records("packed")] == [codec * 100 for codec in codecs]
    assert kafka_broker._process.output() == ""  # It would name a missing native package.
    page = urllib.request.Request(kafka_broker.url, headers={"Accept": "text/html"})
    assert WITHOUT_PROXY.open(page).headers.get_content_type() == "text/html"


def test_an_error_has_the_name_and_the_sentence(kafka_broker: Broker) -> None:
    with pytest.raises(KafkaError, match=r"a/b \?é") as caught:
        kafka_broker.wait_for_group("a/b ?é", timeout_ms=0)
    assert pickle.loads(pickle.dumps(caught.value)).error_name == "REQUEST_TIMED_OUT"


def test_a_seed_may_name_files_and_be_in_utf_16(kafka_broker: Broker, tmp_path: Path) -> None:
    (tmp_path / "a.jsonl").write_text('{"value": "tea"}\n')
    (tmp_path / "files.yaml").write_text("topics: [{name: a, recordsFile: a.jsonl}]")
    (tmp_path / "wide.yaml").write_text("topics: [{name: b, records: [é]}]", encoding="utf-16")
    assert [kafka_broker.seed(tmp_path / name).records for name in ("files.yaml", "wide.yaml")] == [1, 1]
    assert [kafka_broker.records(topic)[0].value for topic in "ab"] == ["tea", "é"]
    with pytest.raises(KafkaError, match=r"missing\.yaml"):
        kafka_broker.seed(tmp_path / "missing.yaml")


def test_a_seed_warns_of_a_time_in_seconds(kafka_broker: Broker, tmp_path: Path) -> None:
    (tmp_path / "a.json").write_text('[\n  {"value": "tea", "timestamp": 1767225600}\n]')
    (tmp_path / "seed.json").write_text('{"topics": [{"name": "a", "recordsFile": "a.json"},]} // for one test')
    with pytest.warns(UserWarning, match=r"a\.json:2: the timestamp 1767225600 looks like seconds"):
        assert kafka_broker.seed(tmp_path / "seed.json").records == 1


def test_every_operation_has_a_method(kafka_broker: Broker) -> None:
    paths = json.load(WITHOUT_PROXY.open(f"{kafka_broker.url}/ottla/v1/openapi.json"))["paths"]
    source = (Path(ottla.__file__).parent / "_broker.py").read_text()
    missing = []
    for path, operations in paths.items():
        for method, operation in operations.items():
            route = f"{method.upper()} {re.sub(r'{[^}]*}', '{}', path.removeprefix('/ottla/v1').rstrip('/'))}"
            uses = "".join(part for part in source.split("    def ") if f'"{route}"' in part)
            body = operation.get("requestBody", {}).get("content", {}).get("application/json", {}).get("schema", {})
            query = [field["name"] for field in operation.get("parameters", []) if field["in"] == "query"]
            # A seed is always sent as `source`.
            fields = ["source"] if route == "POST /seed" else [*body.get("properties", {}), *query]
            names = [re.sub("[A-Z]", lambda match: f"_{match[0].lower()}", field) for field in fields]
            missing += [f"{route} {name}" for name in ["", *names] if not re.search(rf"\b{name}\b", uses)]
    assert len(paths) > 20
    assert [route for route in missing if "openapi.json" not in route] == []


def test_logins_and_tls_in_an_unfriendly_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("http_proxy", "https_proxy", "HTTPS_PROXY"):
        monkeypatch.setenv(name, "not a proxy")
    monkeypatch.setenv("KAFKA_NUM_PARTITIONS", "many")
    monkeypatch.setenv("OTTLA_USERS", "wrong")
    monkeypatch.setenv("NODE_OPTIONS", "--require no-such-tracer")
    with ottla.start_broker(
        users={"admin": "se:c,ret é", "shop": "other"}, tls=True, acls=True, topics=["a"]
    ) as broker:
        broker.run("kafka-acls", "--add", "--allow-principal", "User:shop", "--producer", "--topic", "a")
        producer = Producer(broker.client_options().librdkafka)
        producer.produce("a", "from librdkafka")
        assert producer.flush(60) == 0
        producer.close()

        async def send() -> None:
            options = broker.client_options("shop").aiokafka
            options["ssl_context"].verify_flags |= ssl.VERIFY_X509_STRICT  # the default from Python 3.13 on
            async with AIOKafkaProducer(**options) as shop:
                await shop.send_and_wait("a", b"from aiokafka")

        asyncio.run(send())
        assert len(broker.wait_for_records("a", 2, timeout_ms=PATIENT_MS)) == 2
        assert {request.user for request in broker.requests(api="Produce")} == {"admin", "shop"}
    broker.close()
    with pytest.raises(KafkaError, match="it has ended") as caught:
        broker.topics()
    assert caught.value.error_name == "BROKER_NOT_AVAILABLE"


def test_a_failed_start_says_why(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(KafkaError, match=r"cannot start: .*many.*num\.partitions"):
        ottla.start_broker(config={"num.partitions": "many"})
    with warnings.catch_warnings(), pytest.raises(UserWarning, match=r"num\.partitons"):
        warnings.simplefilter("error")
        ottla.start_broker(config={"num.partitons": 3})
    monkeypatch.setenv("OTTLA_NODE", "no-such-node")
    with pytest.raises(KafkaError, match="OTTLA_NODE is 'no-such-node', which is not an executable"):
        ottla.start_broker()
