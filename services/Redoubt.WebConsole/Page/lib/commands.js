// The commands that the page shows in place of buttons that would act.

import { h } from "./dom.js";

/** @type {About["commands"]} */
let templates = {};

/** @param {About} about */
export function learnCommands(about) {
  templates = about.commands;
}

/**
 * One word of a shell's command, whatever it contains.
 * @param {string} word
 */
export function quote(word) {
  if (/^[\w@%+:,./-]+$/.test(word)) return word;
  if (!/\p{Cc}/u.test(word)) return `'${word.replaceAll("'", "'\\''")}'`;

  // A terminal would act on a pasted control character.
  const hex = (/** @type {string} */ text) => [...new TextEncoder().encode(text)].map((b) => `\\x${b.toString(16).padStart(2, "0")}`);
  return `$'${word.replace(/[\p{Cc}'\\!]/gu, (character) => hex(character).join(""))}'`;
}

/**
 * A command with a button that copies it; nothing if this platform has no such command.
 * @param {string | undefined} name In Advice/CommandTemplates.cs.
 * @param {Record<string, string | number | boolean | null | undefined>} [values]
 * @param {string} [label]
 */
export function command(name, values = {}, label = undefined) {
  const template = templates[name ?? ""];
  if (!template) return undefined;
  /** @type {string[]} */
  const words = [];
  for (const word of template) {
    if (word.startsWith("{--")) {
      if (values[word.slice(3, -1)]) words.push(word.slice(1, -1));
      continue;
    }
    const value = /^\{\w+\}$/.test(word) ? values[word.slice(1, -1)] : word;
    if (value) words.push(quote(String(value)));
    else if (words.at(-1)?.startsWith("--")) words.pop();
  }
  const shown = words.map((word, index) => [index > 0 && " ", h("span.word", {}, word)]);
  return copyable(words.join(" "), label, shown);
}

/**
 * A line of text with a button that copies it.
 * @param {string} text
 * @param {string} [label]
 * @param {Child} [shown]
 */
export function copyable(text, label = undefined, shown = text) {
  return h("div.action", {}, label && h("span.label", {}, label), h("div.command", {}, h("code", {}, shown), copyButton(text, text)));
}

/**
 * The command that makes a branch, with a name that none has.
 * @param {Branch[]} all
 * @param {string} [label]
 * @param {string} [at]
 */
export function createBranch(all, label = undefined, at = undefined) {
  const taken = new Set(all.map((branch) => branch.name));
  let subject = "dev";
  for (let number = 2; taken.has(subject); number++) subject = `dev-${number}`;
  return command("createBranch", { subject, at }, label);
}

/**
 * app.js handles its click.
 * @param {string} text
 * @param {string} what Names it for a screen reader.
 */
export function copyButton(text, what) {
  return h("button.copy", { type: "button", "data-copy": text, "aria-label": `Copy ${what}` }, "Copy");
}
