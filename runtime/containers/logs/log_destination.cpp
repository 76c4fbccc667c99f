#include "runtime/containers/logs/log_destination.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "events/base/text.h"

namespace skein {
namespace {

using Form = LogDestination::Form;
using Carrier = LogDestination::Carrier;
using Packing = LogDestination::Packing;

constexpr const char* kJournalSocket = "/run/systemd/journal/socket";
constexpr const char* kLocalSyslog = "/dev/log";
constexpr std::uint16_t kSyslogPort = 514;

// "udp://host:port" -> "udp", "host:port".
std::pair<std::string, std::string> split_address(const std::string& address) {
  const auto at = address.find("://");
  if (at == std::string::npos) return {};
  return {address.substr(0, at), address.substr(at + 3)};
}

// "host:port", "[::1]:port"; false: no port in it.
bool put_endpoint(LogDestination& into, std::string text) {
  const auto colon = text.rfind(':');
  if (colon == std::string::npos || text.ends_with(']')) return false;
  const auto port = parse_number<int>(text.substr(colon + 1));
  text.resize(colon);
  if (!port || *port <= 0 || *port > 65535 || text.empty()) return false;
  if (text.front() == '[' && text.back() == ']') text = text.substr(1, text.size() - 2);
  into.host = text;
  into.port = static_cast<std::uint16_t>(*port);
  return true;
}

// What all three know. False: it is not one of them.
Result<bool> apply_common(LogDestination& into, const std::string& key, const std::string& value) {
  if (key == "tag")
    into.tag = value.empty() ? into.tag : value;
  else if (key == "labels")
    into.labels = split_items(value, ",");
  else if (key == "env")
    into.env = split_items(value, ",");
  else if (key == "labels-regex")
    into.labels_regex = value;
  else if (key == "env-regex")
    into.env_regex = value;
  else
    return key == "mode" || key == "max-buffer-size" || key.starts_with("cache-");
  return true;
}

Result<void> put_gelf_address(LogDestination& into, const std::string& address) {
  if (address.empty()) return invalid("gelf-address is a required parameter");
  const auto [scheme, rest] = split_address(address);
  if (scheme.empty()) return invalid("gelf-address should be in form proto://address, got " + address);
  if (scheme != "udp" && scheme != "tcp") return invalid("gelf: endpoint needs to be TCP or UDP");
  into.carrier = scheme == "udp" ? Carrier::udp : Carrier::tcp;
  if (!put_endpoint(into, rest)) return invalid("gelf: please provide gelf-address as proto://host:port");
  return {};
}

Result<void> apply_gelf(LogDestination& into, const std::string& key, const std::string& value) {
  const auto bad = [&] {
    return invalid("unknown value \"" + value + "\" for log opt \"" + key + "\" for gelf log driver");
  };
  const bool packs = key == "gelf-compression-type" || key == "gelf-compression-level";
  if (packs && into.carrier != Carrier::udp) return invalid("compression is only supported on UDP");
  if (key == "gelf-compression-type") {
    constexpr std::array<std::pair<std::string_view, Packing>, 3> kTypes{
        {{"gzip", Packing::gzip}, {"zlib", Packing::zlib}, {"none", Packing::none}}};
    const auto found =
        std::find_if(kTypes.begin(), kTypes.end(), [&](const auto& type) { return type.first == value; });
    if (found == kTypes.end()) return bad();
    into.packing = found->second;
  } else if (key == "gelf-compression-level") {
    const auto level = parse_number<int>(value);
    if (!level || *level < -1 || *level > 9) return bad();
    into.packing_level = *level;
  } else if (key == "gelf-tcp-max-reconnect" || key == "gelf-tcp-reconnect-delay") {
    if (into.carrier != Carrier::tcp) return invalid("\"" + key + "\" is only valid for TCP");
    const auto count = parse_number<int>(value);
    if (!count || *count < 0) return invalid("\"" + key + "\" must be a positive integer");
    if (key == "gelf-tcp-reconnect-delay") into.retry_delay_ms = std::max<std::int64_t>(*count, 1) * 1000;
  } else {
    return invalid("unknown log opt \"" + key + "\" for gelf log driver");
  }
  return {};
}

Result<void> put_syslog_address(LogDestination& into, const std::string& address) {
  into.form = Form::syslog_local;
  into.carrier = Carrier::unix_datagram;
  into.host = kLocalSyslog;
  if (address.empty()) return {};
  const auto [scheme, rest] = split_address(address);
  constexpr std::array<std::pair<std::string_view, Carrier>, 5> kSchemes{{{"udp", Carrier::udp},
                                                                          {"tcp", Carrier::tcp},
                                                                          {"tcp+tls", Carrier::tls},
                                                                          {"unix", Carrier::unix_stream},
                                                                          {"unixgram", Carrier::unix_datagram}}};
  const auto found = std::find_if(kSchemes.begin(), kSchemes.end(),
                                  [&wanted = scheme](const auto& each) { return each.first == wanted; });
  if (found == kSchemes.end()) return invalid("syslog-address should be in form proto://address, got " + address);
  into.carrier = found->second;
  into.host = rest;
  if (into.carrier == Carrier::unix_stream || into.carrier == Carrier::unix_datagram) return {};
  if (put_endpoint(into, rest)) return {};
  into.port = kSyslogPort;
  return rest.empty() || rest.find(':') != std::string::npos
             ? Result<void>{invalid("syslog-address should be in form proto://address, got " + address)}
             : Result<void>{};
}

Result<int> parse_facility(const std::string& text) {
  constexpr std::array<std::string_view, 24> kNames = {"kern",   "user",   "mail",   "daemon", "auth",     "syslog",
                                                       "lpr",    "news",   "uucp",   "cron",   "authpriv", "ftp",
                                                       "",       "",       "",       "",       "local0",   "local1",
                                                       "local2", "local3", "local4", "local5", "local6",   "local7"};
  const auto value = parse_number<int>(text);
  if (value && *value >= 0 && *value <= 23) return *value;
  const auto found = std::find(kNames.begin(), kNames.end(), text);
  if (text.empty() || found == kNames.end()) return invalid("invalid syslog facility");
  return static_cast<int>(found - kNames.begin());
}

Result<void> apply_syslog(LogDestination& into, const std::string& key, const std::string& value) {
  if (key == "syslog-facility") {
    const auto facility = parse_facility(value);
    if (!facility) return facility.refusal();
    into.facility = *facility;
  } else if (key == "syslog-format") {
    constexpr std::array<std::pair<std::string_view, Form>, 4> kForms{{{"", Form::syslog_local},
                                                                       {"rfc3164", Form::syslog_3164},
                                                                       {"rfc5424", Form::syslog_5424},
                                                                       {"rfc5424micro", Form::syslog_5424_micro}}};
    const auto found =
        std::find_if(kForms.begin(), kForms.end(), [&](const auto& form) { return form.first == value; });
    if (found == kForms.end()) return invalid("Invalid syslog format");
    into.form = found->second;
  } else if (key == "syslog-tls-ca-cert") {
    into.ca_file = value;
  } else if (key == "syslog-tls-cert") {
    into.cert_file = value;
  } else if (key == "syslog-tls-key") {
    into.key_file = value;
  } else if (key == "syslog-tls-skip-verify") {
    into.skip_verify = value != "false" && value != "0";
  } else {
    return invalid("unknown log opt '" + key + "' for syslog log driver");
  }
  return {};
}

}  // namespace

Result<LogDestination> log_destination(const LogDriver& driver) {
  const auto option = [&](std::string_view key) {
    for (const auto& each : driver.options())
      if (each.key() == key) return each.value();
    return std::string{};
  };
  LogDestination out;
  if (driver.name() == "gelf") {
    if (auto put = put_gelf_address(out, option("gelf-address")); !put) return put.refusal();
  } else if (driver.name() == "syslog") {
    if (auto put = put_syslog_address(out, option("syslog-address")); !put) return put.refusal();
  } else {
    out.form = Form::journal, out.carrier = Carrier::unix_datagram, out.host = kJournalSocket;
  }
  for (const auto& each : driver.options()) {
    const auto& [key, value] = std::pair{each.key(), each.value()};
    if (key == "gelf-address" || key == "syslog-address") continue;
    const auto common = apply_common(out, key, value);
    if (!common) return common.refusal();
    if (*common) continue;
    if (out.form == Form::journal) return invalid("unknown log opt '" + key + "' for journald log driver");
    auto applied = out.form == Form::gelf ? apply_gelf(out, key, value) : apply_syslog(out, key, value);
    if (!applied) return applied.refusal();
  }
  return out;
}

Result<LogDestination> log_fields(const LogDriver& driver) {
  LogDestination out;
  out.tag.clear();
  for (const auto& each : driver.options())
    if (const auto known = apply_common(out, each.key(), each.value()); !known) return known.refusal();
  return out;
}

}  // namespace skein
