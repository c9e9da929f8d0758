import { follow } from "../lib/api.js";
import { command, createBranch } from "../lib/commands.js";
import { h, link, render } from "../lib/dom.js";
import * as format from "../lib/format.js";
import { archiveSpan, badge, card, empty, facts, heading, note, UNKNOWN, when } from "../lib/parts.js";

/**
 * @param {HTMLElement} view
 * @param {Visit} visit
 */
export function branches(view, visit) {
  /** @type {Answer<Branch[]>} */
  let answer = {};
  /** @type {string | null} */
  let wanted = null;

  function draw() {
    render(
      view,
      heading("Branches", "A branch is a writable copy that shares its parent's pages until it changes them."),
      when(answer, "Listing the branches…", (all) => {
        if (all.length === 0 && wanted === null) {
          const text = "Make one for a test, a migration or a pull request. No data is copied.";
          return h("section.card", {}, empty("No branches", text, createBranch(all)));
        }
        // The details never pass to another branch by themselves: their commands discard and delete.
        wanted ??= all[0].name;
        const chosen = all.find((branch) => branch.name === wanted);
        const root = h("div.node.root", {}, h("strong", {}, visit.about.name), h("span.muted.small", {}, "the cluster"));
        return h(
          "div.columns",
          {},
          card(
            format.count(all.length, "branch", "branches"),
            undefined,
            h("div.tree", {}, root, tree(all, chosen)),
            createBranch(all, all.length > 0 ? "Make another" : "Make one"),
          ),
          chosen ? details(chosen, visit.about) : card(wanted, undefined, empty("It is gone", "No branch has this name now.")),
        );
      }),
    );
  }

  visit.onQuery((query) => {
    wanted = query.get("name");
    draw();
  });
  follow("branches", {}, 3000, visit.signal, (/** @type {Answer<Branch[]>} */ next) => {
    answer = next;
    draw();
  });
}

/**
 * @param {Branch[]} all
 * @param {Branch | undefined} chosen
 */
function tree(all, chosen) {
  const left = new Set(all);

  /**
   * @param {Branch} branch
   * @returns {Child}
   */
  function item(branch) {
    if (!left.delete(branch)) return undefined;
    const remarks = [
      branch.bytes !== undefined && format.bytes(branch.bytes),
      branch.expires && `expires ${format.relative(branch.expires)}`,
    ];
    const node = h(
      "a.node",
      { href: link("branches", undefined, { name: branch.name }), "aria-current": branch === chosen && "true" },
      h("strong", {}, branch.name),
      h("span.muted.small", {}, remarks.filter(Boolean).join(" · ")),
      badge(branch.state),
    );
    const children = all.filter((child) => child.parent === branch.name && left.has(child));
    return h("li", { "data-key": branch.name }, node, children.length > 0 && h("ul", {}, children.map(item)));
  }

  // A parent may be deleted, and its name may even belong to a descendant by now. Such branches hang from the cluster.
  const tops = all.filter((branch) => !all.some((parent) => parent.name === branch.parent));
  return h("ul", {}, [...tops, ...all].map(item));
}

/**
 * @param {Branch} branch
 * @param {About} about
 */
function details(branch, about) {
  const subject = { subject: branch.name };
  const { backup } = branch;

  // A branch that is not made yet has reported neither its expiry nor its backup.
  const absent = (/** @type {string} */ word) => (branch.created ? word : UNKNOWN);
  return card(
    branch.name,
    h("a", { href: link("load", undefined, { branch: branch.name }) }, "Show its load"),
    branch.message && note(branch.message, "warning"),
    backup?.problem && note(`Its backup is at risk: ${backup.problem}`, "warning"),
    facts([
      ["Parent", branch.parent ?? about.name],
      ["Branched at", branch.lsn && h("code", {}, branch.lsn)],
      ["Created", branch.created && format.moment(branch.created)],
      ["Expires", branch.expires ? format.moment(branch.expires) : absent("Never")],
      ["Own data", branch.bytes !== undefined && format.bytes(branch.bytes)],
      ["PostgreSQL", branch.postgres],
      ["Backup", backup ? archiveSpan(backup) : absent("None")],
    ]),
    command("branchPsql", subject, "Connect"),
    command("diffBranch", subject, "See what it has changed"),
    backup?.toLsn && command("restore", { url: backup.url, key: backup.keyFile, branch: branch.name }, "Restore its backup"),
    command("resetBranch", subject, "Discard its changes"),
    command("deleteBranch", subject, "Delete it"),
  );
}
