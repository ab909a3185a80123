"""Starts the image with the Kafka module of Testcontainers for Python, with ZooKeeper's settings and with KRaft."""

import subprocess

from testcontainers.community.kafka import KafkaContainer

for container in (KafkaContainer("ottla:8.4.0"), KafkaContainer("ottla:8.4.0").with_kraft()):
    with container:
        subprocess.run(["../round-trip", container.get_bootstrap_server()], check=True)
