from almadia.v1 import consume_pb2 as _consume_pb2
from almadia.v1 import record_pb2 as _record_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
GROUP_STATE_BALANCING: GroupState
GROUP_STATE_EMPTY: GroupState
GROUP_STATE_PAUSED: GroupState
GROUP_STATE_STABLE: GroupState
GROUP_STATE_UNSPECIFIED: GroupState
MEMBER_STATE_AWAY: MemberState
MEMBER_STATE_CONNECTED: MemberState
MEMBER_STATE_STALLED: MemberState
MEMBER_STATE_UNSPECIFIED: MemberState

class CommitOffsetsRequest(_message.Message):
    __slots__ = ["group", "offsets"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    group: str
    offsets: _containers.RepeatedCompositeFieldContainer[PartitionOffset]
    def __init__(self, group: _Optional[str] = ..., offsets: _Optional[_Iterable[_Union[PartitionOffset, _Mapping]]] = ...) -> None: ...

class CommitOffsetsResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[CommittedOffset]
    def __init__(self, results: _Optional[_Iterable[_Union[CommittedOffset, _Mapping]]] = ...) -> None: ...

class CommittedOffset(_message.Message):
    __slots__ = ["failure", "note", "offset", "source"]
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    failure: _record_pb2.Failure
    note: str
    offset: int
    source: _record_pb2.TopicPartition
    def __init__(self, source: _Optional[_Union[_record_pb2.TopicPartition, _Mapping]] = ..., offset: _Optional[int] = ..., note: _Optional[str] = ..., failure: _Optional[_Union[_record_pb2.Failure, _Mapping]] = ...) -> None: ...

class DeleteGroupRequest(_message.Message):
    __slots__ = ["group"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    group: str
    def __init__(self, group: _Optional[str] = ...) -> None: ...

class DeleteGroupResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class DeleteOffsetsRequest(_message.Message):
    __slots__ = ["group", "topic", "validate_only"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    group: str
    topic: str
    validate_only: bool
    def __init__(self, group: _Optional[str] = ..., topic: _Optional[str] = ..., validate_only: bool = ...) -> None: ...

class DeleteOffsetsResponse(_message.Message):
    __slots__ = ["partitions"]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    partitions: int
    def __init__(self, partitions: _Optional[int] = ...) -> None: ...

class GetCommittedOffsetsRequest(_message.Message):
    __slots__ = ["group", "page_size", "page_token", "sources"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    SOURCES_FIELD_NUMBER: _ClassVar[int]
    group: str
    page_size: int
    page_token: str
    sources: _containers.RepeatedCompositeFieldContainer[_record_pb2.TopicPartition]
    def __init__(self, group: _Optional[str] = ..., sources: _Optional[_Iterable[_Union[_record_pb2.TopicPartition, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class GetCommittedOffsetsResponse(_message.Message):
    __slots__ = ["next_page_token", "offsets"]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    next_page_token: str
    offsets: _containers.RepeatedCompositeFieldContainer[CommittedOffset]
    def __init__(self, offsets: _Optional[_Iterable[_Union[CommittedOffset, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class GetGroupRequest(_message.Message):
    __slots__ = ["group", "include_lag", "page_size", "page_token"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_LAG_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    group: str
    include_lag: bool
    page_size: int
    page_token: str
    def __init__(self, group: _Optional[str] = ..., include_lag: bool = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class GetGroupResponse(_message.Message):
    __slots__ = ["group", "next_page_token"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    group: Group
    next_page_token: str
    def __init__(self, group: _Optional[_Union[Group, _Mapping]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class Group(_message.Message):
    __slots__ = ["coordinator_broker_id", "create_time", "group", "kafka_heartbeat_interval_ms", "kafka_protocol_type", "kafka_session_timeout_ms", "members", "partitions", "paused_until", "state"]
    COORDINATOR_BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    CREATE_TIME_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    KAFKA_HEARTBEAT_INTERVAL_MS_FIELD_NUMBER: _ClassVar[int]
    KAFKA_PROTOCOL_TYPE_FIELD_NUMBER: _ClassVar[int]
    KAFKA_SESSION_TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    PAUSED_UNTIL_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    coordinator_broker_id: int
    create_time: _timestamp_pb2.Timestamp
    group: str
    kafka_heartbeat_interval_ms: int
    kafka_protocol_type: str
    kafka_session_timeout_ms: int
    members: _containers.RepeatedCompositeFieldContainer[GroupMember]
    partitions: _containers.RepeatedCompositeFieldContainer[GroupPartition]
    paused_until: _timestamp_pb2.Timestamp
    state: GroupState
    def __init__(self, group: _Optional[str] = ..., state: _Optional[_Union[GroupState, str]] = ..., members: _Optional[_Iterable[_Union[GroupMember, _Mapping]]] = ..., partitions: _Optional[_Iterable[_Union[GroupPartition, _Mapping]]] = ..., coordinator_broker_id: _Optional[int] = ..., paused_until: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., create_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., kafka_protocol_type: _Optional[str] = ..., kafka_session_timeout_ms: _Optional[int] = ..., kafka_heartbeat_interval_ms: _Optional[int] = ...) -> None: ...

class GroupLag(_message.Message):
    __slots__ = ["bytes", "failure", "high_watermark", "log_start_offset", "lost_records", "position_unknown", "records", "time_ms"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    HIGH_WATERMARK_FIELD_NUMBER: _ClassVar[int]
    LOG_START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    LOST_RECORDS_FIELD_NUMBER: _ClassVar[int]
    POSITION_UNKNOWN_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    failure: _record_pb2.Failure
    high_watermark: int
    log_start_offset: int
    lost_records: int
    position_unknown: bool
    records: int
    time_ms: int
    def __init__(self, log_start_offset: _Optional[int] = ..., high_watermark: _Optional[int] = ..., records: _Optional[int] = ..., bytes: _Optional[int] = ..., time_ms: _Optional[int] = ..., lost_records: _Optional[int] = ..., failure: _Optional[_Union[_record_pb2.Failure, _Mapping]] = ..., position_unknown: bool = ...) -> None: ...

class GroupMember(_message.Message):
    __slots__ = ["broker_id", "delivery", "join_time", "member_id", "member_name", "partitions", "state", "topic_glob", "topics", "zone"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    DELIVERY_FIELD_NUMBER: _ClassVar[int]
    JOIN_TIME_FIELD_NUMBER: _ClassVar[int]
    MEMBER_ID_FIELD_NUMBER: _ClassVar[int]
    MEMBER_NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_GLOB_FIELD_NUMBER: _ClassVar[int]
    ZONE_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    delivery: _consume_pb2.DeliveryMode
    join_time: _timestamp_pb2.Timestamp
    member_id: str
    member_name: str
    partitions: int
    state: MemberState
    topic_glob: str
    topics: _containers.RepeatedScalarFieldContainer[str]
    zone: str
    def __init__(self, member_id: _Optional[str] = ..., member_name: _Optional[str] = ..., state: _Optional[_Union[MemberState, str]] = ..., broker_id: _Optional[int] = ..., zone: _Optional[str] = ..., topics: _Optional[_Iterable[str]] = ..., topic_glob: _Optional[str] = ..., partitions: _Optional[int] = ..., join_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., delivery: _Optional[_Union[_consume_pb2.DeliveryMode, str]] = ...) -> None: ...

class GroupPartition(_message.Message):
    __slots__ = ["commit_time", "committed_offset", "copied", "lag", "member_id", "next_delivered_offset", "next_member_id", "note", "reason", "source"]
    COMMITTED_OFFSET_FIELD_NUMBER: _ClassVar[int]
    COMMIT_TIME_FIELD_NUMBER: _ClassVar[int]
    COPIED_FIELD_NUMBER: _ClassVar[int]
    LAG_FIELD_NUMBER: _ClassVar[int]
    MEMBER_ID_FIELD_NUMBER: _ClassVar[int]
    NEXT_DELIVERED_OFFSET_FIELD_NUMBER: _ClassVar[int]
    NEXT_MEMBER_ID_FIELD_NUMBER: _ClassVar[int]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    commit_time: _timestamp_pb2.Timestamp
    committed_offset: int
    copied: bool
    lag: GroupLag
    member_id: str
    next_delivered_offset: int
    next_member_id: str
    note: str
    reason: _consume_pb2.WaitReason
    source: _record_pb2.TopicPartition
    def __init__(self, source: _Optional[_Union[_record_pb2.TopicPartition, _Mapping]] = ..., committed_offset: _Optional[int] = ..., commit_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., note: _Optional[str] = ..., member_id: _Optional[str] = ..., next_member_id: _Optional[str] = ..., next_delivered_offset: _Optional[int] = ..., reason: _Optional[_Union[_consume_pb2.WaitReason, str]] = ..., lag: _Optional[_Union[GroupLag, _Mapping]] = ..., copied: bool = ...) -> None: ...

class GroupSummary(_message.Message):
    __slots__ = ["coordinator_broker_id", "group", "is_of_queue", "kafka_protocol_type", "lag", "members", "partitions", "state"]
    COORDINATOR_BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    IS_OF_QUEUE_FIELD_NUMBER: _ClassVar[int]
    KAFKA_PROTOCOL_TYPE_FIELD_NUMBER: _ClassVar[int]
    LAG_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    coordinator_broker_id: int
    group: str
    is_of_queue: bool
    kafka_protocol_type: str
    lag: LagSummary
    members: int
    partitions: int
    state: GroupState
    def __init__(self, group: _Optional[str] = ..., state: _Optional[_Union[GroupState, str]] = ..., members: _Optional[int] = ..., partitions: _Optional[int] = ..., coordinator_broker_id: _Optional[int] = ..., lag: _Optional[_Union[LagSummary, _Mapping]] = ..., kafka_protocol_type: _Optional[str] = ..., is_of_queue: bool = ...) -> None: ...

class LagSummary(_message.Message):
    __slots__ = ["idle_ms", "partitions_without_commit", "records", "rising", "time_ms", "unknown_partitions"]
    IDLE_MS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_WITHOUT_COMMIT_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    RISING_FIELD_NUMBER: _ClassVar[int]
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    UNKNOWN_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    idle_ms: int
    partitions_without_commit: int
    records: int
    rising: bool
    time_ms: int
    unknown_partitions: int
    def __init__(self, records: _Optional[int] = ..., time_ms: _Optional[int] = ..., rising: bool = ..., unknown_partitions: _Optional[int] = ..., partitions_without_commit: _Optional[int] = ..., idle_ms: _Optional[int] = ...) -> None: ...

class ListGroupsRequest(_message.Message):
    __slots__ = ["filter", "include_lag", "order_by", "page_size", "page_token", "topic"]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_LAG_FIELD_NUMBER: _ClassVar[int]
    ORDER_BY_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    filter: str
    include_lag: bool
    order_by: str
    page_size: int
    page_token: str
    topic: str
    def __init__(self, page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., filter: _Optional[str] = ..., include_lag: bool = ..., topic: _Optional[str] = ..., order_by: _Optional[str] = ...) -> None: ...

class ListGroupsResponse(_message.Message):
    __slots__ = ["groups", "next_page_token", "total_groups", "total_lag_records", "total_members"]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOTAL_GROUPS_FIELD_NUMBER: _ClassVar[int]
    TOTAL_LAG_RECORDS_FIELD_NUMBER: _ClassVar[int]
    TOTAL_MEMBERS_FIELD_NUMBER: _ClassVar[int]
    groups: _containers.RepeatedCompositeFieldContainer[GroupSummary]
    next_page_token: str
    total_groups: int
    total_lag_records: int
    total_members: int
    def __init__(self, groups: _Optional[_Iterable[_Union[GroupSummary, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., total_groups: _Optional[int] = ..., total_members: _Optional[int] = ..., total_lag_records: _Optional[int] = ...) -> None: ...

class OffsetChange(_message.Message):
    __slots__ = ["from_offset", "replayed_records", "skipped_records", "source", "to_offset"]
    FROM_OFFSET_FIELD_NUMBER: _ClassVar[int]
    REPLAYED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    TO_OFFSET_FIELD_NUMBER: _ClassVar[int]
    from_offset: int
    replayed_records: int
    skipped_records: int
    source: _record_pb2.TopicPartition
    to_offset: int
    def __init__(self, source: _Optional[_Union[_record_pb2.TopicPartition, _Mapping]] = ..., from_offset: _Optional[int] = ..., to_offset: _Optional[int] = ..., skipped_records: _Optional[int] = ..., replayed_records: _Optional[int] = ...) -> None: ...

class PartitionOffset(_message.Message):
    __slots__ = ["note", "offset", "source"]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    note: str
    offset: int
    source: _record_pb2.TopicPartition
    def __init__(self, source: _Optional[_Union[_record_pb2.TopicPartition, _Mapping]] = ..., offset: _Optional[int] = ..., note: _Optional[str] = ...) -> None: ...

class PauseGroupRequest(_message.Message):
    __slots__ = ["duration_ms", "group"]
    DURATION_MS_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    duration_ms: int
    group: str
    def __init__(self, group: _Optional[str] = ..., duration_ms: _Optional[int] = ...) -> None: ...

class PauseGroupResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class RemoveMemberRequest(_message.Message):
    __slots__ = ["group", "member_id"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    MEMBER_ID_FIELD_NUMBER: _ClassVar[int]
    group: str
    member_id: str
    def __init__(self, group: _Optional[str] = ..., member_id: _Optional[str] = ...) -> None: ...

class RemoveMemberResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class ResetOffsetsRequest(_message.Message):
    __slots__ = ["from_group", "group", "partitions", "position", "request_id", "shift", "topics", "validate_only"]
    FROM_GROUP_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SHIFT_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    from_group: str
    group: str
    partitions: _containers.RepeatedScalarFieldContainer[int]
    position: _record_pb2.Position
    request_id: str
    shift: int
    topics: _containers.RepeatedScalarFieldContainer[str]
    validate_only: bool
    def __init__(self, group: _Optional[str] = ..., topics: _Optional[_Iterable[str]] = ..., partitions: _Optional[_Iterable[int]] = ..., position: _Optional[_Union[_record_pb2.Position, _Mapping]] = ..., from_group: _Optional[str] = ..., shift: _Optional[int] = ..., validate_only: bool = ..., request_id: _Optional[str] = ...) -> None: ...

class ResetOffsetsResponse(_message.Message):
    __slots__ = ["changes", "done_before"]
    CHANGES_FIELD_NUMBER: _ClassVar[int]
    DONE_BEFORE_FIELD_NUMBER: _ClassVar[int]
    changes: _containers.RepeatedCompositeFieldContainer[OffsetChange]
    done_before: bool
    def __init__(self, changes: _Optional[_Iterable[_Union[OffsetChange, _Mapping]]] = ..., done_before: bool = ...) -> None: ...

class ResumeGroupRequest(_message.Message):
    __slots__ = ["group"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    group: str
    def __init__(self, group: _Optional[str] = ...) -> None: ...

class ResumeGroupResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class GroupState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class MemberState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
