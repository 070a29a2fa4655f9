"""Packs local directories into the zip archives in which they are uploaded."""

import errno
import os
import shutil
import stat
import zipfile
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryFile
from typing import BinaryIO, cast

_NAMED_LINKS = 3  # the maximum number of links that a warning names
_UTF8_FLAG = 1 << 11  # marks the name of a zip entry as UTF-8


def pack_directory(directory: Path, *, is_input: bool) -> BinaryIO:
    """Return an open zip archive of the files that are not hidden. Equal directories produce identical bytes.

    Links are followed. The input of a command also keeps its empty directories and its broken links, and its files
    stay executable. It omits __pycache__, which would change its hash whenever its author imports a module.
    """
    entries = list(_list_entries(directory, (directory.stat(),), is_input=is_input))
    broken = next((path for path, mode in entries if stat.S_ISLNK(mode)), None)
    if broken and not is_input:
        raise FileNotFoundError(f"{broken}: the target of the symbolic link does not exist: repair or remove the link")
    packed = cast(BinaryIO, TemporaryFile())  # noqa: SIM115 - the caller closes it
    with zipfile.ZipFile(packed, "w") as archive:
        for path, mode in entries:
            name = path.relative_to(directory).as_posix()
            if stat.S_ISREG(mode):
                _add_file(archive, name, path, is_executable=is_input and bool(mode & stat.S_IXUSR))
            elif stat.S_ISLNK(mode):
                link = _Entry(name)
                link.external_attr = stat.S_IFLNK << 16
                archive.writestr(link, b"")
            elif is_input:
                archive.writestr(_Entry(name + "/"), b"")
    packed.seek(0)
    return packed


def describe_outside_links(directory: Path) -> str:
    """Return a warning about the links that add files from elsewhere to a command's input, or "" if there are none."""
    links = list(_outside_links(directory, directory.resolve()))
    if not links:
        return ""
    named = [f"{link.relative_to(directory)} -> {link.resolve()}" for link in links[:_NAMED_LINKS]]
    if len(links) > _NAMED_LINKS:
        named.append("...")
    count = "1 link" if len(links) == 1 else f"{len(links):,} links"
    return f"the upload of {directory} follows {count} out of the directory: {', '.join(named)}"


def _outside_links(directory: Path, top: Path) -> Iterator[Path]:
    """Yield the links to files and directories outside top, without searching their targets. There must be no loop."""
    for path in _children(directory, is_input=True):
        if path.is_symlink() and not path.resolve().is_relative_to(top):
            if path.is_file() or path.is_dir():
                yield path
        elif path.is_dir():
            yield from _outside_links(path, top)


class _Entry(zipfile.ZipInfo):
    """An entry whose name keeps its bytes even if they are not UTF-8. zipfile has no public way to do this."""

    def _encodeFilenameFlags(self) -> tuple[bytes, int]:  # noqa: N802 - overrides a method of ZipInfo
        try:
            name = self.filename.encode()
        except UnicodeEncodeError:
            return os.fsencode(self.filename), self.flag_bits & ~_UTF8_FLAG
        return name, self.flag_bits & ~_UTF8_FLAG if name.isascii() else self.flag_bits | _UTF8_FLAG


def _add_file(archive: zipfile.ZipFile, name: str, path: Path, *, is_executable: bool) -> None:
    entry = _Entry(name)
    entry.compress_type = zipfile.ZIP_DEFLATED
    if is_executable:  # other permissions would make the hash depend on the umask
        entry.external_attr = (stat.S_IFREG | 0o755) << 16
    with path.open("rb") as source, archive.open(entry, "w", force_zip64=True) as target:
        shutil.copyfileobj(source, target, 1 << 20)


def _children(directory: Path, *, is_input: bool) -> Iterator[Path]:
    """Yield the paths in a directory that belong in its archive, in lexical order."""
    for path in sorted(directory.iterdir()):
        is_bytecode = is_input and path.name == "__pycache__"
        if not path.name.startswith(".") and not is_bytecode:
            yield path


def _list_entries(
    directory: Path, ancestors: tuple[os.stat_result, ...], *, is_input: bool
) -> Iterator[tuple[Path, int]]:
    """Yield the path and the mode of each regular file, empty directory and broken link, in lexical order."""
    for path in _children(directory, is_input=is_input):
        info = _follow(path, ancestors)
        if stat.S_ISDIR(info.st_mode):
            yield from list(_list_entries(path, (*ancestors, info), is_input=is_input)) or [(path, info.st_mode)]
        elif stat.S_ISREG(info.st_mode) or stat.S_ISLNK(info.st_mode):
            yield path, info.st_mode


def _follow(path: Path, ancestors: tuple[os.stat_result, ...]) -> os.stat_result:
    """Describe the file that a path leads to, or the link itself if it is broken. Refuse a loop."""
    loop = ValueError(f"{path}: symbolic links form a loop: repair or remove the link")
    try:
        info = path.stat()
    except FileNotFoundError:
        return path.lstat()
    except OSError as error:
        if error.errno == errno.ELOOP:
            raise loop from None
        raise
    if any(os.path.samestat(info, ancestor) for ancestor in ancestors):
        raise loop
    return info
