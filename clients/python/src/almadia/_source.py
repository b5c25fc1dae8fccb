# SPDX-License-Identifier: Apache-2.0
"""What loops and forks need of readers and consumers."""

import abc

from . import _process
from ._ledger import Ledger
from ._records import Record
from ._steps import Steps


class Source(abc.ABC):
    """One thread or task at a time, except for `stop`."""

    _output: Ledger | None = None
    """The ledger for which its commits wait, if it has any."""
    _is_inherited = False
    """Whether it had begun in the parent of this forked process."""

    @abc.abstractmethod
    def stop(self) -> None:
        """Ends the iteration. Any thread or signal handler may call it."""

    def _begin_loop(self) -> None:
        """The program enters a `for` statement."""

    @abc.abstractmethod
    def _take(self) -> Record | None:
        """The next record, if nothing else must be done first."""

    @abc.abstractmethod
    def _next(self) -> Steps[Record | None]:
        """Waits for the next record. None ends the loop."""

    @abc.abstractmethod
    def _start(self) -> Steps[None]: ...

    @abc.abstractmethod
    def _close(self) -> Steps[None]: ...

    @abc.abstractmethod
    def _leave_parent(self) -> None: ...

    def _check_not_inherited(self) -> None:
        if self._is_inherited:
            raise _process.refusal("This reader or consumer was used before a fork", "create another one in the child")
