"""Finds what the result of a part depends on: files, environment variables and tools.

Every file counts for every part, except those to which `optional_name` gives a name. They count for a part whose
scripts name them, directly or through each other, and for all parts if the product's sources do. A mistake here has to
err towards too many inputs.
"""

import hashlib
import os
import re
import subprocess
from dataclasses import dataclass
from fnmatch import fnmatch
from pathlib import Path

RUNNER = ("system-tests/run", "system-tests/inputs.py")
# A script that runs Rust tests or clones the repository can read any file.
READS_EVERYTHING = re.compile(r"\bcargo\W+test\b|\bgit\W+clone\b")
READS_LAST_COMMIT = re.compile(r"\bgit\W+clone\b|file://|\bHEAD\b")
# A folder that no plain file name follows, as in `docs/*.md`, `docs/$page` or `cp -r docs`.
WHOLE_FOLDER = re.compile(r"\b(docs|system-tests)\b(?!/[\w./-]++(?<!/)(?![*?${\[]))")
COMMENT = re.compile(r"^\s*#( .*)?$", re.MULTILINE)
# A path such as /srv/witness, but not the end of `$lab/run` or `"$(dirname "$0")"/run`.
ABSOLUTE_PATH = re.compile(r"""[\s=:]["']?/[\w./-]+""")
# A word beside a slash, an imported or sourced file, or a page.
NAME = re.compile(
    r"""(?:/ ?["']?|\b(?:from|import|source) |(?<!\S)\. |with_name\(["'])(\w[\w.-]*)|([\w-]+(?=/)|[\w-]+\.md\b)"""
)
# How a Rust source reaches a file outside its folder, as with `include_str!`.
RUST_PATH = re.compile(r'"[^"\n]*\.\./[^"\n]*"')


def output(*command: str) -> str:
    return os.fsdecode(subprocess.check_output(command))


def digest(data: str | bytes) -> str:
    return hashlib.sha256(os.fsencode(data)).hexdigest()


def working_tree() -> list[str]:
    # Not --exclude-standard: what only this user's Git ignores can still be a source.
    listed = output("git", "ls-files", "-z", "--cached", "--others", "--exclude-per-directory=.gitignore")
    return [path for path in listed.split("\0") if os.path.lexists(path)]


def optional_name(path: str) -> str | None:
    """Returns the name by which scripts refer to a file, or to its folder, if only some parts need it."""
    folders = path.split("/")
    if path in RUNNER:
        return None
    if path.endswith(".md") or folders[0] == "docs":
        return folders[-1]
    if folders[0] == "system-tests":
        return folders[1].removesuffix(".py")
    if folders[0] in ("bench", "fuzz") and folders[-1] != "Cargo.toml":
        return folders[0]
    if folders[0] == "crates" and "tests" in folders and "src" not in folders:
        return "tests"
    return None


def script_name(path: str) -> str | None:
    """Returns the name by which a part reaches a file that may name further inputs."""
    # No part runs the scripts of CI. Those of packaging/ name the manual only to copy it into the packages.
    if path.startswith((".ci/", "packaging/")) or path.endswith(".md") or "/" not in path:
        return None
    if path.startswith("system-tests/"):
        return optional_name(path)
    return Path(path).name.removesuffix(".py") if os.access(path, os.X_OK) else None


def text_of(path: str) -> str:
    return Path(path).read_text(errors="replace") if os.path.isfile(path) else ""


def names_in(text: str) -> set[str]:
    """Returns each word that may be a file or folder of the repository."""
    found = NAME.findall(ABSOLUTE_PATH.sub(" ", text))
    names = {(after or before).rstrip(".").removesuffix(".py") for after, before in found}
    # The programs of bench/ are called bench-NAME.
    return names | ({"bench"} if "bench-" in text else set())


@dataclass(frozen=True)
class Input:
    value: str
    # Reveals a change that was undone. It is not part of the key.
    stamp: str = ""


Inputs = dict[str, Input]


def key(inputs: Inputs) -> str:
    return digest(repr(sorted((name, it.value) for name, it in inputs.items())))


def read(path: Path) -> Input:
    status = path.lstat()
    if path.is_dir():
        content = repr([(it, read(it).value) for it in sorted(path.iterdir())]).encode()
    else:
        content = path.read_bytes() if path.exists() else b""
    link = os.readlink(path) if path.is_symlink() else ""
    return Input(f"{status.st_mode:o} {link} {digest(content)}", f"{status.st_ino} {status.st_ctime_ns}")


class Snapshot:
    """The working tree, the environment and the tools at one moment."""

    def __init__(self, tools: str) -> None:
        self.files = {path: read(Path(path)) for path in working_tree()}
        self.scripts = {path: name for path in self.files if (name := script_name(path))}
        sources = [path for path in self.files if path.endswith(".rs") and optional_name(path) is None]
        self.product_paths = "\n".join(it for path in sources for it in RUST_PATH.findall(text_of(path)))
        self.machine = {"the tools": Input(digest(output("bash", "-euo", "pipefail", "-c", tools)))}
        for variable, value in os.environ.items():
            # A variable such as QUORATE_RELEASED stands for the file that it names.
            content = digest(Path(value).read_bytes()) if os.path.isfile(value) else ""
            self.machine[f"${variable}"] = Input(digest(value) + content)

    def code(self, command: str) -> str:
        """Returns the command with all scripts that it can reach, without their comments."""
        code, unread = command, list(self.scripts)
        while True:
            names, folders = names_in(code), WHOLE_FOLDER.findall(code)
            found = [it for it in unread if self.scripts[it] in names or it.split("/")[0] in folders]
            if not found:
                return code
            unread = [path for path in unread if path not in found]
            code += "".join("\n" + COMMENT.sub("", text_of(path)) for path in found)

    def inputs(self, command: str, patterns: list[str]) -> Inputs:
        code = self.code(command)
        text = f"{code}\n{self.product_paths}"
        names = names_in(text)
        patterns = patterns + [f"{folder}/*" for folder in set(WHOLE_FOLDER.findall(text))]
        if READS_EVERYTHING.search(code):
            patterns = ["*"]

        def counts(path: str) -> bool:
            name = optional_name(path)
            return name is None or name in names or any(fnmatch(path, pattern) for pattern in patterns)

        inputs = self.machine | {path: it for path, it in self.files.items() if counts(path)}
        if READS_LAST_COMMIT.search(code):
            entries = output("git", "ls-tree", "-rz", "HEAD").split("\0")[:-1]
            committed = [entry for entry in entries if counts(entry.partition("\t")[2])]
            inputs["the last commit"] = Input(digest(repr(committed)), digest(output("git", "reflog")))
        return inputs
