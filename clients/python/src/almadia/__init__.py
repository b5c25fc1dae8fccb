# SPDX-License-Identifier: Apache-2.0
"""The client of Almadia. `almadia.aio` has the same classes for asyncio, and `almadia.v1` the generated stubs."""

from ._blocking import Client, Consumer, Producer, Reader, Transaction
from ._producer import Delivery, Stored
from ._records import Record, TopicPartition
from .errors import (AccessError, AlmadiaError, AlreadyExistsError, ConflictError, DataLossError, InvalidRequestError, NotFoundError,
                     UnavailableError)

__all__ = ["AccessError", "AlmadiaError", "AlreadyExistsError", "Client", "ConflictError", "Consumer", "DataLossError", "Delivery",
           "InvalidRequestError", "NotFoundError", "Producer", "Reader", "Record", "Stored", "TopicPartition", "Transaction",
           "UnavailableError"]
