// The differences between two moments: of the specs, as the daemon compares them, and of what the cluster observes.
import { Fragment, Link, Trouble, atQuery, h, setQuery, timeText, useData, useMemo } from "./base.js";

const OBSERVED = {
  services: (one) => ({ "running replicas": `${one.running}/${one.desired}`, "published ports": one.ports.map((port) => port.published).join(", ") }),
  nodes: (one) => ({ state: one.state, role: one.role, version: one.version }),
};
const RESTARTS = { all: "restarts tasks", misplaced: "restarts tasks on nodes that do not match" };

function observedChanges(before, after) {
  return Object.entries(OBSERVED).flatMap(([part, facts]) => {
    const old = new Map(before[part].map((each) => [each.id, each]));
    return after[part].filter((each) => old.has(each.id)).flatMap((each) => {
      const [a, b] = [facts(old.get(each.id)), facts(each)];
      return Object.keys(b).filter((key) => a[key] !== b[key])
        .map((key) => ({ name: each.name, text: `${key} ${a[key] || "none"} → ${b[key] || "none"}` }));
    });
  });
}

function valuesText({ before, after, note }) {
  if (note) return note;
  if (before === undefined) return "added" + (after && ": " + after);
  if (after === undefined) return "removed" + (before && ": " + before);
  return `${before || '""'} → ${after || '""'}`;
}

function Authors({ of }) {
  return of.map((by) => h("div", { key: by.index }, h(Link, { to: "events", more: { record: by.index } },
    `${by.principal}, ${timeText(by.time)}` + (by.reason ? ` (${by.reason})` : ""))));
}

function objectRows(object) {
  const how = object.change === "created" ? "added" : object.change;
  const row = (key, cells, by) => h("tr", { key: object.id + key },
    h("td", { className: how }, how), h("td", null, object.name), ...cells.map((text) => h("td", null, text)),
    h("td", null, h(Authors, { of: by || [] })));
  const whole = how !== "changed" || object.values_erased
    ? [row("", ["", object.values_erased ? "values were erased, and are not compared" : "", ""], object.by && [object.by])] : [];
  return [...whole, ...object.fields.map((field, i) =>
    row("/" + i, [field.field, valuesText(field), RESTARTS[field.restarts] || ""], field.by))];
}

function Section({ title, rows }) {
  return h(Fragment, null, h("h2", null, title), h("div", { className: "wide" }, h("table", null, h("tbody", null, rows))));
}

export function Compare({ cluster, query }) {
  const from = query.get("from");
  const other = useData(from && "data/cluster" + atQuery(from));
  const [before, after] = other.data && other.data.index > cluster.index ? [cluster, other.data] : [other.data, cluster];
  const specs = useData(from && before && `data/compare?from=${before.index}&at=${after.index}`);
  const error = other.error || specs.error;
  const ready = from && !error && specs.data;
  const observed = useMemo(() => (before ? observedChanges(before, after) : []), [before, after]);
  const objects = ready ? specs.data.objects : [];
  const pick = (event) => { if (event.target.value) setQuery({ from: new Date(event.target.value).toISOString() }); };
  return h(Fragment, null, h("h1", null, "Compare two moments"),
    h("div", { className: "bar" },
      h("label", null, "Earlier moment ", h("input", { type: "datetime-local", step: 1, onChange: pick })),
      h("button", { onClick: () => setQuery({ from: cluster.index }) }, "Use the moment shown"),
      ready && h("span", null, timeText(specs.data.from.time) + " → " + timeText(specs.data.to.time))),
    h(Trouble, { error }),
    !from && h("p", { className: "quiet" }, "Choose the earlier moment, then move the slider to the later one."),
    ready && !objects.length && !observed.length && h("p", { className: "quiet" }, "There are no differences."),
    [...new Set(objects.map((each) => each.kind))].map((kind) => h(Section, {
      key: kind, title: kind[0].toUpperCase() + kind.slice(1) + (kind === "cluster" ? "" : "s"),
      rows: objects.filter((each) => each.kind === kind).flatMap(objectRows),
    })),
    ready && specs.data.search_limited && h("p", { className: "quiet" },
      `Some authors are missing. This command finds all: skein diff --complete --from ${specs.data.from.index} --to ${specs.data.to.index}`),
    ready && observed.length > 0 && h(Section, {
      title: "Observed state", rows: observed.map((each, i) => h("tr", { key: i }, h("td", null, each.name), h("td", null, each.text))),
    }));
}
