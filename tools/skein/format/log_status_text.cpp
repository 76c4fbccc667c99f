#include "tools/skein/format/log_status_text.h"

#include <fmt/format.h>

#include <string>

#include "events/base/clock.h"
#include "events/base/sizes.h"

namespace skein::cli {
namespace {

std::string log_bytes_text(std::uint64_t bytes) { return binary_size(static_cast<std::int64_t>(bytes)); }

std::string log_time_text(std::int64_t ns) { return ns == 0 ? "" : rfc3339(WallTime{ns}); }

std::string log_limits_text(const LogStatus& log) {
  std::string text = log.keep_age();
  if (!log.keep_size().empty()) text += (text.empty() ? "" : ", at most ") + log.keep_size();
  if (!log.held_by().empty()) text += " (more is kept for " + log.held_by() + ")";
  return text.empty() ? "off" : text;
}

}  // namespace

Printable log_status_text(const LogStatus& log) {
  Printable out =
      printable("  Event Log:\n   Size: {} ({} on disk)\n   Records: {}\n   First Index: {}",
                log_bytes_text(log.used_bytes()), log_bytes_text(log.file_bytes()), log.records(), log.first_index());
  if (log.first_at_ns() != 0) out += printable(" ({})", log_time_text(log.first_at_ns()));
  if (log.stored_first_index() != log.first_index()) out += printable("; on this manager {}", log.stored_first_index());
  out += printable("\n   Growth: {} records a day, about {}\n   Retention: {}\n   Archive: {}\n", log.records_per_day(),
                   log_bytes_text(log.bytes_per_day()), log_limits_text(log),
                   log.archive().empty() ? "off" : log.archive());
  if (!log.error().empty())
    out += printable("   Error: {} (since {})\n", log.error(), log_time_text(log.error_since_ns()));
  return out;
}

Printable log_growth_text(const LogStatus& log) {
  return printable("The event log uses {} of its files, and grows by about {} a day. Retention: {}.\n",
                   decimal_size(static_cast<std::int64_t>(log.used_bytes())),
                   decimal_size(static_cast<std::int64_t>(log.bytes_per_day())), log_limits_text(log));
}

Json log_status_json(const LogStatus& log) {
  return {{"FirstIndex", log.first_index()},
          {"FirstAt", log_time_text(log.first_at_ns())},
          {"StoredFirstIndex", log.stored_first_index()},
          {"Records", log.records()},
          {"UsedBytes", log.used_bytes()},
          {"FileBytes", log.file_bytes()},
          {"RecordsPerDay", log.records_per_day()},
          {"BytesPerDay", log.bytes_per_day()},
          {"KeepAge", log.keep_age()},
          {"KeepSize", log.keep_size()},
          {"Archive", log.archive()},
          {"HeldBy", log.held_by()},
          {"Error", log.error()}};
}

}  // namespace skein::cli
