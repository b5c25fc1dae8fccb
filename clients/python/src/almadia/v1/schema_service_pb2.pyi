from almadia.v1 import record_pb2 as _record_pb2
from google.protobuf import field_mask_pb2 as _field_mask_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

COMPATIBILITY_BACKWARD: Compatibility
COMPATIBILITY_BACKWARD_TRANSITIVE: Compatibility
COMPATIBILITY_FORWARD: Compatibility
COMPATIBILITY_FORWARD_TRANSITIVE: Compatibility
COMPATIBILITY_FULL: Compatibility
COMPATIBILITY_FULL_TRANSITIVE: Compatibility
COMPATIBILITY_NONE: Compatibility
COMPATIBILITY_POLICY_LENIENT: CompatibilityPolicy
COMPATIBILITY_POLICY_STRICT: CompatibilityPolicy
COMPATIBILITY_POLICY_UNSPECIFIED: CompatibilityPolicy
COMPATIBILITY_UNSPECIFIED: Compatibility
DESCRIPTOR: _descriptor.FileDescriptor
SCHEMA_TYPE_AVRO: SchemaType
SCHEMA_TYPE_JSON: SchemaType
SCHEMA_TYPE_PROTOBUF: SchemaType
SCHEMA_TYPE_UNSPECIFIED: SchemaType
SUBJECT_MODE_IMPORT: SubjectMode
SUBJECT_MODE_READONLY: SubjectMode
SUBJECT_MODE_READONLY_OVERRIDE: SubjectMode
SUBJECT_MODE_READWRITE: SubjectMode
SUBJECT_MODE_UNSPECIFIED: SubjectMode

class CheckCompatibilityRequest(_message.Message):
    __slots__ = ["schema", "subject", "version"]
    SCHEMA_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    schema: Schema
    subject: str
    version: int
    def __init__(self, subject: _Optional[str] = ..., schema: _Optional[_Union[Schema, _Mapping]] = ..., version: _Optional[int] = ...) -> None: ...

class CheckCompatibilityResponse(_message.Message):
    __slots__ = ["compatible", "conflicts", "warnings"]
    COMPATIBLE_FIELD_NUMBER: _ClassVar[int]
    CONFLICTS_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    compatible: bool
    conflicts: _containers.RepeatedScalarFieldContainer[str]
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, compatible: bool = ..., conflicts: _Optional[_Iterable[str]] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class DecodeRequest(_message.Message):
    __slots__ = ["include_defaults", "key_view", "message_name", "records", "topic", "value_view"]
    INCLUDE_DEFAULTS_FIELD_NUMBER: _ClassVar[int]
    KEY_VIEW_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_NAME_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    VALUE_VIEW_FIELD_NUMBER: _ClassVar[int]
    include_defaults: bool
    key_view: _record_pb2.View
    message_name: str
    records: _containers.RepeatedCompositeFieldContainer[_record_pb2.Record]
    topic: str
    value_view: _record_pb2.View
    def __init__(self, topic: _Optional[str] = ..., records: _Optional[_Iterable[_Union[_record_pb2.Record, _Mapping]]] = ..., include_defaults: bool = ..., message_name: _Optional[str] = ..., key_view: _Optional[_Union[_record_pb2.View, str]] = ..., value_view: _Optional[_Union[_record_pb2.View, str]] = ...) -> None: ...

class DecodeResponse(_message.Message):
    __slots__ = ["records"]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    records: _containers.RepeatedCompositeFieldContainer[DecodedRecord]
    def __init__(self, records: _Optional[_Iterable[_Union[DecodedRecord, _Mapping]]] = ...) -> None: ...

class DecodedData(_message.Message):
    __slots__ = ["error", "json", "message_name", "schema_id"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    JSON_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_NAME_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_ID_FIELD_NUMBER: _ClassVar[int]
    error: str
    json: str
    message_name: str
    schema_id: int
    def __init__(self, schema_id: _Optional[int] = ..., json: _Optional[str] = ..., error: _Optional[str] = ..., message_name: _Optional[str] = ...) -> None: ...

class DecodedRecord(_message.Message):
    __slots__ = ["key", "value"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    key: DecodedData
    value: DecodedData
    def __init__(self, key: _Optional[_Union[DecodedData, _Mapping]] = ..., value: _Optional[_Union[DecodedData, _Mapping]] = ...) -> None: ...

class DeleteSchemaRequest(_message.Message):
    __slots__ = ["permanent", "subject", "version"]
    PERMANENT_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    permanent: bool
    subject: str
    version: int
    def __init__(self, subject: _Optional[str] = ..., version: _Optional[int] = ..., permanent: bool = ...) -> None: ...

class DeleteSchemaResponse(_message.Message):
    __slots__ = ["versions", "warnings"]
    VERSIONS_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    versions: _containers.RepeatedScalarFieldContainer[int]
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, versions: _Optional[_Iterable[int]] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class DocumentOrigin(_message.Message):
    __slots__ = ["message_name", "schema_id", "stored"]
    MESSAGE_NAME_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_ID_FIELD_NUMBER: _ClassVar[int]
    STORED_FIELD_NUMBER: _ClassVar[int]
    message_name: str
    schema_id: int
    stored: _record_pb2.Record
    def __init__(self, schema_id: _Optional[int] = ..., message_name: _Optional[str] = ..., stored: _Optional[_Union[_record_pb2.Record, _Mapping]] = ...) -> None: ...

class DocumentOrigins(_message.Message):
    __slots__ = ["items"]
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[DocumentOrigin]
    def __init__(self, items: _Optional[_Iterable[_Union[DocumentOrigin, _Mapping]]] = ...) -> None: ...

class EncodeRequest(_message.Message):
    __slots__ = ["is_key", "json", "message_name", "origins", "schema_id", "subject", "topic", "version"]
    IS_KEY_FIELD_NUMBER: _ClassVar[int]
    JSON_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_NAME_FIELD_NUMBER: _ClassVar[int]
    ORIGINS_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_ID_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    is_key: bool
    json: _containers.RepeatedScalarFieldContainer[str]
    message_name: str
    origins: DocumentOrigins
    schema_id: int
    subject: str
    topic: str
    version: int
    def __init__(self, topic: _Optional[str] = ..., is_key: bool = ..., subject: _Optional[str] = ..., version: _Optional[int] = ..., schema_id: _Optional[int] = ..., message_name: _Optional[str] = ..., json: _Optional[_Iterable[str]] = ..., origins: _Optional[_Union[DocumentOrigins, _Mapping]] = ...) -> None: ...

class EncodeResponse(_message.Message):
    __slots__ = ["data", "origins_used", "schema_id", "subject", "version"]
    DATA_FIELD_NUMBER: _ClassVar[int]
    ORIGINS_USED_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_ID_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    data: _containers.RepeatedScalarFieldContainer[bytes]
    origins_used: bool
    schema_id: int
    subject: str
    version: int
    def __init__(self, data: _Optional[_Iterable[bytes]] = ..., schema_id: _Optional[int] = ..., subject: _Optional[str] = ..., version: _Optional[int] = ..., origins_used: bool = ...) -> None: ...

class ExportSchemasRequest(_message.Message):
    __slots__ = ["etag", "has_all", "known_rows"]
    ETAG_FIELD_NUMBER: _ClassVar[int]
    HAS_ALL_FIELD_NUMBER: _ClassVar[int]
    KNOWN_ROWS_FIELD_NUMBER: _ClassVar[int]
    etag: str
    has_all: bool
    known_rows: int
    def __init__(self, etag: _Optional[str] = ..., known_rows: _Optional[int] = ..., has_all: bool = ...) -> None: ...

class ExportSchemasResponse(_message.Message):
    __slots__ = ["etag", "hidden_subjects", "more", "rows"]
    ETAG_FIELD_NUMBER: _ClassVar[int]
    HIDDEN_SUBJECTS_FIELD_NUMBER: _ClassVar[int]
    MORE_FIELD_NUMBER: _ClassVar[int]
    ROWS_FIELD_NUMBER: _ClassVar[int]
    etag: str
    hidden_subjects: int
    more: bool
    rows: _containers.RepeatedCompositeFieldContainer[_record_pb2.Record]
    def __init__(self, etag: _Optional[str] = ..., rows: _Optional[_Iterable[_Union[_record_pb2.Record, _Mapping]]] = ..., more: bool = ..., hidden_subjects: _Optional[int] = ...) -> None: ...

class GetSchemaRequest(_message.Message):
    __slots__ = ["guid", "id", "include_deleted", "metadata_properties", "resolved", "serialized", "subject", "version"]
    class MetadataPropertiesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    GUID_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_DELETED_FIELD_NUMBER: _ClassVar[int]
    METADATA_PROPERTIES_FIELD_NUMBER: _ClassVar[int]
    RESOLVED_FIELD_NUMBER: _ClassVar[int]
    SERIALIZED_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    guid: str
    id: int
    include_deleted: bool
    metadata_properties: _containers.ScalarMap[str, str]
    resolved: bool
    serialized: bool
    subject: str
    version: int
    def __init__(self, id: _Optional[int] = ..., guid: _Optional[str] = ..., subject: _Optional[str] = ..., version: _Optional[int] = ..., include_deleted: bool = ..., serialized: bool = ..., metadata_properties: _Optional[_Mapping[str, str]] = ..., resolved: bool = ...) -> None: ...

class GetSchemaResponse(_message.Message):
    __slots__ = ["max_id", "version"]
    MAX_ID_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    max_id: int
    version: SchemaVersion
    def __init__(self, version: _Optional[_Union[SchemaVersion, _Mapping]] = ..., max_id: _Optional[int] = ...) -> None: ...

class GetSubjectConfigRequest(_message.Message):
    __slots__ = ["subject"]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    subject: str
    def __init__(self, subject: _Optional[str] = ...) -> None: ...

class GetSubjectConfigResponse(_message.Message):
    __slots__ = ["config", "effective"]
    CONFIG_FIELD_NUMBER: _ClassVar[int]
    EFFECTIVE_FIELD_NUMBER: _ClassVar[int]
    config: SubjectConfig
    effective: SubjectConfig
    def __init__(self, config: _Optional[_Union[SubjectConfig, _Mapping]] = ..., effective: _Optional[_Union[SubjectConfig, _Mapping]] = ...) -> None: ...

class ImportSchemasRequest(_message.Message):
    __slots__ = ["configs", "max_id", "reuse_deleted_ids", "validate_only", "versions"]
    CONFIGS_FIELD_NUMBER: _ClassVar[int]
    MAX_ID_FIELD_NUMBER: _ClassVar[int]
    REUSE_DELETED_IDS_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    VERSIONS_FIELD_NUMBER: _ClassVar[int]
    configs: _containers.RepeatedCompositeFieldContainer[SubjectConfig]
    max_id: int
    reuse_deleted_ids: bool
    validate_only: bool
    versions: _containers.RepeatedCompositeFieldContainer[SchemaVersion]
    def __init__(self, versions: _Optional[_Iterable[_Union[SchemaVersion, _Mapping]]] = ..., configs: _Optional[_Iterable[_Union[SubjectConfig, _Mapping]]] = ..., max_id: _Optional[int] = ..., validate_only: bool = ..., reuse_deleted_ids: bool = ...) -> None: ...

class ImportSchemasResponse(_message.Message):
    __slots__ = ["conflicts", "copied_versions", "known_versions"]
    CONFLICTS_FIELD_NUMBER: _ClassVar[int]
    COPIED_VERSIONS_FIELD_NUMBER: _ClassVar[int]
    KNOWN_VERSIONS_FIELD_NUMBER: _ClassVar[int]
    conflicts: _containers.RepeatedScalarFieldContainer[str]
    copied_versions: int
    known_versions: int
    def __init__(self, conflicts: _Optional[_Iterable[str]] = ..., copied_versions: _Optional[int] = ..., known_versions: _Optional[int] = ...) -> None: ...

class ListSchemasRequest(_message.Message):
    __slots__ = ["deleted_only", "id", "include_deleted", "include_text", "latest_only", "page_size", "page_token", "referring_to", "serialized", "subject", "subject_prefix"]
    DELETED_ONLY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_DELETED_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_TEXT_FIELD_NUMBER: _ClassVar[int]
    LATEST_ONLY_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    REFERRING_TO_FIELD_NUMBER: _ClassVar[int]
    SERIALIZED_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_PREFIX_FIELD_NUMBER: _ClassVar[int]
    deleted_only: bool
    id: int
    include_deleted: bool
    include_text: bool
    latest_only: bool
    page_size: int
    page_token: str
    referring_to: SchemaReference
    serialized: bool
    subject: str
    subject_prefix: str
    def __init__(self, subject: _Optional[str] = ..., subject_prefix: _Optional[str] = ..., id: _Optional[int] = ..., referring_to: _Optional[_Union[SchemaReference, _Mapping]] = ..., include_deleted: bool = ..., deleted_only: bool = ..., latest_only: bool = ..., include_text: bool = ..., serialized: bool = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListSchemasResponse(_message.Message):
    __slots__ = ["next_page_token", "versions"]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    VERSIONS_FIELD_NUMBER: _ClassVar[int]
    next_page_token: str
    versions: _containers.RepeatedCompositeFieldContainer[SchemaVersion]
    def __init__(self, versions: _Optional[_Iterable[_Union[SchemaVersion, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class LookupSchemaRequest(_message.Message):
    __slots__ = ["include_deleted", "normalize", "schema", "serialized", "subject"]
    INCLUDE_DELETED_FIELD_NUMBER: _ClassVar[int]
    NORMALIZE_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_FIELD_NUMBER: _ClassVar[int]
    SERIALIZED_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    include_deleted: bool
    normalize: bool
    schema: Schema
    serialized: bool
    subject: str
    def __init__(self, subject: _Optional[str] = ..., schema: _Optional[_Union[Schema, _Mapping]] = ..., include_deleted: bool = ..., serialized: bool = ..., normalize: bool = ...) -> None: ...

class LookupSchemaResponse(_message.Message):
    __slots__ = ["version"]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    version: SchemaVersion
    def __init__(self, version: _Optional[_Union[SchemaVersion, _Mapping]] = ...) -> None: ...

class PreviewSchemaDeleteRequest(_message.Message):
    __slots__ = ["request"]
    REQUEST_FIELD_NUMBER: _ClassVar[int]
    request: DeleteSchemaRequest
    def __init__(self, request: _Optional[_Union[DeleteSchemaRequest, _Mapping]] = ...) -> None: ...

class PreviewSchemaDeleteResponse(_message.Message):
    __slots__ = ["response"]
    RESPONSE_FIELD_NUMBER: _ClassVar[int]
    response: DeleteSchemaResponse
    def __init__(self, response: _Optional[_Union[DeleteSchemaResponse, _Mapping]] = ...) -> None: ...

class RegisterSchemaRequest(_message.Message):
    __slots__ = ["as_latest", "normalize", "schema", "subject", "validate_only", "version"]
    AS_LATEST_FIELD_NUMBER: _ClassVar[int]
    NORMALIZE_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    as_latest: bool
    normalize: bool
    schema: Schema
    subject: str
    validate_only: bool
    version: int
    def __init__(self, subject: _Optional[str] = ..., schema: _Optional[_Union[Schema, _Mapping]] = ..., version: _Optional[int] = ..., validate_only: bool = ..., normalize: bool = ..., as_latest: bool = ...) -> None: ...

class RegisterSchemaResponse(_message.Message):
    __slots__ = ["created", "version", "warnings"]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    created: bool
    version: SchemaVersion
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, version: _Optional[_Union[SchemaVersion, _Mapping]] = ..., created: bool = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class Schema(_message.Message):
    __slots__ = ["guid", "id", "metadata_json", "references", "rule_set_json", "text", "type"]
    GUID_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    METADATA_JSON_FIELD_NUMBER: _ClassVar[int]
    REFERENCES_FIELD_NUMBER: _ClassVar[int]
    RULE_SET_JSON_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    guid: str
    id: int
    metadata_json: str
    references: _containers.RepeatedCompositeFieldContainer[SchemaReference]
    rule_set_json: str
    text: str
    type: SchemaType
    def __init__(self, type: _Optional[_Union[SchemaType, str]] = ..., text: _Optional[str] = ..., references: _Optional[_Iterable[_Union[SchemaReference, _Mapping]]] = ..., metadata_json: _Optional[str] = ..., rule_set_json: _Optional[str] = ..., id: _Optional[int] = ..., guid: _Optional[str] = ...) -> None: ...

class SchemaReference(_message.Message):
    __slots__ = ["name", "subject", "version"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    name: str
    subject: str
    version: int
    def __init__(self, name: _Optional[str] = ..., subject: _Optional[str] = ..., version: _Optional[int] = ...) -> None: ...

class SchemaVersion(_message.Message):
    __slots__ = ["create_time_ms", "deleted", "schema", "subject", "version"]
    CREATE_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    DELETED_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    create_time_ms: int
    deleted: bool
    schema: Schema
    subject: str
    version: int
    def __init__(self, subject: _Optional[str] = ..., version: _Optional[int] = ..., schema: _Optional[_Union[Schema, _Mapping]] = ..., deleted: bool = ..., create_time_ms: _Optional[int] = ...) -> None: ...

class SubjectConfig(_message.Message):
    __slots__ = ["compatibility", "compatibility_policy", "mode", "normalize", "subject", "validate_fields", "validate_new_schemas", "validate_rules"]
    COMPATIBILITY_FIELD_NUMBER: _ClassVar[int]
    COMPATIBILITY_POLICY_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    NORMALIZE_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_FIELDS_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_NEW_SCHEMAS_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_RULES_FIELD_NUMBER: _ClassVar[int]
    compatibility: Compatibility
    compatibility_policy: CompatibilityPolicy
    mode: SubjectMode
    normalize: bool
    subject: str
    validate_fields: bool
    validate_new_schemas: bool
    validate_rules: bool
    def __init__(self, subject: _Optional[str] = ..., compatibility: _Optional[_Union[Compatibility, str]] = ..., compatibility_policy: _Optional[_Union[CompatibilityPolicy, str]] = ..., mode: _Optional[_Union[SubjectMode, str]] = ..., normalize: bool = ..., validate_fields: bool = ..., validate_new_schemas: bool = ..., validate_rules: bool = ...) -> None: ...

class UpdateSubjectConfigRequest(_message.Message):
    __slots__ = ["clear_compatibility", "clear_mask", "clear_mode", "clear_subject_modes", "config", "force"]
    CLEAR_COMPATIBILITY_FIELD_NUMBER: _ClassVar[int]
    CLEAR_MASK_FIELD_NUMBER: _ClassVar[int]
    CLEAR_MODE_FIELD_NUMBER: _ClassVar[int]
    CLEAR_SUBJECT_MODES_FIELD_NUMBER: _ClassVar[int]
    CONFIG_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    clear_compatibility: bool
    clear_mask: _field_mask_pb2.FieldMask
    clear_mode: bool
    clear_subject_modes: bool
    config: SubjectConfig
    force: bool
    def __init__(self, config: _Optional[_Union[SubjectConfig, _Mapping]] = ..., clear_compatibility: bool = ..., clear_mode: bool = ..., force: bool = ..., clear_mask: _Optional[_Union[_field_mask_pb2.FieldMask, _Mapping]] = ..., clear_subject_modes: bool = ...) -> None: ...

class UpdateSubjectConfigResponse(_message.Message):
    __slots__ = ["config", "effective", "previous"]
    CONFIG_FIELD_NUMBER: _ClassVar[int]
    EFFECTIVE_FIELD_NUMBER: _ClassVar[int]
    PREVIOUS_FIELD_NUMBER: _ClassVar[int]
    config: SubjectConfig
    effective: SubjectConfig
    previous: SubjectConfig
    def __init__(self, config: _Optional[_Union[SubjectConfig, _Mapping]] = ..., effective: _Optional[_Union[SubjectConfig, _Mapping]] = ..., previous: _Optional[_Union[SubjectConfig, _Mapping]] = ...) -> None: ...

class SchemaType(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class Compatibility(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class CompatibilityPolicy(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class SubjectMode(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
