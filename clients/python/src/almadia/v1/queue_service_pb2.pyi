from almadia.v1 import record_pb2 as _record_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
JOB_CHANGE_REJECT: JobChange
JOB_CHANGE_RELEASE: JobChange
JOB_CHANGE_UNSPECIFIED: JobChange
JOB_STATE_BEHIND_KEY: JobState
JOB_STATE_DEAD: JobState
JOB_STATE_DELAYED: JobState
JOB_STATE_IN_TRANSACTION: JobState
JOB_STATE_LEASED: JobState
JOB_STATE_READY: JobState
JOB_STATE_UNSPECIFIED: JobState
QUEUE_EMPTY_REASON_CAUGHT_UP: QueueEmptyReason
QUEUE_EMPTY_REASON_LAST_DELIVERY: QueueEmptyReason
QUEUE_EMPTY_REASON_OPEN_LIMIT: QueueEmptyReason
QUEUE_EMPTY_REASON_PAUSED: QueueEmptyReason
QUEUE_EMPTY_REASON_UNSPECIFIED: QueueEmptyReason
QUEUE_EMPTY_REASON_WAITING: QueueEmptyReason
REDRIVE_OUTCOME_GONE: RedriveOutcome
REDRIVE_OUTCOME_LATER: RedriveOutcome
REDRIVE_OUTCOME_REOPENED: RedriveOutcome
REDRIVE_OUTCOME_UNFINISHED: RedriveOutcome
REDRIVE_OUTCOME_UNSPECIFIED: RedriveOutcome
SETTLE_ACTION_ACCEPT: SettleAction
SETTLE_ACTION_POSTPONE: SettleAction
SETTLE_ACTION_REJECT: SettleAction
SETTLE_ACTION_RELEASE: SettleAction
SETTLE_ACTION_RENEW: SettleAction
SETTLE_ACTION_RETURN: SettleAction
SETTLE_ACTION_UNSPECIFIED: SettleAction

class ChangeJobRequest(_message.Message):
    __slots__ = ["change", "group", "offset", "partition", "reason", "topic"]
    CHANGE_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    change: JobChange
    group: str
    offset: int
    partition: int
    reason: str
    topic: str
    def __init__(self, group: _Optional[str] = ..., topic: _Optional[str] = ..., partition: _Optional[int] = ..., offset: _Optional[int] = ..., change: _Optional[_Union[JobChange, str]] = ..., reason: _Optional[str] = ...) -> None: ...

class ChangeJobResponse(_message.Message):
    __slots__ = ["job"]
    JOB_FIELD_NUMBER: _ClassVar[int]
    job: OpenJob
    def __init__(self, job: _Optional[_Union[OpenJob, _Mapping]] = ...) -> None: ...

class CreateQueueGroupRequest(_message.Message):
    __slots__ = ["config", "group", "start", "topics"]
    CONFIG_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    config: QueueConfig
    group: str
    start: _record_pb2.Position
    topics: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, group: _Optional[str] = ..., topics: _Optional[_Iterable[str]] = ..., config: _Optional[_Union[QueueConfig, _Mapping]] = ..., start: _Optional[_Union[_record_pb2.Position, _Mapping]] = ...) -> None: ...

class CreateQueueGroupResponse(_message.Message):
    __slots__ = ["group"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    group: QueueGroup
    def __init__(self, group: _Optional[_Union[QueueGroup, _Mapping]] = ...) -> None: ...

class DeadLetter(_message.Message):
    __slots__ = ["append_time_ms", "delivery_count", "id", "key", "offset", "partition", "reason", "topic", "value"]
    APPEND_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    DELIVERY_COUNT_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    append_time_ms: int
    delivery_count: int
    id: DeadLetterId
    key: bytes
    offset: int
    partition: int
    reason: str
    topic: str
    value: bytes
    def __init__(self, id: _Optional[_Union[DeadLetterId, _Mapping]] = ..., append_time_ms: _Optional[int] = ..., topic: _Optional[str] = ..., partition: _Optional[int] = ..., offset: _Optional[int] = ..., delivery_count: _Optional[int] = ..., reason: _Optional[str] = ..., key: _Optional[bytes] = ..., value: _Optional[bytes] = ...) -> None: ...

class DeadLetterId(_message.Message):
    __slots__ = ["offset", "partition", "topic"]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    offset: int
    partition: int
    topic: str
    def __init__(self, partition: _Optional[int] = ..., offset: _Optional[int] = ..., topic: _Optional[str] = ...) -> None: ...

class DeleteQueueGroupRequest(_message.Message):
    __slots__ = ["group"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    group: str
    def __init__(self, group: _Optional[str] = ...) -> None: ...

class DeleteQueueGroupResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class GetQueueGroupRequest(_message.Message):
    __slots__ = ["group"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    group: str
    def __init__(self, group: _Optional[str] = ...) -> None: ...

class GetQueueGroupResponse(_message.Message):
    __slots__ = ["group"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    group: QueueGroup
    def __init__(self, group: _Optional[_Union[QueueGroup, _Mapping]] = ...) -> None: ...

class LeasedRecord(_message.Message):
    __slots__ = ["append_time_ms", "crc32c", "delivery_count", "isolated", "last_delivery", "lease", "offset", "partition", "record"]
    APPEND_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    CRC32C_FIELD_NUMBER: _ClassVar[int]
    DELIVERY_COUNT_FIELD_NUMBER: _ClassVar[int]
    ISOLATED_FIELD_NUMBER: _ClassVar[int]
    LAST_DELIVERY_FIELD_NUMBER: _ClassVar[int]
    LEASE_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    RECORD_FIELD_NUMBER: _ClassVar[int]
    append_time_ms: int
    crc32c: int
    delivery_count: int
    isolated: bool
    last_delivery: bool
    lease: str
    offset: int
    partition: int
    record: _record_pb2.Record
    def __init__(self, lease: _Optional[str] = ..., partition: _Optional[int] = ..., offset: _Optional[int] = ..., append_time_ms: _Optional[int] = ..., delivery_count: _Optional[int] = ..., record: _Optional[_Union[_record_pb2.Record, _Mapping]] = ..., crc32c: _Optional[int] = ..., last_delivery: bool = ..., isolated: bool = ...) -> None: ...

class ListDeadLettersRequest(_message.Message):
    __slots__ = ["filter", "group", "page_size", "page_token"]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: _record_pb2.Filter
    group: str
    page_size: int
    page_token: str
    def __init__(self, group: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., filter: _Optional[_Union[_record_pb2.Filter, _Mapping]] = ...) -> None: ...

class ListDeadLettersResponse(_message.Message):
    __slots__ = ["dead_letter_topic", "dead_letters", "next_page_token", "search"]
    DEAD_LETTERS_FIELD_NUMBER: _ClassVar[int]
    DEAD_LETTER_TOPIC_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    SEARCH_FIELD_NUMBER: _ClassVar[int]
    dead_letter_topic: str
    dead_letters: _containers.RepeatedCompositeFieldContainer[DeadLetter]
    next_page_token: str
    search: _record_pb2.SearchReport
    def __init__(self, dead_letter_topic: _Optional[str] = ..., dead_letters: _Optional[_Iterable[_Union[DeadLetter, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., search: _Optional[_Union[_record_pb2.SearchReport, _Mapping]] = ...) -> None: ...

class ListJobsRequest(_message.Message):
    __slots__ = ["group", "only_failed", "page_size", "page_token", "partition", "state", "topic"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    ONLY_FAILED_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    group: str
    only_failed: bool
    page_size: int
    page_token: str
    partition: int
    state: JobState
    topic: str
    def __init__(self, group: _Optional[str] = ..., topic: _Optional[str] = ..., partition: _Optional[int] = ..., state: _Optional[_Union[JobState, str]] = ..., only_failed: bool = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListJobsResponse(_message.Message):
    __slots__ = ["jobs", "next_page_token", "unavailable_partitions"]
    JOBS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    UNAVAILABLE_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    jobs: _containers.RepeatedCompositeFieldContainer[OpenJob]
    next_page_token: str
    unavailable_partitions: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, jobs: _Optional[_Iterable[_Union[OpenJob, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., unavailable_partitions: _Optional[_Iterable[int]] = ...) -> None: ...

class ListQueueGroupsRequest(_message.Message):
    __slots__ = ["page_size", "page_token", "topic", "with_stats"]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    WITH_STATS_FIELD_NUMBER: _ClassVar[int]
    page_size: int
    page_token: str
    topic: str
    with_stats: bool
    def __init__(self, page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., topic: _Optional[str] = ..., with_stats: bool = ...) -> None: ...

class ListQueueGroupsResponse(_message.Message):
    __slots__ = ["groups", "next_page_token"]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    groups: _containers.RepeatedCompositeFieldContainer[QueueGroup]
    next_page_token: str
    def __init__(self, groups: _Optional[_Iterable[_Union[QueueGroup, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class OpenJob(_message.Message):
    __slots__ = ["death_time_ms", "delivery_count", "holder", "last_error", "lease_time_ms", "next_attempt_ms", "offset", "partition", "state"]
    DEATH_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    DELIVERY_COUNT_FIELD_NUMBER: _ClassVar[int]
    HOLDER_FIELD_NUMBER: _ClassVar[int]
    LAST_ERROR_FIELD_NUMBER: _ClassVar[int]
    LEASE_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    NEXT_ATTEMPT_MS_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    death_time_ms: int
    delivery_count: int
    holder: str
    last_error: str
    lease_time_ms: int
    next_attempt_ms: int
    offset: int
    partition: int
    state: JobState
    def __init__(self, partition: _Optional[int] = ..., offset: _Optional[int] = ..., state: _Optional[_Union[JobState, str]] = ..., delivery_count: _Optional[int] = ..., holder: _Optional[str] = ..., lease_time_ms: _Optional[int] = ..., next_attempt_ms: _Optional[int] = ..., last_error: _Optional[str] = ..., death_time_ms: _Optional[int] = ...) -> None: ...

class QueueConfig(_message.Message):
    __slots__ = ["backoff_max_ms", "backoff_min_ms", "dead_letter_topic", "follows_subscriptions", "kafka_configs", "key_order", "lease_ms", "max_deliveries", "max_open", "paused", "scheduled"]
    class KafkaConfigsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    BACKOFF_MAX_MS_FIELD_NUMBER: _ClassVar[int]
    BACKOFF_MIN_MS_FIELD_NUMBER: _ClassVar[int]
    DEAD_LETTER_TOPIC_FIELD_NUMBER: _ClassVar[int]
    FOLLOWS_SUBSCRIPTIONS_FIELD_NUMBER: _ClassVar[int]
    KAFKA_CONFIGS_FIELD_NUMBER: _ClassVar[int]
    KEY_ORDER_FIELD_NUMBER: _ClassVar[int]
    LEASE_MS_FIELD_NUMBER: _ClassVar[int]
    MAX_DELIVERIES_FIELD_NUMBER: _ClassVar[int]
    MAX_OPEN_FIELD_NUMBER: _ClassVar[int]
    PAUSED_FIELD_NUMBER: _ClassVar[int]
    SCHEDULED_FIELD_NUMBER: _ClassVar[int]
    backoff_max_ms: int
    backoff_min_ms: int
    dead_letter_topic: str
    follows_subscriptions: bool
    kafka_configs: _containers.ScalarMap[str, str]
    key_order: bool
    lease_ms: int
    max_deliveries: int
    max_open: int
    paused: bool
    scheduled: bool
    def __init__(self, lease_ms: _Optional[int] = ..., max_deliveries: _Optional[int] = ..., backoff_min_ms: _Optional[int] = ..., backoff_max_ms: _Optional[int] = ..., dead_letter_topic: _Optional[str] = ..., key_order: bool = ..., scheduled: bool = ..., max_open: _Optional[int] = ..., paused: bool = ..., follows_subscriptions: bool = ..., kafka_configs: _Optional[_Mapping[str, str]] = ...) -> None: ...

class QueueGroup(_message.Message):
    __slots__ = ["config", "etag", "group", "oldest_dead_letter_age_ms", "queues"]
    CONFIG_FIELD_NUMBER: _ClassVar[int]
    ETAG_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    OLDEST_DEAD_LETTER_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    QUEUES_FIELD_NUMBER: _ClassVar[int]
    config: QueueConfig
    etag: str
    group: str
    oldest_dead_letter_age_ms: int
    queues: _containers.RepeatedCompositeFieldContainer[QueueInfo]
    def __init__(self, group: _Optional[str] = ..., queues: _Optional[_Iterable[_Union[QueueInfo, _Mapping]]] = ..., config: _Optional[_Union[QueueConfig, _Mapping]] = ..., etag: _Optional[str] = ..., oldest_dead_letter_age_ms: _Optional[int] = ...) -> None: ...

class QueueInfo(_message.Message):
    __slots__ = ["dead_letters", "oldest_due_age_ms", "partitions", "rates", "ready", "recent_dead_letters", "stats", "topic", "unavailable_partitions", "worker_count", "workers"]
    DEAD_LETTERS_FIELD_NUMBER: _ClassVar[int]
    OLDEST_DUE_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    RATES_FIELD_NUMBER: _ClassVar[int]
    READY_FIELD_NUMBER: _ClassVar[int]
    RECENT_DEAD_LETTERS_FIELD_NUMBER: _ClassVar[int]
    STATS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    UNAVAILABLE_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    WORKERS_FIELD_NUMBER: _ClassVar[int]
    WORKER_COUNT_FIELD_NUMBER: _ClassVar[int]
    dead_letters: int
    oldest_due_age_ms: int
    partitions: _containers.RepeatedCompositeFieldContainer[QueuePartition]
    rates: QueueRates
    ready: int
    recent_dead_letters: int
    stats: QueueStats
    topic: str
    unavailable_partitions: int
    worker_count: int
    workers: _containers.RepeatedCompositeFieldContainer[QueueWorker]
    def __init__(self, topic: _Optional[str] = ..., stats: _Optional[_Union[QueueStats, _Mapping]] = ..., partitions: _Optional[_Iterable[_Union[QueuePartition, _Mapping]]] = ..., unavailable_partitions: _Optional[int] = ..., workers: _Optional[_Iterable[_Union[QueueWorker, _Mapping]]] = ..., worker_count: _Optional[int] = ..., dead_letters: _Optional[int] = ..., rates: _Optional[_Union[QueueRates, _Mapping]] = ..., ready: _Optional[int] = ..., oldest_due_age_ms: _Optional[int] = ..., recent_dead_letters: _Optional[int] = ...) -> None: ...

class QueuePartition(_message.Message):
    __slots__ = ["backlog_offset", "end_offset", "failure", "next_offset", "oldest_offset", "partition", "stats"]
    BACKLOG_OFFSET_FIELD_NUMBER: _ClassVar[int]
    END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    OLDEST_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    STATS_FIELD_NUMBER: _ClassVar[int]
    backlog_offset: int
    end_offset: int
    failure: _record_pb2.Failure
    next_offset: int
    oldest_offset: int
    partition: int
    stats: QueueStats
    def __init__(self, partition: _Optional[int] = ..., stats: _Optional[_Union[QueueStats, _Mapping]] = ..., oldest_offset: _Optional[int] = ..., next_offset: _Optional[int] = ..., end_offset: _Optional[int] = ..., failure: _Optional[_Union[_record_pb2.Failure, _Mapping]] = ..., backlog_offset: _Optional[int] = ...) -> None: ...

class QueueRates(_message.Message):
    __slots__ = ["accepted", "appended", "delivered", "failed"]
    ACCEPTED_FIELD_NUMBER: _ClassVar[int]
    APPENDED_FIELD_NUMBER: _ClassVar[int]
    DELIVERED_FIELD_NUMBER: _ClassVar[int]
    FAILED_FIELD_NUMBER: _ClassVar[int]
    accepted: float
    appended: float
    delivered: float
    failed: float
    def __init__(self, appended: _Optional[float] = ..., delivered: _Optional[float] = ..., accepted: _Optional[float] = ..., failed: _Optional[float] = ...) -> None: ...

class QueueStats(_message.Message):
    __slots__ = ["accepted", "backlog", "dead", "dead_letter_advice", "dead_lettered", "deliveries", "discarded", "kept", "last_loss_time_ms", "leased", "lost", "oldest_age_ms", "open_limit_advice", "waiting"]
    ACCEPTED_FIELD_NUMBER: _ClassVar[int]
    BACKLOG_FIELD_NUMBER: _ClassVar[int]
    DEAD_FIELD_NUMBER: _ClassVar[int]
    DEAD_LETTERED_FIELD_NUMBER: _ClassVar[int]
    DEAD_LETTER_ADVICE_FIELD_NUMBER: _ClassVar[int]
    DELIVERIES_FIELD_NUMBER: _ClassVar[int]
    DISCARDED_FIELD_NUMBER: _ClassVar[int]
    KEPT_FIELD_NUMBER: _ClassVar[int]
    LAST_LOSS_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    LEASED_FIELD_NUMBER: _ClassVar[int]
    LOST_FIELD_NUMBER: _ClassVar[int]
    OLDEST_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    OPEN_LIMIT_ADVICE_FIELD_NUMBER: _ClassVar[int]
    WAITING_FIELD_NUMBER: _ClassVar[int]
    accepted: int
    backlog: int
    dead: int
    dead_letter_advice: str
    dead_lettered: int
    deliveries: int
    discarded: int
    kept: int
    last_loss_time_ms: int
    leased: int
    lost: int
    oldest_age_ms: int
    open_limit_advice: str
    waiting: int
    def __init__(self, backlog: _Optional[int] = ..., leased: _Optional[int] = ..., waiting: _Optional[int] = ..., dead: _Optional[int] = ..., oldest_age_ms: _Optional[int] = ..., deliveries: _Optional[int] = ..., accepted: _Optional[int] = ..., dead_lettered: _Optional[int] = ..., discarded: _Optional[int] = ..., lost: _Optional[int] = ..., last_loss_time_ms: _Optional[int] = ..., open_limit_advice: _Optional[str] = ..., dead_letter_advice: _Optional[str] = ..., kept: _Optional[int] = ...) -> None: ...

class QueueWorker(_message.Message):
    __slots__ = ["last_seen_ms", "leased", "name"]
    LAST_SEEN_MS_FIELD_NUMBER: _ClassVar[int]
    LEASED_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    last_seen_ms: int
    leased: int
    name: str
    def __init__(self, name: _Optional[str] = ..., leased: _Optional[int] = ..., last_seen_ms: _Optional[int] = ...) -> None: ...

class ReceiveRequest(_message.Message):
    __slots__ = ["busy", "group", "max_bytes", "max_records", "max_wait_ms", "partitions", "topic", "worker"]
    BUSY_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    MAX_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_RECORDS_FIELD_NUMBER: _ClassVar[int]
    MAX_WAIT_MS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    WORKER_FIELD_NUMBER: _ClassVar[int]
    busy: bool
    group: str
    max_bytes: int
    max_records: int
    max_wait_ms: int
    partitions: _containers.RepeatedScalarFieldContainer[int]
    topic: str
    worker: str
    def __init__(self, group: _Optional[str] = ..., topic: _Optional[str] = ..., max_records: _Optional[int] = ..., max_bytes: _Optional[int] = ..., max_wait_ms: _Optional[int] = ..., partitions: _Optional[_Iterable[int]] = ..., worker: _Optional[str] = ..., busy: bool = ...) -> None: ...

class ReceiveResponse(_message.Message):
    __slots__ = ["advice", "empty_reason", "lease_ms", "losses", "records", "retention_time_ms"]
    ADVICE_FIELD_NUMBER: _ClassVar[int]
    EMPTY_REASON_FIELD_NUMBER: _ClassVar[int]
    LEASE_MS_FIELD_NUMBER: _ClassVar[int]
    LOSSES_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    RETENTION_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    advice: str
    empty_reason: QueueEmptyReason
    lease_ms: int
    losses: _containers.RepeatedCompositeFieldContainer[_record_pb2.DataLoss]
    records: _containers.RepeatedCompositeFieldContainer[LeasedRecord]
    retention_time_ms: int
    def __init__(self, records: _Optional[_Iterable[_Union[LeasedRecord, _Mapping]]] = ..., lease_ms: _Optional[int] = ..., empty_reason: _Optional[_Union[QueueEmptyReason, str]] = ..., losses: _Optional[_Iterable[_Union[_record_pb2.DataLoss, _Mapping]]] = ..., advice: _Optional[str] = ..., retention_time_ms: _Optional[int] = ...) -> None: ...

class RedriveDeadLettersRequest(_message.Message):
    __slots__ = ["all", "consumer_group", "group", "ids", "page_token", "republish", "skip_gone", "validate_only"]
    ALL_FIELD_NUMBER: _ClassVar[int]
    CONSUMER_GROUP_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    IDS_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    REPUBLISH_FIELD_NUMBER: _ClassVar[int]
    SKIP_GONE_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    all: bool
    consumer_group: str
    group: str
    ids: _containers.RepeatedCompositeFieldContainer[DeadLetterId]
    page_token: str
    republish: bool
    skip_gone: bool
    validate_only: bool
    def __init__(self, group: _Optional[str] = ..., ids: _Optional[_Iterable[_Union[DeadLetterId, _Mapping]]] = ..., all: bool = ..., page_token: _Optional[str] = ..., skip_gone: bool = ..., republish: bool = ..., consumer_group: _Optional[str] = ..., validate_only: bool = ...) -> None: ...

class RedriveDeadLettersResponse(_message.Message):
    __slots__ = ["advice", "foreign", "left", "next_page_token", "redriven", "reopened", "republished", "republished_bytes", "retry_page_token", "skipped", "unfinished"]
    ADVICE_FIELD_NUMBER: _ClassVar[int]
    FOREIGN_FIELD_NUMBER: _ClassVar[int]
    LEFT_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    REDRIVEN_FIELD_NUMBER: _ClassVar[int]
    REOPENED_FIELD_NUMBER: _ClassVar[int]
    REPUBLISHED_BYTES_FIELD_NUMBER: _ClassVar[int]
    REPUBLISHED_FIELD_NUMBER: _ClassVar[int]
    RETRY_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_FIELD_NUMBER: _ClassVar[int]
    UNFINISHED_FIELD_NUMBER: _ClassVar[int]
    advice: str
    foreign: int
    left: int
    next_page_token: str
    redriven: int
    reopened: _containers.RepeatedScalarFieldContainer[str]
    republished: int
    republished_bytes: int
    retry_page_token: str
    skipped: int
    unfinished: int
    def __init__(self, redriven: _Optional[int] = ..., skipped: _Optional[int] = ..., left: _Optional[int] = ..., advice: _Optional[str] = ..., next_page_token: _Optional[str] = ..., unfinished: _Optional[int] = ..., foreign: _Optional[int] = ..., retry_page_token: _Optional[str] = ..., reopened: _Optional[_Iterable[str]] = ..., republished: _Optional[int] = ..., republished_bytes: _Optional[int] = ...) -> None: ...

class RedriveRequest(_message.Message):
    __slots__ = ["group", "offsets", "partition", "topic"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    group: str
    offsets: _containers.RepeatedScalarFieldContainer[int]
    partition: int
    topic: str
    def __init__(self, group: _Optional[str] = ..., topic: _Optional[str] = ..., partition: _Optional[int] = ..., offsets: _Optional[_Iterable[int]] = ...) -> None: ...

class RedriveResponse(_message.Message):
    __slots__ = ["outcomes"]
    OUTCOMES_FIELD_NUMBER: _ClassVar[int]
    outcomes: _containers.RepeatedScalarFieldContainer[RedriveOutcome]
    def __init__(self, outcomes: _Optional[_Iterable[_Union[RedriveOutcome, str]]] = ...) -> None: ...

class ResetQueueRequest(_message.Message):
    __slots__ = ["group", "offsets", "position", "topic", "validate_only"]
    class OffsetsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: int
        value: int
        def __init__(self, key: _Optional[int] = ..., value: _Optional[int] = ...) -> None: ...
    GROUP_FIELD_NUMBER: _ClassVar[int]
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    group: str
    offsets: _containers.ScalarMap[int, int]
    position: _record_pb2.Position
    topic: str
    validate_only: bool
    def __init__(self, group: _Optional[str] = ..., topic: _Optional[str] = ..., position: _Optional[_Union[_record_pb2.Position, _Mapping]] = ..., offsets: _Optional[_Mapping[int, int]] = ..., validate_only: bool = ...) -> None: ...

class ResetQueueResponse(_message.Message):
    __slots__ = ["offsets"]
    class OffsetsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: int
        value: int
        def __init__(self, key: _Optional[int] = ..., value: _Optional[int] = ...) -> None: ...
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    offsets: _containers.ScalarMap[int, int]
    def __init__(self, offsets: _Optional[_Mapping[int, int]] = ...) -> None: ...

class SettleRequest(_message.Message):
    __slots__ = ["group", "settlements", "topic", "transaction"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    SETTLEMENTS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    group: str
    settlements: _containers.RepeatedCompositeFieldContainer[Settlement]
    topic: str
    transaction: bytes
    def __init__(self, group: _Optional[str] = ..., topic: _Optional[str] = ..., settlements: _Optional[_Iterable[_Union[Settlement, _Mapping]]] = ..., transaction: _Optional[bytes] = ...) -> None: ...

class SettleResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[SettleResult]
    def __init__(self, results: _Optional[_Iterable[_Union[SettleResult, _Mapping]]] = ...) -> None: ...

class SettleResult(_message.Message):
    __slots__ = ["failure", "outcome", "receipt"]
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    OUTCOME_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    failure: _record_pb2.Failure
    outcome: _record_pb2.WriteOutcome
    receipt: bytes
    def __init__(self, outcome: _Optional[_Union[_record_pb2.WriteOutcome, str]] = ..., failure: _Optional[_Union[_record_pb2.Failure, _Mapping]] = ..., receipt: _Optional[bytes] = ...) -> None: ...

class Settlement(_message.Message):
    __slots__ = ["action", "delay_ms", "lease", "reason"]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    DELAY_MS_FIELD_NUMBER: _ClassVar[int]
    LEASE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    action: SettleAction
    delay_ms: int
    lease: str
    reason: str
    def __init__(self, lease: _Optional[str] = ..., action: _Optional[_Union[SettleAction, str]] = ..., delay_ms: _Optional[int] = ..., reason: _Optional[str] = ...) -> None: ...

class UpdateQueueGroupRequest(_message.Message):
    __slots__ = ["add_topics", "config", "etag", "group", "remove_topics", "start"]
    ADD_TOPICS_FIELD_NUMBER: _ClassVar[int]
    CONFIG_FIELD_NUMBER: _ClassVar[int]
    ETAG_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    REMOVE_TOPICS_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    add_topics: _containers.RepeatedScalarFieldContainer[str]
    config: QueueConfig
    etag: str
    group: str
    remove_topics: _containers.RepeatedScalarFieldContainer[str]
    start: _record_pb2.Position
    def __init__(self, group: _Optional[str] = ..., config: _Optional[_Union[QueueConfig, _Mapping]] = ..., add_topics: _Optional[_Iterable[str]] = ..., remove_topics: _Optional[_Iterable[str]] = ..., start: _Optional[_Union[_record_pb2.Position, _Mapping]] = ..., etag: _Optional[str] = ...) -> None: ...

class UpdateQueueGroupResponse(_message.Message):
    __slots__ = ["group"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    group: QueueGroup
    def __init__(self, group: _Optional[_Union[QueueGroup, _Mapping]] = ...) -> None: ...

class QueueEmptyReason(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class SettleAction(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class RedriveOutcome(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class JobState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class JobChange(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
