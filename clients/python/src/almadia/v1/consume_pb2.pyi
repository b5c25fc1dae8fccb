from almadia.v1 import record_pb2 as _record_pb2
from almadia.v1 import transaction_service_pb2 as _transaction_service_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DELIVERY_MODE_AT_LEAST_ONCE: DeliveryMode
DELIVERY_MODE_AT_MOST_ONCE: DeliveryMode
DELIVERY_MODE_EXACTLY_ONCE: DeliveryMode
DELIVERY_MODE_UNSPECIFIED: DeliveryMode
DESCRIPTOR: _descriptor.FileDescriptor
REVOKE_REASON_BALANCE: RevokeReason
REVOKE_REASON_PAUSED: RevokeReason
REVOKE_REASON_RESET: RevokeReason
REVOKE_REASON_TIMEOUT: RevokeReason
REVOKE_REASON_UNSPECIFIED: RevokeReason
REVOKE_REASON_UNSUBSCRIBED: RevokeReason
WAIT_REASON_CAUGHT_UP: WaitReason
WAIT_REASON_NOT_READ: WaitReason
WAIT_REASON_NO_CREDIT: WaitReason
WAIT_REASON_PAUSED: WaitReason
WAIT_REASON_REVOKING: WaitReason
WAIT_REASON_UNAVAILABLE: WaitReason
WAIT_REASON_UNSPECIFIED: WaitReason

class CommitResult(_message.Message):
    __slots__ = ["committed_offset", "failure", "partition_session_id"]
    COMMITTED_OFFSET_FIELD_NUMBER: _ClassVar[int]
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    PARTITION_SESSION_ID_FIELD_NUMBER: _ClassVar[int]
    committed_offset: int
    failure: _record_pb2.Failure
    partition_session_id: int
    def __init__(self, partition_session_id: _Optional[int] = ..., committed_offset: _Optional[int] = ..., failure: _Optional[_Union[_record_pb2.Failure, _Mapping]] = ...) -> None: ...

class ConsumeAssigned(_message.Message):
    __slots__ = ["high_watermark", "partition_session_id", "resumed", "source", "start_offset", "topic_id"]
    HIGH_WATERMARK_FIELD_NUMBER: _ClassVar[int]
    PARTITION_SESSION_ID_FIELD_NUMBER: _ClassVar[int]
    RESUMED_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    high_watermark: int
    partition_session_id: int
    resumed: bool
    source: _record_pb2.TopicPartition
    start_offset: int
    topic_id: int
    def __init__(self, partition_session_id: _Optional[int] = ..., source: _Optional[_Union[_record_pb2.TopicPartition, _Mapping]] = ..., start_offset: _Optional[int] = ..., high_watermark: _Optional[int] = ..., resumed: bool = ..., topic_id: _Optional[int] = ...) -> None: ...

class ConsumeCommit(_message.Message):
    __slots__ = ["commit_id", "gives_back", "offsets", "receipts", "record_count", "transaction"]
    COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    GIVES_BACK_FIELD_NUMBER: _ClassVar[int]
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    RECEIPTS_FIELD_NUMBER: _ClassVar[int]
    RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    commit_id: int
    gives_back: bool
    offsets: _containers.RepeatedCompositeFieldContainer[SessionOffset]
    receipts: _containers.RepeatedScalarFieldContainer[bytes]
    record_count: int
    transaction: bytes
    def __init__(self, commit_id: _Optional[int] = ..., offsets: _Optional[_Iterable[_Union[SessionOffset, _Mapping]]] = ..., transaction: _Optional[bytes] = ..., receipts: _Optional[_Iterable[bytes]] = ..., record_count: _Optional[int] = ..., gives_back: bool = ...) -> None: ...

class ConsumeCommitted(_message.Message):
    __slots__ = ["commit_id", "failure", "next_transaction", "pending", "records", "results"]
    COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    NEXT_TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    PENDING_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    commit_id: int
    failure: _record_pb2.Failure
    next_transaction: bytes
    pending: _containers.RepeatedCompositeFieldContainer[_record_pb2.TopicPartition]
    records: _containers.RepeatedCompositeFieldContainer[_transaction_service_pb2.ReleasedRecords]
    results: _containers.RepeatedCompositeFieldContainer[CommitResult]
    def __init__(self, commit_id: _Optional[int] = ..., results: _Optional[_Iterable[_Union[CommitResult, _Mapping]]] = ..., next_transaction: _Optional[bytes] = ..., records: _Optional[_Iterable[_Union[_transaction_service_pb2.ReleasedRecords, _Mapping]]] = ..., pending: _Optional[_Iterable[_Union[_record_pb2.TopicPartition, _Mapping]]] = ..., failure: _Optional[_Union[_record_pb2.Failure, _Mapping]] = ...) -> None: ...

class ConsumeCredit(_message.Message):
    __slots__ = ["bytes", "partition_session_id", "records"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    PARTITION_SESSION_ID_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    partition_session_id: int
    records: int
    def __init__(self, records: _Optional[int] = ..., bytes: _Optional[int] = ..., partition_session_id: _Optional[int] = ...) -> None: ...

class ConsumeDataLoss(_message.Message):
    __slots__ = ["deletes_missed", "from_offset", "partition_session_id", "to_offset"]
    DELETES_MISSED_FIELD_NUMBER: _ClassVar[int]
    FROM_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_SESSION_ID_FIELD_NUMBER: _ClassVar[int]
    TO_OFFSET_FIELD_NUMBER: _ClassVar[int]
    deletes_missed: bool
    from_offset: int
    partition_session_id: int
    to_offset: int
    def __init__(self, partition_session_id: _Optional[int] = ..., from_offset: _Optional[int] = ..., to_offset: _Optional[int] = ..., deletes_missed: bool = ...) -> None: ...

class ConsumeDirectReads(_message.Message):
    __slots__ = ["reads", "sent_at"]
    READS_FIELD_NUMBER: _ClassVar[int]
    SENT_AT_FIELD_NUMBER: _ClassVar[int]
    reads: _containers.RepeatedCompositeFieldContainer[DirectRead]
    sent_at: int
    def __init__(self, sent_at: _Optional[int] = ..., reads: _Optional[_Iterable[_Union[DirectRead, _Mapping]]] = ...) -> None: ...

class ConsumeHeartbeat(_message.Message):
    __slots__ = ["stalled"]
    STALLED_FIELD_NUMBER: _ClassVar[int]
    stalled: bool
    def __init__(self, stalled: bool = ...) -> None: ...

class ConsumeLease(_message.Message):
    __slots__ = ["duration_ms", "sent_at"]
    DURATION_MS_FIELD_NUMBER: _ClassVar[int]
    SENT_AT_FIELD_NUMBER: _ClassVar[int]
    duration_ms: int
    sent_at: int
    def __init__(self, sent_at: _Optional[int] = ..., duration_ms: _Optional[int] = ...) -> None: ...

class ConsumeLeave(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class ConsumeOpen(_message.Message):
    __slots__ = ["accept_codecs", "delivery", "filter", "group", "initial_position", "member_id", "member_name", "on_data_loss", "partition_credit_bytes", "progress_interval_ms", "reads_directly", "resume_window_ms", "revoke_timeout_ms", "session_timeout_ms", "stall_limit_ms", "topic_glob", "topics", "zone"]
    ACCEPT_CODECS_FIELD_NUMBER: _ClassVar[int]
    DELIVERY_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    INITIAL_POSITION_FIELD_NUMBER: _ClassVar[int]
    MEMBER_ID_FIELD_NUMBER: _ClassVar[int]
    MEMBER_NAME_FIELD_NUMBER: _ClassVar[int]
    ON_DATA_LOSS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_CREDIT_BYTES_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_INTERVAL_MS_FIELD_NUMBER: _ClassVar[int]
    READS_DIRECTLY_FIELD_NUMBER: _ClassVar[int]
    RESUME_WINDOW_MS_FIELD_NUMBER: _ClassVar[int]
    REVOKE_TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    SESSION_TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    STALL_LIMIT_MS_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_GLOB_FIELD_NUMBER: _ClassVar[int]
    ZONE_FIELD_NUMBER: _ClassVar[int]
    accept_codecs: _containers.RepeatedScalarFieldContainer[_record_pb2.Codec]
    delivery: DeliveryMode
    filter: _record_pb2.Filter
    group: str
    initial_position: _record_pb2.Position
    member_id: str
    member_name: str
    on_data_loss: _record_pb2.OnDataLoss
    partition_credit_bytes: int
    progress_interval_ms: int
    reads_directly: bool
    resume_window_ms: int
    revoke_timeout_ms: int
    session_timeout_ms: int
    stall_limit_ms: int
    topic_glob: str
    topics: _containers.RepeatedScalarFieldContainer[str]
    zone: str
    def __init__(self, group: _Optional[str] = ..., member_id: _Optional[str] = ..., topics: _Optional[_Iterable[str]] = ..., topic_glob: _Optional[str] = ..., initial_position: _Optional[_Union[_record_pb2.Position, _Mapping]] = ..., delivery: _Optional[_Union[DeliveryMode, str]] = ..., resume_window_ms: _Optional[int] = ..., revoke_timeout_ms: _Optional[int] = ..., on_data_loss: _Optional[_Union[_record_pb2.OnDataLoss, str]] = ..., zone: _Optional[str] = ..., accept_codecs: _Optional[_Iterable[_Union[_record_pb2.Codec, str]]] = ..., stall_limit_ms: _Optional[int] = ..., progress_interval_ms: _Optional[int] = ..., member_name: _Optional[str] = ..., filter: _Optional[_Union[_record_pb2.Filter, _Mapping]] = ..., session_timeout_ms: _Optional[int] = ..., partition_credit_bytes: _Optional[int] = ..., reads_directly: bool = ...) -> None: ...

class ConsumeOpened(_message.Message):
    __slots__ = ["is_new_member", "member_epoch", "member_id", "missing_topics", "partition_credit_bytes", "resume_window_ms", "session_timeout_ms", "transaction"]
    IS_NEW_MEMBER_FIELD_NUMBER: _ClassVar[int]
    MEMBER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    MEMBER_ID_FIELD_NUMBER: _ClassVar[int]
    MISSING_TOPICS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_CREDIT_BYTES_FIELD_NUMBER: _ClassVar[int]
    RESUME_WINDOW_MS_FIELD_NUMBER: _ClassVar[int]
    SESSION_TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    is_new_member: bool
    member_epoch: int
    member_id: str
    missing_topics: _containers.RepeatedScalarFieldContainer[str]
    partition_credit_bytes: int
    resume_window_ms: int
    session_timeout_ms: int
    transaction: bytes
    def __init__(self, member_id: _Optional[str] = ..., member_epoch: _Optional[int] = ..., resume_window_ms: _Optional[int] = ..., transaction: _Optional[bytes] = ..., missing_topics: _Optional[_Iterable[str]] = ..., session_timeout_ms: _Optional[int] = ..., partition_credit_bytes: _Optional[int] = ..., is_new_member: bool = ...) -> None: ...

class ConsumePartitionError(_message.Message):
    __slots__ = ["failure", "partition_session_id"]
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    PARTITION_SESSION_ID_FIELD_NUMBER: _ClassVar[int]
    failure: _record_pb2.Failure
    partition_session_id: int
    def __init__(self, partition_session_id: _Optional[int] = ..., failure: _Optional[_Union[_record_pb2.Failure, _Mapping]] = ...) -> None: ...

class ConsumePause(_message.Message):
    __slots__ = ["partition_session_ids"]
    PARTITION_SESSION_IDS_FIELD_NUMBER: _ClassVar[int]
    partition_session_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, partition_session_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class ConsumeProgress(_message.Message):
    __slots__ = ["high_watermark", "next_offset", "partition_session_id", "reason"]
    HIGH_WATERMARK_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_SESSION_ID_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    high_watermark: int
    next_offset: int
    partition_session_id: int
    reason: WaitReason
    def __init__(self, partition_session_id: _Optional[int] = ..., next_offset: _Optional[int] = ..., high_watermark: _Optional[int] = ..., reason: _Optional[_Union[WaitReason, str]] = ...) -> None: ...

class ConsumeRecords(_message.Message):
    __slots__ = ["batches", "charged_bytes", "charged_records", "compacted_before", "deletes_removed_before", "high_watermark", "leader_broker_id", "log_start_offset", "next_offset", "partition_session_id"]
    BATCHES_FIELD_NUMBER: _ClassVar[int]
    CHARGED_BYTES_FIELD_NUMBER: _ClassVar[int]
    CHARGED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    COMPACTED_BEFORE_FIELD_NUMBER: _ClassVar[int]
    DELETES_REMOVED_BEFORE_FIELD_NUMBER: _ClassVar[int]
    HIGH_WATERMARK_FIELD_NUMBER: _ClassVar[int]
    LEADER_BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    LOG_START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_SESSION_ID_FIELD_NUMBER: _ClassVar[int]
    batches: _containers.RepeatedCompositeFieldContainer[_record_pb2.StoredBatch]
    charged_bytes: int
    charged_records: int
    compacted_before: int
    deletes_removed_before: int
    high_watermark: int
    leader_broker_id: int
    log_start_offset: int
    next_offset: int
    partition_session_id: int
    def __init__(self, partition_session_id: _Optional[int] = ..., batches: _Optional[_Iterable[_Union[_record_pb2.StoredBatch, _Mapping]]] = ..., next_offset: _Optional[int] = ..., high_watermark: _Optional[int] = ..., charged_records: _Optional[int] = ..., charged_bytes: _Optional[int] = ..., compacted_before: _Optional[int] = ..., deletes_removed_before: _Optional[int] = ..., log_start_offset: _Optional[int] = ..., leader_broker_id: _Optional[int] = ...) -> None: ...

class ConsumeRequest(_message.Message):
    __slots__ = ["commit", "credit", "direct_reads", "heartbeat", "leave", "open", "pause", "resume", "revoke_done", "seek"]
    COMMIT_FIELD_NUMBER: _ClassVar[int]
    CREDIT_FIELD_NUMBER: _ClassVar[int]
    DIRECT_READS_FIELD_NUMBER: _ClassVar[int]
    HEARTBEAT_FIELD_NUMBER: _ClassVar[int]
    LEAVE_FIELD_NUMBER: _ClassVar[int]
    OPEN_FIELD_NUMBER: _ClassVar[int]
    PAUSE_FIELD_NUMBER: _ClassVar[int]
    RESUME_FIELD_NUMBER: _ClassVar[int]
    REVOKE_DONE_FIELD_NUMBER: _ClassVar[int]
    SEEK_FIELD_NUMBER: _ClassVar[int]
    commit: ConsumeCommit
    credit: ConsumeCredit
    direct_reads: ConsumeDirectReads
    heartbeat: ConsumeHeartbeat
    leave: ConsumeLeave
    open: ConsumeOpen
    pause: ConsumePause
    resume: ConsumeResume
    revoke_done: ConsumeRevokeDone
    seek: ConsumeSeek
    def __init__(self, open: _Optional[_Union[ConsumeOpen, _Mapping]] = ..., credit: _Optional[_Union[ConsumeCredit, _Mapping]] = ..., commit: _Optional[_Union[ConsumeCommit, _Mapping]] = ..., revoke_done: _Optional[_Union[ConsumeRevokeDone, _Mapping]] = ..., pause: _Optional[_Union[ConsumePause, _Mapping]] = ..., resume: _Optional[_Union[ConsumeResume, _Mapping]] = ..., seek: _Optional[_Union[ConsumeSeek, _Mapping]] = ..., leave: _Optional[_Union[ConsumeLeave, _Mapping]] = ..., heartbeat: _Optional[_Union[ConsumeHeartbeat, _Mapping]] = ..., direct_reads: _Optional[_Union[ConsumeDirectReads, _Mapping]] = ...) -> None: ...

class ConsumeResponse(_message.Message):
    __slots__ = ["assigned", "committed", "data_loss", "going_away", "lease", "opened", "partition_error", "progress", "records", "revoked", "revoking", "seeked"]
    ASSIGNED_FIELD_NUMBER: _ClassVar[int]
    COMMITTED_FIELD_NUMBER: _ClassVar[int]
    DATA_LOSS_FIELD_NUMBER: _ClassVar[int]
    GOING_AWAY_FIELD_NUMBER: _ClassVar[int]
    LEASE_FIELD_NUMBER: _ClassVar[int]
    OPENED_FIELD_NUMBER: _ClassVar[int]
    PARTITION_ERROR_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    REVOKED_FIELD_NUMBER: _ClassVar[int]
    REVOKING_FIELD_NUMBER: _ClassVar[int]
    SEEKED_FIELD_NUMBER: _ClassVar[int]
    assigned: ConsumeAssigned
    committed: ConsumeCommitted
    data_loss: ConsumeDataLoss
    going_away: _record_pb2.GoingAway
    lease: ConsumeLease
    opened: ConsumeOpened
    partition_error: ConsumePartitionError
    progress: ConsumeProgress
    records: ConsumeRecords
    revoked: ConsumeRevoked
    revoking: ConsumeRevoking
    seeked: ConsumeSeeked
    def __init__(self, opened: _Optional[_Union[ConsumeOpened, _Mapping]] = ..., assigned: _Optional[_Union[ConsumeAssigned, _Mapping]] = ..., records: _Optional[_Union[ConsumeRecords, _Mapping]] = ..., committed: _Optional[_Union[ConsumeCommitted, _Mapping]] = ..., revoking: _Optional[_Union[ConsumeRevoking, _Mapping]] = ..., revoked: _Optional[_Union[ConsumeRevoked, _Mapping]] = ..., progress: _Optional[_Union[ConsumeProgress, _Mapping]] = ..., partition_error: _Optional[_Union[ConsumePartitionError, _Mapping]] = ..., data_loss: _Optional[_Union[ConsumeDataLoss, _Mapping]] = ..., seeked: _Optional[_Union[ConsumeSeeked, _Mapping]] = ..., going_away: _Optional[_Union[_record_pb2.GoingAway, _Mapping]] = ..., lease: _Optional[_Union[ConsumeLease, _Mapping]] = ...) -> None: ...

class ConsumeResume(_message.Message):
    __slots__ = ["partition_session_ids"]
    PARTITION_SESSION_IDS_FIELD_NUMBER: _ClassVar[int]
    partition_session_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, partition_session_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class ConsumeRevokeDone(_message.Message):
    __slots__ = ["partition_session_ids"]
    PARTITION_SESSION_IDS_FIELD_NUMBER: _ClassVar[int]
    partition_session_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, partition_session_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class ConsumeRevoked(_message.Message):
    __slots__ = ["lost", "partition_session_id", "reason"]
    LOST_FIELD_NUMBER: _ClassVar[int]
    PARTITION_SESSION_ID_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    lost: bool
    partition_session_id: int
    reason: RevokeReason
    def __init__(self, partition_session_id: _Optional[int] = ..., lost: bool = ..., reason: _Optional[_Union[RevokeReason, str]] = ...) -> None: ...

class ConsumeRevoking(_message.Message):
    __slots__ = ["grace_ms", "partition_session_id", "reason"]
    GRACE_MS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_SESSION_ID_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    grace_ms: int
    partition_session_id: int
    reason: RevokeReason
    def __init__(self, partition_session_id: _Optional[int] = ..., grace_ms: _Optional[int] = ..., reason: _Optional[_Union[RevokeReason, str]] = ...) -> None: ...

class ConsumeSeek(_message.Message):
    __slots__ = ["partition_session_id", "position"]
    PARTITION_SESSION_ID_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    partition_session_id: int
    position: _record_pb2.Position
    def __init__(self, partition_session_id: _Optional[int] = ..., position: _Optional[_Union[_record_pb2.Position, _Mapping]] = ...) -> None: ...

class ConsumeSeeked(_message.Message):
    __slots__ = ["offset", "partition_session_id"]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_SESSION_ID_FIELD_NUMBER: _ClassVar[int]
    offset: int
    partition_session_id: int
    def __init__(self, partition_session_id: _Optional[int] = ..., offset: _Optional[int] = ...) -> None: ...

class DirectRead(_message.Message):
    __slots__ = ["charged_bytes", "charged_records", "high_watermark", "is_full", "next_offset", "partition_session_id", "records_end"]
    CHARGED_BYTES_FIELD_NUMBER: _ClassVar[int]
    CHARGED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    HIGH_WATERMARK_FIELD_NUMBER: _ClassVar[int]
    IS_FULL_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_SESSION_ID_FIELD_NUMBER: _ClassVar[int]
    RECORDS_END_FIELD_NUMBER: _ClassVar[int]
    charged_bytes: int
    charged_records: int
    high_watermark: int
    is_full: bool
    next_offset: int
    partition_session_id: int
    records_end: int
    def __init__(self, partition_session_id: _Optional[int] = ..., next_offset: _Optional[int] = ..., high_watermark: _Optional[int] = ..., charged_records: _Optional[int] = ..., charged_bytes: _Optional[int] = ..., records_end: _Optional[int] = ..., is_full: bool = ...) -> None: ...

class SessionOffset(_message.Message):
    __slots__ = ["next_offset", "note", "partition_session_id"]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    PARTITION_SESSION_ID_FIELD_NUMBER: _ClassVar[int]
    next_offset: int
    note: str
    partition_session_id: int
    def __init__(self, partition_session_id: _Optional[int] = ..., next_offset: _Optional[int] = ..., note: _Optional[str] = ...) -> None: ...

class DeliveryMode(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class RevokeReason(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class WaitReason(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
