# SPDX-License-Identifier: Apache-2.0
"""Finds the structural parts of stored files, without the broker's code."""

import io
import pathlib
import re
import struct
from typing import Iterator

from cluster import demand

ROUND_HEADER_BYTES = 40
MANIFEST_HEADER_BYTES = 7
SEGMENT_FOOTER_BYTES = 12


def rounds(journal: bytes) -> list[range]:
    starts = [magic.start() for magic in re.finditer(b"ALMAROUN", journal)]
    return [range(start, start + ROUND_HEADER_BYTES + struct.unpack_from(">I", journal, start + 32)[0]) for start in starts]


def manifest_records(manifest: bytes) -> Iterator[range]:
    """A record is: checksum 4 | length 2 | type 1 | body."""
    at = 0
    while at < len(manifest):
        length, kind = struct.unpack_from("<HB", manifest, at + 4)
        demand(kind == 1, "the manifest has grown beyond one block")
        yield range(at, at := at + MANIFEST_HEADER_BYTES + length)


def segment_parts(segment: bytes) -> tuple[list[range], dict[str, range]]:
    """The blocks of batches, and the other parts by name."""
    demand(segment.endswith(b"ALSG"), "a segment lacks its magic number")
    footer = len(segment) - SEGMENT_FOOTER_BYTES
    index, = struct.unpack_from(">I", segment, footer)
    blocks, _, keys = struct.unpack_from(">3I", segment, index)
    starts = [struct.unpack_from(">I", segment, index + 12 + 32 * block)[0] for block in range(blocks)]
    return list(map(range, starts, [*starts[1:], keys])), {"index": range(index, footer), "footer": range(footer, len(segment))}


def varint(stream: io.BytesIO) -> int:
    byte = stream.read(1)[0]
    return byte if byte < 128 else byte - 128 + (varint(stream) << 7)


def handle(stream: io.BytesIO) -> range:
    start = varint(stream)
    return range(start, start + varint(stream))


class Table:
    """A table file of RocksDB, in format 5 and without compression."""

    FOOTER_BYTES = 53
    ENDING = struct.pack("<IQ", 5, 0x88E241B785F4CFF7)

    def __init__(self, path: pathlib.Path) -> None:
        self.path, self.content = path, path.read_bytes()
        demand(self.content.endswith(self.ENDING), f"{path} has an unknown format")
        footer = io.BytesIO(self.content[1 - self.FOOTER_BYTES:])
        metaindex, index = handle(footer), handle(footer)
        properties = handle(io.BytesIO(dict(self.rows(metaindex))[b"rocksdb.properties"]))
        # The footer has the handles of two blocks, then padding, and a magic number.
        footer_start = len(self.content) - self.FOOTER_BYTES
        self.parts = {"index": index, "properties": properties, "metaindex": metaindex,
                      "handles": range(footer_start, footer_start + 1 + footer.tell()),
                      "footer": range(len(self.content) - 8, len(self.content))}
        self.family = dict(self.rows(properties))[b"rocksdb.column.family.name"].decode()
        self.blocks = list(self.data_blocks())
        demand(self.blocks and self.blocks[0].start == 0, f"the index of {path} was not understood")

    def row_starts(self, block: range) -> Iterator[io.BytesIO]:
        # The upper bits of this count are flags.
        restarts, = struct.unpack_from("<H", self.content, block.stop - 4)
        stream = io.BytesIO(self.content)
        stream.seek(block.start)
        while stream.tell() < block.stop - 4 * (restarts + 1):
            yield stream

    def rows(self, block: range) -> Iterator[tuple[bytes, bytes]]:
        key = b""
        for row in self.row_starts(block):
            shared, unshared, value_bytes = varint(row), varint(row), varint(row)
            key = key[:shared] + row.read(unshared)
            yield key, row.read(value_bytes)

    def data_blocks(self) -> Iterator[range]:
        """A row of the index has a block's last key, its position and its first key."""
        for row in self.row_starts(self.parts["index"]):
            demand(varint(row) == 0, f"the index of {self.path} shares keys")
            row.read(varint(row))
            yield handle(row)
            row.read(varint(row))
