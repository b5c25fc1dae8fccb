# SPDX-License-Identifier: Apache-2.0
"""Bars and lines for a few figures, as SVG."""

import math
from xml.sax.saxutils import escape

COLORS = ["#1f6feb", "#d29922", "#8b949e", "#2da44e"]
WIDTH, LEFT, BAR, GAP = 860, 190, 16, 18
PANEL_WIDTH, PANEL_HEIGHT, COLUMNS = 280, 190, 3


def said(value):
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def page(width, height, title, parts):
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" font-family="sans-serif" font-size="12">',
        f'<rect width="{width}" height="{height}" fill="white"/>', f'<text x="10" y="20" font-size="14">{escape(title)}</text>',
        *parts, "</svg>", ""])


def legend(names, x, y):
    parts = []
    for name, color in zip(names, COLORS):
        parts.append(f'<rect x="{x}" y="{y}" width="10" height="10" fill="{color}"/><text x="{x + 15}" y="{y + 9}">{escape(name)}</text>')
        x += 140
    return parts


def bars(title, groups):
    """Groups of named bars, each group to its own scale: what counts is the ratio within it."""
    names = list(dict.fromkeys(name for group in groups.values() for name in group))
    height = 60 + sum(len(group) * BAR + GAP for group in groups.values())
    parts = legend(names, LEFT, 30)
    y = 54
    for group, values in groups.items():
        top = max(max(values.values()), 1e-9)
        parts.append(f'<text x="{LEFT - 10}" y="{y + len(values) * BAR / 2 + 2}" text-anchor="end">{escape(group)}</text>')
        for name, value in values.items():
            length = (WIDTH - LEFT - 110) * value / top
            parts.append(f'<rect x="{LEFT}" y="{y}" width="{length:.1f}" height="{BAR - 3}" fill="{COLORS[names.index(name)]}"/>'
                         f'<text x="{LEFT + length + 6:.1f}" y="{y + 11}">{said(value)}</text>')
            y += BAR
        y += GAP
    return page(WIDTH, height, title, parts)


def lines(title, panels, logarithmic=True):
    """
    A panel for each figure, with all its lines over one x axis and from 0 on.

    panels: {figure: {line: [(x, y), ...]}}
    """
    names = list(dict.fromkeys(name for panel in panels.values() for name in panel))
    top = 50 if len(names) > 1 else 30
    rows = -(-len(panels) // COLUMNS)
    parts = legend(names, 10, 30) if len(names) > 1 else []
    for place, (figure, series) in enumerate(panels.items()):
        x, y = 10 + place % COLUMNS * PANEL_WIDTH, top + place // COLUMNS * PANEL_HEIGHT
        parts += panel(x, y, figure, {name: series.get(name, []) for name in names}, logarithmic)
    return page(20 + COLUMNS * PANEL_WIDTH, top + rows * PANEL_HEIGHT, title, parts)


def panel(x, y, figure, series, logarithmic):
    left, right, upper, lower = x + 50, x + PANEL_WIDTH - 20, y + 28, y + PANEL_HEIGHT - 30
    points = [point for line in series.values() for point in line]
    highest = max([value for _, value in points], default=0) or 1
    scale = math.log10 if logarithmic else float
    places = sorted({at for at, _ in points})
    first, last = scale(places[0]), scale(places[-1])

    def spot(at, value):
        part = (scale(at) - first) / (last - first) if last > first else 0.5
        return left + part * (right - left), lower - value / highest * (lower - upper)

    parts = [f'<text x="{x + 4}" y="{y + 14}" font-weight="bold">{escape(figure)}</text>',
             f'<path d="M{left} {upper}V{lower}H{right}" fill="none" stroke="#8b949e"/>',
             f'<text x="{left - 5}" y="{upper + 4}" text-anchor="end" font-size="10">{said(highest)}</text>',
             f'<text x="{left - 5}" y="{lower + 4}" text-anchor="end" font-size="10">0</text>']
    shown = places if len(places) <= 5 else [places[0], places[len(places) // 2], places[-1]]
    parts += [f'<text x="{spot(at, 0)[0]:.1f}" y="{lower + 14}" text-anchor="middle" font-size="10">{said(at)}</text>' for at in shown]
    for color, line in zip(COLORS, series.values()):
        spots = [spot(*point) for point in line]
        if spots:
            path = " ".join(f"{a:.1f},{b:.1f}" for a, b in spots)
            parts.append(f'<polyline points="{path}" fill="none" stroke="{color}" stroke-width="2"/>')
        if len(spots) <= 10:
            parts += [f'<circle cx="{a:.1f}" cy="{b:.1f}" r="3" fill="{color}"/>' for a, b in spots]
    return parts
