from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from typing import ClassVar as _ClassVar

DESCRIPTOR: _descriptor.FileDescriptor
PERMISSION_CLUSTER_ADMINISTER: Permission
PERMISSION_CLUSTER_DESCRIBE: Permission
PERMISSION_CLUSTER_OPERATE: Permission
PERMISSION_GROUP_DESCRIBE: Permission
PERMISSION_GROUP_MANAGE: Permission
PERMISSION_GROUP_USE: Permission
PERMISSION_PRODUCER_DESCRIBE: Permission
PERMISSION_PRODUCER_MANAGE: Permission
PERMISSION_PRODUCER_USE: Permission
PERMISSION_TOPIC_DESCRIBE: Permission
PERMISSION_TOPIC_MANAGE: Permission
PERMISSION_TOPIC_READ: Permission
PERMISSION_TOPIC_WRITE: Permission
PERMISSION_UNSPECIFIED: Permission
SECURITY_MODE_ENFORCED: SecurityMode
SECURITY_MODE_OBSERVE: SecurityMode
SECURITY_MODE_OFF: SecurityMode
SECURITY_MODE_UNSPECIFIED: SecurityMode

class SecurityMode(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()

class Permission(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
