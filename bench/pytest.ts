/** The times of pytest with the package for Python, from its wheel. Each test sends and reads a record with confluent-kafka. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { installWheel } from '../test/e2e/interop/packages/pytest/environment.ts';
import { createTempDir, removeTempDir } from '../test/support/processes.ts';
import { median, type Row } from './support.ts';

const TESTS = `
import pytest
from confluent_kafka import Producer

def test_nothing():
    pass

@pytest.mark.parametrize("number", range(31))
def test_no_change(kafka_broker, number):
    pass

def send_and_read(broker):
    producer = Producer({"bootstrap.servers": broker.bootstrap_servers})
    producer.produce("orders", "tea")
    producer.flush()
    assert [record.value for record in broker.wait_for_records("orders")] == ["tea"]

@pytest.mark.parametrize("number", range(31))
def test_run(kafka_broker, number):
    send_and_read(kafka_broker)

@pytest.mark.ottla(topics=["orders"])
@pytest.mark.parametrize("number", range(31))
def test_marker(kafka_broker, number):
    send_and_read(kafka_broker)
`;

const SEED = 'topics: [{ name: prices, partitions: 3, records: [tea, coffee, milk] }]';

/** Prints the end of each phase of each test, and its duration. */
const CONFTEST = `
import json, time

phases = []

def pytest_runtest_logreport(report):
    phases.append({"endMs": time.time() * 1000, "durationMs": report.duration * 1000})

def pytest_unconfigure():
    print(json.dumps(phases))
`;
/** Setup, call and teardown. */
const PHASES = 3;

interface Phase {
  readonly endMs: number;
  readonly durationMs: number;
}

interface Times {
  readonly firstMs: number;
  readonly readyMs: number;
  readonly furtherMs: number;
  /** The teardown of a test, in which the broker returns to its state. */
  readonly returnMs: number;
}

function rowOf(name: string, runs: readonly Times[], time: keyof Times): Row {
  const ottla = median(runs.map((times) => times[time]));
  return { name: `pytest: ${name}`, unit: 'ms', ottla };
}

export async function pytestTimes(runs: number): Promise<Row[]> {
  const directory = createTempDir();
  try {
    const inEnvironment = await installWheel(directory);
    writeFileSync(join(directory, 'test_times.py'), TESTS);
    writeFileSync(join(directory, 'conftest.py'), CONFTEST);
    writeFileSync(join(directory, 'seed.yaml'), SEED);
    const measure = async (...args: string[]): Promise<Times> => {
      const startMs = Date.now();
      const { code, stdout } = await inEnvironment(
        'python',
        ['-m', 'pytest', '-q', '-p', 'no:xdist', ...args],
        directory,
      );
      if (code !== 0) throw new Error(`pytest has failed: ${stdout}`);
      const phases: Phase[] = JSON.parse(stdout.trim().split('\n').at(-1) ?? '');
      const teardowns = phases.filter((_, i) => i % PHASES === PHASES - 1);
      const returnMs = median(teardowns.map(({ durationMs }) => durationMs));
      const ends = teardowns.map(({ endMs }) => endMs);
      const furtherMs = median(ends.slice(1).map((endMs, i) => endMs - (ends[i] ?? 0)));
      return { firstMs: (phases[1]?.endMs ?? 0) - startMs, readyMs: phases[0]?.durationMs ?? 0, furtherMs, returnMs };
    };
    const ofRun = () => measure('test_times.py::test_run', '-o', 'ottla_topics=orders');
    // The first run compiles Python's and ottla's code.
    await ofRun();
    const [kept, marked, bare]: [Times[], Times[], Times[]] = [[], [], []];
    const [unchanged, seeded]: [Times[], Times[]] = [[], []];
    for (let i = 0; i < runs; i++) {
      kept.push(await ofRun());
      marked.push(await measure('test_times.py::test_marker'));
      bare.push(await measure('test_times.py::test_nothing'));
      unchanged.push(await measure('test_times.py::test_no_change', '-o', 'ottla_topics=orders'));
      seeded.push(await measure('test_times.py::test_no_change', '-o', 'ottla_seed=seed.yaml'));
    }
    return [
      rowOf('command to the first passed test', kept, 'firstMs'),
      rowOf('the same for an empty test without a broker', bare, 'firstMs'),
      rowOf("the broker's share: its start and its topic", kept, 'readyMs'),
      rowOf('each further test, topic of the run', kept, 'furtherMs'),
      rowOf('each further test, new topic by the marker', marked, 'furtherMs'),
      rowOf('the return after a test that changed nothing', unchanged, 'returnMs'),
      rowOf('the same with a seed', seeded, 'returnMs'),
    ];
  } finally {
    removeTempDir(directory);
  }
}
