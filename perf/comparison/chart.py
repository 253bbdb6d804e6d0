"""Draws ratios as an SVG: one row per group, one dot per workload, on a logarithmic axis.

The background is transparent and the colors have enough contrast on both white and black, because an image cannot know the page's theme.
"""
import html, math, statistics

WIDTH, LEFT, RIGHT, TOP, ROW = 720, 185, 640, 52, 26
TEXT, CHEAPER, COSTLIER = "#737c87", "#2f81f7", "#d9651a"
TICKS = [step * 10.0**power for power in range(-2, 5) for step in (1, 2, 5)]


def text(x, y, content, anchor, weight="normal"):
    return f'<text x="{x:.0f}" y="{y + 5:.0f}" text-anchor="{anchor}" font-weight="{weight}">{html.escape(content)}</text>'


def line(x1, y1, x2, y2, opacity):
    return f'<path d="M{x1:.0f} {y1:.0f}L{x2:.0f} {y2:.0f}" stroke="{TEXT}" stroke-opacity="{opacity}"/>'


def draw(title, rows):
    """`rows` maps each label to its ratios. The axis always includes 1, where both products cost the same."""
    ratios = [ratio for values in rows.values() for ratio in values]
    lowest = max(tick for tick in TICKS if tick <= min(1, *ratios))
    highest = min(tick for tick in TICKS if tick >= max(2, *ratios))
    bottom = TOP + ROW * len(rows)

    def position(ratio):
        return LEFT + (RIGHT - LEFT) * math.log(ratio / lowest) / math.log(highest / lowest)

    parts = [f"<title>{html.escape(title)}</title>", text(4, 14, title, "start", "bold"), text(WIDTH - 4, TOP - 10, "median", "end")]
    for tick in TICKS:
        if lowest <= tick <= highest:
            parts.append(line(position(tick), TOP, position(tick), bottom, opacity=1 if tick == 1 else 0.25))
            parts.append(text(position(tick), bottom + 12, f"{tick:g}×", "middle"))
    parts.append(text(position(1), TOP - 10, "Consul", "middle"))
    for index, (label, values) in enumerate(rows.items()):
        y = TOP + ROW * (index + 0.5)
        parts.append(text(LEFT - 14, y, label, "end"))
        parts.append(line(LEFT, y, RIGHT, y, opacity=0.25))
        for ratio in values:
            color = CHEAPER if ratio >= 1 else COSTLIER
            parts.append(f'<circle cx="{position(ratio):.0f}" cy="{y:.0f}" r="5.5" fill="{color}" fill-opacity="0.8"/>')
        parts.append(text(WIDTH - 4, y, f"{statistics.median(values):.1f}×", "end", "bold"))

    height = bottom + 26
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" '
                      f'role="img" font-family="system-ui, sans-serif" font-size="13" fill="{TEXT}">', *parts, "</svg>", ""])
