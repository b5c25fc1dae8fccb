from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class BrokerSetting(_message.Message):
    __slots__ = ["default_value", "description", "name", "source", "value"]
    DEFAULT_VALUE_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    default_value: str
    description: str
    name: str
    source: str
    value: str
    def __init__(self, name: _Optional[str] = ..., value: _Optional[str] = ..., default_value: _Optional[str] = ..., source: _Optional[str] = ..., description: _Optional[str] = ...) -> None: ...

class CheckResult(_message.Message):
    __slots__ = ["name", "summary", "warning_codes"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SUMMARY_FIELD_NUMBER: _ClassVar[int]
    WARNING_CODES_FIELD_NUMBER: _ClassVar[int]
    name: str
    summary: str
    warning_codes: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, name: _Optional[str] = ..., summary: _Optional[str] = ..., warning_codes: _Optional[_Iterable[str]] = ...) -> None: ...

class ExplainRequest(_message.Message):
    __slots__ = ["code"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    code: str
    def __init__(self, code: _Optional[str] = ...) -> None: ...

class ExplainResponse(_message.Message):
    __slots__ = ["code", "text"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    code: str
    text: str
    def __init__(self, code: _Optional[str] = ..., text: _Optional[str] = ...) -> None: ...

class GetHistoryRequest(_message.Message):
    __slots__ = ["broker_id", "group", "topic"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    group: str
    topic: str
    def __init__(self, topic: _Optional[str] = ..., group: _Optional[str] = ..., broker_id: _Optional[int] = ...) -> None: ...

class GetHistoryResponse(_message.Message):
    __slots__ = ["missing_broker_ids", "series", "step_ms"]
    MISSING_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    SERIES_FIELD_NUMBER: _ClassVar[int]
    STEP_MS_FIELD_NUMBER: _ClassVar[int]
    missing_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    series: _containers.RepeatedCompositeFieldContainer[HistorySeries]
    step_ms: int
    def __init__(self, series: _Optional[_Iterable[_Union[HistorySeries, _Mapping]]] = ..., step_ms: _Optional[int] = ..., missing_broker_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class GetSettingsRequest(_message.Message):
    __slots__ = ["broker_id"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    def __init__(self, broker_id: _Optional[int] = ...) -> None: ...

class GetSettingsResponse(_message.Message):
    __slots__ = ["broker_id", "settings"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    settings: _containers.RepeatedCompositeFieldContainer[BrokerSetting]
    def __init__(self, settings: _Optional[_Iterable[_Union[BrokerSetting, _Mapping]]] = ..., broker_id: _Optional[int] = ...) -> None: ...

class HistoryPoint(_message.Message):
    __slots__ = ["time_ms", "value"]
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    time_ms: int
    value: float
    def __init__(self, time_ms: _Optional[int] = ..., value: _Optional[float] = ...) -> None: ...

class HistorySeries(_message.Message):
    __slots__ = ["name", "points"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    POINTS_FIELD_NUMBER: _ClassVar[int]
    name: str
    points: _containers.RepeatedCompositeFieldContainer[HistoryPoint]
    def __init__(self, name: _Optional[str] = ..., points: _Optional[_Iterable[_Union[HistoryPoint, _Mapping]]] = ...) -> None: ...

class Traffic(_message.Message):
    __slots__ = ["bytes_in_per_second", "bytes_out_per_second", "records_in_per_second", "records_out_per_second"]
    BYTES_IN_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    BYTES_OUT_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    RECORDS_IN_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    RECORDS_OUT_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    bytes_in_per_second: float
    bytes_out_per_second: float
    records_in_per_second: float
    records_out_per_second: float
    def __init__(self, records_in_per_second: _Optional[float] = ..., records_out_per_second: _Optional[float] = ..., bytes_in_per_second: _Optional[float] = ..., bytes_out_per_second: _Optional[float] = ...) -> None: ...
