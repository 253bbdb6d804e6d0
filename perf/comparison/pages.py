"""Markdown tables, and the marked blocks of the documentation that hold them."""
import re, sys
from .servers import ROOT

PAGES = [ROOT / "README.md", ROOT / "docs/reference/performance.md"]


def thousands(number):
    return f"{number:,.0f}"


def table(rows):
    """Yields the lines of a table whose first row is the header."""
    rows = iter(rows)
    header = next(rows)

    def line(cells):
        return "| " + " | ".join(cells + [""] * (len(header) - len(cells))) + " |"

    yield line(header)
    yield "|---" * len(header) + "|"
    yield from map(line, rows)


def columns(title, programs, measure, baseline=None):
    """Yields the rows of a table with a column for each program. `measure` yields a program's cells, each with the label of its row.
    In place of a cell, a dictionary adds a row for each of its entries. `baseline` is an earlier build, for a last column."""
    names, rows = ["Consul.Fast", "Consul"][:len(programs)], {}
    if baseline:
        names, programs = [*names, "earlier build"], [*programs, baseline]
    for name, program in zip(names, programs):
        for subject, cells in measure(program):
            for part, cell in cells.items() if isinstance(cells, dict) else [("", cells)]:
                label = f"{subject}: {part}" if part else subject
                print(f"{name}: {label}: {cell}", file=sys.stderr, flush=True)
                rows.setdefault(label, [label]).append(cell)
    yield [title, *names]
    yield from rows.values()


def replace_block(name, lines):
    begin, end = f"<!-- perf/compare: {name} -->", "<!-- end -->"
    for page in PAGES:
        page.write_text(re.sub(f"{begin}.*?{end}", lambda _: "\n".join([begin, "", *lines, "", end]), page.read_text(), flags=re.S))
