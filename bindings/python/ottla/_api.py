"""The public names."""

from ._broker import Broker, Cluster, Fault, start_broker, start_cluster
from ._records import Content, Record, StoredRecord, Topic
from ._results import (
    Cleanup,
    ClientOptions,
    ClusterNode,
    ContainerAddresses,
    CoordinatorMove,
    ExpiredLocks,
    ExpiredTransaction,
    FaultState,
    Finding,
    GroupMember,
    GroupStatus,
    KafkaError,
    LeaderMove,
    Partition,
    Rebalance,
    RecordedRequest,
    SeedResult,
    SkippedRecords,
)  # fmt: skip

__all__ = [
    "Broker", "Cleanup", "ClientOptions", "Cluster", "ClusterNode", "ContainerAddresses", "Content", "CoordinatorMove",
    "ExpiredLocks", "ExpiredTransaction", "Fault", "FaultState", "Finding", "GroupMember", "GroupStatus", "KafkaError",
    "LeaderMove", "Partition", "Rebalance", "Record", "RecordedRequest", "SeedResult", "SkippedRecords", "StoredRecord",
    "Topic", "start_broker", "start_cluster",
]  # fmt: skip
