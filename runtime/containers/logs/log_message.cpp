#include "runtime/containers/logs/log_message.h"

#include <fmt/format.h>
#include <re2/re2.h>
#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cstring>
#include <ctime>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "events/base/clock.h"
#include "events/base/text.h"
#include "events/base/text_encoding.h"
#include "runtime/containers/random_hex.h"
#include "runtime/input/pattern.h"

namespace skein {
namespace {

using Form = LogDestination::Form;
using Carrier = LogDestination::Carrier;
using Packing = LogDestination::Packing;
using Fields = std::vector<std::pair<std::string, std::string>>;

constexpr int kErrorLevel = 3, kInfoLevel = 6;
constexpr std::size_t kChunkBytes = 1420;  // for links all over the world, as moby chooses
constexpr std::size_t kChunkHead = 12, kChunksMax = 128;

int level_of(const LogLine& line) { return line.error_stream ? kErrorLevel : kInfoLevel; }

std::string logged_id(const std::string& id) {
  const auto from = id.starts_with("sha256:") ? std::size_t{7} : 0;
  return id.substr(from, 12);
}

// Keys that were named, or match the expression.
Fields chosen(const Fields& all, const std::vector<std::string>& names, const std::string& expression) {
  const auto pattern = Pattern::compile(expression);
  const bool searches = pattern && !expression.empty();
  const std::set<std::string_view> named{names.begin(), names.end()};
  Fields out;
  for (const auto& field : all)
    if (named.contains(field.first) || (searches && pattern->found_in(field.first))) out.push_back(field);
  return out;
}

Fields extra_of(const LogDestination& destination, const ContainerRecord& container) {
  Fields labels;
  if (container.task)
    for (const auto& label : container.task->spec().container().labels())
      labels.emplace_back(label.key(), label.value());
  if (container.task && !container.task->service_id().empty()) {
    labels.emplace_back("com.docker.swarm.node.id", container.task->node_id());
    labels.emplace_back("com.docker.swarm.service.id", container.task->service_id());
    labels.emplace_back("com.docker.swarm.service.name", container.task->service_name());
    labels.emplace_back("com.docker.swarm.task.id", container.task_id);
    labels.emplace_back("com.docker.swarm.task.name", container.name);
  }
  Fields env;
  for (const auto& entry : container.env) {
    const auto at = entry.find('=');
    if (at != std::string::npos) env.emplace_back(entry.substr(0, at), entry.substr(at + 1));
  }
  auto out = chosen(labels, destination.labels, destination.labels_regex);
  for (auto& field : chosen(env, destination.env, destination.env_regex)) out.push_back(std::move(field));
  return out;
}

// A journal field's name: capitals, digits and underscores, no underscore first.
std::string journal_name(std::string key) {
  for (char& c : key) {
    const auto byte = static_cast<unsigned char>(c);
    c = std::isalnum(byte) ? static_cast<char>(std::toupper(byte)) : '_';
  }
  key.erase(0, std::min(key.find_first_not_of('_'), key.size()));
  return key;
}

// Values with newlines are told by their length (systemd: Native Journal Protocol).
void put_field(std::string& into, const std::string& name, std::string_view value) {
  if (value.find('\n') == std::string_view::npos) {
    into += name + "=";
  } else {
    into += name + "\n";
    for (std::size_t byte = 0; byte < 8; ++byte) into += static_cast<char>(value.size() >> (8 * byte) & 0xff);
  }
  into.append(value) += '\n';
}

std::string utc(WallTime at) { return rfc3339(at).substr(0, std::strlen("2026-01-02T03:04:05")); }

// Without a zone a receiver takes it for its own time, which is the node's (RFC 3164, 4.1.2).
std::string local_time(WallTime at) {
  const std::time_t seconds = at.ns / 1'000'000'000;
  std::tm parts{};
  char text[64];
  return {text, std::strftime(text, sizeof text, "%b %e %H:%M:%S", ::localtime_r(&seconds, &parts))};
}

}  // namespace

LogMessages::LogMessages(LogDestination destination, const ContainerRecord& container, std::string host)
    : destination_{std::move(destination)}, host_{std::move(host)}, tag_{expand_tag(destination_.tag, container)} {
  extra_ = extra_of(destination_, container);
  if (destination_.form == Form::gelf)
    about_ = {{"_container_id", container.id},
              {"_container_name", container.name},
              {"_image_id", container.image_id},
              {"_image_name", container.image},
              {"_command", join_text(container.argv, " ")},
              {"_tag", tag_},
              {"_created", rfc3339(container.created)}};
  else
    about_ = {{"CONTAINER_ID", logged_id(container.id)}, {"CONTAINER_ID_FULL", container.id},
              {"CONTAINER_NAME", container.name},        {"CONTAINER_TAG", tag_},
              {"IMAGE_NAME", container.image},           {"SYSLOG_IDENTIFIER", tag_}};
}

std::vector<std::string> LogMessages::of(const LogLine& line, std::string_view text) const {
  if (destination_.form == Form::journal) return {journal(line, text)};
  if (destination_.form != Form::gelf) {
    const auto message = syslog(line, text);
    const bool counted = destination_.carrier == Carrier::tls && destination_.form >= Form::syslog_5424;  // RFC 5425
    return {counted ? std::to_string(message.size()) + " " + message : message};
  }
  if (text.empty()) return {};  // GELF has no message without text
  const auto message = gelf(line, text);
  if (destination_.carrier == Carrier::tcp) return {message + '\0'};
  return gelf_datagrams(packed(message, destination_.packing, destination_.packing_level), random_hex(16));
}

std::string LogMessages::gelf(const LogLine& line, std::string_view text) const {
  nlohmann::ordered_json out{{"version", "1.1"},
                             {"host", host_},
                             {"short_message", text},
                             {"timestamp", static_cast<double>(line.at.ns / 1'000'000) / 1000.0},
                             {"level", level_of(line)}};
  for (const auto& [key, value] : about_) out[key] = value;
  for (const auto& [key, value] : extra_) out["_" + key] = value;
  return out.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::string LogMessages::journal(const LogLine& line, std::string_view text) const {
  std::string out;
  put_field(out, "MESSAGE", text);
  put_field(out, "PRIORITY", std::to_string(level_of(line)));
  put_field(out, "SYSLOG_TIMESTAMP", rfc3339(line.at));
  for (const auto& [key, value] : about_) put_field(out, key, value);
  for (const auto& [key, value] : extra_) put_field(out, journal_name(key), value);
  return out;
}

std::string LogMessages::syslog(const LogLine& line, std::string_view text) const {
  const int priority = destination_.facility * 8 + level_of(line);
  const auto pid = ::getpid();
  switch (destination_.form) {
    case Form::syslog_3164:
      return fmt::format("<{}>{} {} {}[{}]: {}\n", priority, local_time(line.at), host_, tag_, pid, text);
    case Form::syslog_5424:
      return fmt::format("<{}>1 {}Z {} {} {} {} - {}\n", priority, utc(line.at), host_, tag_, pid, tag_, text);
    case Form::syslog_5424_micro:
      return fmt::format("<{}>1 {}.{:06}Z {} {} {} {} - {}\n", priority, utc(line.at), line.at.ns / 1000 % 1'000'000,
                         host_, tag_, pid, tag_, text);
    default:
      return fmt::format("<{}>{} {}[{}]: {}\n", priority, local_time(line.at), tag_, pid, text);
  }
}

Fields log_details(const ContainerRecord& container) {
  const auto chosen = log_fields(container.task ? container.task->spec().log_driver() : LogDriver{});
  if (!chosen) return {};  // it was fine when the container was made
  Fields details = extra_of(*chosen, container);
  if (!chosen->tag.empty()) details.emplace_back("tag", expand_tag(chosen->tag, container));
  return details;
}

std::string expand_tag(const std::string& tag, const ContainerRecord& container) {
  const std::map<std::string, std::string> words{{"ID", logged_id(container.id)},
                                                 {"FullID", container.id},
                                                 {"Name", container.name},
                                                 {"ImageID", logged_id(container.image_id)},
                                                 {"ImageFullID", container.image_id},
                                                 {"ImageName", container.image},
                                                 {"Command", join_text(container.argv, " ")},
                                                 {"DaemonName", "docker"}};
  static const RE2 kWord{R"(\{\{\s*\.(\w+)\s*\}\})"};
  std::string out;
  std::size_t done = 0;
  std::array<re2::StringPiece, 2> found;
  while (out.size() < kTagBytesMax && kWord.Match(tag, done, tag.size(), RE2::UNANCHORED, found.data(), 2)) {
    const auto begin = static_cast<std::size_t>(found[0].data() - tag.data());
    const auto word = words.find(std::string{found[1]});
    out.append(tag, done, begin - done) += word == words.end() ? std::string{found[0]} : word->second;
    done = begin + found[0].size();
  }
  out.append(tag, done, kTagBytesMax);
  return out.size() <= kTagBytesMax ? out : bounded_text(out, kTagBytesMax);
}

std::vector<std::string> gelf_datagrams(const std::string& message, std::string_view message_id) {
  if (message.size() <= kChunkBytes) return {message};
  constexpr std::size_t kPart = kChunkBytes - kChunkHead;
  const std::size_t count = (message.size() + kPart - 1) / kPart;
  std::vector<std::string> out;
  if (count > kChunksMax) return out;
  for (std::size_t n = 0; n < count; ++n) {
    std::string chunk{"\x1e\x0f"};
    chunk.append(message_id.substr(0, 8)).resize(10);
    chunk += static_cast<char>(n);
    chunk += static_cast<char>(count);
    out.push_back(chunk.append(message, n * kPart, kPart));
  }
  return out;
}

std::string packed(const std::string& message, Packing packing, int level) {
  if (packing == Packing::none) return message;
  z_stream stream{};
  constexpr int kWindow = 15, kGzip = 16, kMemory = 8;
  const int window = packing == Packing::gzip ? kWindow + kGzip : kWindow;
  if (deflateInit2(&stream, level, Z_DEFLATED, window, kMemory, Z_DEFAULT_STRATEGY) != Z_OK) return message;
  std::string out(deflateBound(&stream, message.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(message.data()));
  stream.avail_in = static_cast<uInt>(message.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  deflate(&stream, Z_FINISH);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

}  // namespace skein
