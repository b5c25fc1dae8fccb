from almadia.v1 import access_pb2 as _access_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

ACCESS_ROLE_ADMIN: AccessRole
ACCESS_ROLE_OPERATOR: AccessRole
ACCESS_ROLE_OWNER: AccessRole
ACCESS_ROLE_READER: AccessRole
ACCESS_ROLE_UNSPECIFIED: AccessRole
ACCESS_ROLE_VIEWER: AccessRole
ACCESS_ROLE_WRITER: AccessRole
DESCRIPTOR: _descriptor.FileDescriptor
SCRAM_MECHANISM_SHA_256: ScramMechanism
SCRAM_MECHANISM_SHA_512: ScramMechanism
SCRAM_MECHANISM_UNSPECIFIED: ScramMechanism

class Acl(_message.Message):
    __slots__ = ["deny", "host", "operation", "prefixed", "principal", "resource_name", "resource_type"]
    DENY_FIELD_NUMBER: _ClassVar[int]
    HOST_FIELD_NUMBER: _ClassVar[int]
    OPERATION_FIELD_NUMBER: _ClassVar[int]
    PREFIXED_FIELD_NUMBER: _ClassVar[int]
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_NAME_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_TYPE_FIELD_NUMBER: _ClassVar[int]
    deny: bool
    host: str
    operation: str
    prefixed: bool
    principal: str
    resource_name: str
    resource_type: str
    def __init__(self, principal: _Optional[str] = ..., resource_type: _Optional[str] = ..., resource_name: _Optional[str] = ..., prefixed: bool = ..., operation: _Optional[str] = ..., host: _Optional[str] = ..., deny: bool = ...) -> None: ...

class ApiKey(_message.Message):
    __slots__ = ["create_time_ms", "expire_time_ms", "id", "name"]
    CREATE_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    EXPIRE_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    create_time_ms: int
    expire_time_ms: int
    id: str
    name: str
    def __init__(self, name: _Optional[str] = ..., id: _Optional[str] = ..., create_time_ms: _Optional[int] = ..., expire_time_ms: _Optional[int] = ...) -> None: ...

class Binding(_message.Message):
    __slots__ = ["group_patterns", "principal", "producer_patterns", "role", "subject_patterns", "topic_patterns"]
    GROUP_PATTERNS_FIELD_NUMBER: _ClassVar[int]
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_PATTERNS_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_PATTERNS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_PATTERNS_FIELD_NUMBER: _ClassVar[int]
    group_patterns: _containers.RepeatedScalarFieldContainer[str]
    principal: str
    producer_patterns: _containers.RepeatedScalarFieldContainer[str]
    role: AccessRole
    subject_patterns: _containers.RepeatedScalarFieldContainer[str]
    topic_patterns: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, principal: _Optional[str] = ..., role: _Optional[_Union[AccessRole, str]] = ..., topic_patterns: _Optional[_Iterable[str]] = ..., group_patterns: _Optional[_Iterable[str]] = ..., producer_patterns: _Optional[_Iterable[str]] = ..., subject_patterns: _Optional[_Iterable[str]] = ...) -> None: ...

class BrokerCertificate(_message.Message):
    __slots__ = ["broker_id", "ca_expire_time_ms", "expire_time_ms", "fingerprint", "principal", "reload_error", "tls"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    CA_EXPIRE_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    EXPIRE_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    FINGERPRINT_FIELD_NUMBER: _ClassVar[int]
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    RELOAD_ERROR_FIELD_NUMBER: _ClassVar[int]
    TLS_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    ca_expire_time_ms: int
    expire_time_ms: int
    fingerprint: str
    principal: str
    reload_error: str
    tls: bool
    def __init__(self, broker_id: _Optional[int] = ..., tls: bool = ..., principal: _Optional[str] = ..., fingerprint: _Optional[str] = ..., expire_time_ms: _Optional[int] = ..., ca_expire_time_ms: _Optional[int] = ..., reload_error: _Optional[str] = ...) -> None: ...

class ChangeAclsRequest(_message.Message):
    __slots__ = ["added", "removed"]
    ADDED_FIELD_NUMBER: _ClassVar[int]
    REMOVED_FIELD_NUMBER: _ClassVar[int]
    added: _containers.RepeatedCompositeFieldContainer[Acl]
    removed: _containers.RepeatedCompositeFieldContainer[Acl]
    def __init__(self, added: _Optional[_Iterable[_Union[Acl, _Mapping]]] = ..., removed: _Optional[_Iterable[_Union[Acl, _Mapping]]] = ...) -> None: ...

class ChangeAclsResponse(_message.Message):
    __slots__ = ["changed", "unconfirmed_broker_ids"]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    UNCONFIRMED_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    changed: bool
    unconfirmed_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, changed: bool = ..., unconfirmed_broker_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class CreateApiKeyRequest(_message.Message):
    __slots__ = ["lifetime_ms", "name"]
    LIFETIME_MS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    lifetime_ms: int
    name: str
    def __init__(self, name: _Optional[str] = ..., lifetime_ms: _Optional[int] = ...) -> None: ...

class CreateApiKeyResponse(_message.Message):
    __slots__ = ["key", "token", "unconfirmed_broker_ids"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    UNCONFIRMED_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    key: ApiKey
    token: str
    unconfirmed_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, key: _Optional[_Union[ApiKey, _Mapping]] = ..., token: _Optional[str] = ..., unconfirmed_broker_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class DeleteApiKeyRequest(_message.Message):
    __slots__ = ["id", "name"]
    ID_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    id: str
    name: str
    def __init__(self, name: _Optional[str] = ..., id: _Optional[str] = ...) -> None: ...

class DeleteApiKeyResponse(_message.Message):
    __slots__ = ["keys", "unconfirmed_broker_ids"]
    KEYS_FIELD_NUMBER: _ClassVar[int]
    UNCONFIRMED_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    keys: _containers.RepeatedCompositeFieldContainer[ApiKey]
    unconfirmed_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, keys: _Optional[_Iterable[_Union[ApiKey, _Mapping]]] = ..., unconfirmed_broker_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class DeleteQuotaRequest(_message.Message):
    __slots__ = ["principal"]
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    principal: str
    def __init__(self, principal: _Optional[str] = ...) -> None: ...

class DeleteQuotaResponse(_message.Message):
    __slots__ = ["changed", "unconfirmed_broker_ids"]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    UNCONFIRMED_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    changed: bool
    unconfirmed_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, changed: bool = ..., unconfirmed_broker_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class ExplainAccessRequest(_message.Message):
    __slots__ = ["host", "operation", "permission", "principal", "resource", "subject"]
    HOST_FIELD_NUMBER: _ClassVar[int]
    OPERATION_FIELD_NUMBER: _ClassVar[int]
    PERMISSION_FIELD_NUMBER: _ClassVar[int]
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    host: str
    operation: str
    permission: _access_pb2.Permission
    principal: str
    resource: str
    subject: str
    def __init__(self, principal: _Optional[str] = ..., permission: _Optional[_Union[_access_pb2.Permission, str]] = ..., resource: _Optional[str] = ..., host: _Optional[str] = ..., subject: _Optional[str] = ..., operation: _Optional[str] = ...) -> None: ...

class ExplainAccessResponse(_message.Message):
    __slots__ = ["allowed", "explanation"]
    ALLOWED_FIELD_NUMBER: _ClassVar[int]
    EXPLANATION_FIELD_NUMBER: _ClassVar[int]
    allowed: bool
    explanation: str
    def __init__(self, allowed: bool = ..., explanation: _Optional[str] = ...) -> None: ...

class GetSecurityReportRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class GetSecurityReportResponse(_message.Message):
    __slots__ = ["calls", "omitted_calls", "unreachable_broker_ids"]
    CALLS_FIELD_NUMBER: _ClassVar[int]
    OMITTED_CALLS_FIELD_NUMBER: _ClassVar[int]
    UNREACHABLE_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    calls: _containers.RepeatedCompositeFieldContainer[RefusedCalls]
    omitted_calls: int
    unreachable_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, calls: _Optional[_Iterable[_Union[RefusedCalls, _Mapping]]] = ..., omitted_calls: _Optional[int] = ..., unreachable_broker_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class GetSecurityRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class GetSecurityResponse(_message.Message):
    __slots__ = ["brokers", "mode", "refused_fingerprints"]
    BROKERS_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    REFUSED_FINGERPRINTS_FIELD_NUMBER: _ClassVar[int]
    brokers: _containers.RepeatedCompositeFieldContainer[BrokerCertificate]
    mode: _access_pb2.SecurityMode
    refused_fingerprints: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, mode: _Optional[_Union[_access_pb2.SecurityMode, str]] = ..., brokers: _Optional[_Iterable[_Union[BrokerCertificate, _Mapping]]] = ..., refused_fingerprints: _Optional[_Iterable[str]] = ...) -> None: ...

class GrantRoleRequest(_message.Message):
    __slots__ = ["binding"]
    BINDING_FIELD_NUMBER: _ClassVar[int]
    binding: Binding
    def __init__(self, binding: _Optional[_Union[Binding, _Mapping]] = ...) -> None: ...

class GrantRoleResponse(_message.Message):
    __slots__ = ["binding", "changed", "unconfirmed_broker_ids"]
    BINDING_FIELD_NUMBER: _ClassVar[int]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    UNCONFIRMED_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    binding: Binding
    changed: bool
    unconfirmed_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, binding: _Optional[_Union[Binding, _Mapping]] = ..., changed: bool = ..., unconfirmed_broker_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class ListAclsRequest(_message.Message):
    __slots__ = ["page_size", "page_token", "principal"]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    page_size: int
    page_token: str
    principal: str
    def __init__(self, principal: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListAclsResponse(_message.Message):
    __slots__ = ["acls", "next_page_token"]
    ACLS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    acls: _containers.RepeatedCompositeFieldContainer[Acl]
    next_page_token: str
    def __init__(self, acls: _Optional[_Iterable[_Union[Acl, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class ListApiKeysRequest(_message.Message):
    __slots__ = ["page_size", "page_token"]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    page_size: int
    page_token: str
    def __init__(self, page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListApiKeysResponse(_message.Message):
    __slots__ = ["keys", "next_page_token", "password_names"]
    KEYS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PASSWORD_NAMES_FIELD_NUMBER: _ClassVar[int]
    keys: _containers.RepeatedCompositeFieldContainer[ApiKey]
    next_page_token: str
    password_names: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, keys: _Optional[_Iterable[_Union[ApiKey, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., password_names: _Optional[_Iterable[str]] = ...) -> None: ...

class ListBindingsRequest(_message.Message):
    __slots__ = ["page_size", "page_token", "principal"]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    page_size: int
    page_token: str
    principal: str
    def __init__(self, principal: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListBindingsResponse(_message.Message):
    __slots__ = ["acls", "bindings", "next_page_token"]
    ACLS_FIELD_NUMBER: _ClassVar[int]
    BINDINGS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    acls: _containers.RepeatedCompositeFieldContainer[Acl]
    bindings: _containers.RepeatedCompositeFieldContainer[Binding]
    next_page_token: str
    def __init__(self, bindings: _Optional[_Iterable[_Union[Binding, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., acls: _Optional[_Iterable[_Union[Acl, _Mapping]]] = ...) -> None: ...

class ListQuotasRequest(_message.Message):
    __slots__ = ["page_size", "page_token"]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    page_size: int
    page_token: str
    def __init__(self, page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListQuotasResponse(_message.Message):
    __slots__ = ["next_page_token", "quotas"]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    QUOTAS_FIELD_NUMBER: _ClassVar[int]
    next_page_token: str
    quotas: _containers.RepeatedCompositeFieldContainer[PrincipalQuota]
    def __init__(self, quotas: _Optional[_Iterable[_Union[PrincipalQuota, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class PrincipalQuota(_message.Message):
    __slots__ = ["in_bytes_per_second", "inherits_default", "max_calls", "max_connections", "max_partitions", "max_topics", "out_bytes_per_second", "principal", "requests_per_second"]
    INHERITS_DEFAULT_FIELD_NUMBER: _ClassVar[int]
    IN_BYTES_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    MAX_CALLS_FIELD_NUMBER: _ClassVar[int]
    MAX_CONNECTIONS_FIELD_NUMBER: _ClassVar[int]
    MAX_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    MAX_TOPICS_FIELD_NUMBER: _ClassVar[int]
    OUT_BYTES_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    REQUESTS_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    in_bytes_per_second: int
    inherits_default: bool
    max_calls: int
    max_connections: int
    max_partitions: int
    max_topics: int
    out_bytes_per_second: int
    principal: str
    requests_per_second: int
    def __init__(self, principal: _Optional[str] = ..., in_bytes_per_second: _Optional[int] = ..., out_bytes_per_second: _Optional[int] = ..., requests_per_second: _Optional[int] = ..., max_connections: _Optional[int] = ..., max_calls: _Optional[int] = ..., max_topics: _Optional[int] = ..., max_partitions: _Optional[int] = ..., inherits_default: bool = ...) -> None: ...

class RefuseCertificateRequest(_message.Message):
    __slots__ = ["fingerprint", "undo"]
    FINGERPRINT_FIELD_NUMBER: _ClassVar[int]
    UNDO_FIELD_NUMBER: _ClassVar[int]
    fingerprint: str
    undo: bool
    def __init__(self, fingerprint: _Optional[str] = ..., undo: bool = ...) -> None: ...

class RefuseCertificateResponse(_message.Message):
    __slots__ = ["changed", "unconfirmed_broker_ids"]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    UNCONFIRMED_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    changed: bool
    unconfirmed_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, changed: bool = ..., unconfirmed_broker_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class RefusedCalls(_message.Message):
    __slots__ = ["address", "count", "last_time_ms", "method", "permission", "principal", "reason", "resource"]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    LAST_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    METHOD_FIELD_NUMBER: _ClassVar[int]
    PERMISSION_FIELD_NUMBER: _ClassVar[int]
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    address: str
    count: int
    last_time_ms: int
    method: str
    permission: _access_pb2.Permission
    principal: str
    reason: str
    resource: str
    def __init__(self, principal: _Optional[str] = ..., address: _Optional[str] = ..., method: _Optional[str] = ..., reason: _Optional[str] = ..., permission: _Optional[_Union[_access_pb2.Permission, str]] = ..., resource: _Optional[str] = ..., count: _Optional[int] = ..., last_time_ms: _Optional[int] = ...) -> None: ...

class RevokeRoleRequest(_message.Message):
    __slots__ = ["binding"]
    BINDING_FIELD_NUMBER: _ClassVar[int]
    binding: Binding
    def __init__(self, binding: _Optional[_Union[Binding, _Mapping]] = ...) -> None: ...

class RevokeRoleResponse(_message.Message):
    __slots__ = ["bindings", "changed", "unconfirmed_broker_ids"]
    BINDINGS_FIELD_NUMBER: _ClassVar[int]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    UNCONFIRMED_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    bindings: _containers.RepeatedCompositeFieldContainer[Binding]
    changed: bool
    unconfirmed_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, bindings: _Optional[_Iterable[_Union[Binding, _Mapping]]] = ..., changed: bool = ..., unconfirmed_broker_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class SaltedPassword(_message.Message):
    __slots__ = ["iterations", "mechanism", "salt", "salted_password"]
    ITERATIONS_FIELD_NUMBER: _ClassVar[int]
    MECHANISM_FIELD_NUMBER: _ClassVar[int]
    SALTED_PASSWORD_FIELD_NUMBER: _ClassVar[int]
    SALT_FIELD_NUMBER: _ClassVar[int]
    iterations: int
    mechanism: ScramMechanism
    salt: bytes
    salted_password: bytes
    def __init__(self, mechanism: _Optional[_Union[ScramMechanism, str]] = ..., salt: _Optional[bytes] = ..., iterations: _Optional[int] = ..., salted_password: _Optional[bytes] = ...) -> None: ...

class SetPasswordRequest(_message.Message):
    __slots__ = ["name", "password", "removed", "salted"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PASSWORD_FIELD_NUMBER: _ClassVar[int]
    REMOVED_FIELD_NUMBER: _ClassVar[int]
    SALTED_FIELD_NUMBER: _ClassVar[int]
    name: str
    password: str
    removed: _containers.RepeatedScalarFieldContainer[ScramMechanism]
    salted: _containers.RepeatedCompositeFieldContainer[SaltedPassword]
    def __init__(self, name: _Optional[str] = ..., password: _Optional[str] = ..., salted: _Optional[_Iterable[_Union[SaltedPassword, _Mapping]]] = ..., removed: _Optional[_Iterable[_Union[ScramMechanism, str]]] = ...) -> None: ...

class SetPasswordResponse(_message.Message):
    __slots__ = ["changed", "unconfirmed_broker_ids"]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    UNCONFIRMED_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    changed: bool
    unconfirmed_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, changed: bool = ..., unconfirmed_broker_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class SetQuotaRequest(_message.Message):
    __slots__ = ["quota"]
    QUOTA_FIELD_NUMBER: _ClassVar[int]
    quota: PrincipalQuota
    def __init__(self, quota: _Optional[_Union[PrincipalQuota, _Mapping]] = ...) -> None: ...

class SetQuotaResponse(_message.Message):
    __slots__ = ["quota", "unconfirmed_broker_ids"]
    QUOTA_FIELD_NUMBER: _ClassVar[int]
    UNCONFIRMED_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    quota: PrincipalQuota
    unconfirmed_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, quota: _Optional[_Union[PrincipalQuota, _Mapping]] = ..., unconfirmed_broker_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class SetSecurityModeRequest(_message.Message):
    __slots__ = ["despite_report", "mode"]
    DESPITE_REPORT_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    despite_report: bool
    mode: _access_pb2.SecurityMode
    def __init__(self, mode: _Optional[_Union[_access_pb2.SecurityMode, str]] = ..., despite_report: bool = ...) -> None: ...

class SetSecurityModeResponse(_message.Message):
    __slots__ = ["previous_mode", "unconfirmed_broker_ids"]
    PREVIOUS_MODE_FIELD_NUMBER: _ClassVar[int]
    UNCONFIRMED_BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    previous_mode: _access_pb2.SecurityMode
    unconfirmed_broker_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, previous_mode: _Optional[_Union[_access_pb2.SecurityMode, str]] = ..., unconfirmed_broker_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class WhoAmIRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class WhoAmIResponse(_message.Message):
    __slots__ = ["acl_count", "bindings", "expire_time_ms", "group_principals", "mode", "principal"]
    ACL_COUNT_FIELD_NUMBER: _ClassVar[int]
    BINDINGS_FIELD_NUMBER: _ClassVar[int]
    EXPIRE_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    GROUP_PRINCIPALS_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    acl_count: int
    bindings: _containers.RepeatedCompositeFieldContainer[Binding]
    expire_time_ms: int
    group_principals: _containers.RepeatedScalarFieldContainer[str]
    mode: _access_pb2.SecurityMode
    principal: str
    def __init__(self, principal: _Optional[str] = ..., group_principals: _Optional[_Iterable[str]] = ..., bindings: _Optional[_Iterable[_Union[Binding, _Mapping]]] = ..., expire_time_ms: _Optional[int] = ..., mode: _Optional[_Union[_access_pb2.SecurityMode, str]] = ..., acl_count: _Optional[int] = ...) -> None: ...

class AccessRole(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class ScramMechanism(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
