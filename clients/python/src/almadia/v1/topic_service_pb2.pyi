from almadia.v1 import monitoring_pb2 as _monitoring_pb2
from almadia.v1 import record_pb2 as _record_pb2
from google.protobuf import field_mask_pb2 as _field_mask_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

COMPACTION_OFF: Compaction
COMPACTION_ON: Compaction
COMPACTION_UNSPECIFIED: Compaction
DESCRIPTOR: _descriptor.FileDescriptor
REPLICA_ROLE_CANDIDATE: ReplicaRole
REPLICA_ROLE_FOLLOWER: ReplicaRole
REPLICA_ROLE_LEADER: ReplicaRole
REPLICA_ROLE_LEARNER: ReplicaRole
REPLICA_ROLE_UNSPECIFIED: ReplicaRole
SCHEMA_CHECK_CONTENT: SchemaCheck
SCHEMA_CHECK_ID: SchemaCheck
SCHEMA_CHECK_OFF: SchemaCheck
SCHEMA_CHECK_PLAIN: SchemaCheck
SCHEMA_CHECK_UNSPECIFIED: SchemaCheck
TIERING_OFF: Tiering
TIERING_ON: Tiering
TIERING_UNSPECIFIED: Tiering
TOPIC_COMPRESSION_ANY: TopicCompression
TOPIC_COMPRESSION_GZIP: TopicCompression
TOPIC_COMPRESSION_LZ4: TopicCompression
TOPIC_COMPRESSION_NONE: TopicCompression
TOPIC_COMPRESSION_UNSPECIFIED: TopicCompression
TOPIC_COMPRESSION_ZSTD: TopicCompression

class CompactPartitionRequest(_message.Message):
    __slots__ = ["partition", "topic"]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    partition: int
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ...) -> None: ...

class CompactPartitionResponse(_message.Message):
    __slots__ = ["compacted_before", "high_watermark", "removed_bytes", "removed_records"]
    COMPACTED_BEFORE_FIELD_NUMBER: _ClassVar[int]
    HIGH_WATERMARK_FIELD_NUMBER: _ClassVar[int]
    REMOVED_BYTES_FIELD_NUMBER: _ClassVar[int]
    REMOVED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    compacted_before: int
    high_watermark: int
    removed_bytes: int
    removed_records: int
    def __init__(self, compacted_before: _Optional[int] = ..., high_watermark: _Optional[int] = ..., removed_records: _Optional[int] = ..., removed_bytes: _Optional[int] = ...) -> None: ...

class CreateTopicRequest(_message.Message):
    __slots__ = ["assignments", "restore_from", "restore_history", "sources", "topic", "validate_only"]
    ASSIGNMENTS_FIELD_NUMBER: _ClassVar[int]
    RESTORE_FROM_FIELD_NUMBER: _ClassVar[int]
    RESTORE_HISTORY_FIELD_NUMBER: _ClassVar[int]
    SOURCES_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    assignments: _containers.RepeatedCompositeFieldContainer[ReplicaAssignment]
    restore_from: str
    restore_history: int
    sources: SettingSources
    topic: Topic
    validate_only: bool
    def __init__(self, topic: _Optional[_Union[Topic, _Mapping]] = ..., validate_only: bool = ..., assignments: _Optional[_Iterable[_Union[ReplicaAssignment, _Mapping]]] = ..., restore_from: _Optional[str] = ..., restore_history: _Optional[int] = ..., sources: _Optional[_Union[SettingSources, _Mapping]] = ...) -> None: ...

class CreateTopicResponse(_message.Message):
    __slots__ = ["restored", "topic", "warnings"]
    RESTORED_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    restored: RestoredTopic
    topic: Topic
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, topic: _Optional[_Union[Topic, _Mapping]] = ..., restored: _Optional[_Union[RestoredTopic, _Mapping]] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class DamagedRange(_message.Message):
    __slots__ = ["cause", "first_index", "from_offset", "last_index", "to_offset"]
    CAUSE_FIELD_NUMBER: _ClassVar[int]
    FIRST_INDEX_FIELD_NUMBER: _ClassVar[int]
    FROM_OFFSET_FIELD_NUMBER: _ClassVar[int]
    LAST_INDEX_FIELD_NUMBER: _ClassVar[int]
    TO_OFFSET_FIELD_NUMBER: _ClassVar[int]
    cause: str
    first_index: int
    from_offset: int
    last_index: int
    to_offset: int
    def __init__(self, first_index: _Optional[int] = ..., last_index: _Optional[int] = ..., from_offset: _Optional[int] = ..., to_offset: _Optional[int] = ..., cause: _Optional[str] = ...) -> None: ...

class DeleteTopicRequest(_message.Message):
    __slots__ = ["etag", "topic", "validate_only"]
    ETAG_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    etag: str
    topic: str
    validate_only: bool
    def __init__(self, topic: _Optional[str] = ..., etag: _Optional[str] = ..., validate_only: bool = ...) -> None: ...

class DeleteTopicResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class DiscardOtherHistoriesRequest(_message.Message):
    __slots__ = ["cluster_id"]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    cluster_id: str
    def __init__(self, cluster_id: _Optional[str] = ...) -> None: ...

class DiscardOtherHistoriesResponse(_message.Message):
    __slots__ = ["discarded", "kept"]
    DISCARDED_FIELD_NUMBER: _ClassVar[int]
    KEPT_FIELD_NUMBER: _ClassVar[int]
    discarded: int
    kept: int
    def __init__(self, discarded: _Optional[int] = ..., kept: _Optional[int] = ...) -> None: ...

class GetPartitionRequest(_message.Message):
    __slots__ = ["partition", "topic"]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    partition: int
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ...) -> None: ...

class GetPartitionResponse(_message.Message):
    __slots__ = ["partition"]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    partition: Partition
    def __init__(self, partition: _Optional[_Union[Partition, _Mapping]] = ...) -> None: ...

class GetTopicDefaultsRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class GetTopicDefaultsResponse(_message.Message):
    __slots__ = ["defaults"]
    DEFAULTS_FIELD_NUMBER: _ClassVar[int]
    defaults: TopicDefaults
    def __init__(self, defaults: _Optional[_Union[TopicDefaults, _Mapping]] = ...) -> None: ...

class GetTopicRequest(_message.Message):
    __slots__ = ["topic"]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    topic: str
    def __init__(self, topic: _Optional[str] = ...) -> None: ...

class GetTopicResponse(_message.Message):
    __slots__ = ["topic"]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    topic: Topic
    def __init__(self, topic: _Optional[_Union[Topic, _Mapping]] = ...) -> None: ...

class ListPartitionsRequest(_message.Message):
    __slots__ = ["order_by", "page_size", "page_token", "topic"]
    ORDER_BY_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    order_by: str
    page_size: int
    page_token: str
    topic: str
    def __init__(self, topic: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., order_by: _Optional[str] = ...) -> None: ...

class ListPartitionsResponse(_message.Message):
    __slots__ = ["next_page_token", "partitions"]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    next_page_token: str
    partitions: _containers.RepeatedCompositeFieldContainer[Partition]
    def __init__(self, partitions: _Optional[_Iterable[_Union[Partition, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class ListTopicsRequest(_message.Message):
    __slots__ = ["filter", "include_stats", "order_by", "page_size", "page_token"]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_STATS_FIELD_NUMBER: _ClassVar[int]
    ORDER_BY_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    filter: str
    include_stats: bool
    order_by: str
    page_size: int
    page_token: str
    def __init__(self, page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., filter: _Optional[str] = ..., include_stats: bool = ..., order_by: _Optional[str] = ...) -> None: ...

class ListTopicsResponse(_message.Message):
    __slots__ = ["next_page_token", "stats", "topics", "total_partitions", "total_stats", "total_topics"]
    class StatsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: TopicStats
        def __init__(self, key: _Optional[str] = ..., value: _Optional[_Union[TopicStats, _Mapping]] = ...) -> None: ...
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    STATS_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    TOTAL_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    TOTAL_STATS_FIELD_NUMBER: _ClassVar[int]
    TOTAL_TOPICS_FIELD_NUMBER: _ClassVar[int]
    next_page_token: str
    stats: _containers.MessageMap[str, TopicStats]
    topics: _containers.RepeatedCompositeFieldContainer[Topic]
    total_partitions: int
    total_stats: TopicStats
    total_topics: int
    def __init__(self, topics: _Optional[_Iterable[_Union[Topic, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., stats: _Optional[_Mapping[str, TopicStats]] = ..., total_topics: _Optional[int] = ..., total_partitions: _Optional[int] = ..., total_stats: _Optional[_Union[TopicStats, _Mapping]] = ...) -> None: ...

class MarkObjectStoreRequest(_message.Message):
    __slots__ = ["validate_only"]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    validate_only: bool
    def __init__(self, validate_only: bool = ...) -> None: ...

class MarkObjectStoreResponse(_message.Message):
    __slots__ = ["was_marked"]
    WAS_MARKED_FIELD_NUMBER: _ClassVar[int]
    was_marked: bool
    def __init__(self, was_marked: bool = ...) -> None: ...

class MirrorOrigin(_message.Message):
    __slots__ = ["adopted_ms", "all_settings", "forced", "mirror", "mirror_id", "promoted", "promoting_until_ms", "revision", "skip_offsets", "source_uuid", "upstream_cluster_ids"]
    ADOPTED_MS_FIELD_NUMBER: _ClassVar[int]
    ALL_SETTINGS_FIELD_NUMBER: _ClassVar[int]
    FORCED_FIELD_NUMBER: _ClassVar[int]
    MIRROR_FIELD_NUMBER: _ClassVar[int]
    MIRROR_ID_FIELD_NUMBER: _ClassVar[int]
    PROMOTED_FIELD_NUMBER: _ClassVar[int]
    PROMOTING_UNTIL_MS_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    SKIP_OFFSETS_FIELD_NUMBER: _ClassVar[int]
    SOURCE_UUID_FIELD_NUMBER: _ClassVar[int]
    UPSTREAM_CLUSTER_IDS_FIELD_NUMBER: _ClassVar[int]
    adopted_ms: int
    all_settings: bool
    forced: bool
    mirror: str
    mirror_id: int
    promoted: bool
    promoting_until_ms: int
    revision: int
    skip_offsets: int
    source_uuid: str
    upstream_cluster_ids: str
    def __init__(self, mirror: _Optional[str] = ..., mirror_id: _Optional[int] = ..., source_uuid: _Optional[str] = ..., revision: _Optional[int] = ..., promoted: bool = ..., promoting_until_ms: _Optional[int] = ..., skip_offsets: _Optional[int] = ..., adopted_ms: _Optional[int] = ..., forced: bool = ..., all_settings: bool = ..., upstream_cluster_ids: _Optional[str] = ...) -> None: ...

class Partition(_message.Message):
    __slots__ = ["backup_age_ms", "commit_index", "compacted_before", "compaction_late_ms", "copy_bytes", "group_id", "high_watermark", "leader_broker_id", "leaving_broker_ids", "log_bytes", "log_end_offset", "log_start_offset", "partition", "replicas", "segment_bytes", "segments", "target_broker_ids", "term", "topic", "upload_late_ms", "uploaded_bytes", "uploaded_local_bytes"]
    BACKUP_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    COMMIT_INDEX_FIELD_NUMBER: _ClassVar[int]
    COMPACTED_BEFORE_FIELD_NUMBER: _ClassVar[int]
    COMPACTION_LATE_MS_FIELD_NUMBER: _ClassVar[int]
    COPY_BYTES_FIELD_NUMBER: _ClassVar[int]
    GROUP_ID_FIELD_NUMBER: _ClassVar[int]
    HIGH_WATERMARK_FIELD_NUMBER: _ClassVar[int]
    LEADER_BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    LEAVING_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    LOG_BYTES_FIELD_NUMBER: _ClassVar[int]
    LOG_END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    LOG_START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    SEGMENTS_FIELD_NUMBER: _ClassVar[int]
    SEGMENT_BYTES_FIELD_NUMBER: _ClassVar[int]
    TARGET_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    UPLOADED_BYTES_FIELD_NUMBER: _ClassVar[int]
    UPLOADED_LOCAL_BYTES_FIELD_NUMBER: _ClassVar[int]
    UPLOAD_LATE_MS_FIELD_NUMBER: _ClassVar[int]
    backup_age_ms: int
    commit_index: int
    compacted_before: int
    compaction_late_ms: int
    copy_bytes: int
    group_id: int
    high_watermark: int
    leader_broker_id: int
    leaving_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    log_bytes: int
    log_end_offset: int
    log_start_offset: int
    partition: int
    replicas: _containers.RepeatedCompositeFieldContainer[ReplicaState]
    segment_bytes: int
    segments: int
    target_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    term: int
    topic: str
    upload_late_ms: int
    uploaded_bytes: int
    uploaded_local_bytes: int
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., leader_broker_id: _Optional[int] = ..., term: _Optional[int] = ..., log_start_offset: _Optional[int] = ..., high_watermark: _Optional[int] = ..., commit_index: _Optional[int] = ..., replicas: _Optional[_Iterable[_Union[ReplicaState, _Mapping]]] = ..., group_id: _Optional[int] = ..., target_broker_ids: _Optional[_Iterable[int]] = ..., leaving_broker_ids: _Optional[_Iterable[int]] = ..., log_bytes: _Optional[int] = ..., segments: _Optional[int] = ..., segment_bytes: _Optional[int] = ..., compacted_before: _Optional[int] = ..., compaction_late_ms: _Optional[int] = ..., log_end_offset: _Optional[int] = ..., uploaded_bytes: _Optional[int] = ..., uploaded_local_bytes: _Optional[int] = ..., upload_late_ms: _Optional[int] = ..., backup_age_ms: _Optional[int] = ..., copy_bytes: _Optional[int] = ...) -> None: ...

class PartitionImpact(_message.Message):
    __slots__ = ["bytes", "freed_bytes", "log_start_offset", "partition", "records"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    FREED_BYTES_FIELD_NUMBER: _ClassVar[int]
    LOG_START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    freed_bytes: int
    log_start_offset: int
    partition: int
    records: int
    def __init__(self, partition: _Optional[int] = ..., log_start_offset: _Optional[int] = ..., records: _Optional[int] = ..., bytes: _Optional[int] = ..., freed_bytes: _Optional[int] = ...) -> None: ...

class PartitionSource(_message.Message):
    __slots__ = ["cluster_id", "group_id", "partition", "restore_time_ms", "start_offset", "start_term"]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    GROUP_ID_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    RESTORE_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    START_TERM_FIELD_NUMBER: _ClassVar[int]
    cluster_id: str
    group_id: int
    partition: int
    restore_time_ms: int
    start_offset: int
    start_term: int
    def __init__(self, partition: _Optional[int] = ..., cluster_id: _Optional[str] = ..., group_id: _Optional[int] = ..., restore_time_ms: _Optional[int] = ..., start_term: _Optional[int] = ..., start_offset: _Optional[int] = ...) -> None: ...

class ReplicaAssignment(_message.Message):
    __slots__ = ["broker_ids"]
    BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    broker_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, broker_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class ReplicaDigest(_message.Message):
    __slots__ = ["broker_id", "digest", "entries", "failure"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    DIGEST_FIELD_NUMBER: _ClassVar[int]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    digest: str
    entries: int
    failure: _record_pb2.Failure
    def __init__(self, broker_id: _Optional[int] = ..., digest: _Optional[str] = ..., entries: _Optional[int] = ..., failure: _Optional[_Union[_record_pb2.Failure, _Mapping]] = ...) -> None: ...

class ReplicaState(_message.Message):
    __slots__ = ["broker_id", "commit_index", "damage", "durable_index", "high_watermark", "lag_entries", "last_index", "missing_segments", "out_of_sync", "problem", "reachable", "role"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    COMMIT_INDEX_FIELD_NUMBER: _ClassVar[int]
    DAMAGE_FIELD_NUMBER: _ClassVar[int]
    DURABLE_INDEX_FIELD_NUMBER: _ClassVar[int]
    HIGH_WATERMARK_FIELD_NUMBER: _ClassVar[int]
    LAG_ENTRIES_FIELD_NUMBER: _ClassVar[int]
    LAST_INDEX_FIELD_NUMBER: _ClassVar[int]
    MISSING_SEGMENTS_FIELD_NUMBER: _ClassVar[int]
    OUT_OF_SYNC_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    REACHABLE_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    commit_index: int
    damage: _containers.RepeatedCompositeFieldContainer[DamagedRange]
    durable_index: int
    high_watermark: int
    lag_entries: int
    last_index: int
    missing_segments: int
    out_of_sync: bool
    problem: str
    reachable: bool
    role: ReplicaRole
    def __init__(self, broker_id: _Optional[int] = ..., role: _Optional[_Union[ReplicaRole, str]] = ..., last_index: _Optional[int] = ..., durable_index: _Optional[int] = ..., commit_index: _Optional[int] = ..., high_watermark: _Optional[int] = ..., reachable: bool = ..., lag_entries: _Optional[int] = ..., problem: _Optional[str] = ..., missing_segments: _Optional[int] = ..., damage: _Optional[_Iterable[_Union[DamagedRange, _Mapping]]] = ..., out_of_sync: bool = ...) -> None: ...

class RestoreClusterRequest(_message.Message):
    __slots__ = ["cluster_id", "config", "history", "validate_only"]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    CONFIG_FIELD_NUMBER: _ClassVar[int]
    HISTORY_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    cluster_id: str
    config: TopicConfig
    history: int
    validate_only: bool
    def __init__(self, cluster_id: _Optional[str] = ..., validate_only: bool = ..., history: _Optional[int] = ..., config: _Optional[_Union[TopicConfig, _Mapping]] = ...) -> None: ...

class RestoreClusterResponse(_message.Message):
    __slots__ = ["catalog_time_ms", "groups", "histories", "history", "problems", "queue_groups", "schemas", "security_was_enforced", "topics", "warnings"]
    CATALOG_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    HISTORIES_FIELD_NUMBER: _ClassVar[int]
    HISTORY_FIELD_NUMBER: _ClassVar[int]
    PROBLEMS_FIELD_NUMBER: _ClassVar[int]
    QUEUE_GROUPS_FIELD_NUMBER: _ClassVar[int]
    SCHEMAS_FIELD_NUMBER: _ClassVar[int]
    SECURITY_WAS_ENFORCED_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    catalog_time_ms: int
    groups: int
    histories: _containers.RepeatedCompositeFieldContainer[StoreHistory]
    history: int
    problems: _containers.RepeatedScalarFieldContainer[str]
    queue_groups: int
    schemas: int
    security_was_enforced: bool
    topics: _containers.RepeatedCompositeFieldContainer[RestoredTopic]
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, catalog_time_ms: _Optional[int] = ..., topics: _Optional[_Iterable[_Union[RestoredTopic, _Mapping]]] = ..., groups: _Optional[int] = ..., security_was_enforced: bool = ..., queue_groups: _Optional[int] = ..., schemas: _Optional[int] = ..., problems: _Optional[_Iterable[str]] = ..., history: _Optional[int] = ..., histories: _Optional[_Iterable[_Union[StoreHistory, _Mapping]]] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class RestoreGap(_message.Message):
    __slots__ = ["from_offset", "message", "partition", "to_offset"]
    FROM_OFFSET_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TO_OFFSET_FIELD_NUMBER: _ClassVar[int]
    from_offset: int
    message: str
    partition: int
    to_offset: int
    def __init__(self, partition: _Optional[int] = ..., from_offset: _Optional[int] = ..., to_offset: _Optional[int] = ..., message: _Optional[str] = ...) -> None: ...

class RestoreSource(_message.Message):
    __slots__ = ["cluster_id", "group_ids", "history", "manifests", "partitions"]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    GROUP_IDS_FIELD_NUMBER: _ClassVar[int]
    HISTORY_FIELD_NUMBER: _ClassVar[int]
    MANIFESTS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    cluster_id: str
    group_ids: _containers.RepeatedScalarFieldContainer[int]
    history: int
    manifests: _containers.RepeatedScalarFieldContainer[str]
    partitions: _containers.RepeatedCompositeFieldContainer[PartitionSource]
    def __init__(self, cluster_id: _Optional[str] = ..., group_ids: _Optional[_Iterable[int]] = ..., partitions: _Optional[_Iterable[_Union[PartitionSource, _Mapping]]] = ..., manifests: _Optional[_Iterable[str]] = ..., history: _Optional[int] = ...) -> None: ...

class RestoredTopic(_message.Message):
    __slots__ = ["bytes", "expired_by", "expired_records", "gaps", "histories", "history", "incomplete_partitions", "newest_append_ms", "partitions", "problems", "rebuilt_partitions", "records", "topic", "warnings"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    EXPIRED_BY_FIELD_NUMBER: _ClassVar[int]
    EXPIRED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    GAPS_FIELD_NUMBER: _ClassVar[int]
    HISTORIES_FIELD_NUMBER: _ClassVar[int]
    HISTORY_FIELD_NUMBER: _ClassVar[int]
    INCOMPLETE_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    NEWEST_APPEND_MS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    PROBLEMS_FIELD_NUMBER: _ClassVar[int]
    REBUILT_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    expired_by: _containers.RepeatedScalarFieldContainer[str]
    expired_records: int
    gaps: _containers.RepeatedCompositeFieldContainer[RestoreGap]
    histories: _containers.RepeatedCompositeFieldContainer[StoreHistory]
    history: int
    incomplete_partitions: _containers.RepeatedScalarFieldContainer[int]
    newest_append_ms: int
    partitions: int
    problems: _containers.RepeatedScalarFieldContainer[str]
    rebuilt_partitions: _containers.RepeatedScalarFieldContainer[int]
    records: int
    topic: str
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, topic: _Optional[str] = ..., partitions: _Optional[int] = ..., records: _Optional[int] = ..., bytes: _Optional[int] = ..., newest_append_ms: _Optional[int] = ..., incomplete_partitions: _Optional[_Iterable[int]] = ..., gaps: _Optional[_Iterable[_Union[RestoreGap, _Mapping]]] = ..., problems: _Optional[_Iterable[str]] = ..., rebuilt_partitions: _Optional[_Iterable[int]] = ..., expired_records: _Optional[int] = ..., expired_by: _Optional[_Iterable[str]] = ..., history: _Optional[int] = ..., histories: _Optional[_Iterable[_Union[StoreHistory, _Mapping]]] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class RetentionImpact(_message.Message):
    __slots__ = ["bytes", "freed_bytes", "partitions", "records", "unknown_partitions"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    FREED_BYTES_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    UNKNOWN_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    freed_bytes: int
    partitions: _containers.RepeatedCompositeFieldContainer[PartitionImpact]
    records: int
    unknown_partitions: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, records: _Optional[int] = ..., bytes: _Optional[int] = ..., partitions: _Optional[_Iterable[_Union[PartitionImpact, _Mapping]]] = ..., unknown_partitions: _Optional[_Iterable[int]] = ..., freed_bytes: _Optional[int] = ...) -> None: ...

class SettingSources(_message.Message):
    __slots__ = ["cluster", "own"]
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    OWN_FIELD_NUMBER: _ClassVar[int]
    cluster: _containers.RepeatedScalarFieldContainer[str]
    own: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, own: _Optional[_Iterable[str]] = ..., cluster: _Optional[_Iterable[str]] = ...) -> None: ...

class StoreHistory(_message.Message):
    __slots__ = ["last_write_ms", "number"]
    LAST_WRITE_MS_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    last_write_ms: int
    number: int
    def __init__(self, number: _Optional[int] = ..., last_write_ms: _Optional[int] = ...) -> None: ...

class Topic(_message.Message):
    __slots__ = ["config", "create_time", "etag", "labels", "partitions", "replication_factor", "replication_goal", "sources", "topic", "topic_id"]
    class LabelsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    CONFIG_FIELD_NUMBER: _ClassVar[int]
    CREATE_TIME_FIELD_NUMBER: _ClassVar[int]
    ETAG_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    REPLICATION_FACTOR_FIELD_NUMBER: _ClassVar[int]
    REPLICATION_GOAL_FIELD_NUMBER: _ClassVar[int]
    SOURCES_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    config: TopicConfig
    create_time: _timestamp_pb2.Timestamp
    etag: str
    labels: _containers.ScalarMap[str, str]
    partitions: int
    replication_factor: int
    replication_goal: int
    sources: SettingSources
    topic: str
    topic_id: int
    def __init__(self, topic: _Optional[str] = ..., partitions: _Optional[int] = ..., replication_factor: _Optional[int] = ..., config: _Optional[_Union[TopicConfig, _Mapping]] = ..., labels: _Optional[_Mapping[str, str]] = ..., topic_id: _Optional[int] = ..., etag: _Optional[str] = ..., create_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., sources: _Optional[_Union[SettingSources, _Mapping]] = ..., replication_goal: _Optional[int] = ...) -> None: ...

class TopicConfig(_message.Message):
    __slots__ = ["compaction", "compaction_deletes_ms", "compaction_max_age_ms", "compaction_min_age_ms", "compression", "dedup_window_ms", "durability", "local_retention_bytes", "local_retention_time_ms", "max_batch_bytes", "max_record_bytes", "mirrored_from", "restored_from", "retention_bytes", "retention_group", "retention_group_max_bytes", "retention_records", "retention_time_ms", "schema_key", "schema_key_subject", "schema_value", "schema_value_subject", "tiering", "tiering_lag_ms"]
    COMPACTION_DELETES_MS_FIELD_NUMBER: _ClassVar[int]
    COMPACTION_FIELD_NUMBER: _ClassVar[int]
    COMPACTION_MAX_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    COMPACTION_MIN_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    COMPRESSION_FIELD_NUMBER: _ClassVar[int]
    DEDUP_WINDOW_MS_FIELD_NUMBER: _ClassVar[int]
    DURABILITY_FIELD_NUMBER: _ClassVar[int]
    LOCAL_RETENTION_BYTES_FIELD_NUMBER: _ClassVar[int]
    LOCAL_RETENTION_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    MAX_BATCH_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_RECORD_BYTES_FIELD_NUMBER: _ClassVar[int]
    MIRRORED_FROM_FIELD_NUMBER: _ClassVar[int]
    RESTORED_FROM_FIELD_NUMBER: _ClassVar[int]
    RETENTION_BYTES_FIELD_NUMBER: _ClassVar[int]
    RETENTION_GROUP_FIELD_NUMBER: _ClassVar[int]
    RETENTION_GROUP_MAX_BYTES_FIELD_NUMBER: _ClassVar[int]
    RETENTION_RECORDS_FIELD_NUMBER: _ClassVar[int]
    RETENTION_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_KEY_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_KEY_SUBJECT_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_VALUE_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_VALUE_SUBJECT_FIELD_NUMBER: _ClassVar[int]
    TIERING_FIELD_NUMBER: _ClassVar[int]
    TIERING_LAG_MS_FIELD_NUMBER: _ClassVar[int]
    compaction: Compaction
    compaction_deletes_ms: int
    compaction_max_age_ms: int
    compaction_min_age_ms: int
    compression: TopicCompression
    dedup_window_ms: int
    durability: _record_pb2.Durability
    local_retention_bytes: int
    local_retention_time_ms: int
    max_batch_bytes: int
    max_record_bytes: int
    mirrored_from: MirrorOrigin
    restored_from: RestoreSource
    retention_bytes: int
    retention_group: str
    retention_group_max_bytes: int
    retention_records: int
    retention_time_ms: int
    schema_key: SchemaCheck
    schema_key_subject: str
    schema_value: SchemaCheck
    schema_value_subject: str
    tiering: Tiering
    tiering_lag_ms: int
    def __init__(self, durability: _Optional[_Union[_record_pb2.Durability, str]] = ..., max_batch_bytes: _Optional[int] = ..., compression: _Optional[_Union[TopicCompression, str]] = ..., dedup_window_ms: _Optional[int] = ..., retention_time_ms: _Optional[int] = ..., retention_bytes: _Optional[int] = ..., retention_records: _Optional[int] = ..., retention_group: _Optional[str] = ..., retention_group_max_bytes: _Optional[int] = ..., max_record_bytes: _Optional[int] = ..., compaction: _Optional[_Union[Compaction, str]] = ..., compaction_min_age_ms: _Optional[int] = ..., compaction_max_age_ms: _Optional[int] = ..., compaction_deletes_ms: _Optional[int] = ..., tiering: _Optional[_Union[Tiering, str]] = ..., tiering_lag_ms: _Optional[int] = ..., local_retention_time_ms: _Optional[int] = ..., local_retention_bytes: _Optional[int] = ..., restored_from: _Optional[_Union[RestoreSource, _Mapping]] = ..., schema_value: _Optional[_Union[SchemaCheck, str]] = ..., schema_key: _Optional[_Union[SchemaCheck, str]] = ..., schema_value_subject: _Optional[str] = ..., schema_key_subject: _Optional[str] = ..., mirrored_from: _Optional[_Union[MirrorOrigin, _Mapping]] = ...) -> None: ...

class TopicDefaults(_message.Message):
    __slots__ = ["config", "etag", "kafka_configs", "partitions", "replication_factor"]
    class KafkaConfigsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    CONFIG_FIELD_NUMBER: _ClassVar[int]
    ETAG_FIELD_NUMBER: _ClassVar[int]
    KAFKA_CONFIGS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    REPLICATION_FACTOR_FIELD_NUMBER: _ClassVar[int]
    config: TopicConfig
    etag: str
    kafka_configs: _containers.ScalarMap[str, str]
    partitions: int
    replication_factor: int
    def __init__(self, partitions: _Optional[int] = ..., replication_factor: _Optional[int] = ..., config: _Optional[_Union[TopicConfig, _Mapping]] = ..., kafka_configs: _Optional[_Mapping[str, str]] = ..., etag: _Optional[str] = ...) -> None: ...

class TopicStats(_message.Message):
    __slots__ = ["bytes", "partitions_under_replicated", "partitions_without_leader", "records", "traffic"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_UNDER_REPLICATED_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_WITHOUT_LEADER_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    TRAFFIC_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    partitions_under_replicated: int
    partitions_without_leader: int
    records: int
    traffic: _monitoring_pb2.Traffic
    def __init__(self, records: _Optional[int] = ..., bytes: _Optional[int] = ..., partitions_without_leader: _Optional[int] = ..., partitions_under_replicated: _Optional[int] = ..., traffic: _Optional[_Union[_monitoring_pb2.Traffic, _Mapping]] = ...) -> None: ...

class TrimPartitionRequest(_message.Message):
    __slots__ = ["before_offset", "partition", "topic", "validate_only"]
    BEFORE_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    before_offset: int
    partition: int
    topic: str
    validate_only: bool
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., before_offset: _Optional[int] = ..., validate_only: bool = ...) -> None: ...

class TrimPartitionResponse(_message.Message):
    __slots__ = ["freed_bytes", "log_start_offset", "removed_bytes", "removed_records"]
    FREED_BYTES_FIELD_NUMBER: _ClassVar[int]
    LOG_START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    REMOVED_BYTES_FIELD_NUMBER: _ClassVar[int]
    REMOVED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    freed_bytes: int
    log_start_offset: int
    removed_bytes: int
    removed_records: int
    def __init__(self, log_start_offset: _Optional[int] = ..., removed_records: _Optional[int] = ..., removed_bytes: _Optional[int] = ..., freed_bytes: _Optional[int] = ...) -> None: ...

class UpdateTopicDefaultsRequest(_message.Message):
    __slots__ = ["defaults", "etag", "update_mask", "validate_only"]
    DEFAULTS_FIELD_NUMBER: _ClassVar[int]
    ETAG_FIELD_NUMBER: _ClassVar[int]
    UPDATE_MASK_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    defaults: TopicDefaults
    etag: str
    update_mask: _field_mask_pb2.FieldMask
    validate_only: bool
    def __init__(self, defaults: _Optional[_Union[TopicDefaults, _Mapping]] = ..., update_mask: _Optional[_Union[_field_mask_pb2.FieldMask, _Mapping]] = ..., etag: _Optional[str] = ..., validate_only: bool = ...) -> None: ...

class UpdateTopicDefaultsResponse(_message.Message):
    __slots__ = ["defaults", "warnings"]
    DEFAULTS_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    defaults: TopicDefaults
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, defaults: _Optional[_Union[TopicDefaults, _Mapping]] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class UpdateTopicRequest(_message.Message):
    __slots__ = ["assignments", "etag", "sources", "topic", "update_mask", "validate_only"]
    ASSIGNMENTS_FIELD_NUMBER: _ClassVar[int]
    ETAG_FIELD_NUMBER: _ClassVar[int]
    SOURCES_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    UPDATE_MASK_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    assignments: _containers.RepeatedCompositeFieldContainer[ReplicaAssignment]
    etag: str
    sources: SettingSources
    topic: Topic
    update_mask: _field_mask_pb2.FieldMask
    validate_only: bool
    def __init__(self, topic: _Optional[_Union[Topic, _Mapping]] = ..., update_mask: _Optional[_Union[_field_mask_pb2.FieldMask, _Mapping]] = ..., etag: _Optional[str] = ..., validate_only: bool = ..., assignments: _Optional[_Iterable[_Union[ReplicaAssignment, _Mapping]]] = ..., sources: _Optional[_Union[SettingSources, _Mapping]] = ...) -> None: ...

class UpdateTopicResponse(_message.Message):
    __slots__ = ["retention_impact", "topic", "warnings"]
    RETENTION_IMPACT_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    retention_impact: RetentionImpact
    topic: Topic
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, topic: _Optional[_Union[Topic, _Mapping]] = ..., retention_impact: _Optional[_Union[RetentionImpact, _Mapping]] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class VerifyPartitionRequest(_message.Message):
    __slots__ = ["partition", "reads_objects", "topic"]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    READS_OBJECTS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    partition: int
    reads_objects: bool
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., reads_objects: bool = ...) -> None: ...

class VerifyPartitionResponse(_message.Message):
    __slots__ = ["equal", "first_difference_index", "first_difference_offset", "from_index", "records", "replicas", "segment_records", "segments", "to_index"]
    EQUAL_FIELD_NUMBER: _ClassVar[int]
    FIRST_DIFFERENCE_INDEX_FIELD_NUMBER: _ClassVar[int]
    FIRST_DIFFERENCE_OFFSET_FIELD_NUMBER: _ClassVar[int]
    FROM_INDEX_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    SEGMENTS_FIELD_NUMBER: _ClassVar[int]
    SEGMENT_RECORDS_FIELD_NUMBER: _ClassVar[int]
    TO_INDEX_FIELD_NUMBER: _ClassVar[int]
    equal: bool
    first_difference_index: int
    first_difference_offset: int
    from_index: int
    records: int
    replicas: _containers.RepeatedCompositeFieldContainer[ReplicaDigest]
    segment_records: int
    segments: int
    to_index: int
    def __init__(self, equal: bool = ..., from_index: _Optional[int] = ..., to_index: _Optional[int] = ..., records: _Optional[int] = ..., replicas: _Optional[_Iterable[_Union[ReplicaDigest, _Mapping]]] = ..., first_difference_index: _Optional[int] = ..., first_difference_offset: _Optional[int] = ..., segments: _Optional[int] = ..., segment_records: _Optional[int] = ...) -> None: ...

class TopicCompression(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class Compaction(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class SchemaCheck(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class Tiering(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class ReplicaRole(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
