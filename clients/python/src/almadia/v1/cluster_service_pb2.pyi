from almadia.v1 import monitoring_pb2 as _monitoring_pb2
from almadia.v1 import topic_service_pb2 as _topic_service_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

BROKER_STATE_ACTIVE: BrokerState
BROKER_STATE_DECOMMISSIONING: BrokerState
BROKER_STATE_DRAINING: BrokerState
BROKER_STATE_UNSPECIFIED: BrokerState
CANDIDATE_STATE_DAMAGED: CandidateState
CANDIDATE_STATE_INTACT: CandidateState
CANDIDATE_STATE_NOT_STARTED: CandidateState
CANDIDATE_STATE_PARTIAL: CandidateState
CANDIDATE_STATE_REPAIRED: CandidateState
CANDIDATE_STATE_UNSPECIFIED: CandidateState
DESCRIPTOR: _descriptor.FileDescriptor
OPERATION_STATE_CANCELLED: OperationState
OPERATION_STATE_DONE: OperationState
OPERATION_STATE_FAILED: OperationState
OPERATION_STATE_RUNNING: OperationState
OPERATION_STATE_UNSPECIFIED: OperationState
RECOVER_ACTION_FORCE: RecoverAction
RECOVER_ACTION_NONE: RecoverAction
RECOVER_ACTION_RESTORE: RecoverAction
RECOVER_ACTION_START_EMPTY: RecoverAction
RECOVER_ACTION_UNSPECIFIED: RecoverAction
SEVERITY_CRITICAL: Severity
SEVERITY_UNSPECIFIED: Severity
SEVERITY_WARNING: Severity

class Balancing(_message.Message):
    __slots__ = ["brokers", "leader_balancing", "misplaced_leaders"]
    BROKERS_FIELD_NUMBER: _ClassVar[int]
    LEADER_BALANCING_FIELD_NUMBER: _ClassVar[int]
    MISPLACED_LEADERS_FIELD_NUMBER: _ClassVar[int]
    brokers: _containers.RepeatedCompositeFieldContainer[BrokerLoad]
    leader_balancing: bool
    misplaced_leaders: int
    def __init__(self, leader_balancing: bool = ..., misplaced_leaders: _Optional[int] = ..., brokers: _Optional[_Iterable[_Union[BrokerLoad, _Mapping]]] = ...) -> None: ...

class Blocker(_message.Message):
    __slots__ = ["code", "hint", "message", "resource"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    HINT_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    code: str
    hint: str
    message: str
    resource: str
    def __init__(self, resource: _Optional[str] = ..., code: _Optional[str] = ..., message: _Optional[str] = ..., hint: _Optional[str] = ...) -> None: ...

class Broker(_message.Message):
    __slots__ = ["broker_id", "clock_offset_ms", "disk_bytes", "disk_full_in_seconds", "endpoint", "feature_level", "free_bytes", "http_endpoint", "internal_endpoint", "kafka_endpoint", "kafka_listeners", "last_heard_ms", "leaders", "leaving_replicas", "log_bytes", "metadata_voter", "preferred_leaders", "produce_p99_ms", "reachable", "replicas", "state", "traffic", "version", "zone"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    CLOCK_OFFSET_MS_FIELD_NUMBER: _ClassVar[int]
    DISK_BYTES_FIELD_NUMBER: _ClassVar[int]
    DISK_FULL_IN_SECONDS_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    FEATURE_LEVEL_FIELD_NUMBER: _ClassVar[int]
    FREE_BYTES_FIELD_NUMBER: _ClassVar[int]
    HTTP_ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    INTERNAL_ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    KAFKA_ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    KAFKA_LISTENERS_FIELD_NUMBER: _ClassVar[int]
    LAST_HEARD_MS_FIELD_NUMBER: _ClassVar[int]
    LEADERS_FIELD_NUMBER: _ClassVar[int]
    LEAVING_REPLICAS_FIELD_NUMBER: _ClassVar[int]
    LOG_BYTES_FIELD_NUMBER: _ClassVar[int]
    METADATA_VOTER_FIELD_NUMBER: _ClassVar[int]
    PREFERRED_LEADERS_FIELD_NUMBER: _ClassVar[int]
    PRODUCE_P99_MS_FIELD_NUMBER: _ClassVar[int]
    REACHABLE_FIELD_NUMBER: _ClassVar[int]
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TRAFFIC_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    ZONE_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    clock_offset_ms: int
    disk_bytes: int
    disk_full_in_seconds: int
    endpoint: str
    feature_level: int
    free_bytes: int
    http_endpoint: str
    internal_endpoint: str
    kafka_endpoint: str
    kafka_listeners: _containers.RepeatedCompositeFieldContainer[KafkaListener]
    last_heard_ms: int
    leaders: int
    leaving_replicas: int
    log_bytes: int
    metadata_voter: bool
    preferred_leaders: int
    produce_p99_ms: float
    reachable: bool
    replicas: int
    state: BrokerState
    traffic: _monitoring_pb2.Traffic
    version: str
    zone: str
    def __init__(self, broker_id: _Optional[int] = ..., endpoint: _Optional[str] = ..., internal_endpoint: _Optional[str] = ..., version: _Optional[str] = ..., reachable: bool = ..., replicas: _Optional[int] = ..., leaders: _Optional[int] = ..., metadata_voter: bool = ..., http_endpoint: _Optional[str] = ..., zone: _Optional[str] = ..., state: _Optional[_Union[BrokerState, str]] = ..., preferred_leaders: _Optional[int] = ..., leaving_replicas: _Optional[int] = ..., log_bytes: _Optional[int] = ..., free_bytes: _Optional[int] = ..., last_heard_ms: _Optional[int] = ..., disk_bytes: _Optional[int] = ..., feature_level: _Optional[int] = ..., traffic: _Optional[_Union[_monitoring_pb2.Traffic, _Mapping]] = ..., produce_p99_ms: _Optional[float] = ..., clock_offset_ms: _Optional[int] = ..., disk_full_in_seconds: _Optional[int] = ..., kafka_endpoint: _Optional[str] = ..., kafka_listeners: _Optional[_Iterable[_Union[KafkaListener, _Mapping]]] = ...) -> None: ...

class BrokerChange(_message.Message):
    __slots__ = ["after", "before", "broker_id"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    after: BrokerShare
    before: BrokerShare
    broker_id: int
    def __init__(self, broker_id: _Optional[int] = ..., before: _Optional[_Union[BrokerShare, _Mapping]] = ..., after: _Optional[_Union[BrokerShare, _Mapping]] = ...) -> None: ...

class BrokerLoad(_message.Message):
    __slots__ = ["broker_id", "leaders", "preferred_leaders", "replicas"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    LEADERS_FIELD_NUMBER: _ClassVar[int]
    PREFERRED_LEADERS_FIELD_NUMBER: _ClassVar[int]
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    leaders: int
    preferred_leaders: int
    replicas: int
    def __init__(self, broker_id: _Optional[int] = ..., replicas: _Optional[int] = ..., leaders: _Optional[int] = ..., preferred_leaders: _Optional[int] = ...) -> None: ...

class BrokerShare(_message.Message):
    __slots__ = ["bytes", "leaders", "replicas"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    LEADERS_FIELD_NUMBER: _ClassVar[int]
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    leaders: int
    replicas: int
    def __init__(self, replicas: _Optional[int] = ..., leaders: _Optional[int] = ..., bytes: _Optional[int] = ...) -> None: ...

class BrokerVersion(_message.Message):
    __slots__ = ["broker_id", "feature_level", "version"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    FEATURE_LEVEL_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    feature_level: int
    version: str
    def __init__(self, broker_id: _Optional[int] = ..., version: _Optional[str] = ..., feature_level: _Optional[int] = ...) -> None: ...

class CancelOperationRequest(_message.Message):
    __slots__ = ["name"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    name: str
    def __init__(self, name: _Optional[str] = ...) -> None: ...

class ChangeReplicationFactorRequest(_message.Message):
    __slots__ = ["replication_factor", "throttle_bytes_per_second", "topic", "validate_only"]
    REPLICATION_FACTOR_FIELD_NUMBER: _ClassVar[int]
    THROTTLE_BYTES_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    replication_factor: int
    throttle_bytes_per_second: int
    topic: str
    validate_only: bool
    def __init__(self, topic: _Optional[str] = ..., replication_factor: _Optional[int] = ..., validate_only: bool = ..., throttle_bytes_per_second: _Optional[int] = ...) -> None: ...

class ClusterEvent(_message.Message):
    __slots__ = ["resource", "revision", "skipped", "text", "time_ms", "type"]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    resource: str
    revision: int
    skipped: int
    text: str
    time_ms: int
    type: str
    def __init__(self, time_ms: _Optional[int] = ..., type: _Optional[str] = ..., resource: _Optional[str] = ..., text: _Optional[str] = ..., revision: _Optional[int] = ..., skipped: _Optional[int] = ...) -> None: ...

class DecommissionBrokerRequest(_message.Message):
    __slots__ = ["broker_id", "throttle_bytes_per_second", "validate_only"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    THROTTLE_BYTES_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    throttle_bytes_per_second: int
    validate_only: bool
    def __init__(self, broker_id: _Optional[int] = ..., validate_only: bool = ..., throttle_bytes_per_second: _Optional[int] = ...) -> None: ...

class DrainBrokerRequest(_message.Message):
    __slots__ = ["broker_id", "validate_only"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    validate_only: bool
    def __init__(self, broker_id: _Optional[int] = ..., validate_only: bool = ...) -> None: ...

class Finding(_message.Message):
    __slots__ = ["code", "hint", "message", "resource", "severity"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    HINT_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    SEVERITY_FIELD_NUMBER: _ClassVar[int]
    code: str
    hint: str
    message: str
    resource: str
    severity: Severity
    def __init__(self, code: _Optional[str] = ..., severity: _Optional[_Union[Severity, str]] = ..., resource: _Optional[str] = ..., message: _Optional[str] = ..., hint: _Optional[str] = ...) -> None: ...

class FinishUpgradeRequest(_message.Message):
    __slots__ = ["validate_only"]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    validate_only: bool
    def __init__(self, validate_only: bool = ...) -> None: ...

class ForcedLine(_message.Message):
    __slots__ = ["message", "resource", "time_ms"]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    message: str
    resource: str
    time_ms: int
    def __init__(self, time_ms: _Optional[int] = ..., resource: _Optional[str] = ..., message: _Optional[str] = ...) -> None: ...

class GetBalancingRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class GetClusterHealthRequest(_message.Message):
    __slots__ = ["all_checks"]
    ALL_CHECKS_FIELD_NUMBER: _ClassVar[int]
    all_checks: bool
    def __init__(self, all_checks: bool = ...) -> None: ...

class GetClusterHealthResponse(_message.Message):
    __slots__ = ["advisories", "checks", "findings", "healthy", "notes", "warnings"]
    ADVISORIES_FIELD_NUMBER: _ClassVar[int]
    CHECKS_FIELD_NUMBER: _ClassVar[int]
    FINDINGS_FIELD_NUMBER: _ClassVar[int]
    HEALTHY_FIELD_NUMBER: _ClassVar[int]
    NOTES_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    advisories: _containers.RepeatedCompositeFieldContainer[Finding]
    checks: _containers.RepeatedCompositeFieldContainer[_monitoring_pb2.CheckResult]
    findings: _containers.RepeatedCompositeFieldContainer[Finding]
    healthy: bool
    notes: _containers.RepeatedCompositeFieldContainer[Finding]
    warnings: _containers.RepeatedCompositeFieldContainer[Finding]
    def __init__(self, healthy: bool = ..., findings: _Optional[_Iterable[_Union[Finding, _Mapping]]] = ..., notes: _Optional[_Iterable[_Union[Finding, _Mapping]]] = ..., warnings: _Optional[_Iterable[_Union[Finding, _Mapping]]] = ..., advisories: _Optional[_Iterable[_Union[Finding, _Mapping]]] = ..., checks: _Optional[_Iterable[_Union[_monitoring_pb2.CheckResult, _Mapping]]] = ...) -> None: ...

class GetClusterRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class GetClusterResponse(_message.Message):
    __slots__ = ["brokers", "cluster_id", "forced", "metadata_leader_broker_id", "metadata_revision", "metadata_term", "partitions", "topics"]
    BROKERS_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    FORCED_FIELD_NUMBER: _ClassVar[int]
    METADATA_LEADER_BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    METADATA_REVISION_FIELD_NUMBER: _ClassVar[int]
    METADATA_TERM_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    brokers: _containers.RepeatedCompositeFieldContainer[Broker]
    cluster_id: str
    forced: _containers.RepeatedCompositeFieldContainer[ForcedLine]
    metadata_leader_broker_id: int
    metadata_revision: int
    metadata_term: int
    partitions: int
    topics: int
    def __init__(self, cluster_id: _Optional[str] = ..., metadata_leader_broker_id: _Optional[int] = ..., metadata_term: _Optional[int] = ..., metadata_revision: _Optional[int] = ..., brokers: _Optional[_Iterable[_Union[Broker, _Mapping]]] = ..., topics: _Optional[int] = ..., partitions: _Optional[int] = ..., forced: _Optional[_Iterable[_Union[ForcedLine, _Mapping]]] = ...) -> None: ...

class GetOperationRequest(_message.Message):
    __slots__ = ["name", "wait_ms"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    WAIT_MS_FIELD_NUMBER: _ClassVar[int]
    name: str
    wait_ms: int
    def __init__(self, name: _Optional[str] = ..., wait_ms: _Optional[int] = ...) -> None: ...

class GetServerInfoRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class GetServerInfoResponse(_message.Message):
    __slots__ = ["broker_id", "cluster_id", "features", "limits", "time_ms", "version"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    FEATURES_FIELD_NUMBER: _ClassVar[int]
    LIMITS_FIELD_NUMBER: _ClassVar[int]
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    cluster_id: str
    features: _containers.RepeatedScalarFieldContainer[str]
    limits: ServerLimits
    time_ms: int
    version: str
    def __init__(self, version: _Optional[str] = ..., cluster_id: _Optional[str] = ..., broker_id: _Optional[int] = ..., features: _Optional[_Iterable[str]] = ..., limits: _Optional[_Union[ServerLimits, _Mapping]] = ..., time_ms: _Optional[int] = ...) -> None: ...

class GetUpgradeRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class GiveUpBatchesRequest(_message.Message):
    __slots__ = ["confirm", "partition", "topic", "validate_only"]
    CONFIRM_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    confirm: str
    partition: int
    topic: str
    validate_only: bool
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., validate_only: bool = ..., confirm: _Optional[str] = ...) -> None: ...

class GiveUpBatchesResponse(_message.Message):
    __slots__ = ["confirm", "notes", "ranges", "records"]
    CONFIRM_FIELD_NUMBER: _ClassVar[int]
    NOTES_FIELD_NUMBER: _ClassVar[int]
    RANGES_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    confirm: str
    notes: _containers.RepeatedScalarFieldContainer[str]
    ranges: _containers.RepeatedCompositeFieldContainer[_topic_service_pb2.DamagedRange]
    records: int
    def __init__(self, ranges: _Optional[_Iterable[_Union[_topic_service_pb2.DamagedRange, _Mapping]]] = ..., records: _Optional[int] = ..., confirm: _Optional[str] = ..., notes: _Optional[_Iterable[str]] = ...) -> None: ...

class KafkaListener(_message.Message):
    __slots__ = ["endpoint", "name"]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    endpoint: str
    name: str
    def __init__(self, name: _Optional[str] = ..., endpoint: _Optional[str] = ...) -> None: ...

class ListBrokersRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class ListBrokersResponse(_message.Message):
    __slots__ = ["brokers"]
    BROKERS_FIELD_NUMBER: _ClassVar[int]
    brokers: _containers.RepeatedCompositeFieldContainer[Broker]
    def __init__(self, brokers: _Optional[_Iterable[_Union[Broker, _Mapping]]] = ...) -> None: ...

class ListOperationsRequest(_message.Message):
    __slots__ = ["page_size", "page_token", "running_only"]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    RUNNING_ONLY_FIELD_NUMBER: _ClassVar[int]
    page_size: int
    page_token: str
    running_only: bool
    def __init__(self, running_only: bool = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListOperationsResponse(_message.Message):
    __slots__ = ["next_page_token", "operations"]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    OPERATIONS_FIELD_NUMBER: _ClassVar[int]
    next_page_token: str
    operations: _containers.RepeatedCompositeFieldContainer[Operation]
    def __init__(self, operations: _Optional[_Iterable[_Union[Operation, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class MoveReplicasRequest(_message.Message):
    __slots__ = ["allow_replication_factor_change", "moves", "throttle_bytes_per_second", "validate_only"]
    ALLOW_REPLICATION_FACTOR_CHANGE_FIELD_NUMBER: _ClassVar[int]
    MOVES_FIELD_NUMBER: _ClassVar[int]
    THROTTLE_BYTES_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    allow_replication_factor_change: bool
    moves: _containers.RepeatedCompositeFieldContainer[ReplicaMove]
    throttle_bytes_per_second: int
    validate_only: bool
    def __init__(self, moves: _Optional[_Iterable[_Union[ReplicaMove, _Mapping]]] = ..., validate_only: bool = ..., throttle_bytes_per_second: _Optional[int] = ..., allow_replication_factor_change: bool = ...) -> None: ...

class Operation(_message.Message):
    __slots__ = ["blockers", "done", "done_bytes", "end_time_ms", "eta_seconds", "kind", "message", "name", "requested_by", "resource", "start_time_ms", "state", "total", "total_bytes"]
    BLOCKERS_FIELD_NUMBER: _ClassVar[int]
    DONE_BYTES_FIELD_NUMBER: _ClassVar[int]
    DONE_FIELD_NUMBER: _ClassVar[int]
    END_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    ETA_SECONDS_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    REQUESTED_BY_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    START_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TOTAL_BYTES_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    blockers: _containers.RepeatedCompositeFieldContainer[Blocker]
    done: int
    done_bytes: int
    end_time_ms: int
    eta_seconds: int
    kind: str
    message: str
    name: str
    requested_by: str
    resource: str
    start_time_ms: int
    state: OperationState
    total: int
    total_bytes: int
    def __init__(self, name: _Optional[str] = ..., kind: _Optional[str] = ..., resource: _Optional[str] = ..., state: _Optional[_Union[OperationState, str]] = ..., start_time_ms: _Optional[int] = ..., end_time_ms: _Optional[int] = ..., done: _Optional[int] = ..., total: _Optional[int] = ..., done_bytes: _Optional[int] = ..., total_bytes: _Optional[int] = ..., eta_seconds: _Optional[int] = ..., blockers: _Optional[_Iterable[_Union[Blocker, _Mapping]]] = ..., message: _Optional[str] = ..., requested_by: _Optional[str] = ...) -> None: ...

class OperationResponse(_message.Message):
    __slots__ = ["brokers", "operation", "plan", "warnings"]
    BROKERS_FIELD_NUMBER: _ClassVar[int]
    OPERATION_FIELD_NUMBER: _ClassVar[int]
    PLAN_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    brokers: _containers.RepeatedCompositeFieldContainer[BrokerChange]
    operation: Operation
    plan: _containers.RepeatedCompositeFieldContainer[ReplicaMove]
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, operation: _Optional[_Union[Operation, _Mapping]] = ..., plan: _Optional[_Iterable[_Union[ReplicaMove, _Mapping]]] = ..., brokers: _Optional[_Iterable[_Union[BrokerChange, _Mapping]]] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class RebalanceRequest(_message.Message):
    __slots__ = ["throttle_bytes_per_second", "validate_only"]
    THROTTLE_BYTES_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    throttle_bytes_per_second: int
    validate_only: bool
    def __init__(self, validate_only: bool = ..., throttle_bytes_per_second: _Optional[int] = ...) -> None: ...

class RecommissionBrokerRequest(_message.Message):
    __slots__ = ["broker_id"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    def __init__(self, broker_id: _Optional[int] = ...) -> None: ...

class RecommissionBrokerResponse(_message.Message):
    __slots__ = ["broker"]
    BROKER_FIELD_NUMBER: _ClassVar[int]
    broker: Broker
    def __init__(self, broker: _Optional[_Union[Broker, _Mapping]] = ...) -> None: ...

class RecoverCandidate(_message.Message):
    __slots__ = ["broker_id", "damage", "end_offset", "last_index", "last_term", "set_aside", "state"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    DAMAGE_FIELD_NUMBER: _ClassVar[int]
    END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    LAST_INDEX_FIELD_NUMBER: _ClassVar[int]
    LAST_TERM_FIELD_NUMBER: _ClassVar[int]
    SET_ASIDE_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    damage: _containers.RepeatedCompositeFieldContainer[_topic_service_pb2.DamagedRange]
    end_offset: int
    last_index: int
    last_term: int
    set_aside: bool
    state: CandidateState
    def __init__(self, broker_id: _Optional[int] = ..., state: _Optional[_Union[CandidateState, str]] = ..., last_term: _Optional[int] = ..., last_index: _Optional[int] = ..., end_offset: _Optional[int] = ..., damage: _Optional[_Iterable[_Union[_topic_service_pb2.DamagedRange, _Mapping]]] = ..., set_aside: bool = ...) -> None: ...

class RecoverPlan(_message.Message):
    __slots__ = ["action", "candidates", "kept_end_offset", "known_end_offset", "loss", "partition", "start_offset", "survivor_broker_id", "topic"]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    CANDIDATES_FIELD_NUMBER: _ClassVar[int]
    KEPT_END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    KNOWN_END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    LOSS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    SURVIVOR_BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    action: RecoverAction
    candidates: _containers.RepeatedCompositeFieldContainer[RecoverCandidate]
    kept_end_offset: int
    known_end_offset: int
    loss: str
    partition: int
    start_offset: int
    survivor_broker_id: int
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., survivor_broker_id: _Optional[int] = ..., kept_end_offset: _Optional[int] = ..., loss: _Optional[str] = ..., action: _Optional[_Union[RecoverAction, str]] = ..., start_offset: _Optional[int] = ..., candidates: _Optional[_Iterable[_Union[RecoverCandidate, _Mapping]]] = ..., known_end_offset: _Optional[int] = ...) -> None: ...

class ReplicaMove(_message.Message):
    __slots__ = ["broker_ids", "bytes", "from_broker_ids", "partition", "topic"]
    BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    FROM_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    broker_ids: _containers.RepeatedScalarFieldContainer[int]
    bytes: int
    from_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    partition: int
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., broker_ids: _Optional[_Iterable[int]] = ..., from_broker_ids: _Optional[_Iterable[int]] = ..., bytes: _Optional[int] = ...) -> None: ...

class ReplicationRaise(_message.Message):
    __slots__ = ["from_factor", "to_factor", "topic"]
    FROM_FACTOR_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    TO_FACTOR_FIELD_NUMBER: _ClassVar[int]
    from_factor: int
    to_factor: int
    topic: str
    def __init__(self, topic: _Optional[str] = ..., from_factor: _Optional[int] = ..., to_factor: _Optional[int] = ...) -> None: ...

class RestorePartitionRequest(_message.Message):
    __slots__ = ["partition", "topic", "validate_only"]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    partition: int
    topic: str
    validate_only: bool
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., validate_only: bool = ...) -> None: ...

class RestorePartitionResponse(_message.Message):
    __slots__ = ["broker_ids", "end_offset", "queue_groups", "restored", "rewound_groups", "warnings"]
    BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    QUEUE_GROUPS_FIELD_NUMBER: _ClassVar[int]
    RESTORED_FIELD_NUMBER: _ClassVar[int]
    REWOUND_GROUPS_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    broker_ids: _containers.RepeatedScalarFieldContainer[int]
    end_offset: int
    queue_groups: int
    restored: _topic_service_pb2.RestoredTopic
    rewound_groups: int
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, restored: _Optional[_Union[_topic_service_pb2.RestoredTopic, _Mapping]] = ..., end_offset: _Optional[int] = ..., broker_ids: _Optional[_Iterable[int]] = ..., rewound_groups: _Optional[int] = ..., queue_groups: _Optional[int] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class ServerLimits(_message.Message):
    __slots__ = ["max_batch_bytes", "max_calls_per_connection", "max_message_bytes", "max_partitions", "max_record_bytes"]
    MAX_BATCH_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_CALLS_PER_CONNECTION_FIELD_NUMBER: _ClassVar[int]
    MAX_MESSAGE_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    MAX_RECORD_BYTES_FIELD_NUMBER: _ClassVar[int]
    max_batch_bytes: int
    max_calls_per_connection: int
    max_message_bytes: int
    max_partitions: int
    max_record_bytes: int
    def __init__(self, max_batch_bytes: _Optional[int] = ..., max_record_bytes: _Optional[int] = ..., max_message_bytes: _Optional[int] = ..., max_partitions: _Optional[int] = ..., max_calls_per_connection: _Optional[int] = ...) -> None: ...

class SetBalancingRequest(_message.Message):
    __slots__ = ["leader_balancing"]
    LEADER_BALANCING_FIELD_NUMBER: _ClassVar[int]
    leader_balancing: bool
    def __init__(self, leader_balancing: bool = ...) -> None: ...

class TransferLeadershipRequest(_message.Message):
    __slots__ = ["partition", "to_broker_id", "topic"]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    TO_BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    partition: int
    to_broker_id: int
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., to_broker_id: _Optional[int] = ...) -> None: ...

class TransferLeadershipResponse(_message.Message):
    __slots__ = ["leader_broker_id", "term"]
    LEADER_BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    leader_broker_id: int
    term: int
    def __init__(self, leader_broker_id: _Optional[int] = ..., term: _Optional[int] = ...) -> None: ...

class UndrainBrokerRequest(_message.Message):
    __slots__ = ["broker_id"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    def __init__(self, broker_id: _Optional[int] = ...) -> None: ...

class UndrainBrokerResponse(_message.Message):
    __slots__ = ["broker"]
    BROKER_FIELD_NUMBER: _ClassVar[int]
    broker: Broker
    def __init__(self, broker: _Optional[_Union[Broker, _Mapping]] = ...) -> None: ...

class UnsafeRecoverRequest(_message.Message):
    __slots__ = ["confirm", "lost_broker_ids", "page_size", "page_token", "validate_only"]
    CONFIRM_FIELD_NUMBER: _ClassVar[int]
    LOST_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    confirm: str
    lost_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    page_size: int
    page_token: str
    validate_only: bool
    def __init__(self, lost_broker_ids: _Optional[_Iterable[int]] = ..., validate_only: bool = ..., confirm: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class UnsafeRecoverResponse(_message.Message):
    __slots__ = ["confirm", "lost_disks", "next_page_token", "operation", "partitions"]
    CONFIRM_FIELD_NUMBER: _ClassVar[int]
    LOST_DISKS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    OPERATION_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    confirm: str
    lost_disks: _containers.RepeatedScalarFieldContainer[str]
    next_page_token: str
    operation: Operation
    partitions: _containers.RepeatedCompositeFieldContainer[RecoverPlan]
    def __init__(self, partitions: _Optional[_Iterable[_Union[RecoverPlan, _Mapping]]] = ..., confirm: _Optional[str] = ..., operation: _Optional[_Union[Operation, _Mapping]] = ..., next_page_token: _Optional[str] = ..., lost_disks: _Optional[_Iterable[str]] = ...) -> None: ...

class Upgrade(_message.Message):
    __slots__ = ["available_level", "available_version", "behind_broker_ids", "brokers", "feature_level", "minimum_version", "more_raises", "raises"]
    AVAILABLE_LEVEL_FIELD_NUMBER: _ClassVar[int]
    AVAILABLE_VERSION_FIELD_NUMBER: _ClassVar[int]
    BEHIND_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    BROKERS_FIELD_NUMBER: _ClassVar[int]
    FEATURE_LEVEL_FIELD_NUMBER: _ClassVar[int]
    MINIMUM_VERSION_FIELD_NUMBER: _ClassVar[int]
    MORE_RAISES_FIELD_NUMBER: _ClassVar[int]
    RAISES_FIELD_NUMBER: _ClassVar[int]
    available_level: int
    available_version: str
    behind_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    brokers: _containers.RepeatedCompositeFieldContainer[BrokerVersion]
    feature_level: int
    minimum_version: str
    more_raises: int
    raises: _containers.RepeatedCompositeFieldContainer[ReplicationRaise]
    def __init__(self, feature_level: _Optional[int] = ..., minimum_version: _Optional[str] = ..., available_level: _Optional[int] = ..., available_version: _Optional[str] = ..., behind_broker_ids: _Optional[_Iterable[int]] = ..., brokers: _Optional[_Iterable[_Union[BrokerVersion, _Mapping]]] = ..., raises: _Optional[_Iterable[_Union[ReplicationRaise, _Mapping]]] = ..., more_raises: _Optional[int] = ...) -> None: ...

class WatchClusterRequest(_message.Message):
    __slots__ = ["include_present", "recent_events"]
    INCLUDE_PRESENT_FIELD_NUMBER: _ClassVar[int]
    RECENT_EVENTS_FIELD_NUMBER: _ClassVar[int]
    include_present: bool
    recent_events: int
    def __init__(self, include_present: bool = ..., recent_events: _Optional[int] = ...) -> None: ...

class BrokerState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class OperationState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class CandidateState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class RecoverAction(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class Severity(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
