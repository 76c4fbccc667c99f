#include "events/domain/spec/volume_options.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include "events/base/ascii.h"
#include "events/base/duration.h"
#include "events/base/sizes.h"
#include "events/base/text_encoding.h"
#include "events/domain/spec/owned_volumes.h"

namespace skein::volume {
namespace {

constexpr std::int64_t kOptionTimeMax_ns = std::int64_t{3660} * 24 * kHourNs;
constexpr std::int64_t kOptionSizeMax = std::int64_t{1} << 50;
constexpr std::size_t kQuotedBytesMax = 100;

std::optional<std::uint64_t> whole_number(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional{number} : std::nullopt;
}

bool read_time(const std::string& text, std::int64_t least_ns, std::int64_t& into) {
  const Result<std::int64_t> ns = parse_duration(trimmed(text));
  if (!ns || *ns < least_ns || *ns > kOptionTimeMax_ns) return false;
  into = *ns;
  return true;
}

bool read_keep(const std::string& text, Options& options) {
  options.keep_hourly_ns = options.keep_daily_ns = 0;
  if (text == "off" || text == "false") return true;  // YAML 1.1 reads off as false
  const std::size_t comma = text.find(',');
  return read_time(text.substr(0, comma), 0, options.keep_hourly_ns) &&
         (comma == std::string::npos || read_time(text.substr(comma + 1), 0, options.keep_daily_ns));
}

bool read_failover(const std::string& text, Options& options) {
  if (text == "manual") options.failover_ns = 0;
  return text == "manual" || text == "auto" || read_time(text, 3 * kSecondNs, options.failover_ns);
}

bool read_size(const std::string& text, Options& options) {
  const Result<std::int64_t> bytes = parse_size(text);
  options.size_bytes = bytes ? *bytes : 0;
  return options.size_bytes >= kSizeBytesMin && options.size_bytes <= kOptionSizeMax;
}

bool read_from(const std::string& text, Options& options) {
  const std::size_t at = text.find('@');
  if (at == std::string::npos) return false;
  options.from_volume = text.substr(0, at);
  options.from_snapshot = whole_number(std::string_view{text}.substr(at + 1)).value_or(0);
  return options.from_snapshot != 0 && check_name(options.from_volume);
}

Result<void> read_option(const std::string& key, const std::string& text, Options& options) {
  const auto expect = [&](bool is_good, const char* what) -> Result<void> {
    if (is_good) return {};
    return invalid("the volume option " + key + " must be " + what + ", not \"" + bounded_text(text, kQuotedBytesMax) +
                   "\"");
  };
  if (key == "copies") {
    options.copies = whole_number(text).value_or(0);
    return expect(options.copies >= 1 && options.copies <= kCopiesMax, "a number from 1 to 7");
  }
  if (key == "interval") return expect(read_time(text, kSecondNs, options.interval_ns), "a time of at least 1s");
  if (key == "failover") return expect(read_failover(text, options), "auto, manual, or a time of at least 3s");
  if (key == "max-loss") return expect(read_time(text, kSecondNs, options.max_loss_ns), "a time of at least 1s");
  if (key == "keep") return expect(read_keep(text, options), "off, or one or two times such as 24h,7d");
  if (key == "size") return expect(read_size(text, options), "a size of at least 256M, such as 20G");
  if (key == "from") return expect(read_from(text, options), "VOLUME@NUMBER");
  return invalid("the driver skein has no option \"" + bounded_text(key, kQuotedBytesMax) +
                 "\"; its options are copies, interval, failover, max-loss, keep, size and from");
}

}  // namespace

Result<Options> parse_options(const LabelList& typed) {
  Options options;
  for (const Label& option : typed)
    if (const Result<void> read = read_option(option.key(), option.value(), options); !read) return read.refusal();
  return options;
}

Options options_of(const LabelList& typed) {
  const Result<Options> options = parse_options(typed);
  return options ? *options : Options{};
}

bool ends_snapshots(const LabelList& present, const LabelList& wanted) {
  const auto keeps = [](const Options& options) { return options.keep_hourly_ns + options.keep_daily_ns > 0; };
  return keeps(options_of(present)) && !keeps(options_of(wanted));
}

Result<void> check_name(const std::string& name) {
  const auto is_allowed = [](char c) { return is_alphanumeric(c) || c == '_' || c == '.' || c == '-'; };
  if (name.size() >= 2 && name.size() <= kNameBytesMax && is_alphanumeric(name.front()) &&
      std::ranges::all_of(name, is_allowed))
    return {};
  return invalid("the name of a volume of the driver skein has 2 to 200 characters, [a-zA-Z0-9][a-zA-Z0-9_.-]+; \"" +
                 bounded_text(name, kQuotedBytesMax) + "\" is none");
}

bool names_driver(const Mount& mount) {
  return mount.type() == Mount::CLUSTER || (mount.type() == Mount::VOLUME && mount.volume_driver() == kDriver);
}

bool names_driver(const ServiceSpec& spec) {
  return std::ranges::any_of(spec.task().container().mounts(), [](const Mount& mount) { return names_driver(mount); });
}

Result<void> check_mount(const Mount& mount) {
  if (!names_driver(mount)) return {};
  if (mount.source().starts_with("group:"))
    return Refusal{Errc::unimplemented, "a mount must name its volume; groups of volumes are not supported"};
  const std::string name = service::volume_name(mount.source(), "service", 1);
  if (name.find("{{") != std::string::npos)
    return invalid("the name of a volume of the driver skein may contain only {{.Task.Slot}} and {{.Service.Name}}");
  if (Result<void> named = check_name(name); !named) return named;
  const Result<Options> options = parse_options(mount.volume_options());
  return options ? Result<void>{} : options.refusal();
}

std::vector<Mounted> mounted_by(const ServiceSpec& spec, std::uint64_t slot) {
  std::vector<Mounted> all;
  for (const Mount& mount : spec.task().container().mounts())
    if (names_driver(mount) || service::is_plain_local_volume(mount))
      all.push_back({service::volume_name(mount.source(), spec.name(), slot), &mount});
  return all;
}

}  // namespace skein::volume
