import { podStates } from "./health.mjs";
import { dashboard, graph } from "./panels.mjs";
import { pods, quantile, rate, variables } from "./queries.mjs";

const storage = (name) => pods(`redoubt_storage_${name}`);
const total = (name) => `sum by (pod) (${storage(name)})`;
const perSecond = (series) => ({ "{{pod}}": `sum by (pod) ${rate(series)}` });

export default dashboard("storage", "Storage and repair", variables, [
  [podStates],
  [
    graph("Free space on the volumes", "bytes", { "{{pod}}": `${storage("disk_free_bytes")} and ${storage("disk_bytes")} > 0` }),
    graph("WAL and page store size", "bytes", { "{{pod}} log": total("log_file_bytes"), "{{pod}} pages": total("page_store_bytes") }),
  ],
  [
    graph("Apply lag", "bytes", { "{{pod}}": total("apply_lag_bytes") }),
    graph("Fetched from peers", "Bps", perSecond(storage("gossip_bytes_total"))),
    graph("Copies being repaired", "short", { "{{pod}}": `max by (pod) (${storage("repairing")})` }),
  ],
  [
    graph("Pages served to PostgreSQL", "ops", perSecond(pods("redoubt_pages_served_total"))),
    graph("Page read latency in storage, p99", "s", { "{{pod}}": quantile(0.99, storage("get_pages_seconds_bucket")) }),
  ],
  [
    graph(
      "Corruption found and repaired",
      "short",
      { "{{pod}} found": total("corruption_found_total"), "{{pod}} repaired": total("corruption_repaired_total") },
      "Since the process started.",
    ),
    graph("Scrub rate", "Bps", perSecond(storage("scrubbed_bytes_total"))),
  ],
]);
