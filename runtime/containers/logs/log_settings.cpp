#include "runtime/containers/logs/log_settings.h"

#include <array>
#include <string_view>

#include "events/base/sizes.h"
#include "events/base/text.h"
#include "events/base/text_encoding.h"
#include "runtime/containers/logs/log_destination.h"
#include "runtime/input/pattern.h"

namespace skein {
namespace {

constexpr std::array<std::string_view, 7> kFileOptions = {"labels", "labels-regex",   "env", "env-regex", "tag",
                                                          "mode",   "max-buffer-size"};
constexpr std::string_view kCache = "cache-";

Result<bool> parse_flag(const std::string& key, const std::string& value) {
  if (value == "true" || value == "1") return true;
  if (value == "false" || value == "0" || value.empty()) return false;
  return Refusal{Errc::invalid, "invalid value for " + key + ": '" + value + "'"};
}

Result<int> parse_count(const std::string& value) {
  const int count = parse_number<int>(value).value_or(0);
  if (count < 1) return Refusal{Errc::invalid, "max-file cannot be less than 1"};
  if (count > 1000) return Refusal{Errc::invalid, "max-file cannot be more than 1000"};
  return count;
}

// max-size, max-file and compress, with or without "cache-" before them. False: it is none of them.
Result<bool> apply_to_file(LogSettings& settings, std::string_view name, const std::string& value) {
  if (name == "max-size") {
    const auto size = parse_size(value == "-1" ? "0" : value);  // both: no limit
    if (!size) return size.refusal();
    settings.max_size = *size;
  } else if (name == "max-file") {
    const auto count = parse_count(value);
    if (!count) return count.refusal();
    settings.max_file = *count;
  } else if (name == "compress") {
    const auto flag = parse_flag("compress", value);
    if (!flag) return flag.refusal();
    settings.compress = *flag;
  } else {
    return false;
  }
  return true;
}

Result<void> apply(LogSettings& settings, const std::string& key, const std::string& value) {
  const bool of_cache = key.starts_with(kCache);
  if (key == "cache-disabled" && settings.forwarded()) {
    const auto flag = parse_flag(key, value);
    if (!flag) return flag.refusal();
    settings.readable = !*flag;
    return {};
  }
  if (of_cache == settings.forwarded()) {
    const auto taken = apply_to_file(settings, std::string_view{key}.substr(of_cache ? kCache.size() : 0), value);
    if (!taken) return taken.refusal();
    if (*taken) return {};
  }
  const bool known = std::find(kFileOptions.begin(), kFileOptions.end(), key) != kFileOptions.end();
  if (known || settings.forwarded()) return {};  // of those that send, log_destination() knows the rest
  return Refusal{Errc::invalid, "unknown log opt '" + key + "' for " + settings.driver + " log driver"};
}

// Numbers are moby's: of the local driver, which its cache is made of, too.
LogSettings defaults_of(const std::string& driver) {
  if (driver == "json-file" || driver == "none") return {.driver = driver, .spooled = driver == "json-file"};
  return {.driver = driver, .max_size = 20 << 20, .max_file = 5, .compress = true, .spooled = true};
}

}  // namespace

const std::vector<std::string>& log_drivers() {
  static const std::vector<std::string> names{"gelf", "journald", "json-file", "local", "none", "syslog"};
  return names;
}

Result<LogSettings> log_settings(const LogDriver& driver) {
  const auto& name = driver.name();
  const auto& all = log_drivers();
  if (!name.empty() && std::find(all.begin(), all.end(), name) == all.end())
    return Refusal{Errc::invalid, "error looking up logging plugin " + name + ": plugin \"" + name + "\" not found"};
  auto settings = defaults_of(name.empty() ? "json-file" : name);
  if (!settings.kept()) return settings;  // Docker does not look at its options either
  for (const auto& option : driver.options()) {
    if (auto applied = apply(settings, option.key(), option.value()); !applied) return applied.refusal();
  }
  if (settings.driver == "json-file" && settings.compress && !settings.rotated_here())
    return Refusal{Errc::invalid, "compress cannot be true when max-file is less than 2 or max-size is not set"};
  const auto rest = settings.forwarded() ? log_destination(driver) : log_fields(driver);
  if (!rest) return rest.refusal();
  return settings;
}

Result<void> check_new_log_options(const LogDriver& driver) {
  if (driver.name() == "none") return {};
  PatternBudget budget;
  for (const Label& option : driver.options()) {
    if (option.key() == "mode" && option.value() == "blocking" && !driver.name().empty() &&
        defaults_of(driver.name()).forwarded())
      return invalid("mode=blocking is not supported for the log driver " + driver.name() +
                     ": a container never waits for its collector. Its lines wait in files, whose size "
                     "cache-max-size and cache-max-file set");
    if (option.key() != "labels-regex" && option.key() != "env-regex") continue;
    if (const auto pattern = Pattern::compile(option.value(), budget); !pattern)
      return invalid("invalid regular expression for " + option.key() + ": '" + bounded_text(option.value(), 100) +
                     "': " + pattern.refusal().text);
  }
  return {};
}

LogDriver with_defaults(LogDriver wanted, const LogDriver& of_node) {
  if (wanted.name().empty()) wanted.set_name(of_node.name());
  if (wanted.name() != of_node.name()) return wanted;
  for (const auto& option : of_node.options()) {
    const auto same = [&](const Label& each) { return each.key() == option.key(); };
    if (std::none_of(wanted.options().begin(), wanted.options().end(), same)) *wanted.add_options() = option;
  }
  return wanted;
}

LogDriver with_size_limit(LogDriver wanted) {
  const auto is_size = [](const Label& option) { return option.key() == "max-size"; };
  if (std::any_of(wanted.options().begin(), wanted.options().end(), is_size)) return wanted;
  LogDriver limited;
  limited.set_name("json-file");
  for (const auto& [key, value] : {std::pair{"max-file", "5"}, {"max-size", "20m"}}) {  // those of the local driver
    Label& option = *limited.add_options();
    option.set_key(key);
    option.set_value(value);
  }
  return with_defaults(std::move(wanted), limited);
}

}  // namespace skein
