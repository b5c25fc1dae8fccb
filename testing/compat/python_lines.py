# SPDX-License-Identifier: Apache-2.0
"""Prints the public interface of the Python package in a folder, in the lines that packages.py compares.

A parameter has a line for each type that it takes, so it may take more. A result has one line, so its type must stay.
Types have no module in their names, because a class may move between private modules.
"""

import ast
import collections.abc
import functools
import importlib
import inspect
import pathlib
import pkgutil
import re
import sys
import types
import typing
from typing import Any, Iterator

PACKAGE = "almadia"
# The protos' own check covers what is in these modules.
STUBS = f"{PACKAGE}.v1"
HIDDEN = re.compile(r"_(?!_.*__$)|__(init|new|repr|getnewargs)__$")


def is_own(value: object) -> bool:
    module = getattr(value, "__module__", None) or ""
    return module.split(".")[0] == PACKAGE and not module.startswith(STUBS)


def choices_of(hint: Any) -> list[str]:
    origin, arguments = typing.get_origin(hint), typing.get_args(hint)
    if origin in (typing.Union, types.UnionType):
        return sorted(name for each in arguments for name in choices_of(each))
    if origin is typing.Literal:
        return sorted(map(repr, arguments))
    if isinstance(hint, list):
        return [f"[{', '.join(map(name_of, hint))}]"]
    if origin:
        return [origin.__name__ + name_of(list(arguments))]
    return ["None" if hint in (None, types.NoneType) else getattr(hint, "__name__", str(hint))]


def name_of(hint: Any) -> str:
    return " | ".join(choices_of(hint))


def parameter_lines(name: str, function: Any, skipped: int) -> Iterator[str]:
    hints = typing.get_type_hints(function)
    for position, each in enumerate(list(inspect.signature(function).parameters.values())[skipped:], start=1):
        label = "*arguments" if each.kind == each.VAR_POSITIONAL else "**keywords" if each.kind == each.VAR_KEYWORD else each.name
        yield from (f"{name}: takes {label} as {choice}" for choice in choices_of(hints.get(each.name, Any)))
        if each.kind in (each.POSITIONAL_ONLY, each.POSITIONAL_OR_KEYWORD, each.VAR_POSITIONAL):
            yield f"{name}: argument {position} is {label}"
        if each.kind in (each.POSITIONAL_OR_KEYWORD, each.KEYWORD_ONLY):
            yield f"{name}: {label} is a keyword"
        if each.default is not each.empty:
            yield f"{name}: {label} = {each.default!r}"
        elif label == each.name:
            yield f"{name}: {label} must be given"


def function_lines(name: str, function: Any, skipped: int) -> Iterator[str]:
    yield name
    if kind := inspect.getclosurevars(function).nonlocals.get("kind"):
        # A factory of the client passes its arguments to a constructor, after the connection.
        yield from parameter_lines(name, kind.__init__, skipped + 1)
        yield f"{name}: returns {kind.__name__}"
        return
    yield from parameter_lines(name, function, skipped)
    result = typing.get_type_hints(function).get("return", Any)
    if hasattr(function, "__wrapped__") and typing.get_origin(result) is collections.abc.Generator:
        # The method runs the steps of this generator, and returns their result.
        result = typing.get_args(result)[-1]
    yield f"{name}: {'when awaited, ' if inspect.iscoroutinefunction(function) else ''}returns {name_of(result)}"


@functools.cache
def attributes_of(kind: type) -> dict[str, Any]:
    """The attributes that a class declares or its methods set, with their types where those are written."""
    found: dict[str, Any] = {}
    for node in ast.walk(ast.parse(inspect.getsource(kind))):
        if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store) and ast.unparse(node.value) == "self":
            found.setdefault(node.attr, None)
        elif isinstance(node, ast.AnnAssign) and (public := re.fullmatch(r"self\.([a-z]\w*)", ast.unparse(node.target))):
            found[public[1]] = eval(ast.unparse(node.annotation), vars(sys.modules[kind.__module__]))
    return found | inspect.get_annotations(kind, eval_str=True)


def class_lines(name: str, kind: Any, public: list[object]) -> Iterator[str]:
    yield name
    yield from (f"{name}: extends {base.__name__}" for base in kind.__mro__[1:] if base in public or base in (Exception, tuple))
    yield from (f"{name}: item {position} is {field}" for position, field in enumerate(getattr(kind, "_fields", ())))
    if hasattr(kind, "_fields"):
        # Programs unpack it.
        yield f"{name}: has {len(kind._fields)} items"
    # A constructor is internal if it takes an internal class.
    if is_own(kind.__init__) and all(hint in public for hint in typing.get_type_hints(kind.__init__).values() if is_own(hint)):
        yield from parameter_lines(name, kind.__init__, 1)
    for base in filter(is_own, kind.__mro__):
        for member in (each for each in {*vars(base), *attributes_of(base)} if not HIDDEN.match(each)):
            value, label = inspect.getattr_static(kind, member, None), f"{name}.{member}"
            if isinstance(value, (staticmethod, classmethod)):
                yield from function_lines(label, value.__func__, int(isinstance(value, classmethod)))
            elif inspect.isfunction(value):
                yield from function_lines(label, value, 1)
            elif not member.startswith("_"):
                hint = typing.get_type_hints(value.fget).get("return") if isinstance(value, property) else attributes_of(base).get(member)
                yield label
                yield from [f"{label}: is {name_of(hint)}"] if hint else []
                if value.fset if isinstance(value, property) else not issubclass(kind, tuple):
                    yield f"{label}: can be set"


def public_names(module: types.ModuleType) -> list[str]:
    """A module without __all__ offers its classes."""
    return getattr(module, "__all__", None) or [name for name, value in vars(module).items() if not name.startswith("_") and
                                                inspect.isclass(value) and value.__module__ == module.__name__]


def fixture_lines(folder: pathlib.Path) -> Iterator[str]:
    """Reads the sources of the modules that pytest loads, because its versions wrap a fixture differently."""
    for module in re.findall(r'^\[project\.entry-points\.pytest11\]\n\w+ = "(.*)"', (folder / "pyproject.toml").read_text(), re.M):
        for node in ast.parse(inspect.getsource(importlib.import_module(module))).body:
            if isinstance(node, ast.FunctionDef) and node.returns:
                yield from (f"{ast.unparse(each)} {node.name}: {ast.unparse(node.returns)}" for each in node.decorator_list)


def lines_of(folder: pathlib.Path) -> Iterator[str]:
    sys.path.insert(0, str(folder / "src"))
    root = folder / "src" / PACKAGE
    names = [f"{PACKAGE}.{each.name}" for each in pkgutil.iter_modules([str(root)]) if not each.ispkg and not each.name.startswith("_")]
    modules = map(importlib.import_module, [PACKAGE, *names])
    offered = {f"{module.__name__}.{name}": getattr(module, name) for module in modules for name in public_names(module)}
    for name, value in offered.items():
        if inspect.isclass(value):
            yield from class_lines(name, value, list(offered.values()))
        else:
            yield from function_lines(name, value, 0) if inspect.isfunction(value) else [name]
    yield from fixture_lines(folder)
    yield from (f"{STUBS}.{each.name}" for each in pkgutil.iter_modules([str(root / "v1")]))


if __name__ == "__main__":
    print(*lines_of(pathlib.Path(sys.argv[1])), sep="\n")
