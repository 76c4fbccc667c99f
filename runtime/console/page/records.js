// Records of the log, as lists of events and as a chain of causes.
import { Fragment, Link, h, shortId, useMemo, useState, withNodeNames } from "./base.js";
import { timeText } from "./moments.js";

const EVENTS_AT_FIRST = 10;  // of one record

// -> a function that replaces the ids of nodes, services and networks in a text, whole or shortened, by their names.
export function useNames(cluster) {
  return useMemo(() => {
    const names = new Map([...cluster.nodes, ...cluster.services, ...cluster.networks].flatMap(({ id, name }) => [[id, name], [shortId(id), name]]));
    return (text) => text.replace(/\b[0-9a-z]{12,25}\b/g, (word) => names.get(word) || word);
  }, [cluster]);
}

export function who(record) {
  return withNodeNames(record.principal || "") + (record.as ? ` as ${record.as}` : "") + (record.via ? ` via ${record.via}` : "");
}

function Subject({ event }) {
  const name = event.name || shortId(event.id);
  if (event.about === "task") return h(Link, { to: "why", id: "task/" + event.id }, name);
  if (event.about) return h(Link, { to: event.about, id: event.id }, name);
  return name;
}

function EventLine({ event, named }) {
  const text = (event.text || "").startsWith(event.name + ": ") ? event.text.slice(event.name.length + 2) : event.text;
  const hasSubject = Boolean(event.name || event.about || !text);  // a bare id adds nothing to a text
  return h("p", null, event.type, hasSubject && " ", hasSubject && h(Subject, { event }), text && text !== event.name && ": " + named(text),
    event.fields && `; changed: ${event.fields}`);
}

export function EventLines({ events, named }) {
  const [all, showAll] = useState(false);
  const shown = all ? events : events.slice(0, EVENTS_AT_FIRST);
  return h(Fragment, null, shown.map((event, i) => h(EventLine, { key: i, event, named })), shown.length < events.length &&
    h("button", { className: "link", onClick: () => showAll(true) }, `and ${events.length - shown.length} more`));
}

export function RecordHead({ record }) {
  return h("p", null, h(Link, { to: "events", more: { record: record.index }, title: "The whole record" }, record.index), " ",
    h("span", { className: "quiet" }, timeText(record.time)), " ", who(record), record.kind && [": ", h("b", { key: "kind" }, record.kind)], record.reason && ` (${record.reason})`);
}
