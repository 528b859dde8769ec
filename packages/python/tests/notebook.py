"""Runs cells of the example notebook."""

import json
from pathlib import Path
from typing import Any

NOTEBOOK = Path(__file__).parents[3] / "examples/notebook/coffee.ipynb"


def run_cells(tag: str) -> dict[str, Any]:
    """Runs the cells with this tag and those without any, and returns their variables."""
    names: dict[str, Any] = {}
    for cell in json.loads(NOTEBOOK.read_text(encoding="utf-8"))["cells"]:
        if cell["cell_type"] == "code" and tag in cell["metadata"].get("tags", [tag]):
            exec("".join(cell["source"]), names)
    return names
