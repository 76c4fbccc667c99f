// Why an object is in its state: one sentence, and the chain of records back to the command and the person.
import { Fragment, Link, Trouble, atQuery, h, shortId, useData } from "./base.js";
import { Proof } from "./proof.js";
import { EventLine, RecordHead } from "./records.js";

// Releases before 0.3 logged the newest record that the leader had seen, which may not be the cause.
function relation(record) {
  if (record.revert) return "returns to record ";
  return record.causeKind && record.causeKind !== "NEXT_STEP" ? "caused by record " : "follows record ";
}

export function Why({ cluster, at, id }) {
  const [kind, name] = id.split("/");
  const { data, error } = useData(`data/why/${kind}/${encodeURIComponent(name)}${atQuery(at)}`);
  const steps = data ? [...data.steps].reverse() : [];
  return h(Fragment, null,
    h("h1", null, `Why ${kind} ${data ? data.name || shortId(name) : shortId(name)} is in this state`),
    h(Trouble, { error }),
    data && h("p", null, h("strong", null, data.sentence)),
    data && data.notes.map((note) => h("p", { key: note, className: "quiet" }, note)),
    data && h("p", { className: "quiet" }, "Newest first.",
      data.cutShort && " Older records are left out."),
    h("ol", { className: "chain" }, steps.map((record) => h("li", { key: record.index, className: record.kind ? "person" : "" },
      h(RecordHead, { record }),
      record.events.map((event, i) => h(EventLine, { key: i, event })),
      record.leftOut && h("p", { className: "quiet" }, `and ${record.leftOut} more events`),
      record.cause && h("p", { className: "quiet" }, relation(record), h(Link, { to: "events", more: { record: record.cause } }, record.cause))))),
    data && h("p", { className: "quiet" }, "In a terminal: ", h("code", null, `skein why ${kind} ${shortId(name)}${at ? " --at " + cluster.index : ""}`)),
    steps.length > 0 && h(Proof, { of: `${kind}/${encodeURIComponent(name)}`, indexes: steps.map((record) => record.index), name: shortId(name), at }));
}
