"""Settings that the client shares with the command line."""

import os
from pathlib import Path

import yaml

DEFAULT_ADDRESS = "127.0.0.1:7070"


def find_address() -> str:
    """Return the value of COHORT_ADDR, or an empty string if it is not set."""
    return os.environ.get("COHORT_ADDR", "")


def find_token(addr: str) -> str:
    """Return the token from COHORT_TOKEN_FILE or COHORT_TOKEN, or the token that "cohort login" saved for addr."""
    if path := os.environ.get("COHORT_TOKEN_FILE"):
        return Path(path).read_text().strip()
    if token := os.environ.get("COHORT_TOKEN"):
        return token
    logins = Path(os.environ.get("XDG_CONFIG_HOME") or Path.home() / ".config") / "cohort" / "login.yaml"
    if not logins.exists():
        return ""
    clusters = (yaml.safe_load(logins.read_text()) or {}).get("clusters") or []
    return next((str(c["token"]) for c in clusters if _hosts(c["addr"]) & _hosts(addr)), "")


def _hosts(addr: str) -> set[str]:
    """Return the HOST:PORT of each comma-separated address."""
    return {a.strip().rstrip("/").rpartition("://")[2] for a in addr.split(",")}
