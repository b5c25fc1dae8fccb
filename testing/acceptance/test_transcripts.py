#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The rules by which a page's transcripts are read and compared."""

import unittest

from transcripts import Command, File, steps, with_outputs

PAGE = """<!-- file: a.sh -->
```sh
$ no command
```

```console
$ first \\
    --long
wrote 12 records (1.2 KiB) in 3 ms
$ second   # exits with 4
982
```
"""


def commands(page: str) -> list[Command]:
    return [step for step in steps(page) if isinstance(step, Command)]


class TranscriptsTest(unittest.TestCase):
    def test_only_console_blocks_have_commands(self) -> None:
        self.assertEqual(next(steps(PAGE)), File("a.sh", "$ no command\n"))
        self.assertEqual([command.exit_code() for command in commands(PAGE)], [0, 4])
        self.assertEqual(commands(PAGE)[0].line, "first \\\n    --long")

    def test_figures_may_differ_but_words_may_not(self) -> None:
        self.assertFalse(commands(PAGE)[0].missing_from(["waiting", "wrote 12 records (900 B) in 1.1 s"]))
        self.assertTrue(commands(PAGE)[0].missing_from(["lost 12 records (1.2 KiB) in 3 ms"]))

    def test_a_number_alone_must_match(self) -> None:
        self.assertEqual(commands(PAGE)[1].missing_from(["983"]), ["982"])

    def test_new_output_replaces_the_old(self) -> None:
        first, second = commands(PAGE)
        page = with_outputs(PAGE, [(first, []), (second, ["a", "b"])])
        self.assertEqual([command.shown for command in commands(page)], [[], ["a", "b"]])


if __name__ == "__main__":
    unittest.main()
