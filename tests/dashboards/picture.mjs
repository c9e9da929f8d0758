// Draws a dashboard as SVG for the manual, in Grafana's layout and with its texts, colours and gaps.
import { framesOf, grafana, theme, tilesOf } from "./grafana.mjs";

const [COLUMN, ROW, GAP] = [50, 30, 4];
const MIDDLE = 'text-anchor="middle"';
const colorOf = (index) => theme.visualization.getColorByName(theme.visualization.palette[index % theme.visualization.palette.length]);

function text(x, y, content, attributes = "") {
  return `<text x="${Math.round(x)}" y="${Math.round(y)}" ${attributes}>${content.replaceAll("&", "&amp;").replaceAll("<", "&lt;")}</text>`;
}

function drawTiles(panel, frames, width, height) {
  const tiles = tilesOf(panel, frames).sort((a, b) => a.name.localeCompare(b.name));
  return tiles.flatMap((tile, index) => {
    const x = ((index + 0.5) * width) / tiles.length;
    const size = Math.min(30, Math.floor((1.5 * width) / tiles.length / tile.text.length));
    const value = text(x, height / 2 + 26, tile.text, `${MIDDLE} font-size="${size}" fill="${tile.color}"`);
    return panel.options.textMode === "value" ? [value] : [text(x, height / 2 - 8, tile.name, MIDDLE), value];
  });
}

function drawGraph(panel, frames, width, height, { start, end }) {
  const { unit, custom } = panel.fieldConfig.defaults;
  const [left, right, top, bottom] = [76, width - 18, 38, height - 54];
  const highest = Math.max(custom.axisSoftMax, ...frames.flatMap((frame) => frame.fields[1].values));
  const power = 10 ** Math.floor(Math.log10(highest / 4));
  const tick = unit === "bytes" ? 2 ** Math.ceil(Math.log2(highest / 4)) : power * [1, 2, 5, 10].find((f) => f * power * 4 >= highest);
  const ticks = Math.ceil(highest / tick);
  const x = (seconds) => Math.round(left + ((seconds - start) / (end - start)) * (right - left));
  const y = (value) => Math.round(bottom - (value / tick / ticks) * (bottom - top));
  const parts = [];
  for (let i = 0; i <= ticks; i++) {
    const label = grafana.formattedValueToString(grafana.getValueFormat(unit)(i * tick));
    parts.push(
      `<path d="M${left} ${y(i * tick)}H${right}" stroke="#2c3235"/>`,
      text(left - 6, y(i * tick) + 4, label, 'text-anchor="end"'),
    );
  }
  for (let time = Math.ceil(start / 60) * 60; time <= end; time += 60 * Math.ceil((end - start) / (right - left))) {
    parts.push(text(x(time), bottom + 16, new Date(time * 1000).toISOString().slice(11, 16), MIDDLE));
  }
  for (const [index, frame] of frames.entries()) {
    const [times, values] = frame.fields.map((field) => field.values);
    const move = (i) => (i === 0 || values[i - 1] === null ? "M" : "L");
    const path = values.map((value, i) => (value === null ? "" : `${move(i)}${x(times[i] / 1000)} ${y(value)}`)).join("");
    parts.push(`<path d="${path}" fill="none" stroke="${colorOf(index)}" stroke-width="1.4"/>`);
  }
  return [...parts, ...drawLegend(frames, width, height - 16)];
}

function drawLegend(frames, width, y) {
  const parts = [];
  let x = 14;
  for (const [index, frame] of frames.entries()) {
    const name = frame.fields[1].config.displayNameFromDS;
    const next = x + name.length * 7 + 20;
    if (next > width - (index === frames.length - 1 ? 0 : 80)) {
      return [...parts, text(x, y, `and ${frames.length - index} more`)];
    }
    parts.push(`<path d="M${x} ${y - 4}h10" stroke="${colorOf(index)}" stroke-width="3"/>`, text(x + 14, y, name));
    x = next;
  }
  return parts;
}

async function drawPanel(panel, view) {
  if (panel.type === "row") {
    return [text(10, 21, panel.title, 'font-size="14"')];
  }
  const [width, height] = [panel.gridPos.w * COLUMN, panel.gridPos.h * ROW];
  return [
    `<rect x="${GAP}" y="${GAP}" width="${width - 2 * GAP}" height="${height - 2 * GAP}" rx="2" fill="#181b1f" stroke="#2c3235"/>`,
    text(14, 22, panel.title, 'font-weight="600"'),
    ...(panel.type === "stat" ? drawTiles : drawGraph)(panel, await framesOf(panel, view), width, height, view),
  ];
}

export async function draw(dashboard, view) {
  const rows = 1 + Math.max(...dashboard.panels.map(({ gridPos }) => gridPos.y + gridPos.h));
  const font = 'font-family="Inter, Helvetica, Arial, sans-serif" font-size="11" fill="#ccccdc"';
  const parts = [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${24 * COLUMN} ${rows * ROW}" ${font}>`,
    '<rect width="100%" height="100%" fill="#111217"/>',
    text(10, 21, dashboard.title, 'font-size="15"'),
  ];
  for (const panel of dashboard.panels) {
    const { x, y } = panel.gridPos;
    parts.push(`<g transform="translate(${x * COLUMN} ${(y + 1) * ROW})">${(await drawPanel(panel, view)).join("")}</g>`);
  }
  return `${parts.join("\n")}\n</svg>\n`;
}
