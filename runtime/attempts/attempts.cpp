#include "runtime/attempts/attempts.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <sstream>

namespace skein {
namespace {

constexpr const char* kRunning = ".running";
constexpr unsigned kDoublingsMax = 11;  // 17 hours, from 30 seconds

}  // namespace

Attempts::Attempts(std::string folder, AttemptTimes times) : folder_{std::move(folder)}, times_{times} {
  ::mkdir(folder_.c_str(), 0700);
  std::error_code error;
  std::vector<std::string> names;  // first, because files are renamed
  for (const auto& entry : std::filesystem::directory_iterator{folder_, error})
    names.push_back(entry.path().filename());
  if (error) spdlog::warn("attempts: cannot keep markers folder={:?} error={:?}", folder_, error.message());
  const MutexLock lock{mutex_};
  for (const std::string& name : names) read_marker(name);
}

void Attempts::read_marker(const std::string& name) {
  Marker marker{.path = folder_ + "/" + name};
  Key key;
  char dot = 0;
  std::ifstream file{marker.path};
  const bool whole = std::istringstream{name} >> marker.number >> dot >> marker.ends && std::getline(file, key.first) &&
                     std::getline(file, key.second) && !file.eof();
  if (!whole || markers_.contains(key)) {  // the daemon ended before the work began
    ::unlink(marker.path.c_str());
    return;
  }
  next_number_ = std::max(next_number_, marker.number + 1);
  if (name.ends_with(kRunning)) {
    ++marker.ends;
    spdlog::warn("attempts: the daemon ended during this work subject={:?} step={} ends={}", key.first, key.second,
                 marker.ends);
  }
  store(markers_.emplace(std::move(key), std::move(marker)).first);
}

Attempts::Markers::iterator Attempts::store(Markers::iterator marker) {
  auto& [key, now] = *marker;
  const bool runs = now.running > 0 && !stopped_;
  const bool has_file = !folder_.empty() && (runs || now.ends > 0);
  std::string path = has_file ? fmt::format("{}/{}.{}{}", folder_, now.number, now.ends, runs ? kRunning : "") : "";
  if (now.path.empty() && has_file)
    std::ofstream{path} << key.first << '\n' << key.second << '\n';
  else if (!now.path.empty() && !has_file)
    ::unlink(now.path.c_str());
  else if (path != now.path)
    (void)std::rename(now.path.c_str(), path.c_str());
  now.path = std::move(path);
  return now.running == 0 && now.ends == 0 ? markers_.erase(marker) : std::next(marker);
}

std::uint64_t Attempts::take_turn() {
  while (!stopped_ && std::chrono::steady_clock::now() < turn_until_) turn_ended_.wait_until(mutex_, turn_until_);
  turn_until_ = std::chrono::steady_clock::now() + times_.alone;
  return ++turn_;
}

std::shared_ptr<void> Attempts::begin(const std::string& subject, const std::string& step, const std::string& group) {
  std::vector<Key> keys{Key{subject, step}};
  if (!group.empty() && group != subject) keys.emplace_back(group, step);
  const MutexLock lock{mutex_};
  bool was_interrupted = false;
  for (const Key& key : keys)
    if (const auto found = markers_.find(key); found != markers_.end()) was_interrupted |= found->second.ends > 0;
  const std::uint64_t turn = was_interrupted ? take_turn() : 0;
  for (const Key& key : keys) {
    const auto [marker, is_new] = markers_.try_emplace(key);
    if (is_new) marker->second.number = next_number_++;
    ++marker->second.running;
    store(marker);
  }
  return {this, [this, keys = std::move(keys), turn](void*) { finish(keys, turn); }};
}

void Attempts::finish(const std::vector<Key>& keys, std::uint64_t turn) {
  const MutexLock lock{mutex_};
  for (const Key& key : keys) {
    const auto marker = markers_.find(key);
    --marker->second.running;
    marker->second.ends = 0;
    store(marker);
  }
  if (turn == 0 || turn != turn_) return;
  turn_until_ = {};
  turn_ended_.notify_all();
}

unsigned Attempts::ends_of(const std::string& subject) const {
  unsigned most = 0;
  for (auto each = markers_.lower_bound({subject, ""}); each != markers_.end() && each->first.first == subject; ++each)
    most = std::max(most, each->second.ends);
  return most;
}

unsigned Attempts::ends(const std::string& subject) const {
  const MutexLock lock{mutex_};
  return ends_of(subject);
}

unsigned Attempts::ends(const std::string& subject, const std::string& step) const {
  const MutexLock lock{mutex_};
  const auto found = markers_.find({subject, step});
  return found == markers_.end() ? 0 : found->second.ends;
}

void Attempts::list(const std::string& subject, Message message) {
  Message& listed = messages_[subject];
  if (listed.text != message.text) spdlog::error("attempts: set aside message={:?}", message.text);
  listed = std::move(message);
}

Result<void> Attempts::admit(const std::string& subject, const std::string& what, const std::string& doing) {
  const MutexLock lock{mutex_};
  const unsigned count = ends_of(subject);
  if (count < kEndsMax) return {};
  const auto pause = times_.pause * (std::int64_t{1} << std::min(count - kEndsMax, kDoublingsMax));
  if (std::chrono::steady_clock::now() >= opened_ + pause) return {};
  const std::string text = fmt::format(
      "{} is set aside: the daemon ended {} times while {}. It is tried again {} s after the daemon's start", what,
      count, doing, std::chrono::ceil<std::chrono::seconds>(pause).count());
  list(subject, {text, opened_ + pause});
  return Refusal{Errc::failed_precondition, text};
}

std::string Attempts::set_aside(const std::string& subject, const std::string& what, const std::string& why) {
  std::string text = what + " is set aside: " + why;
  const MutexLock lock{mutex_};
  list(subject, {text, Time::max()});
  return text;
}

void Attempts::forget(const std::string& subject) {
  const MutexLock lock{mutex_};
  messages_.erase(subject);
  for (auto each = markers_.lower_bound({subject, ""}); each != markers_.end() && each->first.first == subject;) {
    each->second.ends = 0;
    each = store(each);
  }
}

std::vector<std::string> Attempts::messages() const {
  const Time now = std::chrono::steady_clock::now();
  const MutexLock lock{mutex_};
  std::vector<std::string> texts;
  for (const auto& [subject, message] : messages_)
    if (now < message.until) texts.push_back(message.text);
  return texts;
}

void Attempts::stop() {
  const MutexLock lock{mutex_};
  stopped_ = true;
  for (auto each = markers_.begin(); each != markers_.end();) each = store(each);
  turn_ended_.notify_all();
}

}  // namespace skein
