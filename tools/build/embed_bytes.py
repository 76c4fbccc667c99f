"""Writes a C++ source with a function that returns the bytes of a file.

usage: python3 embed_bytes.py SOURCE.cpp FUNCTION FILE"""
import sys
from pathlib import Path

from embed_files import literal


def main() -> None:
    target, function, path = sys.argv[1:]
    data = Path(path).read_bytes()
    Path(target).write_text(
        f"#include <string_view>\n\nnamespace skein {{\n\nstd::string_view {function}() {{\n"
        f"  return {{\n{literal(data)},\n    {len(data)}}};\n}}\n\n}}  // namespace skein\n", encoding="ascii")


if __name__ == "__main__":
    main()
