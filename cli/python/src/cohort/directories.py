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


def pack_directory(directory: Path, *, is_input: bool) -> BinaryIO:
    """Return an open zip archive of the files that are not hidden. Equal directories produce identical bytes.

    Links are followed. The input of a command also keeps its empty directories and its broken links, and its files
    stay executable.
    """
    entries = list(_list_entries(directory, (directory.stat(),)))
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
                link = zipfile.ZipInfo(name)
                link.external_attr = stat.S_IFLNK << 16
                archive.writestr(link, b"")
            elif is_input:
                archive.writestr(zipfile.ZipInfo(name + "/"), b"")
    packed.seek(0)
    return packed


def _add_file(archive: zipfile.ZipFile, name: str, path: Path, *, is_executable: bool) -> None:
    entry = zipfile.ZipInfo(name)
    entry.compress_type = zipfile.ZIP_DEFLATED
    if is_executable:  # other permissions would make the hash depend on the umask
        entry.external_attr = (stat.S_IFREG | 0o755) << 16
    with path.open("rb") as source, archive.open(entry, "w", force_zip64=True) as target:
        shutil.copyfileobj(source, target, 1 << 20)


def _list_entries(directory: Path, ancestors: tuple[os.stat_result, ...]) -> Iterator[tuple[Path, int]]:
    """Yield the path and the mode of each regular file, empty directory and broken link, in lexical order."""
    for path in sorted(directory.iterdir()):
        if path.name.startswith("."):
            continue
        info = _follow(path, ancestors)
        if stat.S_ISDIR(info.st_mode):
            yield from list(_list_entries(path, (*ancestors, info))) or [(path, info.st_mode)]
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
