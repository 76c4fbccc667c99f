// Tables that can be sorted and searched, and that add rows as the reader scrolls.
import { Fragment, Joined, Link, Quiet, h, setQuery, sortedBy, useEffect, useMemo, useRef, useState } from "./base.js";

const ROWS_AT_ONCE = 50;  // more follow when the end of the table comes into view
const LINKS_SHOWN = 8;

function Row({ row, columns }) {
  return h("tr", null, columns.map((column) =>
    h("td", { key: column.name, "data-name": column.name, className: column.number ? "number" : column.narrow ? "narrow" : undefined },
      column.show ? column.show(row) : column.of(row))));
}

function cellText(column, row) {
  const shown = column.show?.(row);
  return column.show && typeof shown !== "object" ? shown || "" : column.of(row);
}

// columns: [{name, of: row => text or number, show: row => element or text, number, narrow, optional}]. `of` is
// sorted. An optional column is left out if no row has a value. `order`: the first sort; a column of -1 keeps the order.
export function Table({ columns: allColumns, rows, empty, filter, order }) {
  const [sort, setSort] = useState(order || { column: allColumns[0].name, down: false });
  const [limit, setLimit] = useState(ROWS_AT_ONCE);
  const end = useRef(null);
  const columns = allColumns.filter((column) => !column.optional || rows.some((row) => ![-1, ""].includes(column.of(row))));
  const shown = useMemo(() => {
    const words = (filter || "").toLowerCase().split(/\s+/).filter((word) => word);
    const text = (row) => columns.map((column) => cellText(column, row)).join(" ").toLowerCase();
    const kept = words.length ? rows.filter((row) => words.every((word) => text(row).includes(word))) : rows;
    const by = columns.find((column) => column.name === sort.column);
    return by ? sortedBy(kept, by.of, sort.down) : kept;
  }, [allColumns, rows, filter, sort]);
  useEffect(() => {
    if (!end.current) return undefined;
    const more = new IntersectionObserver((seen) => {
      if (seen.some((each) => each.isIntersecting)) setLimit(limit + ROWS_AT_ONCE);
    }, { rootMargin: "600px" });
    more.observe(end.current);
    return () => more.disconnect();
  }, [limit, shown.length > limit]);
  if (!shown.length) return h(Quiet, null, rows.length ? "Nothing matches the filter." : empty);
  const head = columns.map(({ name, number }) => h("th", {
    key: name, scope: "col", className: number ? "number" : undefined,
    "aria-sort": sort.column === name ? (sort.down ? "descending" : "ascending") : undefined,
  }, h("button", { onClick: () => setSort({ column: name, down: sort.column === name ? !sort.down : Boolean(number) }) }, name)));
  const body = shown.slice(0, limit).map((row, i) => h(Row, { key: row.id || i, row, columns }));
  return h(Fragment, null,
    h("div", { className: "wide" }, h("table", null, h("thead", null, h("tr", null, head)), h("tbody", null, body))),
    shown.length > limit && h("p", { ref: end, className: "quiet" }, `${shown.length - limit} more …`));
}
export const AS_GIVEN = { column: -1 };

export function Search({ value, label }) {
  return h("input", {
    type: "search", id: "search", value, placeholder: label, "aria-label": label,
    onChange: (event) => setQuery({ filter: event.target.value }),
  });
}

// A page with a title, a search field and a table. `children` come before the table.
export function List({ title, label, query, children, ...table }) {
  const filter = query.get("filter") || "";
  return h(Fragment, null, h("h1", null, title), h("div", { className: "bar" }, h(Search, { value: filter, label })),
    children, h(Table, { ...table, filter }));
}

export function ServiceLinks({ services }) {
  const [all, showAll] = useState(false);
  const links = (all ? services : services.slice(0, LINKS_SHOWN)).map((each) => h(Link, { to: "service", id: each.id }, each.name));
  return h(Joined, { of: [...links, links.length < services.length &&
    h("button", { className: "link", onClick: () => showAll(true) }, `and ${services.length - links.length} more`)] });
}

// For rows with `services`, which is undefined until it is known.
export const USED_BY = {
  name: "Used by", of: (row) => (row.services || []).map((service) => service.name).join(", "),
  show: ({ services }) => (services?.length ? h(ServiceLinks, { services }) : h("span", { className: "quiet" }, services ? "no service" : "…")),
};

export const STACK = {
  name: "Stack", optional: true, of: (row) => row.stack || "", show: (row) => row.stack && h(Link, { to: "stack", id: row.stack }, row.stack),
};
