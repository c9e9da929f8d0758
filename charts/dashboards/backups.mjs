// The row of backups.
import { graph, stat } from "./panels.mjs";
import { condition, firstOf, operator, pods, rate, when, withoutKeptVolumes } from "./queries.mjs";

const storage = (name, ...more) => withoutKeptVolumes(pods(`redoubt_storage_${name}`, ...more));
const losses = pods("redoubt_storage_archive_losses_total");
const restorable = `min(max by (group) ${storage("archive_restorable")})`;

// A copy that has missed the last upload reports too much lag, and one that gets no WAL reports none.
const end = storage("archived_lsn_bytes");
const lag = `max(${pods("redoubt_storage_archive_lag_seconds")} and ${end} == on (group) group_left () max by (group) ${end})`;

const unconfigured = when(`${condition("Ready")} unless ${condition("Archiving")}`, -1);
const words = { "-1": ["Not configured", "orange"] };

/** Storage reports 0 for a time that it does not know. */
const bound = (name) => `(${storage("archive_window_timestamp_seconds", `bound="${name}"`)} > 0) * 1000`;

const ofArchive = (title, unit, query, description) =>
  stat(title, firstOf(`${query} and ${restorable} == 1`, unconfigured), { unit, words, description });

export const backups = [
  "Backups",
  [
    stat("Archiving", firstOf(`${condition("Archiving")} == 0`, when(`${lag} > 300`, 0), `2 - ${restorable}`, unconfigured), {
      words: { ...words, 0: ["No", "red"], 1: ["Yes", "green"], 2: ["Unconfirmed", "orange"] },
      description: "Whether commits reach spec.objectStore. Unconfirmed: no copy has checked that the archive can restore them.",
    }),
    ofArchive("Restorable from", "dateTimeAsIso", `max(${bound("from")})`, "Start of the point-in-time recovery window."),
    ofArchive("Restorable to", "dateTimeAsIso", `min(${bound("to")})`, "The newest archived commit. It stands still in an idle cluster."),
    ofArchive("Estimated restore time", "s", `max${storage("archive_restore_estimate_seconds")}`),
    stat("Lost objects", firstOf(`max(increase(${losses}[6h])) > bool 0 and count(${losses})`, unconfigured), {
      words: { ...words, 0: ["None found", "green"], 1: ["Found", "red"] },
      description: "Whether an audit of the last six hours has missed objects in the archive.",
    }),
    stat(
      "Test restore",
      firstOf(
        when(`max(${operator("verify_failed")}) == 1`, 0),
        when(`max(${operator("verify_deadline_timestamp_seconds")}) < time()`, 2),
        when(`max(${operator("verify_last_success_timestamp_seconds")})`, 1),
        when(`max(${operator("verify_failed")})`, 3),
        when(condition("Ready"), -1),
      ),
      {
        words: { ...words, 0: ["Failed", "red"], 1: ["Passed", "green"], 2: ["Overdue", "red"], 3: ["Not run yet", "orange"] },
        description: "The last result of spec.objectStore.verify.",
      },
    ),
  ],
  [
    graph("Archive lag", "s", { lag }, "Age of the oldest durable WAL that is not archived."),
    graph("Uploads to the archive", "Bps", { "{{pod}}": `sum by (pod) ${rate(pods("redoubt_storage_archived_bytes_total"))}` }),
    graph("Snapshots", "short", { "{{pod}}": `min by (pod) (${pods("redoubt_storage_pins_held")})` }, "Those that each copy can serve."),
  ],
];
