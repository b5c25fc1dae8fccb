from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
MIRROR_GAP_KIND_BEHIND: MirrorGapKind
MIRROR_GAP_KIND_BLOCKED: MirrorGapKind
MIRROR_GAP_KIND_LEFT_OUT: MirrorGapKind
MIRROR_GAP_KIND_UNSPECIFIED: MirrorGapKind
MIRROR_GROUP_STATE_MOVED: MirrorGroupState
MIRROR_GROUP_STATE_NOT_COPIED: MirrorGroupState
MIRROR_GROUP_STATE_READY: MirrorGroupState
MIRROR_GROUP_STATE_UNSPECIFIED: MirrorGroupState
MIRROR_GROUP_STATE_WAITING: MirrorGroupState
MIRROR_TOPIC_STATE_FOLLOWING: MirrorTopicState
MIRROR_TOPIC_STATE_PROMOTED: MirrorTopicState
MIRROR_TOPIC_STATE_PROMOTING: MirrorTopicState
MIRROR_TOPIC_STATE_SKIPPED: MirrorTopicState
MIRROR_TOPIC_STATE_STOPPED: MirrorTopicState
MIRROR_TOPIC_STATE_UNSPECIFIED: MirrorTopicState

class CreateMirrorRequest(_message.Message):
    __slots__ = ["adopt", "mirror", "validate_only"]
    ADOPT_FIELD_NUMBER: _ClassVar[int]
    MIRROR_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    adopt: bool
    mirror: Mirror
    validate_only: bool
    def __init__(self, mirror: _Optional[_Union[Mirror, _Mapping]] = ..., adopt: bool = ..., validate_only: bool = ...) -> None: ...

class CreateMirrorResponse(_message.Message):
    __slots__ = ["differences", "mirror", "topics"]
    DIFFERENCES_FIELD_NUMBER: _ClassVar[int]
    MIRROR_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    differences: _containers.RepeatedCompositeFieldContainer[MirrorNote]
    mirror: Mirror
    topics: _containers.RepeatedCompositeFieldContainer[MirrorTopic]
    def __init__(self, mirror: _Optional[_Union[Mirror, _Mapping]] = ..., topics: _Optional[_Iterable[_Union[MirrorTopic, _Mapping]]] = ..., differences: _Optional[_Iterable[_Union[MirrorNote, _Mapping]]] = ...) -> None: ...

class DeleteMirrorRequest(_message.Message):
    __slots__ = ["delete_topics", "mirror"]
    DELETE_TOPICS_FIELD_NUMBER: _ClassVar[int]
    MIRROR_FIELD_NUMBER: _ClassVar[int]
    delete_topics: bool
    mirror: str
    def __init__(self, mirror: _Optional[str] = ..., delete_topics: bool = ...) -> None: ...

class DeleteMirrorResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class DescribeMirrorRequest(_message.Message):
    __slots__ = ["fresh", "mirror", "partitions", "topics"]
    FRESH_FIELD_NUMBER: _ClassVar[int]
    MIRROR_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    fresh: bool
    mirror: str
    partitions: bool
    topics: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, mirror: _Optional[str] = ..., topics: _Optional[_Iterable[str]] = ..., partitions: bool = ..., fresh: bool = ...) -> None: ...

class DescribeMirrorResponse(_message.Message):
    __slots__ = ["completeness", "groups", "mirror", "notes", "topics"]
    COMPLETENESS_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    MIRROR_FIELD_NUMBER: _ClassVar[int]
    NOTES_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    completeness: MirrorCompleteness
    groups: _containers.RepeatedCompositeFieldContainer[MirrorGroup]
    mirror: Mirror
    notes: _containers.RepeatedCompositeFieldContainer[MirrorNote]
    topics: _containers.RepeatedCompositeFieldContainer[MirrorTopic]
    def __init__(self, mirror: _Optional[_Union[Mirror, _Mapping]] = ..., topics: _Optional[_Iterable[_Union[MirrorTopic, _Mapping]]] = ..., notes: _Optional[_Iterable[_Union[MirrorNote, _Mapping]]] = ..., completeness: _Optional[_Union[MirrorCompleteness, _Mapping]] = ..., groups: _Optional[_Iterable[_Union[MirrorGroup, _Mapping]]] = ...) -> None: ...

class ListMirrorsRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class ListMirrorsResponse(_message.Message):
    __slots__ = ["mirrors"]
    MIRRORS_FIELD_NUMBER: _ClassVar[int]
    mirrors: _containers.RepeatedCompositeFieldContainer[Mirror]
    def __init__(self, mirrors: _Optional[_Iterable[_Union[Mirror, _Mapping]]] = ...) -> None: ...

class Mirror(_message.Message):
    __slots__ = ["bootstrap_servers", "bytes_per_second", "mirror", "mirror_id", "source", "source_cluster_id", "topics", "whole"]
    BOOTSTRAP_SERVERS_FIELD_NUMBER: _ClassVar[int]
    BYTES_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    MIRROR_FIELD_NUMBER: _ClassVar[int]
    MIRROR_ID_FIELD_NUMBER: _ClassVar[int]
    SOURCE_CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    WHOLE_FIELD_NUMBER: _ClassVar[int]
    bootstrap_servers: str
    bytes_per_second: int
    mirror: str
    mirror_id: int
    source: str
    source_cluster_id: str
    topics: _containers.RepeatedScalarFieldContainer[str]
    whole: bool
    def __init__(self, mirror: _Optional[str] = ..., bootstrap_servers: _Optional[str] = ..., source: _Optional[str] = ..., topics: _Optional[_Iterable[str]] = ..., bytes_per_second: _Optional[int] = ..., source_cluster_id: _Optional[str] = ..., mirror_id: _Optional[int] = ..., whole: bool = ...) -> None: ...

class MirrorCompleteness(_message.Message):
    __slots__ = ["complete", "gaps", "omitted"]
    COMPLETE_FIELD_NUMBER: _ClassVar[int]
    GAPS_FIELD_NUMBER: _ClassVar[int]
    OMITTED_FIELD_NUMBER: _ClassVar[int]
    complete: bool
    gaps: _containers.RepeatedCompositeFieldContainer[MirrorGap]
    omitted: int
    def __init__(self, complete: bool = ..., gaps: _Optional[_Iterable[_Union[MirrorGap, _Mapping]]] = ..., omitted: _Optional[int] = ...) -> None: ...

class MirrorGap(_message.Message):
    __slots__ = ["group", "kind", "note", "topic"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    group: str
    kind: MirrorGapKind
    note: MirrorNote
    topic: str
    def __init__(self, kind: _Optional[_Union[MirrorGapKind, str]] = ..., topic: _Optional[str] = ..., note: _Optional[_Union[MirrorNote, _Mapping]] = ..., group: _Optional[str] = ...) -> None: ...

class MirrorGroup(_message.Message):
    __slots__ = ["group", "queue", "reason", "state", "topics"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    QUEUE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    group: str
    queue: bool
    reason: str
    state: MirrorGroupState
    topics: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, group: _Optional[str] = ..., queue: bool = ..., state: _Optional[_Union[MirrorGroupState, str]] = ..., reason: _Optional[str] = ..., topics: _Optional[_Iterable[str]] = ...) -> None: ...

class MirrorNote(_message.Message):
    __slots__ = ["code", "message"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    code: str
    message: str
    def __init__(self, code: _Optional[str] = ..., message: _Optional[str] = ...) -> None: ...

class MirrorPartition(_message.Message):
    __slots__ = ["copied_offset", "partition", "seen_ms", "source_end_offset", "write_offset"]
    COPIED_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    SEEN_MS_FIELD_NUMBER: _ClassVar[int]
    SOURCE_END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    WRITE_OFFSET_FIELD_NUMBER: _ClassVar[int]
    copied_offset: int
    partition: int
    seen_ms: int
    source_end_offset: int
    write_offset: int
    def __init__(self, partition: _Optional[int] = ..., copied_offset: _Optional[int] = ..., source_end_offset: _Optional[int] = ..., write_offset: _Optional[int] = ..., seen_ms: _Optional[int] = ...) -> None: ...

class MirrorTopic(_message.Message):
    __slots__ = ["groups", "lag_ms", "lag_records", "notes", "partition_count", "partitions", "state", "topic"]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    LAG_MS_FIELD_NUMBER: _ClassVar[int]
    LAG_RECORDS_FIELD_NUMBER: _ClassVar[int]
    NOTES_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_COUNT_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    groups: int
    lag_ms: int
    lag_records: int
    notes: _containers.RepeatedCompositeFieldContainer[MirrorNote]
    partition_count: int
    partitions: _containers.RepeatedCompositeFieldContainer[MirrorPartition]
    state: MirrorTopicState
    topic: str
    def __init__(self, topic: _Optional[str] = ..., state: _Optional[_Union[MirrorTopicState, str]] = ..., partition_count: _Optional[int] = ..., lag_records: _Optional[int] = ..., lag_ms: _Optional[int] = ..., groups: _Optional[int] = ..., notes: _Optional[_Iterable[_Union[MirrorNote, _Mapping]]] = ..., partitions: _Optional[_Iterable[_Union[MirrorPartition, _Mapping]]] = ...) -> None: ...

class PromoteTopicsRequest(_message.Message):
    __slots__ = ["all", "force", "mirror", "skip_offsets", "topics", "wait_ms"]
    ALL_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    MIRROR_FIELD_NUMBER: _ClassVar[int]
    SKIP_OFFSETS_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    WAIT_MS_FIELD_NUMBER: _ClassVar[int]
    all: bool
    force: bool
    mirror: str
    skip_offsets: int
    topics: _containers.RepeatedScalarFieldContainer[str]
    wait_ms: int
    def __init__(self, mirror: _Optional[str] = ..., topics: _Optional[_Iterable[str]] = ..., all: bool = ..., force: bool = ..., skip_offsets: _Optional[int] = ..., wait_ms: _Optional[int] = ...) -> None: ...

class PromoteTopicsResponse(_message.Message):
    __slots__ = ["topics", "warnings"]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    topics: _containers.RepeatedCompositeFieldContainer[MirrorTopic]
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, topics: _Optional[_Iterable[_Union[MirrorTopic, _Mapping]]] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class UpdateMirrorRequest(_message.Message):
    __slots__ = ["adopt", "copy_anew", "mirror"]
    ADOPT_FIELD_NUMBER: _ClassVar[int]
    COPY_ANEW_FIELD_NUMBER: _ClassVar[int]
    MIRROR_FIELD_NUMBER: _ClassVar[int]
    adopt: bool
    copy_anew: str
    mirror: Mirror
    def __init__(self, mirror: _Optional[_Union[Mirror, _Mapping]] = ..., adopt: bool = ..., copy_anew: _Optional[str] = ...) -> None: ...

class UpdateMirrorResponse(_message.Message):
    __slots__ = ["mirror", "topics"]
    MIRROR_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    mirror: Mirror
    topics: _containers.RepeatedCompositeFieldContainer[MirrorTopic]
    def __init__(self, mirror: _Optional[_Union[Mirror, _Mapping]] = ..., topics: _Optional[_Iterable[_Union[MirrorTopic, _Mapping]]] = ...) -> None: ...

class VerifyMirrorRequest(_message.Message):
    __slots__ = ["from_offset", "mirror", "partition", "topic"]
    FROM_OFFSET_FIELD_NUMBER: _ClassVar[int]
    MIRROR_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    from_offset: int
    mirror: str
    partition: int
    topic: str
    def __init__(self, mirror: _Optional[str] = ..., topic: _Optional[str] = ..., partition: _Optional[int] = ..., from_offset: _Optional[int] = ...) -> None: ...

class VerifyMirrorResponse(_message.Message):
    __slots__ = ["difference", "end_offset", "next_offset", "records", "undecided_records"]
    DIFFERENCE_FIELD_NUMBER: _ClassVar[int]
    END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    UNDECIDED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    difference: str
    end_offset: int
    next_offset: int
    records: int
    undecided_records: int
    def __init__(self, next_offset: _Optional[int] = ..., end_offset: _Optional[int] = ..., records: _Optional[int] = ..., difference: _Optional[str] = ..., undecided_records: _Optional[int] = ...) -> None: ...

class MirrorGapKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class MirrorGroupState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class MirrorTopicState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
