from almadia.v1 import consume_pb2 as _consume_pb2
from almadia.v1 import record_pb2 as _record_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
EMPTY_REASON_CAUGHT_UP: EmptyReason
EMPTY_REASON_END_REACHED: EmptyReason
EMPTY_REASON_FILTERED: EmptyReason
EMPTY_REASON_UNSPECIFIED: EmptyReason

class FetchPartitionsRequest(_message.Message):
    __slots__ = ["accept_codecs", "max_bytes", "max_wait_ms", "partitions"]
    ACCEPT_CODECS_FIELD_NUMBER: _ClassVar[int]
    MAX_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_WAIT_MS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    accept_codecs: _containers.RepeatedScalarFieldContainer[_record_pb2.Codec]
    max_bytes: int
    max_wait_ms: int
    partitions: _containers.RepeatedCompositeFieldContainer[PartitionFetch]
    def __init__(self, partitions: _Optional[_Iterable[_Union[PartitionFetch, _Mapping]]] = ..., max_bytes: _Optional[int] = ..., max_wait_ms: _Optional[int] = ..., accept_codecs: _Optional[_Iterable[_Union[_record_pb2.Codec, str]]] = ...) -> None: ...

class FetchPartitionsResponse(_message.Message):
    __slots__ = ["partitions"]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    partitions: _containers.RepeatedCompositeFieldContainer[FetchedPartition]
    def __init__(self, partitions: _Optional[_Iterable[_Union[FetchedPartition, _Mapping]]] = ...) -> None: ...

class FetchRequest(_message.Message):
    __slots__ = ["accept_codecs", "consistency", "end_offset", "filter", "max_bytes", "max_records", "max_staleness_ms", "max_wait_ms", "min_offset", "partition", "position", "topic"]
    ACCEPT_CODECS_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    MAX_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_RECORDS_FIELD_NUMBER: _ClassVar[int]
    MAX_STALENESS_MS_FIELD_NUMBER: _ClassVar[int]
    MAX_WAIT_MS_FIELD_NUMBER: _ClassVar[int]
    MIN_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    accept_codecs: _containers.RepeatedScalarFieldContainer[_record_pb2.Codec]
    consistency: _record_pb2.ReadConsistency
    end_offset: int
    filter: _record_pb2.Filter
    max_bytes: int
    max_records: int
    max_staleness_ms: int
    max_wait_ms: int
    min_offset: int
    partition: int
    position: _record_pb2.Position
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., position: _Optional[_Union[_record_pb2.Position, _Mapping]] = ..., max_records: _Optional[int] = ..., max_bytes: _Optional[int] = ..., max_wait_ms: _Optional[int] = ..., accept_codecs: _Optional[_Iterable[_Union[_record_pb2.Codec, str]]] = ..., filter: _Optional[_Union[_record_pb2.Filter, _Mapping]] = ..., end_offset: _Optional[int] = ..., min_offset: _Optional[int] = ..., consistency: _Optional[_Union[_record_pb2.ReadConsistency, str]] = ..., max_staleness_ms: _Optional[int] = ...) -> None: ...

class FetchResponse(_message.Message):
    __slots__ = ["batches", "compacted_before", "deletes_removed_before", "empty_reason", "high_watermark", "hint", "log_start_offset", "next_offset", "search", "served_by", "staleness_ms"]
    BATCHES_FIELD_NUMBER: _ClassVar[int]
    COMPACTED_BEFORE_FIELD_NUMBER: _ClassVar[int]
    DELETES_REMOVED_BEFORE_FIELD_NUMBER: _ClassVar[int]
    EMPTY_REASON_FIELD_NUMBER: _ClassVar[int]
    HIGH_WATERMARK_FIELD_NUMBER: _ClassVar[int]
    HINT_FIELD_NUMBER: _ClassVar[int]
    LOG_START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    SEARCH_FIELD_NUMBER: _ClassVar[int]
    SERVED_BY_FIELD_NUMBER: _ClassVar[int]
    STALENESS_MS_FIELD_NUMBER: _ClassVar[int]
    batches: _containers.RepeatedCompositeFieldContainer[_record_pb2.StoredBatch]
    compacted_before: int
    deletes_removed_before: int
    empty_reason: EmptyReason
    high_watermark: int
    hint: _record_pb2.RoutingHint
    log_start_offset: int
    next_offset: int
    search: _record_pb2.SearchReport
    served_by: int
    staleness_ms: int
    def __init__(self, batches: _Optional[_Iterable[_Union[_record_pb2.StoredBatch, _Mapping]]] = ..., next_offset: _Optional[int] = ..., high_watermark: _Optional[int] = ..., log_start_offset: _Optional[int] = ..., empty_reason: _Optional[_Union[EmptyReason, str]] = ..., hint: _Optional[_Union[_record_pb2.RoutingHint, _Mapping]] = ..., served_by: _Optional[int] = ..., staleness_ms: _Optional[int] = ..., compacted_before: _Optional[int] = ..., deletes_removed_before: _Optional[int] = ..., search: _Optional[_Union[_record_pb2.SearchReport, _Mapping]] = ...) -> None: ...

class FetchedPartition(_message.Message):
    __slots__ = ["failure", "index", "response"]
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    RESPONSE_FIELD_NUMBER: _ClassVar[int]
    failure: _record_pb2.Failure
    index: int
    response: FetchResponse
    def __init__(self, index: _Optional[int] = ..., response: _Optional[_Union[FetchResponse, _Mapping]] = ..., failure: _Optional[_Union[_record_pb2.Failure, _Mapping]] = ...) -> None: ...

class GetLatestRequest(_message.Message):
    __slots__ = ["hashed_only", "key", "partition", "topic"]
    HASHED_ONLY_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    hashed_only: bool
    key: bytes
    partition: int
    topic: str
    def __init__(self, topic: _Optional[str] = ..., key: _Optional[bytes] = ..., partition: _Optional[int] = ..., hashed_only: bool = ...) -> None: ...

class GetLatestResponse(_message.Message):
    __slots__ = ["append_time_ms", "deleted", "lost_records", "offset", "partition", "record", "transaction_id"]
    APPEND_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    DELETED_FIELD_NUMBER: _ClassVar[int]
    LOST_RECORDS_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    RECORD_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_ID_FIELD_NUMBER: _ClassVar[int]
    append_time_ms: int
    deleted: bool
    lost_records: int
    offset: int
    partition: int
    record: _record_pb2.Record
    transaction_id: str
    def __init__(self, partition: _Optional[int] = ..., record: _Optional[_Union[_record_pb2.Record, _Mapping]] = ..., offset: _Optional[int] = ..., append_time_ms: _Optional[int] = ..., transaction_id: _Optional[str] = ..., lost_records: _Optional[int] = ..., deleted: bool = ...) -> None: ...

class PartitionFetch(_message.Message):
    __slots__ = ["max_bytes", "offset", "partition", "topic", "topic_id"]
    MAX_BYTES_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    max_bytes: int
    offset: int
    partition: int
    topic: str
    topic_id: int
    def __init__(self, topic: _Optional[str] = ..., topic_id: _Optional[int] = ..., partition: _Optional[int] = ..., offset: _Optional[int] = ..., max_bytes: _Optional[int] = ...) -> None: ...

class ResolveOffsetsRequest(_message.Message):
    __slots__ = ["partitions", "position", "topic"]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    partitions: _containers.RepeatedScalarFieldContainer[int]
    position: _record_pb2.Position
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partitions: _Optional[_Iterable[int]] = ..., position: _Optional[_Union[_record_pb2.Position, _Mapping]] = ...) -> None: ...

class ResolveOffsetsResponse(_message.Message):
    __slots__ = ["offsets", "partitions"]
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    offsets: _containers.RepeatedCompositeFieldContainer[ResolvedOffset]
    partitions: int
    def __init__(self, offsets: _Optional[_Iterable[_Union[ResolvedOffset, _Mapping]]] = ..., partitions: _Optional[int] = ...) -> None: ...

class ResolvedOffset(_message.Message):
    __slots__ = ["added", "failure", "high_watermark", "log_end_offset", "log_start_offset", "offset", "partition"]
    ADDED_FIELD_NUMBER: _ClassVar[int]
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    HIGH_WATERMARK_FIELD_NUMBER: _ClassVar[int]
    LOG_END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    LOG_START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    added: bool
    failure: _record_pb2.Failure
    high_watermark: int
    log_end_offset: int
    log_start_offset: int
    offset: int
    partition: int
    def __init__(self, partition: _Optional[int] = ..., offset: _Optional[int] = ..., log_start_offset: _Optional[int] = ..., high_watermark: _Optional[int] = ..., failure: _Optional[_Union[_record_pb2.Failure, _Mapping]] = ..., added: bool = ..., log_end_offset: _Optional[int] = ...) -> None: ...

class SubscribeProgress(_message.Message):
    __slots__ = ["caught_up", "done", "high_watermark", "next_offset", "partition", "partitions", "search", "served_by"]
    CAUGHT_UP_FIELD_NUMBER: _ClassVar[int]
    DONE_FIELD_NUMBER: _ClassVar[int]
    HIGH_WATERMARK_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    SEARCH_FIELD_NUMBER: _ClassVar[int]
    SERVED_BY_FIELD_NUMBER: _ClassVar[int]
    caught_up: bool
    done: bool
    high_watermark: int
    next_offset: int
    partition: int
    partitions: int
    search: _record_pb2.SearchReport
    served_by: int
    def __init__(self, partition: _Optional[int] = ..., next_offset: _Optional[int] = ..., high_watermark: _Optional[int] = ..., caught_up: bool = ..., done: bool = ..., served_by: _Optional[int] = ..., partitions: _Optional[int] = ..., search: _Optional[_Union[_record_pb2.SearchReport, _Mapping]] = ...) -> None: ...

class SubscribeRequest(_message.Message):
    __slots__ = ["accept_codecs", "consistency", "filter", "follow_growth", "max_staleness_ms", "on_data_loss", "partitions", "progress_interval_ms", "start", "start_offsets", "stop", "stop_offsets", "topic"]
    ACCEPT_CODECS_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    FOLLOW_GROWTH_FIELD_NUMBER: _ClassVar[int]
    MAX_STALENESS_MS_FIELD_NUMBER: _ClassVar[int]
    ON_DATA_LOSS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_INTERVAL_MS_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    START_OFFSETS_FIELD_NUMBER: _ClassVar[int]
    STOP_FIELD_NUMBER: _ClassVar[int]
    STOP_OFFSETS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    accept_codecs: _containers.RepeatedScalarFieldContainer[_record_pb2.Codec]
    consistency: _record_pb2.ReadConsistency
    filter: _record_pb2.Filter
    follow_growth: bool
    max_staleness_ms: int
    on_data_loss: _record_pb2.OnDataLoss
    partitions: _containers.RepeatedScalarFieldContainer[int]
    progress_interval_ms: int
    start: _record_pb2.Position
    start_offsets: _containers.RepeatedScalarFieldContainer[int]
    stop: _record_pb2.Position
    stop_offsets: _containers.RepeatedScalarFieldContainer[int]
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partitions: _Optional[_Iterable[int]] = ..., start: _Optional[_Union[_record_pb2.Position, _Mapping]] = ..., stop: _Optional[_Union[_record_pb2.Position, _Mapping]] = ..., progress_interval_ms: _Optional[int] = ..., accept_codecs: _Optional[_Iterable[_Union[_record_pb2.Codec, str]]] = ..., on_data_loss: _Optional[_Union[_record_pb2.OnDataLoss, str]] = ..., filter: _Optional[_Union[_record_pb2.Filter, _Mapping]] = ..., consistency: _Optional[_Union[_record_pb2.ReadConsistency, str]] = ..., max_staleness_ms: _Optional[int] = ..., start_offsets: _Optional[_Iterable[int]] = ..., stop_offsets: _Optional[_Iterable[int]] = ..., follow_growth: bool = ...) -> None: ...

class SubscribeResponse(_message.Message):
    __slots__ = ["data_loss", "going_away", "progress", "records"]
    DATA_LOSS_FIELD_NUMBER: _ClassVar[int]
    GOING_AWAY_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    data_loss: _record_pb2.DataLoss
    going_away: _record_pb2.GoingAway
    progress: SubscribeProgress
    records: SubscribedRecords
    def __init__(self, records: _Optional[_Union[SubscribedRecords, _Mapping]] = ..., progress: _Optional[_Union[SubscribeProgress, _Mapping]] = ..., going_away: _Optional[_Union[_record_pb2.GoingAway, _Mapping]] = ..., data_loss: _Optional[_Union[_record_pb2.DataLoss, _Mapping]] = ...) -> None: ...

class SubscribedRecords(_message.Message):
    __slots__ = ["batches", "compacted_before", "deletes_removed_before", "high_watermark", "log_start_offset", "next_offset", "partition", "search", "served_by", "staleness_ms"]
    BATCHES_FIELD_NUMBER: _ClassVar[int]
    COMPACTED_BEFORE_FIELD_NUMBER: _ClassVar[int]
    DELETES_REMOVED_BEFORE_FIELD_NUMBER: _ClassVar[int]
    HIGH_WATERMARK_FIELD_NUMBER: _ClassVar[int]
    LOG_START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    SEARCH_FIELD_NUMBER: _ClassVar[int]
    SERVED_BY_FIELD_NUMBER: _ClassVar[int]
    STALENESS_MS_FIELD_NUMBER: _ClassVar[int]
    batches: _containers.RepeatedCompositeFieldContainer[_record_pb2.StoredBatch]
    compacted_before: int
    deletes_removed_before: int
    high_watermark: int
    log_start_offset: int
    next_offset: int
    partition: int
    search: _record_pb2.SearchReport
    served_by: int
    staleness_ms: int
    def __init__(self, partition: _Optional[int] = ..., batches: _Optional[_Iterable[_Union[_record_pb2.StoredBatch, _Mapping]]] = ..., next_offset: _Optional[int] = ..., high_watermark: _Optional[int] = ..., served_by: _Optional[int] = ..., staleness_ms: _Optional[int] = ..., compacted_before: _Optional[int] = ..., deletes_removed_before: _Optional[int] = ..., log_start_offset: _Optional[int] = ..., search: _Optional[_Union[_record_pb2.SearchReport, _Mapping]] = ...) -> None: ...

class EmptyReason(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
