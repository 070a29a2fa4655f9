"""Runs the examples of a manual page in the current directory, using the installed client."""

import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import cohort


def main(page: str) -> None:
    """Run a page's shell commands except pip, then run its Python examples as one program and check the results."""
    blocks = re.findall(r"(?ms)^```(\w*)\n(.*?)^```", Path(page).read_text())
    for language, text in blocks:
        if not language and not text.startswith("pip "):
            subprocess.run(["bash", "-ec", text], check=True)
    examples = [text for language, text in blocks if language == "python"]
    names: dict[str, Any] = {}
    exec(compile("\n".join(examples), page, "exec"), names)
    students = names["answers"]["user_id"].nunique()
    assert len(names["model"].predict(names["answers"])) == students, "not each student is predicted"
    assert names["client"].student("ada")["answers"] == 1, "the answer of the page is not recorded"
    print(f"{len(examples)} examples of {Path(page).name} run with {Path(cohort.__file__).parent}")


if __name__ == "__main__":
    main(sys.argv[1])
