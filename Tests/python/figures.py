"""Draws the images of the manual: PNGs of the program side by side, with the legends of their QGIS styles."""

from pathlib import Path
from xml.etree import ElementTree

import numpy as np
from PIL import Image, ImageColor, ImageDraw, ImageFont

GAP, TITLE, LEGEND = 12, 20, 34
NODATA = "#d0d0d0"


def panel(path, count):
    """Scales a PNG to the page. Small ones grow by a whole factor, so that their pixels stay sharp."""
    image = Image.open(path).convert("RGBA")
    image = Image.alpha_composite(Image.new("RGBA", image.size, NODATA), image).convert("RGB")
    width, height = {1: (480, 300), 2: (320, 300)}.get(count, (200, 200))
    if factor := min(width // image.width, height // image.height):
        return image.resize((image.width * factor, image.height * factor), Image.Resampling.NEAREST)
    image.thumbnail((width, height), Image.Resampling.BOX)
    return image


def draw_legend(draw, style, left, top, width):
    if classes := style.findall(".//paletteEntry"):
        for number, entry in enumerate(classes):
            x = left + number * width // len(classes)
            draw.rectangle((x, top + 2, x + 12, top + 14), entry.get("color"))
            draw.text((x + 16, top), entry.get("label"), "black")
    elif stops := style.findall(".//colorrampshader/item"):
        values = [float(stop.get("value")) for stop in stops]
        colours = np.array([ImageColor.getrgb(stop.get("color")) for stop in stops])
        for x, value in enumerate(np.linspace(values[0], values[-1], width)):
            colour = tuple(round(np.interp(value, values, channel)) for channel in colours.T)
            draw.line((left + x, top, left + x, top + 8), colour)
        draw.text((left, top + 11), stops[0].get("label"), "black")
        draw.text((left + width, top + 11), stops[-1].get("label"), "black", anchor="ra")


def figure(paths):
    panels = [panel(path, len(paths)) for path in paths]
    styles = [ElementTree.parse(path.with_suffix(".qml")) for path in paths]
    has_legend = any(style.findall(".//*[@color][@label]") for style in styles)
    width = sum(one.width + GAP for one in panels) + GAP
    height = TITLE + max(one.height for one in panels) + (LEGEND if has_legend else GAP)
    image = Image.new("RGB", (width, height), "white")
    draw, left = ImageDraw.Draw(image), GAP
    draw.font = ImageFont.load_default(12)
    for path, one, style in zip(paths, panels, styles):
        draw.text((left, 3), str(path), "black")
        image.paste(one, (left, TITLE))
        draw_legend(draw, style, left, TITLE + one.height + 5, one.width)
        left += one.width + GAP
    return image


def check(target, names, renew):
    """Compares a committed image with its panels. The tolerance allows for compression and fonts."""
    image = figure([Path(name) for name in names])
    if target.exists() and (old := Image.open(target).convert("RGB")).size == image.size:
        old, new = (np.asarray(one.reduce(4), int) for one in (old, image))
        if (abs(old - new).max(axis=2) > 32).mean() < 0.01:
            return
    assert renew, f"{target.name} differs from {', '.join(names)}; renew it with --update-manual"
    save(image, target)


def save(image, target, colours=128):
    """Writes a small file for the manual."""
    if target.suffix == ".png":
        image = image.quantize(colours, Image.Quantize.MAXCOVERAGE, kmeans=2, dither=Image.Dither.NONE)
    image.save(target, optimize=True, quality=65, subsampling=0)
