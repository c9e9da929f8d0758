// The tiles that say whether a cluster works.
import { stat } from "./panels.mjs";
import { condition, firstOf, ofPrimary, operator, pods, when } from "./queries.mjs";

const commitsWait = `max${ofPrimary(pods("redoubt_quorum_wait_seconds"))} > 5`;
const primaryReady = `max${ofPrimary(pods("redoubt_ready"))}`;
const noOrYes = { 0: ["No", "red"], 1: ["Yes", "green"] };

export const acceptingWrites = stat(
  "Accepting writes",
  firstOf(
    `min(${operator("ready")}) == 0`,
    when(commitsWait, 0),
    when(`max(${operator("sleeping")}) > 0 or max(${pods("redoubt_compute_sleeping")}) > 0`, 2),
    when(`max(${operator("read_only")}) > 0 or max(${pods("redoubt_follow_lag_seconds")}) > 0`, 3),
    primaryReady,
    when(`count(${pods("up")})`, 4),
  ),
  {
    words: { ...noOrYes, 2: ["Sleeping", "blue"], 3: ["Read-only", "blue"], 4: ["No primary", "red"] },
    description: "Yes needs the primary's own report. No primary: none answers Prometheus. Read-only: a standby, an import or an export.",
  },
);

export const writeQuorum = stat("Write quorum", firstOf(when(commitsWait, 0), condition("WriteQuorum"), `${primaryReady} == 1`), {
  words: noOrYes,
});

export const podStates = stat("Pods", `min by (pod) (${pods("up")}) or ${when(`max by (pod) (${operator("pod_info")})`, 0)}`, {
  each: "pod",
  words: { 0: ["Down", "red"], 1: ["Up", "green"] },
  description: "Whether each pod answers Prometheus. A deleted replica, gateway or stream has no tile until it is replaced.",
});
