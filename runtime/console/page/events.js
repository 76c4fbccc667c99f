// The log, newest first, with the filters of `skein log tail`; and one record in full.
import { Command, Fragment, Link, Quiet, Trouble, h, load, setQuery, useData, useState } from "./base.js";
import { Proof } from "./proof.js";
import { EventLines, RecordHead, useNames } from "./records.js";

const FILTERS = ["service", "stack", "node", "secret", "object", "type", "principal", "by", "via", "kind", "reason", "command", "aggregate", "id"];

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

// It follows the log until the reader asks for older events; then it stays, so that it has no gap.
function Records({ cluster, at, asked }) {
  const [held, hold] = useState(null);  // {records, next, index}
  const newest = useData(!held && `data/events?fields=1&count=100${at ? "&before=" + (cluster.index + 1) : ""}${asked}`, cluster.index);
  const [error, setError] = useState("");
  const named = useNames(cluster);
  const page = held || newest.data;
  if (!page) return newest.error ? h(Trouble, { error: newest.error }) : h(Quiet, null, "Reading the log …");
  const more = () => load(`data/events?fields=1&count=200&before=${page.next}${asked}`).then((found) => {
    setError("");
    hold({ records: [...page.records, ...found.records], next: found.next, index: held?.index ?? cluster.index });
  }, (why) => setError(why.message));
  return h(Fragment, null, h(Trouble, { error: error || (!held && newest.error) }),
    held && held.index < cluster.index && h("p", null, "The log has grown since. ", h("button", { onClick: () => hold(null) }, "Show the newest events")),
    page.records.length ? h("ol", { className: "chain" }, page.records.map((record) => h("li", { key: record.index, className: record.kind ? "person" : "" },
      h(RecordHead, { record }), h(EventLines, { events: record.events, named })))) :
      h(Quiet, null, page.next > 0 ? `No events since record ${page.next} match the filters.` : "No events match the filters."),
    page.next > 0 && h("p", null, h("button", { onClick: more }, "Older events")));
}

export function Events({ cluster, at, query }) {
  if (query.get("record")) return h(Whole, { index: query.get("record") });
  const filters = (query.get("filter") || "").split("\n").filter((each) => each);
  const asked = filters.map((each) => "&filter=" + encodeURIComponent(each)).join("");
  return h(Fragment, null, h("h1", null, "Events"), h(FilterBar, { filters }), h(Records, { key: at + asked, cluster, at, asked }),
    h(Command, { words: ["skein", "log", "tail", ...filters.flatMap((each) => ["--filter", each]), ...at ? ["--to", cluster.index] : []] }));
}
