from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

CODEC_GZIP: Codec
CODEC_LZ4: Codec
CODEC_UNSPECIFIED: Codec
CODEC_ZSTD: Codec
DESCRIPTOR: _descriptor.FileDescriptor
DURABILITY_QUORUM_BUFFERED: Durability
DURABILITY_QUORUM_SYNCED: Durability
DURABILITY_UNSPECIFIED: Durability
ON_DATA_LOSS_FAIL: OnDataLoss
ON_DATA_LOSS_SKIP: OnDataLoss
ON_DATA_LOSS_UNSPECIFIED: OnDataLoss
READ_CONSISTENCY_BOUNDED_STALENESS: ReadConsistency
READ_CONSISTENCY_LEADER: ReadConsistency
READ_CONSISTENCY_UNSPECIFIED: ReadConsistency
VIEW_INTEGER: View
VIEW_MESSAGE_PACK: View
VIEW_PROTOBUF: View
VIEW_SCHEMA: View
VIEW_STORED: View
VIEW_UNSPECIFIED: View
WRITE_OUTCOME_APPLIED: WriteOutcome
WRITE_OUTCOME_DUPLICATE: WriteOutcome
WRITE_OUTCOME_NOT_APPLIED: WriteOutcome
WRITE_OUTCOME_STAGED: WriteOutcome
WRITE_OUTCOME_UNKNOWN: WriteOutcome
WRITE_OUTCOME_UNSPECIFIED: WriteOutcome

class CompressedRecords(_message.Message):
    __slots__ = ["codec", "data", "record_count", "uncompressed_bytes"]
    CODEC_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    UNCOMPRESSED_BYTES_FIELD_NUMBER: _ClassVar[int]
    codec: Codec
    data: bytes
    record_count: int
    uncompressed_bytes: int
    def __init__(self, codec: _Optional[_Union[Codec, str]] = ..., data: _Optional[bytes] = ..., record_count: _Optional[int] = ..., uncompressed_bytes: _Optional[int] = ...) -> None: ...

class DataLoss(_message.Message):
    __slots__ = ["from_offset", "lost_records", "next_offset", "partition"]
    FROM_OFFSET_FIELD_NUMBER: _ClassVar[int]
    LOST_RECORDS_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    from_offset: int
    lost_records: int
    next_offset: int
    partition: int
    def __init__(self, partition: _Optional[int] = ..., from_offset: _Optional[int] = ..., next_offset: _Optional[int] = ..., lost_records: _Optional[int] = ...) -> None: ...

class Earliest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class Failure(_message.Message):
    __slots__ = ["code", "message", "metadata", "reason"]
    class MetadataEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    CODE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    code: int
    message: str
    metadata: _containers.ScalarMap[str, str]
    reason: str
    def __init__(self, code: _Optional[int] = ..., reason: _Optional[str] = ..., message: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ...) -> None: ...

class Filter(_message.Message):
    __slots__ = ["from_time_ms", "headers", "key", "key_prefix", "key_view", "message_name", "text", "time_zone", "to_time_ms", "value_view", "where"]
    FROM_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    HEADERS_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    KEY_PREFIX_FIELD_NUMBER: _ClassVar[int]
    KEY_VIEW_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_NAME_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    TO_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    VALUE_VIEW_FIELD_NUMBER: _ClassVar[int]
    WHERE_FIELD_NUMBER: _ClassVar[int]
    from_time_ms: int
    headers: _containers.RepeatedCompositeFieldContainer[Header]
    key: bytes
    key_prefix: bytes
    key_view: View
    message_name: str
    text: str
    time_zone: str
    to_time_ms: int
    value_view: View
    where: str
    def __init__(self, key_prefix: _Optional[bytes] = ..., headers: _Optional[_Iterable[_Union[Header, _Mapping]]] = ..., key: _Optional[bytes] = ..., text: _Optional[str] = ..., where: _Optional[str] = ..., time_zone: _Optional[str] = ..., from_time_ms: _Optional[int] = ..., to_time_ms: _Optional[int] = ..., key_view: _Optional[_Union[View, str]] = ..., value_view: _Optional[_Union[View, str]] = ..., message_name: _Optional[str] = ...) -> None: ...

class GoingAway(_message.Message):
    __slots__ = ["endpoints", "grace_ms", "reason"]
    ENDPOINTS_FIELD_NUMBER: _ClassVar[int]
    GRACE_MS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    endpoints: _containers.RepeatedScalarFieldContainer[str]
    grace_ms: int
    reason: str
    def __init__(self, grace_ms: _Optional[int] = ..., endpoints: _Optional[_Iterable[str]] = ..., reason: _Optional[str] = ...) -> None: ...

class Header(_message.Message):
    __slots__ = ["key", "value", "value_is_null"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    VALUE_IS_NULL_FIELD_NUMBER: _ClassVar[int]
    key: str
    value: bytes
    value_is_null: bool
    def __init__(self, key: _Optional[str] = ..., value: _Optional[bytes] = ..., value_is_null: bool = ...) -> None: ...

class Latest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class Position(_message.Message):
    __slots__ = ["earliest", "latest", "offset", "tail_records", "timestamp_ms"]
    EARLIEST_FIELD_NUMBER: _ClassVar[int]
    LATEST_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    TAIL_RECORDS_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_MS_FIELD_NUMBER: _ClassVar[int]
    earliest: Earliest
    latest: Latest
    offset: int
    tail_records: int
    timestamp_ms: int
    def __init__(self, offset: _Optional[int] = ..., earliest: _Optional[_Union[Earliest, _Mapping]] = ..., latest: _Optional[_Union[Latest, _Mapping]] = ..., timestamp_ms: _Optional[int] = ..., tail_records: _Optional[int] = ...) -> None: ...

class ProducerStamp(_message.Message):
    __slots__ = ["complete_from", "epoch", "producer_id", "ranges", "routed"]
    COMPLETE_FROM_FIELD_NUMBER: _ClassVar[int]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_ID_FIELD_NUMBER: _ClassVar[int]
    RANGES_FIELD_NUMBER: _ClassVar[int]
    ROUTED_FIELD_NUMBER: _ClassVar[int]
    complete_from: int
    epoch: int
    producer_id: str
    ranges: _containers.RepeatedCompositeFieldContainer[SequenceRange]
    routed: bool
    def __init__(self, producer_id: _Optional[str] = ..., epoch: _Optional[int] = ..., routed: bool = ..., ranges: _Optional[_Iterable[_Union[SequenceRange, _Mapping]]] = ..., complete_from: _Optional[int] = ...) -> None: ...

class Record(_message.Message):
    __slots__ = ["headers", "key", "record_id", "timestamp_ms", "value"]
    HEADERS_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    RECORD_ID_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_MS_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    headers: _containers.RepeatedCompositeFieldContainer[Header]
    key: bytes
    record_id: bytes
    timestamp_ms: int
    value: bytes
    def __init__(self, key: _Optional[bytes] = ..., value: _Optional[bytes] = ..., headers: _Optional[_Iterable[_Union[Header, _Mapping]]] = ..., timestamp_ms: _Optional[int] = ..., record_id: _Optional[bytes] = ...) -> None: ...

class RecordBatch(_message.Message):
    __slots__ = ["compressed", "crc32c", "record_count", "records"]
    COMPRESSED_FIELD_NUMBER: _ClassVar[int]
    CRC32C_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    compressed: CompressedRecords
    crc32c: int
    record_count: int
    records: RecordSet
    def __init__(self, records: _Optional[_Union[RecordSet, _Mapping]] = ..., compressed: _Optional[_Union[CompressedRecords, _Mapping]] = ..., crc32c: _Optional[int] = ..., record_count: _Optional[int] = ...) -> None: ...

class RecordSet(_message.Message):
    __slots__ = ["records"]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    records: _containers.RepeatedCompositeFieldContainer[Record]
    def __init__(self, records: _Optional[_Iterable[_Union[Record, _Mapping]]] = ...) -> None: ...

class RoutingHint(_message.Message):
    __slots__ = ["endpoint", "leader_broker_id", "term"]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    LEADER_BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    endpoint: str
    leader_broker_id: int
    term: int
    def __init__(self, leader_broker_id: _Optional[int] = ..., endpoint: _Optional[str] = ..., term: _Optional[int] = ...) -> None: ...

class SearchReport(_message.Message):
    __slots__ = ["binary_records", "bytes", "json_values", "not_json_values", "records", "uncompared_values", "undecoded_records", "values_with_field"]
    class ValuesWithFieldEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: int
        def __init__(self, key: _Optional[str] = ..., value: _Optional[int] = ...) -> None: ...
    BINARY_RECORDS_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    JSON_VALUES_FIELD_NUMBER: _ClassVar[int]
    NOT_JSON_VALUES_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    UNCOMPARED_VALUES_FIELD_NUMBER: _ClassVar[int]
    UNDECODED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    VALUES_WITH_FIELD_FIELD_NUMBER: _ClassVar[int]
    binary_records: int
    bytes: int
    json_values: int
    not_json_values: int
    records: int
    uncompared_values: int
    undecoded_records: int
    values_with_field: _containers.ScalarMap[str, int]
    def __init__(self, records: _Optional[int] = ..., bytes: _Optional[int] = ..., undecoded_records: _Optional[int] = ..., binary_records: _Optional[int] = ..., json_values: _Optional[int] = ..., not_json_values: _Optional[int] = ..., uncompared_values: _Optional[int] = ..., values_with_field: _Optional[_Mapping[str, int]] = ...) -> None: ...

class SequenceRange(_message.Message):
    __slots__ = ["duplicate_count", "first_sequence", "last_sequence", "record_count"]
    DUPLICATE_COUNT_FIELD_NUMBER: _ClassVar[int]
    FIRST_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    LAST_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    duplicate_count: int
    first_sequence: int
    last_sequence: int
    record_count: int
    def __init__(self, first_sequence: _Optional[int] = ..., last_sequence: _Optional[int] = ..., record_count: _Optional[int] = ..., duplicate_count: _Optional[int] = ...) -> None: ...

class StoredBatch(_message.Message):
    __slots__ = ["append_time_ms", "compressed", "crc32c", "first_offset", "offset_deltas", "producer", "record_count", "records", "term", "transaction_id"]
    APPEND_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    COMPRESSED_FIELD_NUMBER: _ClassVar[int]
    CRC32C_FIELD_NUMBER: _ClassVar[int]
    FIRST_OFFSET_FIELD_NUMBER: _ClassVar[int]
    OFFSET_DELTAS_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_ID_FIELD_NUMBER: _ClassVar[int]
    append_time_ms: int
    compressed: CompressedRecords
    crc32c: int
    first_offset: int
    offset_deltas: _containers.RepeatedScalarFieldContainer[int]
    producer: ProducerStamp
    record_count: int
    records: RecordSet
    term: int
    transaction_id: str
    def __init__(self, first_offset: _Optional[int] = ..., append_time_ms: _Optional[int] = ..., term: _Optional[int] = ..., records: _Optional[_Union[RecordSet, _Mapping]] = ..., compressed: _Optional[_Union[CompressedRecords, _Mapping]] = ..., crc32c: _Optional[int] = ..., record_count: _Optional[int] = ..., offset_deltas: _Optional[_Iterable[int]] = ..., producer: _Optional[_Union[ProducerStamp, _Mapping]] = ..., transaction_id: _Optional[str] = ...) -> None: ...

class TopicPartition(_message.Message):
    __slots__ = ["partition", "topic"]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    partition: int
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ...) -> None: ...

class Codec(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class OnDataLoss(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class View(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class ReadConsistency(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class Durability(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class WriteOutcome(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
