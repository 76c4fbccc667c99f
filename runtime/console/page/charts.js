// CPU, memory and requests of a service or a node, from the samples that nodes keep for a day, with deployments marked.
import { Fragment, Quiet, bytesText, coresText, h, millisecondsText, rateText, shareText, useData, useState, useTick, withNodeNames, withQuery } from "./base.js";
import { DAY, HOUR, MINUTE, now, shownTime, timeText } from "./moments.js";
import { Axis } from "./time.js";

const WIDTH = 300, HEIGHT = 60;
const DEPLOYMENTS = "data/events?count=50&filter=type=ServiceCreated&filter=type=ServiceUpdated&filter=type=ServiceRolledBack";

// Runs of samples without a gap: no line is drawn across a time for which nothing is known.
function runsOf(samples, step) {
  const runs = [];
  samples.forEach((sample, i) => {
    if (i === 0 || sample.time - samples[i - 1].time > 2.5 * step) runs.push([]);
    runs.at(-1).push(sample);
  });
  return runs;
}

function Chart({ title, samples, step, valueOf, text, least, begin, end, deployments, moment }) {
  const [pointed, point] = useState(null);
  const peak = Math.max(...samples.map(valueOf)), top = Math.max(least, 1.1 * peak);
  const x = (time) => ((time - begin) / (end - begin) * WIDTH).toFixed(1), y = (sample) => (HEIGHT * (1 - valueOf(sample) / top)).toFixed(1);
  const nearest = (time) => samples.reduce((best, each) => (Math.abs(each.time - time) < Math.abs(best.time - time) ? each : best));
  const shown = nearest(pointed ?? moment ?? end);
  const hover = (event) => {
    const box = event.currentTarget.getBoundingClientRect();
    point(begin + (event.clientX - box.left) / box.width * (end - begin));
  };
  const upright = (time, className, key, label) => h("line", { key, className, x1: x(time), x2: x(time), y1: 0, y2: HEIGHT }, label && h("title", null, label));
  const isPresent = pointed === null && !moment && end - shown.time < 2.5 * step;
  return h("figure", null,
    h("figcaption", null, title, " ", h("b", null, text(valueOf(shown))),
      h("span", { className: "quiet" }, isPresent ? "peak " + text(peak) : "at " + timeText(shown.time).slice(11, 16))),
    h("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", role: "img", onPointerMove: hover, onPointerLeave: () => point(null),
      "aria-label": `${title} since ${timeText(begin)}: peak ${text(peak)}, ${deployments.length} deployments` },
    runsOf(samples, step).map((run) => {
      const line = run.map((sample) => `${x(sample.time)} ${y(sample)}`).join("L");
      return h(Fragment, { key: run[0].time },
        h("path", { className: "area", d: `M${x(run[0].time)} ${HEIGHT}L${line}V${HEIGHT}z` }), h("path", { className: "line", d: `M${line}h0.1` }));
    }),
    deployments.map((record) => upright(Date.parse(record.time), "deployment", record.index,
      `${timeText(record.time)}: ${record.events[0].name || "a service"} changed by ${record.principal}`)),
    (pointed !== null || moment) && upright(shown.time, "moment")),
    h(Axis, { begin, end, most: 4 }));
}

// The rate is 0 in steps that have samples of tasks, but none of requests.
function RequestCharts({ requests, samples, ...common }) {
  const stepOf = (sample) => Math.floor(sample.time / common.step);
  const busy = new Set(requests.map(stepOf));
  const idle = samples.filter((sample) => !busy.has(stepOf(sample))).map(({ time }) => ({ time, rate: 0 }));
  const rates = [...requests, ...idle].sort((a, b) => a.time - b.time);
  const ofRequests = { ...common, samples: requests };
  return h(Fragment, null,
    h(Chart, { ...common, samples: rates, title: "Requests", valueOf: (sample) => sample.rate, text: rateText, least: 1 }),
    h(Chart, { ...ofRequests, title: "Errors (5xx)", valueOf: (sample) => sample.failed / sample.requests, text: shareText, least: 0.05 }),
    h(Chart, { ...ofRequests, title: "Time (p50)", valueOf: (sample) => sample.p50, text: millisecondsText, least: 10 }),
    h(Chart, { ...ofRequests, title: "Time (p95)", valueOf: (sample) => sample.p95, text: millisecondsText, least: 10 }));
}

// Of `service` or of `node`, by id.
export function Charts({ service, node, cluster, at }) {
  const [span, setSpan] = useState(DAY);
  const { data, error } = useData(withQuery("data/samples", { service, node, seconds: span / 1000 }), useTick(15));
  const version = cluster.services.find((each) => each.id === service)?.version;
  const changes = useData(DEPLOYMENTS + (service ? "&filter=service=" + service : ""), version).data;
  if (!data) return h("div", { className: "charts" }, error && h(Quiet, null, "No charts: " + error));
  const end = now(), samples = data.samples.filter((sample) => sample.time >= end - span);
  const requests = (data.requests || []).filter((sample) => sample.time >= end - span);
  const begin = Math.max(end - span, Math.min(end - 10 * MINUTE, samples[0]?.time ?? end, requests[0]?.time ?? end));
  const here = new Set(cluster.tasks.filter((task) => cluster.nodes[task[1]]?.id === node).map((task) => cluster.services[task[0]].id));
  const deployments = (changes?.records || []).filter((record) => Date.parse(record.time) >= begin && (service || here.has(record.events[0].id)));
  const moment = at && shownTime(at, cluster) >= begin ? shownTime(at, cluster) : null;
  const common = { samples, step: data.step, begin, end, deployments, moment };
  return h("div", { className: "charts" },
    samples.length ? h(Fragment, null,
      h(Chart, { ...common, title: "CPU", valueOf: (sample) => sample.cpu, text: coresText, least: 0.05 }),
      h(Chart, { ...common, title: "Memory", valueOf: (sample) => sample.memory, text: bytesText, least: 2 ** 20 })) :
      h(Quiet, null, "There are no samples of CPU and memory for this time."),
    requests.length > 0 && h(RequestCharts, { ...common, requests }),
    data.samples.length > 0 && h("p", { className: "quiet" },
      h("select", { value: span, "aria-label": "Time span of the charts", onChange: (event) => setSpan(Number(event.target.value)) },
        [[HOUR, "up to 1 h"], [6 * HOUR, "up to 6 h"], [DAY, "up to 24 h"]].map(([value, name]) => h("option", { key: value, value }, name))),
      h("span", { className: "mark" }, "deployment"), "100 % is one CPU"),
    data.note && h(Quiet, null, withNodeNames(data.note)));
}
