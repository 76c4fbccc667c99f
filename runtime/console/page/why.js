// Why an object is in its state: one sentence, the last lines of the task that failed, and the steps back to the command.
import { Fragment, Joined, Link, Quiet, Trouble, h, shellWord, shortId, useData, withQuery } from "./base.js";
import { inZone, timeText } from "./moments.js";
import { Lines, Warnings, useOutput } from "./output.js";
import { Proof } from "./proof.js";
import { EventLines, RecordHead, useNames } from "./records.js";
import { taskName } from "./tasks.js";

const LAST_LINES = 15;

// Releases before 0.3 logged the newest record that the leader had seen, which may not be the cause.
function relation(record) {
  if (record.revert) return "returns to record ";
  return record.causeKind && record.causeKind !== "NEXT_STEP" ? "caused by record " : "follows record ";
}

// From the node; if that has nothing, the lines that the log has kept of the failure, unless they are hidden from this reader.
function LastLines({ task }) {
  const { lines, warnings, error, hasEnded } = useOutput(`output/service/${task.service}?task=${task.id}&tail=${LAST_LINES}`);
  const logged = hasEnded && !lines.length ? (task.lines || []).map((line, key) => ({ ...line, key })) : [];
  return h(Fragment, null,
    h("h2", null, `Last lines of ${taskName(task)}`),
    h(Quiet, null, h(Joined, { by: " · ", of: [`${task.state} on ${task.nodeName || "its node"} at ${timeText(task.since)}`,
      h(Link, { to: "service", id: task.service, more: { tab: "output" } }, "All output of " + task.serviceName)] })),
    !logged.length && h(Warnings, { of: error ? [error] : warnings }),
    !(error && !logged.length) && h(Lines, { lines: lines.length ? lines.map((line) => ({ ...line, name: "" })) : logged,
      empty: !hasEnded ? "Asking its node …" : warnings.length ? "No lines are known." : "It printed nothing." }),
    task.health && h("p", null, "Its last health check printed: ", h("code", null, task.health)));
}

function Records({ data, named }) {
  return h("details", null, h("summary", null, "The records of the log, newest first"),
    data.cutShort && h(Quiet, null, "Older records are left out."),
    h("ol", { className: "chain" }, [...data.steps].reverse().map((record) => h("li", { key: record.index, className: record.kind ? "person" : "" },
      h(RecordHead, { record }),
      h(EventLines, { events: record.events, named }),
      record.leftOut && h(Quiet, null, `and ${record.leftOut} more events`),
      record.cause && h(Quiet, null, relation(record), h(Link, { to: "events", more: { record: record.cause } }, record.cause))))));
}

export function Why({ cluster, at, id }) {
  const [kind] = id.split("/"), typed = id.slice(kind.length + 1);
  const of = `${encodeURIComponent(kind)}/${encodeURIComponent(typed)}`;
  const { data, error } = useData(withQuery("data/why/" + of, { at }), cluster.index);
  const named = useNames(cluster);
  if (!data) return error ? h(Trouble, { error }) : h(Quiet, null, "Reading the log …");
  const name = data.name || shortId(typed), word = kind === "task" ? shortId(data.id) : shellWord(name);
  const people = new Set(data.steps.filter((record) => record.kind).map((record) => record.index));
  return h(Fragment, null,
    h("div", { className: "title" },
      h("span", { className: "quiet" }, `Why ${kind} `, ["service", "node", "stack"].includes(kind) ? h(Link, { to: kind, id: data.id || name }, name) : name, " is in this state"),
      h("h1", { className: "sentence" }, named(inZone(data.sentence)))),
    h(Trouble, { error }), data.notes.map((note) => h(Quiet, { key: note }, inZone(note))),
    data.failed && h(LastLines, { task: data.failed }),
    data.story.length > 0 && h("h2", null, "What happened"),
    h("ol", { className: "chain" }, data.story.map((step, i) => h("li", { key: i, className: people.has(step.index) ? "person" : "" },
      h("p", null, h(Link, { to: "events", more: { record: step.index }, title: "Record " + step.index }, timeText(step.time)), " ", named(inZone(step.text)))))),
    data.steps.length > 0 && h(Records, { data, named }),
    h(Quiet, null, "In a terminal: ", h("code", null, `skein why ${kind} ${word}${at ? " --at " + cluster.index : ""}`)),
    data.steps.length > 0 && kind !== "stack" && h(Proof, { of, indexes: data.steps.map((record) => record.index), name: word, at }));
}
