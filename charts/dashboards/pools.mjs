import { dashboard, graph, stat } from "./panels.mjs";

const OF_POOL = 'namespace="$namespace",name="$pool"';
const [NODE, TENANT] = ["{{pool_node}}", "{{tenant}}"];
const node = (kind) => `max by (pool_node) (redoubt_pool_node_bytes{${OF_POOL},kind="${kind}"})`;
const tenant = (kind) => `max by (tenant) (redoubt_pool_tenant_bytes{${OF_POOL},kind="${kind}"})`;
const up = `min by (pool_node) (redoubt_pool_node_up{${OF_POOL}})`;
const variables = {
  namespace: "label_values(redoubt_pool_node_up, namespace)",
  pool: 'label_values(redoubt_pool_node_up{namespace="$namespace"}, name)',
};

export default dashboard("pools", "Storage pool", variables, [
  [
    stat("Nodes", `count(${up})`),
    stat("Nodes down", `count(${up} == 0) or 0 * count(${up})`, { colors: ["green", [1, "red"]] }),
    stat("Tenants", `count(${tenant("quota")})`, { description: "Clusters with a copy on a node that answers." }),
  ],
  [
    graph("Disk used by node", "percentunit", { [NODE]: `1 - ${node("free")} / ${node("size")}` }),
    graph("Promised by node", "percentunit", { [NODE]: `${node("promised")} / ${node("promisable")}` }, "At 100% a node takes no copy."),
  ],
  [
    graph("Space by tenant", "bytes", { [TENANT]: tenant("used") }, "All its copies on nodes that answer."),
    graph("Quota used by tenant", "percentunit", { [TENANT]: `${tenant("used")} / ${tenant("quota")}` }),
  ],
]);
