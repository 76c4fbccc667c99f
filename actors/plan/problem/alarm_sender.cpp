#include "actors/plan/problem/alarm_sender.h"

#include <algorithm>
#include <ranges>
#include <variant>

#include "actors/plan/problem/alarm_news.h"
#include "events/base/ascii.h"
#include "events/base/text_encoding.h"
#include "events/domain/alarms.h"

namespace skein::plan {
namespace {

constexpr std::int64_t kAlarmRepeat_ns = 60 * kSecondNs;  // of a heartbeat, and of open alarms for Alertmanager
constexpr int kFailuresToReport = 3, kBackOffStepsMax = 5;
constexpr std::size_t kNewsInMessage = 5, kUntoldMax = 100, kReceiverFailureMax = 300;

bool needs_repetition(const AlarmReceiver& receiver) {
  return receiver.type() == AlarmReceiver::HEARTBEAT ||
         (receiver.type() == AlarmReceiver::ALERTMANAGER && !receiver.open().empty());
}

// The others keep a state, in which an end without a beginning shows nowhere.
bool is_read_by_people(const AlarmReceiver& receiver) {
  return receiver.type() != AlarmReceiver::PAGERDUTY && receiver.type() != AlarmReceiver::ALERTMANAGER;
}

}  // namespace

void AlarmSender::follow(const Change& change) {
  if (change.kind == Aggregate::cluster) cluster_id_ = std::get<ClusterPtr>(change.state)->id();
  if (const auto* open = std::get_if<StatePtr<ProblemList>>(&change.state)) problems_ = *open;
  if (const auto* now = std::get_if<StatePtr<Alarms>>(&change.state)) {
    logged_ = *now;
    std::erase_if(sending_, [&](const auto& each) { return alarms::find(*logged_, each.first) == nullptr; });
  }
  if (change.kind != Aggregate::secret) return;
  const FileSpec& spec = std::get<FilePtr>(change.state)->spec();
  change.removed ? void(secrets_.erase(spec.name())) : void(secrets_[spec.name()] = spec.payload());
}

void AlarmSender::on_clock_step() {
  for (Sending& sending : sending_ | std::views::values) sending.not_before_ns = sending.repeat_at_ns = 0;
}

Result<std::string> AlarmSender::address_in(const std::string& secret) const {
  const auto digest = secrets_.find(secret);
  if (digest == secrets_.end()) return Refusal{Errc::not_found, "the secret " + secret + " does not exist"};
  const Result<Payload> payload = read_(digest->second);
  if (!payload) return Refusal{Errc::fault, "the secret " + secret + " cannot be read"};
  std::string_view text = payload->data();
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  std::string address = trimmed(text);
  const bool is_quoted =
      address.size() > 1 && address.front() == address.back() && (address.front() == '"' || address.front() == '\'');
  return is_quoted ? address.substr(1, address.size() - 2) : address;
}

Alarms AlarmSender::present() const {
  Alarms state = *logged_;
  for (const Event& event : unlogged_) alarms::evolve(state, event, {});
  return state;
}

AlarmMessage AlarmSender::message_for(const AlarmReceiver& receiver, WallTime now) const {
  return {receiver.type(), {}, cluster_id_, receiver.cluster_name(), now, {}};
}

std::vector<AlarmNews> AlarmSender::news_for(const AlarmReceiver& receiver, const Alarms& all, WallTime now) {
  Sending& sending = sending_[receiver.name()];
  AlarmState state = alarms_for(receiver, all, *problems_, now);
  if (state.due.empty() && receiver.type() == AlarmReceiver::ALERTMANAGER && now.ns >= sending.repeat_at_ns)
    return state.present | std::views::values | std::ranges::to<std::vector>();
  if (!is_read_by_people(receiver)) return std::move(state.due);
  const AlarmState unsilenced = sending.untold.empty() ? AlarmState{} : alarms_for(receiver, {}, *problems_, now);
  for (const auto& [id, alarm] : sending.untold)
    if (!unsilenced.present.contains(id)) state.due.push_back({alarm});
  for (const AlarmNews& news : state.due)
    if (!news.former && sending.untold.size() < kUntoldMax) sending.untold.try_emplace(news.alarm.id(), news.alarm);
  return std::move(state.due);
}

std::int64_t AlarmSender::step(const AlarmReceiver& receiver, const Alarms& all, WallTime now, Step& out) {
  Sending& sending = sending_[receiver.name()];
  std::vector<AlarmNews> news = news_for(receiver, all, now);
  if (sending.is_busy) return 0;
  if (news.empty() && receiver.type() != AlarmReceiver::HEARTBEAT) {
    if (now.ns >= sending.repeat_at_ns) sending.repeat_at_ns = now.ns + kAlarmRepeat_ns;
    return needs_repetition(receiver) ? sending.repeat_at_ns : 0;
  }
  const std::int64_t due_ns = std::max(sending.not_before_ns, news.empty() ? sending.repeat_at_ns : 0);
  if (now.ns < due_ns) return due_ns;
  if (receiver.type() != AlarmReceiver::ALERTMANAGER)
    news.resize(std::min(news.size(), receiver.type() == AlarmReceiver::PAGERDUTY ? 1 : kNewsInMessage));
  sending.is_busy = true;
  sending.under_way = news;
  Result<std::string> address = address_in(receiver.secret());
  if (!address) {
    on_result(receiver.name(), address.refusal(), now);
    return sending.not_before_ns;
  }
  AlarmMessage& message = out.messages.emplace_back(receiver.name(), message_for(receiver, now)).second;
  message.address = *std::move(address);
  message.news = std::move(news);
  return 0;
}

AlarmSender::Step AlarmSender::step(WallTime now, bool may_beat) {
  Step out;
  if (logged_->receivers().empty()) return out;
  const auto wake_at = [&out](std::int64_t at_ns) {
    if (at_ns != 0 && (out.wake_ns == 0 || at_ns < out.wake_ns)) out.wake_ns = at_ns;
  };
  const Alarms all = present();
  for (const AlarmReceiver& receiver : all.receivers()) {
    const bool is_mute = receiver.type() == AlarmReceiver::HEARTBEAT && !may_beat;
    wake_at(is_mute ? now.ns + kAlarmRepeat_ns : step(receiver, all, now, out));
  }
  for (const AlarmSilence& silence : all.silences())
    if (silence.until_ns() > now.ns) wake_at(silence.until_ns());
  return out;
}

void AlarmSender::on_result(const std::string& receiver, const Result<void>& result, WallTime now) {
  const Alarms all = present();
  const AlarmReceiver* state = alarms::find(all, receiver);
  if (state == nullptr || !std::exchange(sending_[receiver].is_busy, false)) return;  // it was removed meanwhile
  Sending& sending = sending_[receiver];
  Event event = alarms::event_of(receiver);
  if (!result) {
    sending.not_before_ns = now.ns + (kSecondNs << std::min(sending.failures++, kBackOffStepsMax));
    event.mutable_alarm_receiver_failed()->set_failure(bounded_text(result.refusal().text, kReceiverFailureMax));
    if (sending.failures >= kFailuresToReport && state->failure().empty()) unlogged_.push_back(std::move(event));
    return;
  }
  AlarmsSent& sent = *event.mutable_alarms_sent();
  for (const AlarmNews& news : std::exchange(sending.under_way, {})) {
    sending.untold.erase(news.alarm.id());
    if (news.is_over())
      *sent.add_ended() = news.alarm;
    else if (!news.former || news.former->SerializeAsString() != news.alarm.SerializeAsString())
      *sent.add_began() = news.alarm;
  }
  const bool is_repetition = sent.began().empty() && sent.ended().empty();
  sending.failures = 0;
  if (is_repetition) sending.repeat_at_ns = now.ns + kAlarmRepeat_ns;
  if (!is_repetition || !state->failure().empty()) unlogged_.push_back(std::move(event));
}

Result<AlarmMessage> AlarmSender::test_message(const std::string& receiver, WallTime now) const {
  const AlarmReceiver* state = alarms::find(*logged_, receiver);
  if (state == nullptr) return Refusal{Errc::not_found, "no such receiver: " + receiver};
  Result<std::string> address = address_in(state->secret());
  if (!address) return address.refusal();
  AlarmMessage message = message_for(*state, now);
  message.address = *std::move(address);
  message.is_test = true;
  if (state->type() == AlarmReceiver::HEARTBEAT) return message;
  ProblemList made_up;
  Problem& problem = *made_up.add_problems();
  problem.set_code("test");
  problem.set_kind("cluster");
  problem.set_object_id(cluster_id_);
  problem.set_detail(std::to_string(now.ns));
  problem.set_name("cluster");
  problem.set_what("this is a test of the receiver " + receiver);
  problem.set_severity(state->least_severity());
  problem.set_since_ns(now.ns);
  message.news = alarms_for({}, {}, made_up, now).due;
  return message;
}

void AlarmSender::on_test(const std::string& receiver, const Result<void>& result) {
  const Alarms all = present();
  const AlarmReceiver* state = alarms::find(all, receiver);
  if (state == nullptr) return;
  Event event = alarms::event_of(receiver);
  if (result) {
    sending_[receiver].failures = 0;
    sending_[receiver].not_before_ns = 0;
    event.mutable_alarms_sent();
  } else {
    event.mutable_alarm_receiver_failed()->set_failure(bounded_text(result.refusal().text, kReceiverFailureMax));
  }
  if (state->failure() != event.alarm_receiver_failed().failure()) unlogged_.push_back(std::move(event));
}

void AlarmSender::forget_unlogged(std::size_t count) {
  unlogged_.erase(unlogged_.begin(), unlogged_.begin() + static_cast<std::ptrdiff_t>(count));
}

}  // namespace skein::plan
