// The log, newest first, with the filters of `skein log tail`; and one record in full.
import { Fragment, Link, Trouble, h, load, setQuery, useData, useEffect, useState } from "./base.js";
import { Proof } from "./proof.js";
import { EventLines, RecordHead, useNames } from "./records.js";

const FILTERS = ["service", "node", "type", "principal", "via", "kind", "id"];

function Whole({ index }) {
  const { data, error } = useData("data/record?index=" + encodeURIComponent(index));
  return h(Fragment, null, h("h1", null, "Record " + index), h(Trouble, { error }),
    h("p", null, h(Link, { to: "events" }, "All events")), data && h("pre", { tabIndex: 0 }, JSON.stringify(data, null, 2)),
    h("p", { className: "quiet" }, "In a terminal: ", h("code", null, "skein log show " + index)),
    data && h(Proof, { of: "record/" + index, indexes: [Number(index)], name: index }));
}

function FilterBar({ filters }) {
  const add = (event) => {
    event.preventDefault();
    const form = new FormData(event.target);
    const value = form.get("value").trim();
    if (value) setQuery({ filter: [...filters, form.get("key") + "=" + value].join("\n") });
    event.target.reset();
  };
  return h("form", { className: "bar", onSubmit: add },
    h("select", { name: "key", "aria-label": "Filter by" }, FILTERS.map((key) => h("option", { key }, key))),
    h("input", { name: "value", type: "search", id: "search", placeholder: "web, Task*, root (uid 0)", "aria-label": "Value" }),
    h("button", null, "Filter"),
    filters.map((filter) => h("button", { key: filter, type: "button", title: "Remove this filter",
      onClick: () => setQuery({ filter: filters.filter((each) => each !== filter).join("\n") }) }, filter + " ×")));
}

export function Events({ cluster, at, query }) {
  const filters = (query.get("filter") || "").split("\n").filter((each) => each);
  const asked = filters.map((each) => "&filter=" + encodeURIComponent(each)).join("");
  const first = useData(`data/events?count=100${at ? "&before=" + (cluster.index + 1) : ""}${asked}`, cluster.index);
  const [older, setOlder] = useState({ records: [], next: 0 });
  const [error, setError] = useState("");
  const named = useNames(cluster);
  useEffect(() => setOlder({ records: [], next: 0 }), [asked, at]);
  if (query.get("record")) return h(Whole, { index: query.get("record") });
  const page = first.data || { records: [], next: 0 };
  const records = [...page.records, ...older.records.filter((record) => !page.records.some((each) => each.index === record.index))];
  const next = older.next === 0 && !older.records.length ? page.next : older.next;
  const more = () => load(`data/events?count=200&before=${next}${asked}`).then(
    (found) => setOlder({ records: [...older.records, ...found.records], next: found.next }), (why) => setError(why.message));
  return h(Fragment, null, h("h1", null, "Events"), h(FilterBar, { filters }), h(Trouble, { error: first.error || error }),
    records.length ? h("ol", { className: "chain" }, records.map((record) => h("li", { key: record.index, className: record.kind ? "person" : "" },
      h(RecordHead, { record }), h(EventLines, { events: record.events, named })))) :
      first.data && h("p", { className: "quiet" }, "No events match the filters."),
    next > 0 && h("p", null, h("button", { onClick: more }, "Older events")));
}
