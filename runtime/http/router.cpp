#include "runtime/http/router.h"

#include <algorithm>
#include <span>
#include <utility>

#include "events/base/text.h"

namespace skein {
namespace {

using Segments = std::span<const std::string>;
using Captures = std::map<std::string, std::string>;

bool is_wide(const std::string& part) { return part.size() > 5 && part.front() == '{' && part.ends_with("...}"); }
bool is_capture(const std::string& part) { return part.size() > 2 && part.front() == '{' && part.back() == '}'; }

// One part against the `count` segments it has to take.
bool take(const std::string& part, const Segments& segments, std::size_t from, std::size_t count, Captures& captured) {
  if (!is_capture(part)) return count == 1 && part == segments[from];
  const std::size_t tail = is_wide(part) ? 4 : 1;
  captured[part.substr(1, part.size() - 1 - tail)] = join_text(segments.subspan(from, count), "/");
  return true;
}

// A quick test that excludes most handlers.
bool begins_otherwise(const Segments& pattern, const Segments& segments) {
  return !pattern.empty() && !segments.empty() && pattern[0] != segments[0] && !is_capture(pattern[0]);
}

bool matches(const Segments& pattern, const Segments& segments, Captures& captured) {
  const bool wide = std::any_of(pattern.begin(), pattern.end(), is_wide);
  if (segments.size() < pattern.size() || (!wide && segments.size() != pattern.size())) return false;
  std::size_t at = 0;
  for (const std::string& part : pattern) {
    const std::size_t count = is_wide(part) ? segments.size() - pattern.size() + 1 : 1;
    if (!take(part, segments, at, count, captured)) return false;
    at += count;
  }
  return true;
}

bool is_version(const std::string& segment) {
  return segment.size() > 1 && segment.front() == 'v' &&
         segment.find_first_not_of("0123456789.", 1) == std::string::npos;
}

const Operation& unknown_operation(const Request& request) {
  static constexpr Operation kRead{"GET", "", "read", Effect::read}, kChange{"", "", "unknown", Effect::refused};
  return request.method == "GET" || request.method == "HEAD" ? kRead : kChange;
}

// Before anything is read. A body of unknown length is counted while it is read.
Result<void> check_body_size(const Operation& operation, const Request& request) {
  const auto bytes = leading_number<std::uint64_t>(request.header("Content-Length"));
  if (operation.body == Body::archive || bytes <= Request::kBodyBytesMax) return {};
  return invalid("request body too large: the limit is " + std::to_string(Request::kBodyBytesMax) + " bytes");
}

}  // namespace

void Router::add(const Operation& operation, Action action) {
  auto parts = parse_target(operation.path);
  CHECK(parts, "a handler's pattern is not a path");
  const std::size_t mark = operation.path.find('?');
  const std::string_view condition = mark == std::string_view::npos ? "" : operation.path.substr(mark + 1);
  const std::string key{condition.substr(0, condition.find('='))};
  entries_.push_back({operation, std::move(parts->segments), key, parts->query.get(key), std::move(action)});
}

void Router::add(std::string_view method, std::string_view pattern, Action action) {
  add({method, pattern, "read", Effect::read}, std::move(action));
}

const Router::Entry* Router::find(Request& request) const {
  Segments segments = request.target.segments;
  if (!segments.empty() && is_version(segments.front())) {
    request.version = segments.front().substr(1);
    segments = segments.subspan(1);
  }
  for (const Entry& entry : entries_) {
    if (begins_otherwise(entry.pattern, segments)) continue;
    const std::string_view method = entry.operation.method;
    Captures captured;
    if (method != request.method && !(method == "GET" && request.method == "HEAD")) continue;
    if (!matches(entry.pattern, segments, captured)) continue;
    if (!entry.key.empty()) {
      const std::string given = request.target.query.get(entry.key);
      if (given.empty() || (!entry.value.empty() && given != entry.value)) continue;
    }
    request.captured = std::move(captured);
    return &entry;
  }
  return nullptr;
}

const Operation& Router::operation_of(Request& request) const {
  const Entry* entry = find(request);
  return entry ? entry->operation : unknown_operation(request);
}

Response Router::run(const Entry* entry, const Request& request) const {
  if (!entry) return error_response(404, "page not found");
  if (check_)
    if (auto allowed = check_(request); !allowed) return error_response(allowed.refusal());
  if (auto fits = check_body_size(entry->operation, request); !fits) return error_response(fits.refusal());
  auto response = detour_ ? detour_(entry->operation, request, entry->action) : entry->action(request);
  return response ? std::move(*response) : error_response(response.refusal());
}

Response Router::answer(Request& request) const {
  const Entry* entry = find(request);
  if (!guard_) return run(entry, request);
  return guard_(entry ? entry->operation : unknown_operation(request), request,
                [&](Request& allowed) { return run(entry, allowed); });
}

}  // namespace skein
