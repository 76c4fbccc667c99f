#include "tools/skein/client/service_wait.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <ostream>
#include <utility>

#include "events/domain/service.h"
#include "tools/skein/client/interrupt.h"
#include "tools/skein/format/overwritten_fields.h"
#include "tools/skein/format/progress.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

constexpr std::int64_t kDefaultMonitor = 5'000'000'000;
constexpr std::chrono::milliseconds kLookEvery{200};
constexpr int kLooksOfRecheck = 15;  // Progress needs 2 s to know that a task is given up

class ServiceWait {
 public:
  ServiceWait(Session& session, AwaitedService awaited)
      : session_{session}, awaited_{std::move(awaited)}, compared_version_{awaited_.index} {}

  int wait(const InterruptNoted& interrupt, bool quiet) {
    std::string last, trouble;
    while (!interrupt.came()) {
      const Result<Seen> seen = see();
      if (!seen) return session_.fail(seen.refusal());
      const ProgressLine line = judge(*seen);
      if (quiet && line.failure) return session_.complain(*line.failure);
      if (!quiet && line.text != last) session_.console.out << line.text << std::endl;
      last = line.text;
      if (std::string now = line.over || quiet ? "" : newest_trouble(*seen); now != trouble) {
        if (!now.empty()) session_.console.out << "  " << now << std::endl;
        trouble = std::move(now);
      }
      if (line.failure) return kFailed;
      if (line.over) return succeed(*seen);
      session_.console.pause(kLookEvery);
    }
    session_.console.err << "\nThe operation continues in the background. To check its progress: skein service ps "
                         << awaited_.shown << '\n';
    return kDone;
  }

  // Finds a failure since wait(). It does not wait for tasks that are being restarted.
  int recheck(const InterruptNoted& interrupt) {
    for (int look = 0; needs_recheck_ && look < kLooksOfRecheck && !interrupt.came(); ++look) {
      const Result<Seen> seen = see();
      if (!seen) return session_.fail(seen.refusal());
      const ProgressLine line = judge(*seen);
      if (line.failure) return session_.complain(*line.failure);
      if (line.over) break;
      session_.console.pause(kLookEvery);
    }
    return kDone;
  }

 private:
  int succeed(const Seen& seen) {
    needs_recheck_ = !service::is_job(seen.service.spec());
    if (const std::string text = warning_of_paused_nodes(seen); !text.empty())
      session_.console.err << "WARNING: " << text << '\n';
    return kDone;
  }

  // `index` 0: at present.
  Result<control::Answer> service_at(std::uint64_t index) const {
    control::Question question;
    question.set_kind(control::SERVICES);
    question.add_typed(awaited_.id);
    if (index != 0) question.mutable_at()->set_index(index);
    auto answer = session_.client->ask(question);
    if (answer && !answer->missing().empty())
      return Refusal{static_cast<Errc>(answer->missing(0).code()), answer->missing(0).text()};
    return answer;
  }

  Result<Seen> see() const {
    const auto answer = service_at(0);
    if (!answer) return answer.refusal();
    control::Question question;
    question.set_kind(control::TASKS);
    question.add_of_service(awaited_.id);
    auto tasks = session_.ask(question);
    if (!tasks) return tasks.refusal();
    return Seen{answer->services(0), answer->counts(0), *std::move(tasks)};
  }

  ProgressLine judge(const Seen& seen) {
    if (!progress_) {
      const std::int64_t monitor = seen.service.spec().update().monitor_ns();
      progress_.emplace(awaited_.shown, monitor > 0 ? monitor : kDefaultMonitor);
    }
    ProgressLine line = progress_->look(seen, session_.console.now());
    if (const auto why = line.failure ? std::nullopt : find_overwrite(seen.service)) return {*why, true, why};
    return line;
  }

  // An automatic rollback leaves no previous spec; Progress reports it when it has ended.
  std::optional<std::string> find_overwrite(const Service& now) {
    if (awaited_.index == 0 || now.spec_version() <= compared_version_ || !now.has_previous_spec()) return std::nullopt;
    compared_version_ = now.spec_version();
    const auto before = service_at(awaited_.index - 1), asked = service_at(awaited_.index);
    if (!asked || (!before && before.refusal().code != Errc::not_found)) {
      session_.console.err << "WARNING: service " << now.spec().name()
                           << " was changed again, and its versions cannot be compared: "
                           << (asked ? before : asked).refusal().text << '\n';
      return std::nullopt;
    }
    const FieldChanges fields =
        overwritten_fields(before ? &before->services(0).spec() : nullptr, asked->services(0).spec(), now.spec());
    if (fields.empty()) return std::nullopt;
    return "a later update or rollback of service " + now.spec().name() + " has overwritten " + field_names(fields);
  }

  Session& session_;
  const AwaitedService awaited_;
  std::uint64_t compared_version_;  // of the spec
  std::optional<Progress> progress_;
  bool needs_recheck_ = false;
};

}  // namespace

int converge(Session& session, const std::vector<AwaitedService>& services, bool quiet) {
  const InterruptNoted interrupt;  // ends the waiting, not the program
  std::vector<ServiceWait> waits;
  waits.reserve(services.size());
  int code = kDone;
  for (const AwaitedService& each : services) {
    code = std::max(code, waits.emplace_back(session, each).wait(interrupt, quiet));
    if (interrupt.came()) return code;
  }
  for (std::size_t at = 0; at + 1 < waits.size(); ++at) code = std::max(code, waits[at].recheck(interrupt));
  return code;
}

}  // namespace skein::cli
