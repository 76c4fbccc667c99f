// The slider over the cluster's lifetime, with its axis, zoom and the field for a time. Above the slider: the density of
// records, and marks for the commands of users.
import { Fragment, Link, Trouble, h, setQuery, useData, useEffect, useIsPainted, useRef, useState, useTick, withQuery } from "./base.js";
import { DAY, HOUR, MINUTE, SECOND, TIME_EXAMPLES, localZoneText, now, shownTime, spanText, ticks, timeText, typedMoment, zone, zoneText } from "./moments.js";

const STEPS = 400;
const SPANS = 160;
const HEIGHT = 24;
const ZOOMS = [30 * DAY, 7 * DAY, DAY, 6 * HOUR, HOUR, 10 * MINUTE, MINUTE, 10 * SECOND];

function Density({ line, commands, begin, end }) {
  const place = (time) => (Date.parse(time) - begin) / (end - begin) * SPANS;
  const counts = line ? line.starts.slice(1).map((start, i) => start - line.starts[i]) : [];
  const most = Math.max(1, ...counts);
  const first = line && place(line.begin), width = line && (place(line.end) - first) / counts.length;
  const bars = counts.map((count, i) => {
    const height = 2 + Math.log1p(count) / Math.log1p(most) * (HEIGHT - 9);
    return count ? `M${first + i * width} ${HEIGHT}v${-height}h${Math.max(0.3, 0.8 * width)}v${height}z` : "";
  });
  return h("svg", { viewBox: `0 0 ${SPANS} ${HEIGHT}`, preserveAspectRatio: "none", "aria-hidden": true },
    h("path", { d: bars.join("") }),
    commands.map((record) => h("rect", { key: record.index, x: place(record.time), y: 0, width: 0.5, height: 5 },
      h("title", null, `${timeText(record.time)}: ${record.kind} by ${record.principal}`))));
}

export function Axis({ begin, end, most }) {
  return h("div", { className: "axis", "aria-hidden": true }, ticks(begin, end, most).map(({ time, text }) => {
    const percent = (time - begin) / (end - begin) * 100;
    return percent > 4 && percent < 96 && h("span", { key: time, style: { left: percent + "%" } }, text);
  }));
}

function TimeField({ text, complain }) {
  const [typed, setTyped] = useState(null);
  const submit = (event) => {
    event.preventDefault();
    if (typed === null) return;
    const { at, error } = typedMoment(typed);
    complain(error);
    if (error) return;
    setTyped(null);
    setQuery({ at });
  };
  useEffect(() => { setTyped(null); complain(""); }, [text]);
  return h("form", { onSubmit: submit }, h("input", {
    id: "moment", value: typed ?? text, "aria-label": "Time shown", title: "For example " + TIME_EXAMPLES, autoComplete: "off",
    spellCheck: false, enterKeyHint: "go", onChange: (event) => setTyped(event.target.value), onFocus: (event) => event.target.select(),
  }));
}

// The part of the lifetime that the slider covers. It stays where it is while the moment shown is within it.
function useRange(first, last, shown, isPast) {
  const [zoom, setZoom] = useState(null);  // {span, centre}; null: all
  const span = Math.max(1, Math.min(zoom?.span ?? Infinity, last - first));
  const isNear = isPast && zoom && Math.abs(shown - zoom.centre) <= span / 2 + 1;
  useEffect(() => { if (zoom && isPast && !isNear) setZoom({ ...zoom, centre: shown }); });
  const end = Math.min(last, Math.max(first + span, (isNear ? zoom.centre : shown) + span / 2));
  const closer = ZOOMS.find((each) => each < 0.8 * span);
  const wider = ZOOMS.findLast((each) => each > span && each < last - first);
  return {
    begin: end - span, end, isWhole: !zoom,
    zoomIn: closer && (() => setZoom({ span: closer, centre: shown })),
    zoomOut: zoom && (() => setZoom(wider ? { span: wider, centre: shown } : null)),
  };
}

function Past({ cluster, time, page }) {
  const scope = page.page === "service" ? { service: cluster?.services.find((each) => each.id === page.id)?.name ?? page.id } :
    page.page === "stack" ? { stack: page.id } : {};
  return h("p", { className: "then" },
    h("span", null, h("b", null, `${spanText(now() - time)} ago`), cluster && `, at record ${cluster.index}`),
    cluster && h(Link, { to: "compare", more: { from: cluster.index, at: "" } }, "Compare with now"),
    cluster && h(Link, { to: "plan", more: scope }, "Plan for going back"),
    h("button", { onClick: () => setQuery({ at: "" }) }, "Back to now"));
}

// `cluster`: as of `at`; undefined while that is not known. `first`: the time of the oldest record.
export function TimeBar({ at, cluster, first, page, onZone }) {
  const [place, move] = useState(null);  // while it is dragged
  const [error, complain] = useState("");
  const wait = useRef(0), last = useRef(0);
  const growth = at || !cluster ? "" : Math.round(20 * Math.log(cluster.index));  // changes when the log has grown by 5 %
  const tick = `${useTick(15)} ${growth}`;
  const time = shownTime(at, cluster);
  if (place === null && (!at || time > last.current)) last.current = now();
  const { begin, end, isWhole, zoomIn, zoomOut } = useRange(first, last.current, at ? time : last.current, Boolean(at));
  const rounded = (ms) => new Date(Math.floor(ms / 5000) * 5000).toISOString();
  const line = useData(useIsPainted() && withQuery("data/timeline", { spans: SPANS, from: !isWhole && rounded(begin), to: !isWhole && at && rounded(end + 5000) }), tick).data;
  const before = !isWhole && at && line && line.starts.at(-1) + 1;
  const commands = useData(line && `data/events?count=200&filter=type=Service*&filter=type=NodeSpecChanged&before=${before || 0}`, tick).data;
  useEffect(() => () => clearTimeout(wait.current), []);
  const timeAt = (step) => Math.ceil(begin + (end - begin) * step / STEPS);
  const go = (event) => {
    const step = Number(event.target.value);
    move(step);
    clearTimeout(wait.current);
    wait.current = setTimeout(() => {
      setQuery({ at: step === STEPS && end === last.current ? "" : new Date(timeAt(step)).toISOString() }, Boolean(at));
      move(null);
    }, 120);
  };
  const pointed = place === null ? time : timeAt(place);
  return h(Fragment, null,
    h("div", { className: "time" },
      h("div", { className: "scale" },
        h(Density, { line, commands: (commands?.records || []).filter((record) => record.kind), begin, end }),
        h("input", { type: "range", min: 0, max: STEPS, value: place ?? Math.round((time - begin) / (end - begin) * STEPS), onChange: go,
          "aria-label": "Moment shown", "aria-valuetext": at ? `${timeText(pointed)} ${zoneText(pointed)}` : "Now" }),
        h(Axis, { begin, end, most: innerWidth < 1250 ? 4 : 8 })),
      h("div", { className: "zoom", role: "group", "aria-label": "Zoom" },
        h("button", { onClick: zoomOut || undefined, "aria-disabled": !zoomOut, "aria-label": "Zoom out", title: "Zoom out" }, "−"),
        h("span", { className: "quiet" }, isWhole ? "all" : spanText(end - begin)),
        h("button", { onClick: zoomIn || undefined, "aria-disabled": !zoomIn, "aria-label": "Zoom in", title: "Zoom in" }, "+")),
      h(TimeField, { text: at || place !== null ? timeText(pointed) : "Now", complain }),
      h("select", { id: "zone", value: zone(), "aria-label": "Time zone", onChange: (event) => onZone(event.target.value) },
        h("option", { value: "local" }, localZoneText(pointed)), h("option", { value: "utc" }, "UTC"))),
    h(Trouble, { error }),
    at && h(Past, { cluster, time, page }));
}
