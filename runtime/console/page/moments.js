// Times as text and from text, in the zone that the reader has chosen: that of the browser, or UTC. Times are
// milliseconds since 1970, or texts of RFC 3339. Intl is not used, because loading it delays the first view.
export const SECOND = 1000, MINUTE = 60 * SECOND, HOUR = 60 * MINUTE, DAY = 24 * HOUR;

function stored() {
  try { return localStorage.getItem("skein-zone"); } catch { return null; }
}
let isUtc = stored() === "utc";
let clockAhead = 0;  // of the manager

export function zone() { return isUtc ? "utc" : "local"; }
export function setZone(name) {
  isUtc = name === "utc";
  try { localStorage.setItem("skein-zone", name); } catch { /* the choice lasts until the page is closed */ }
}

export function setManagerTime(time) { clockAhead = Date.parse(time) - Date.now(); }
export function now() { return Date.now() + clockAhead; }

const two = (number) => String(number).padStart(2, "0");
const localOffset = (time) => -new Date(time).getTimezoneOffset() * MINUTE;
export function offsetAt(time) { return isUtc ? 0 : localOffset(time); }

export function localZoneText(time) {
  const minutes = Math.abs(localOffset(time)) / MINUTE;
  return `UTC${localOffset(time) < 0 ? "-" : "+"}${two(Math.floor(minutes / 60))}:${two(minutes % 60)}`;
}
export function zoneText(time) { return isUtc ? "UTC" : localZoneText(time); }

// "2026-03-02 14:02:11.204"
export function exactText(time) {
  const ms = new Date(time).getTime();
  return Number.isNaN(ms) ? "" : new Date(ms + offsetAt(ms)).toISOString().slice(0, 23).replace("T", " ");
}
export function timeText(time) { return exactText(time).slice(0, 19); }

// Sentences of the daemon have times in UTC.
export function inZone(sentence) {
  return sentence.replace(/\b(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)(\.\d+)?Z/g, (all, day, clock) => timeText(`${day}T${clock}Z`) || all);
}

export function spanText(ms) {
  if (ms < 2 * MINUTE) return `${Math.max(0, Math.round(ms / SECOND))} s`;
  if (ms < HOUR) return `${Math.floor(ms / MINUTE)} min`;
  const minutes = Math.floor(ms % HOUR / MINUTE);
  if (ms < 2 * DAY) return `${Math.floor(ms / HOUR)} h` + (minutes ? ` ${minutes} min` : "");
  return `${Math.floor(ms / DAY)} days`;
}

const TICK_STEPS = [1, 2, 5, 10, 15, 30].flatMap((count) => [count * SECOND, count * MINUTE])
  .concat([1, 2, 3, 6, 12].map((count) => count * HOUR), [1, 2, 7, 14, 30, 90, 365].map((count) => count * DAY))
  .sort((a, b) => a - b);
const MONTHS = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(" ");

// Round times between `begin` and `end` for an axis, about `most` of them. -> [{time, text}]
export function ticks(begin, end, most) {
  const step = TICK_STEPS.find((each) => (end - begin) / each <= most) || (end - begin) / most;
  const offset = offsetAt(end), found = [];
  for (let time = Math.ceil((begin + offset) / step) * step - offset; time <= end; time += step) {
    const date = new Date(time + offset);
    const day = `${date.getUTCDate()} ${MONTHS[date.getUTCMonth()]}`;
    const clock = timeText(time).slice(11, step < MINUTE ? 19 : 16);
    found.push({ time, text: step >= DAY || clock === "00:00" ? day : clock });
  }
  return found;
}

const UNITS = { s: SECOND, m: MINUTE, h: HOUR, d: DAY, w: 7 * DAY };
const SPAN = /(\d+(?:\.\d+)?|an?(?= )) *(s(?:ec(?:ond)?s?)?|m(?:in(?:ute)?s?)?|h(?:ours?)?|d(?:ays?)?|w(?:eeks?)?) */g;
const TYPED = /^(yesterday|today|\d{4}-\d\d-\d\d)?[ t]*(?:([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d(?:\.\d+)?))?)? *(?:(z|utc)? *(?:([+-])(\d\d):?(\d\d)?)?)$/;

function typedTime(text) {
  const spans = [...text.matchAll(SPAN)];
  if (spans.length && /^-?(ago)?$/.test(text.replace(SPAN, "")))
    return spans.reduce((time, [, count, unit]) => time - (count.startsWith("a") ? 1 : count) * UNITS[unit[0]], now());
  if (text === "yesterday") return now() - DAY;
  const [, day, hours, minutes, seconds, utc, sign, zoneHours, zoneMinutes] = TYPED.exec(text) || [];
  if (!day && !hours) return NaN;
  const typedOffset = sign ? (sign + "1") * (zoneHours * HOUR + (zoneMinutes || 0) * MINUTE) : 0;
  const offset = (time) => (sign || utc ? typedOffset : offsetAt(time));
  const today = Math.floor((now() + offset(now())) / DAY) * DAY;
  const midnight = { today, yesterday: today - DAY }[day || "today"] ?? Date.parse(day);
  if (Number.isNaN(midnight) || (/^\d/.test(day || "") && !new Date(midnight).toISOString().startsWith(day))) return NaN;
  const clock = midnight + (hours || 0) * HOUR + (minutes || 0) * MINUTE + (seconds || 0) * SECOND;
  const time = clock - offset(clock - offset(clock));
  return !day && time > now() ? time - DAY : time;
}

export const TIME_EXAMPLES = "14:05, yesterday 22:00, 2026-03-02 14:05 +01:00, 2h ago, or #412 for a record";

// -> {at}: for the address, empty for now; or {error}
export function typedMoment(typed) {
  const text = typed.trim().toLowerCase();
  if (text === "" || text === "now") return { at: "" };
  if (/^#?\d+$/.test(text)) return { at: text.replace("#", "") };
  const time = typedTime(text);
  if (!(time >= 0)) return { error: `This is not a time. Examples: ${TIME_EXAMPLES}.` };
  if (time > now()) return { error: "This time is in the future." };
  // Times are shown without their last digits, so one with seconds stands for the end of its last digit.
  const seconds = /\d:\d\d:\d\d(?:\.(\d+))?/.exec(text);
  const last = seconds && Math.round(time) + 10 ** Math.max(0, 3 - (seconds[1]?.length ?? 0)) - 1;
  return { at: last && last < now() ? new Date(last).toISOString().replace("Z", "999999Z") : new Date(seconds ? now() : time).toISOString() };
}

// The time that a page shows: the one in the address, else that of the record.
export function shownTime(at, cluster) {
  if (!at) return now();
  return Date.parse(/^\d+$/.test(at) || Number.isNaN(Date.parse(at)) ? cluster?.time : at) || now();
}
