from almadia.v1 import producer_service_pb2 as _producer_service_pb2
from almadia.v1 import record_pb2 as _record_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
TRANSACTION_STATE_ABORTED: TransactionState
TRANSACTION_STATE_COMMITTED: TransactionState
TRANSACTION_STATE_EXPIRED: TransactionState
TRANSACTION_STATE_FORGOTTEN: TransactionState
TRANSACTION_STATE_OPEN: TransactionState
TRANSACTION_STATE_RELEASED: TransactionState
TRANSACTION_STATE_UNSPECIFIED: TransactionState

class AbortTransactionRequest(_message.Message):
    __slots__ = ["force", "transaction", "transaction_id"]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_ID_FIELD_NUMBER: _ClassVar[int]
    force: bool
    transaction: bytes
    transaction_id: str
    def __init__(self, transaction: _Optional[bytes] = ..., transaction_id: _Optional[str] = ..., force: bool = ...) -> None: ...

class AbortTransactionResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class AtomicPart(_message.Message):
    __slots__ = ["batch", "partition", "topic"]
    BATCH_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    batch: _record_pb2.RecordBatch
    partition: int
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., batch: _Optional[_Union[_record_pb2.RecordBatch, _Mapping]] = ...) -> None: ...

class BeginTransactionRequest(_message.Message):
    __slots__ = ["group", "like", "only", "producer_epoch", "producer_id", "timeout_ms"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    LIKE_FIELD_NUMBER: _ClassVar[int]
    ONLY_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_ID_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    group: str
    like: bytes
    only: _record_pb2.TopicPartition
    producer_epoch: int
    producer_id: str
    timeout_ms: int
    def __init__(self, group: _Optional[str] = ..., producer_id: _Optional[str] = ..., only: _Optional[_Union[_record_pb2.TopicPartition, _Mapping]] = ..., producer_epoch: _Optional[int] = ..., timeout_ms: _Optional[int] = ..., like: _Optional[bytes] = ...) -> None: ...

class BeginTransactionResponse(_message.Message):
    __slots__ = ["note", "producer_epoch", "timeout_ms", "transaction", "transaction_id"]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_ID_FIELD_NUMBER: _ClassVar[int]
    note: str
    producer_epoch: int
    timeout_ms: int
    transaction: bytes
    transaction_id: str
    def __init__(self, transaction: _Optional[bytes] = ..., producer_epoch: _Optional[int] = ..., note: _Optional[str] = ..., transaction_id: _Optional[str] = ..., timeout_ms: _Optional[int] = ...) -> None: ...

class CommitTransactionRequest(_message.Message):
    __slots__ = ["after", "expected_next_offset", "note", "offsets", "queue_receipts", "receipts", "record_count", "transaction"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    QUEUE_RECEIPTS_FIELD_NUMBER: _ClassVar[int]
    RECEIPTS_FIELD_NUMBER: _ClassVar[int]
    RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    after: bytes
    expected_next_offset: int
    note: str
    offsets: _containers.RepeatedCompositeFieldContainer[ComparedOffset]
    queue_receipts: _containers.RepeatedScalarFieldContainer[bytes]
    receipts: _containers.RepeatedScalarFieldContainer[bytes]
    record_count: int
    transaction: bytes
    def __init__(self, transaction: _Optional[bytes] = ..., receipts: _Optional[_Iterable[bytes]] = ..., record_count: _Optional[int] = ..., offsets: _Optional[_Iterable[_Union[ComparedOffset, _Mapping]]] = ..., note: _Optional[str] = ..., expected_next_offset: _Optional[int] = ..., after: _Optional[bytes] = ..., queue_receipts: _Optional[_Iterable[bytes]] = ...) -> None: ...

class CommitTransactionResponse(_message.Message):
    __slots__ = ["next_transaction", "pending", "records"]
    NEXT_TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    PENDING_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    next_transaction: bytes
    pending: _containers.RepeatedCompositeFieldContainer[_record_pb2.TopicPartition]
    records: _containers.RepeatedCompositeFieldContainer[ReleasedRecords]
    def __init__(self, records: _Optional[_Iterable[_Union[ReleasedRecords, _Mapping]]] = ..., pending: _Optional[_Iterable[_Union[_record_pb2.TopicPartition, _Mapping]]] = ..., next_transaction: _Optional[bytes] = ...) -> None: ...

class ComparedOffset(_message.Message):
    __slots__ = ["from_offset", "note", "offset", "source"]
    FROM_OFFSET_FIELD_NUMBER: _ClassVar[int]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    from_offset: int
    note: str
    offset: int
    source: _record_pb2.TopicPartition
    def __init__(self, source: _Optional[_Union[_record_pb2.TopicPartition, _Mapping]] = ..., offset: _Optional[int] = ..., note: _Optional[str] = ..., from_offset: _Optional[int] = ...) -> None: ...

class DeleteTransactionalProducersRequest(_message.Message):
    __slots__ = ["producers"]
    PRODUCERS_FIELD_NUMBER: _ClassVar[int]
    producers: _containers.RepeatedCompositeFieldContainer[_producer_service_pb2.ProducerToDelete]
    def __init__(self, producers: _Optional[_Iterable[_Union[_producer_service_pb2.ProducerToDelete, _Mapping]]] = ...) -> None: ...

class DeleteTransactionalProducersResponse(_message.Message):
    __slots__ = ["deleted_ids", "kept_ids"]
    DELETED_IDS_FIELD_NUMBER: _ClassVar[int]
    KEPT_IDS_FIELD_NUMBER: _ClassVar[int]
    deleted_ids: _containers.RepeatedScalarFieldContainer[str]
    kept_ids: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, deleted_ids: _Optional[_Iterable[str]] = ..., kept_ids: _Optional[_Iterable[str]] = ...) -> None: ...

class GetTransactionRequest(_message.Message):
    __slots__ = ["transaction", "transaction_id"]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_ID_FIELD_NUMBER: _ClassVar[int]
    transaction: bytes
    transaction_id: str
    def __init__(self, transaction: _Optional[bytes] = ..., transaction_id: _Optional[str] = ...) -> None: ...

class GetTransactionResponse(_message.Message):
    __slots__ = ["transaction", "unreachable_broker_ids"]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    UNREACHABLE_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    transaction: TransactionInfo
    unreachable_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, transaction: _Optional[_Union[TransactionInfo, _Mapping]] = ..., unreachable_broker_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class ListProducerNotesRequest(_message.Message):
    __slots__ = ["page_token"]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    page_token: str
    def __init__(self, page_token: _Optional[str] = ...) -> None: ...

class ListProducerNotesResponse(_message.Message):
    __slots__ = ["next_page_token", "notes", "restricted"]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    NOTES_FIELD_NUMBER: _ClassVar[int]
    RESTRICTED_FIELD_NUMBER: _ClassVar[int]
    next_page_token: str
    notes: _containers.RepeatedCompositeFieldContainer[ProducerNote]
    restricted: bool
    def __init__(self, notes: _Optional[_Iterable[_Union[ProducerNote, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., restricted: bool = ...) -> None: ...

class ListTransactionalProducersRequest(_message.Message):
    __slots__ = ["page_token"]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    page_token: str
    def __init__(self, page_token: _Optional[str] = ...) -> None: ...

class ListTransactionalProducersResponse(_message.Message):
    __slots__ = ["next_page_token", "producers"]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PRODUCERS_FIELD_NUMBER: _ClassVar[int]
    next_page_token: str
    producers: _containers.RepeatedCompositeFieldContainer[TransactionalProducerInfo]
    def __init__(self, producers: _Optional[_Iterable[_Union[TransactionalProducerInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class ListTransactionsRequest(_message.Message):
    __slots__ = ["page_size", "page_token", "topic"]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    page_size: int
    page_token: str
    topic: str
    def __init__(self, page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., topic: _Optional[str] = ...) -> None: ...

class ListTransactionsResponse(_message.Message):
    __slots__ = ["next_page_token", "transactions", "unreachable_broker_ids"]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TRANSACTIONS_FIELD_NUMBER: _ClassVar[int]
    UNREACHABLE_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    next_page_token: str
    transactions: _containers.RepeatedCompositeFieldContainer[TransactionInfo]
    unreachable_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, transactions: _Optional[_Iterable[_Union[TransactionInfo, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., unreachable_broker_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class ProduceAtomicRequest(_message.Message):
    __slots__ = ["group", "note", "offsets", "parts", "queue_receipts", "transaction"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    PARTS_FIELD_NUMBER: _ClassVar[int]
    QUEUE_RECEIPTS_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    group: str
    note: str
    offsets: _containers.RepeatedCompositeFieldContainer[ComparedOffset]
    parts: _containers.RepeatedCompositeFieldContainer[AtomicPart]
    queue_receipts: _containers.RepeatedScalarFieldContainer[bytes]
    transaction: bytes
    def __init__(self, parts: _Optional[_Iterable[_Union[AtomicPart, _Mapping]]] = ..., offsets: _Optional[_Iterable[_Union[ComparedOffset, _Mapping]]] = ..., transaction: _Optional[bytes] = ..., group: _Optional[str] = ..., note: _Optional[str] = ..., queue_receipts: _Optional[_Iterable[bytes]] = ...) -> None: ...

class ProduceAtomicResponse(_message.Message):
    __slots__ = ["next_transaction", "pending", "records"]
    NEXT_TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    PENDING_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    next_transaction: bytes
    pending: _containers.RepeatedCompositeFieldContainer[_record_pb2.TopicPartition]
    records: _containers.RepeatedCompositeFieldContainer[ReleasedRecords]
    def __init__(self, records: _Optional[_Iterable[_Union[ReleasedRecords, _Mapping]]] = ..., pending: _Optional[_Iterable[_Union[_record_pb2.TopicPartition, _Mapping]]] = ..., next_transaction: _Optional[bytes] = ...) -> None: ...

class ProducerNote(_message.Message):
    __slots__ = ["note", "producer_id", "used_ms"]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_ID_FIELD_NUMBER: _ClassVar[int]
    USED_MS_FIELD_NUMBER: _ClassVar[int]
    note: str
    producer_id: str
    used_ms: int
    def __init__(self, producer_id: _Optional[str] = ..., note: _Optional[str] = ..., used_ms: _Optional[int] = ...) -> None: ...

class ReleasedRecords(_message.Message):
    __slots__ = ["first_offset", "lost_records", "partition", "record_count", "topic"]
    FIRST_OFFSET_FIELD_NUMBER: _ClassVar[int]
    LOST_RECORDS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    first_offset: int
    lost_records: int
    partition: int
    record_count: int
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., first_offset: _Optional[int] = ..., record_count: _Optional[int] = ..., lost_records: _Optional[int] = ...) -> None: ...

class StagedRecords(_message.Message):
    __slots__ = ["bytes", "first_offset", "records", "source"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    FIRST_OFFSET_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    first_offset: int
    records: int
    source: _record_pb2.TopicPartition
    def __init__(self, source: _Optional[_Union[_record_pb2.TopicPartition, _Mapping]] = ..., records: _Optional[int] = ..., bytes: _Optional[int] = ..., first_offset: _Optional[int] = ...) -> None: ...

class TransactionInfo(_message.Message):
    __slots__ = ["begin_time_ms", "deadline_ms", "group", "kafka", "pending", "producer_epoch", "producer_id", "staged", "state", "transaction_id"]
    BEGIN_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    DEADLINE_MS_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    KAFKA_FIELD_NUMBER: _ClassVar[int]
    PENDING_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_ID_FIELD_NUMBER: _ClassVar[int]
    STAGED_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_ID_FIELD_NUMBER: _ClassVar[int]
    begin_time_ms: int
    deadline_ms: int
    group: str
    kafka: bool
    pending: _containers.RepeatedCompositeFieldContainer[_record_pb2.TopicPartition]
    producer_epoch: int
    producer_id: str
    staged: _containers.RepeatedCompositeFieldContainer[StagedRecords]
    state: TransactionState
    transaction_id: str
    def __init__(self, transaction_id: _Optional[str] = ..., state: _Optional[_Union[TransactionState, str]] = ..., deadline_ms: _Optional[int] = ..., begin_time_ms: _Optional[int] = ..., group: _Optional[str] = ..., producer_id: _Optional[str] = ..., producer_epoch: _Optional[int] = ..., staged: _Optional[_Iterable[_Union[StagedRecords, _Mapping]]] = ..., pending: _Optional[_Iterable[_Union[_record_pb2.TopicPartition, _Mapping]]] = ..., kafka: bool = ...) -> None: ...

class TransactionalProducerInfo(_message.Message):
    __slots__ = ["has_note", "producer_epoch", "producer_id", "used_ms"]
    HAS_NOTE_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_ID_FIELD_NUMBER: _ClassVar[int]
    USED_MS_FIELD_NUMBER: _ClassVar[int]
    has_note: bool
    producer_epoch: int
    producer_id: str
    used_ms: int
    def __init__(self, producer_id: _Optional[str] = ..., producer_epoch: _Optional[int] = ..., used_ms: _Optional[int] = ..., has_note: bool = ...) -> None: ...

class TransactionState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
