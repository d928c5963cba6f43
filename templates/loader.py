"""Unpacks the modules that a document carries, and calls `main` of one. It writes no file.

Usage: loader.py <module of the package> <socket of the engine> <further arguments of the module>
lib/base/python-program.ts fills in PACKED. Why: docs/decisions/0045-a-document-carries-its-modules.md
"""

import binascii
import gc
import importlib
import sys
import zlib
from importlib.machinery import ModuleSpec
from types import ModuleType

PACKED = ""


class Modules(dict[str, str]):
    """The sources by module name, as a finder and loader for `import`."""

    def find_spec(self, name: str, *_: object) -> object:
        return ModuleSpec(name, self, is_package=True) if name in self else None  # type: ignore

    def create_module(self, _: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        exec(compile(self[module.__name__], module.__name__, "exec"), vars(module))


# Without this, Python looks for garbage dozens of times while it imports.
gc.set_threshold(100_000)
# The engine speaks plain HTTP, and `http.client` works without this costly module. The terminal imports it later.
sys.modules["ssl"] = None  # type: ignore
importlib.import_module("http.client")
del sys.modules["ssl"]

text = zlib.decompress(binascii.a2b_base64(PACKED), wbits=31).decode()
sys.meta_path.insert(0, Modules(part.split("\n", 1) for part in text.split("\n# module ")[1:]))  # type: ignore
importlib.import_module("everswarm." + sys.argv.pop(1)).main()
# The caller waits for the exit, at which Python would look through all objects.
gc.freeze()
