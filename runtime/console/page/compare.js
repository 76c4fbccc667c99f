// The differences between two moments: of the specs, as the daemon compares them, and of what the cluster observes.
import { Facts, Fragment, Link, Quiet, Trouble, h, setQuery, useData, useMemo, useState, withQuery } from "./base.js";
import { Author, Fields } from "./changes.js";
import { DAY, HOUR, TIME_EXAMPLES, shownTime, timeText, typedMoment } from "./moments.js";

const OBSERVED = {
  services: (one) => ({ "running replicas": `${one.running}/${one.desired}`, "published ports": one.ports.map((port) => port.published).join(", ") }),
  nodes: (one) => ({ state: one.state, role: one.role, version: one.version }),
};

// -> [[name, text]]
function observedChanges(before, after) {
  return Object.entries(OBSERVED).flatMap(([part, facts]) => {
    const old = new Map(before[part].map((each) => [each.id, each]));
    return after[part].filter((each) => old.has(each.id)).flatMap((each) => {
      const [a, b] = [facts(old.get(each.id)), facts(each)];
      return Object.keys(b).filter((key) => a[key] !== b[key]).map((key) => [each.name, `${key} ${a[key] || "none"} → ${b[key] || "none"}`]);
    });
  });
}

function Changed({ object }) {
  const how = object.change === "created" ? "added" : object.change;
  const hasPage = how !== "removed" && (object.kind === "service" || object.kind === "node");
  return h("li", { className: "card" },
    h("p", null, h("span", { className: "tag " + how }, how), ` ${object.kind} `,
      h("b", null, hasPage ? h(Link, { to: object.kind, id: object.id }, object.name) : object.name),
      how !== "changed" && object.by && [" by ", h(Author, { key: 0, by: object.by })]),
    object.values_erased && h(Quiet, null, "Values were erased, and are not compared."),
    h(Fields, { fields: object.fields }));
}

function Choice({ cluster, at, complain }) {
  const choose = (from) => { complain(""); setQuery({ from }); };
  const before = (span) => () => choose(new Date(shownTime(at, cluster) - span).toISOString());
  const submit = (event) => {
    event.preventDefault();
    const { at: from, error } = typedMoment(new FormData(event.target).get("from"));
    if (error) complain(error); else choose(from);
  };
  return h("form", { className: "bar", onSubmit: submit },
    h("input", { name: "from", id: "search", placeholder: "Earlier moment", "aria-label": "Earlier moment", title: "For example " + TIME_EXAMPLES, autoComplete: "off" }),
    h("button", null, "Compare"),
    h("button", { type: "button", onClick: before(HOUR) }, "An hour before"),
    h("button", { type: "button", onClick: before(DAY) }, "A day before"),
    h("button", { type: "button", onClick: () => choose(cluster.index) }, "Use the moment shown"));
}

export function Compare({ cluster, at, query }) {
  const [complaint, complain] = useState("");
  const typed = query.get("from"), only = query.get("service");
  const isTooEarly = /\D/.test(typed || "") && Date.parse(typed) <= Date.parse(cluster.first);
  const from = isTooEarly ? cluster.firstIndex : typed;
  const otherPath = from && withQuery("data/cluster", { at: from });
  const found = useData(otherPath), other = found.path === otherPath ? found : {};
  const [before, after] = other.data && other.data.index > cluster.index ? [cluster, other.data] : [other.data, cluster];
  const specs = useData(from && before && `data/compare?from=${before.index}&at=${after.index}`);
  const error = complaint || other.error || (before && specs.error);
  const report = from && !error && before && specs.data?.from.index === before.index && specs.data;
  const observed = useMemo(() => (before ? observedChanges(before, after) : []), [before, after]).filter(([name]) => !only || name === only);
  const objects = report ? report.objects.filter((object) => !only || (object.kind === "service" && object.name === only)) : [];
  return h(Fragment, null, h("h1", null, "Compare two moments"), h(Choice, { cluster, at, complain }), h(Trouble, { error }),
    !from && h(Quiet, null, "Choose the earlier moment. The slider sets the later one."),
    from && !report && !error && h(Quiet, null, "Comparing …"),
    report && h(Fragment, null,
      h("p", null, h("b", null, `${timeText(report.from.time)} → ${at || after !== cluster ? timeText(report.to.time) : "now"}`),
        isTooEarly && " (the log begins there)", " · ",
        h(Link, { to: "plan", more: { at: report.from.index, service: only } }, "Plan for going back to the earlier moment"), " ",
        only && h("button", { onClick: () => setQuery({ service: "" }), title: "Show all objects" }, `only ${only} ×`)),
      !objects.length && !observed.length && h(Quiet, null, "There are no differences."),
      h("ol", { className: "plain" }, objects.map((object) => h(Changed, { key: object.kind + object.id, object }))),
      report.search_limited && h(Quiet, null,
        `Some authors are missing. This command finds all: skein diff --complete --from ${report.from.index} --to ${report.to.index}`),
      observed.length > 0 && h(Fragment, null, h("h2", null, "Observed state"), h(Facts, { of: observed }))));
}
