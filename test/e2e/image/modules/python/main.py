"""Starts the image with the Kafka module of Testcontainers for Python, with ZooKeeper's settings and with KRaft."""

import os
import subprocess

from testcontainers.community.kafka import KafkaContainer

image = f"ottla:{os.environ['PINNED_TAG']}"
for container in (KafkaContainer(image), KafkaContainer(image).with_kraft()):
    container.start(timeout=400)
    try:
        subprocess.run(["../round-trip", container.get_bootstrap_server()], check=True)
    finally:
        container.stop()
