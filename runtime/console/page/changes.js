// The fields that differ between two specs, for versions, comparisons and plans.
import { Fragment, Link, h } from "./base.js";
import { timeText } from "./moments.js";

const RESTARTS = { all: "restarts tasks", misplaced: "restarts tasks on nodes that do not match" };

export function Author({ by }) {
  return h(Link, { to: "events", more: { record: by.index }, title: "The whole record" },
    by.principal ? `${by.principal}, ${timeText(by.time)}` + (by.reason ? ` (${by.reason})` : "") : "record " + by.index);
}

function Values({ field: { before, after, note } }) {
  if (note) return note;
  const old = h("del", null, before || '""'), fresh = h("ins", null, after || '""');
  if (before === undefined) return h(Fragment, null, "added", after && [": ", h(Fragment, { key: 0 }, fresh)]);
  if (after === undefined) return h(Fragment, null, "removed", before && [": ", h(Fragment, { key: 0 }, old)]);
  return h(Fragment, null, old, " → ", fresh);
}

// `quiet`: without what each field restarts.
export function Fields({ fields, quiet }) {
  return fields.length > 0 && h("dl", { className: "facts changes" }, fields.map((field, i) => h(Fragment, { key: i },
    h("dt", null, field.field),
    h("dd", null, h(Values, { field }), !quiet && RESTARTS[field.restarts] && [" ", h("span", { key: 0, className: "tag" }, RESTARTS[field.restarts])],
      field.by?.map((by) => h("div", { key: by.index, className: "by" }, h(Author, { by })))))));
}
