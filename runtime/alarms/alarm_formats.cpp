#include "runtime/alarms/alarm_formats.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <xxhash.h>

#include <algorithm>
#include <chrono>
#include <format>
#include <nlohmann/json.hpp>
#include <ranges>

#include "events/base/duration.h"
#include "events/base/text.h"
#include "events/base/text_encoding.h"

namespace skein::alarms {
namespace {

using AlarmJson = nlohmann::ordered_json;

constexpr std::size_t kProblemsShown = 10, kChatBytesMax = 1900, kTitleBytesMax = 200;  // Discord takes 2,000
constexpr std::int64_t kAlertLife_ns = 86'400 * kSecondNs, kTestLife_ns = 120 * kSecondNs;

const char* severity_word(Problem::Severity severity) { return severity == Problem::CRITICAL ? "critical" : "warning"; }

std::string object_words(const std::string& kind, const std::string& name) {
  return kind == "cluster" ? "" : kind + " " + name + ": ";
}

std::string problem_words(const Problem& problem) {
  return object_words(problem.kind(), problem.name()) + problem.what() +
         (problem.why().empty() ? "" : " - " + problem.why());
}

std::string title_of(const AlarmMessage& message, const AlarmNews& news) {
  const Alarm& alarm = news.alarm;
  if (news.is_over())
    return fmt::format(
        "[{}] resolved after {}: {}no longer \"{}\"", message.cluster_name,
        go_duration(std::max<std::int64_t>(message.now.ns - alarm.since_ns(), 0) / kSecondNs * kSecondNs),
        object_words(alarm.kind(), alarm.name()), alarm.what());
  return fmt::format("[{}] {}{}: {}", message.cluster_name, severity_word(alarm.severity()),
                     news.former ? " (update)" : "", problem_words(news.problems.front()));
}

std::string text_of(const AlarmMessage& message, const AlarmNews& news) {
  std::string text = title_of(message, news);
  for (const Problem& problem : news.problems | std::views::take(kProblemsShown) | std::views::drop(1))
    text += "\n* " + problem_words(problem);
  if (news.problems.size() > kProblemsShown)
    text += fmt::format("\n* and {} more", news.problems.size() - kProblemsShown);
  return text;
}

// Each alarm gets its share of the room.
std::string whole_text(const AlarmMessage& message, std::size_t size_max) {
  const auto bounded = [&](const AlarmNews& news) {
    return bounded_text(text_of(message, news), size_max / message.news.size() - 1);
  };
  return fmt::format("{}", fmt::join(message.news | std::views::transform(bounded), "\n"));
}

// Printable ASCII, without the beginning of an encoded word.
std::string header_title(const AlarmMessage& message) {
  std::string title = title_of(message, message.news.front()).substr(0, kTitleBytesMax);
  std::ranges::replace_if(
      title, [](char c) { return c < ' ' || c > '~'; }, '?');
  replace_text(title, "=?", "= ?");
  return message.news.size() == 1 ? title : fmt::format("{}, and {} more", title, message.news.size() - 1);
}

// Equal for the beginning and the end of an alarm.
std::string alarm_key(const AlarmMessage& message, const Alarm& alarm) {
  const std::string whole = fmt::format("{} {} {}", message.cluster_id, alarm.id(), alarm.since_ns());
  return fmt::format("skein-{:016x}", XXH3_64bits(whole.data(), whole.size()));
}

Post json_post(const AlarmJson& body) {
  return {{"Content-Type: application/json"}, body.dump(-1, ' ', false, AlarmJson::error_handler_t::replace)};
}

AlarmJson problems_json(const AlarmNews& news) {
  AlarmJson all = AlarmJson::array();
  for (const Problem& problem : news.problems | std::views::take(10 * kProblemsShown)) {
    AlarmJson& one = all.emplace_back();
    one["code"] = problem.code();
    one["kind"] = problem.kind();
    one["name"] = problem.name();
    one["severity"] = severity_word(problem.severity());
    one["what"] = problem.what();
    one["why"] = problem.why();
  }
  return all;
}

Post webhook_post(const AlarmMessage& message) {
  AlarmJson body;
  body["cluster"] = message.cluster_name;
  body["cluster_id"] = message.cluster_id;
  for (const AlarmNews& news : message.news) {
    AlarmJson& one = body["alarms"].emplace_back();
    one["id"] = alarm_key(message, news.alarm);
    one["state"] = news.is_over() ? "ended" : news.former ? "changed" : "began";
    one["severity"] = severity_word(news.alarm.severity());
    one["kind"] = news.alarm.kind();
    one["name"] = news.alarm.name();
    one["since"] = rfc3339(WallTime{news.alarm.since_ns()});
    one["text"] = text_of(message, news);
    one["problems"] = problems_json(news);
  }
  return json_post(body);
}

// A space of no width keeps the look-alikes from reading "@channel" as a mention.
Post slack_post(const AlarmMessage& message) {
  std::string text = whole_text(message, kChatBytesMax);
  for (const auto& [sign, safe] : std::initializer_list<std::pair<const char*, const char*>>{
           {"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"@", "@\u200b"}})
    replace_text(text, sign, safe);
  AlarmJson body;
  body["text"] = text;
  body["mrkdwn"] = false;
  return json_post(body);
}

Post pagerduty_post(const AlarmMessage& message, const Address& address) {
  const AlarmNews& news = message.news.front();
  AlarmJson body;
  body["routing_key"] = address.routing_key;
  body["event_action"] = news.is_over() ? "resolve" : "trigger";
  body["dedup_key"] = alarm_key(message, news.alarm);
  if (news.is_over()) return json_post(body);
  AlarmJson& payload = body["payload"];
  payload["summary"] = bounded_text(title_of(message, news), 1024);
  payload["source"] = message.cluster_name;
  payload["severity"] = severity_word(news.alarm.severity());
  payload["timestamp"] = rfc3339(WallTime{news.alarm.since_ns()});
  payload["component"] = news.alarm.name();
  payload["class"] = news.problems.front().code();
  payload["custom_details"]["problems"] = problems_json(news);
  return json_post(body);
}

Post ntfy_post(const AlarmMessage& message) {
  const AlarmNews& first = message.news.front();
  const bool is_urgent = !first.is_over() && first.alarm.severity() == Problem::CRITICAL;
  const char* tag = first.is_over() ? "white_check_mark" : is_urgent ? "rotating_light" : "warning";
  return {{"Content-Type: text/plain; charset=utf-8", "Title: " + message.cluster_name,
           fmt::format("Priority: {}", is_urgent ? "urgent" : "default"), fmt::format("Tags: {}", tag)},
          whole_text(message, kChatBytesMax)};
}

AlarmJson alert_json(const AlarmMessage& message, const AlarmNews& news, const Alarm& alarm, std::int64_t life_ns) {
  AlarmJson alert;
  AlarmJson& labels = alert["labels"];
  labels["alertname"] = "Skein";
  labels["cluster"] = message.cluster_name;
  labels["kind"] = alarm.kind();
  labels["name"] = alarm.name();
  labels["severity"] = severity_word(alarm.severity());
  labels["alarm"] = alarm_key(message, alarm);
  alert["annotations"]["summary"] = title_of(message, news);
  alert["annotations"]["description"] = text_of(message, news);
  alert["startsAt"] = rfc3339(WallTime{std::min(alarm.since_ns(), message.now.ns)});
  alert["endsAt"] = rfc3339(WallTime{message.now.ns + life_ns});
  return alert;
}

// Its labels identify an alert, so another severity ends one and begins another.
Post alertmanager_post(const AlarmMessage& message) {
  AlarmJson alerts = AlarmJson::array();
  const std::int64_t life_ns = message.is_test ? kTestLife_ns : kAlertLife_ns;
  for (const AlarmNews& news : message.news) {
    if (news.former && news.former->severity() != news.alarm.severity())
      alerts.push_back(alert_json(message, news, *news.former, 0));
    alerts.push_back(alert_json(message, news, news.alarm, news.is_over() ? 0 : life_ns));
  }
  return json_post(alerts);
}

}  // namespace

Post post_of(const AlarmMessage& message, const Address& address) {
  switch (message.type) {
    case AlarmReceiver::SLACK:
      return slack_post(message);
    case AlarmReceiver::PAGERDUTY:
      return pagerduty_post(message, address);
    case AlarmReceiver::NTFY:
      return ntfy_post(message);
    case AlarmReceiver::ALERTMANAGER:
      return alertmanager_post(message);
    default:
      return webhook_post(message);
  }
}

// A repetition has the same Message-ID, so mailboxes show it once.
std::string mail_of(const AlarmMessage& message, const Address& address) {
  constexpr std::size_t kLineBytes = 76, kMailBytesMax = 100'000;
  std::string told;
  for (const AlarmNews& news : message.news) told += news.alarm.SerializeAsString() + (news.is_over() ? "-" : "+");
  const std::chrono::sys_seconds date{std::chrono::seconds{message.now.ns / kSecondNs}};
  std::string mail = fmt::format(
      "Date: {}\r\nFrom: {}\r\nTo: {}\r\nSubject: {}\r\nMessage-ID: <{:016x}@{}>\r\nAuto-Submitted: auto-generated\r\n"
      "MIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: base64\r\n\r\n",
      std::format("{:%a, %d %b %Y %T} +0000", date), address.from, fmt::join(address.to, ",\r\n "),
      header_title(message), XXH3_64bits(told.data(), told.size()), message.cluster_id);
  std::string text = whole_text(message, kMailBytesMax) + "\n";
  replace_text(text, "\n", "\r\n");
  const std::string body = base64(text);
  for (std::size_t at = 0; at < body.size(); at += kLineBytes) mail += body.substr(at, kLineBytes) + "\r\n";
  return mail;
}

}  // namespace skein::alarms
