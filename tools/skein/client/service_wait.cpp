#include "tools/skein/client/service_wait.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <ostream>
#include <utility>

#include "events/domain/service.h"
#include "tools/skein/client/interrupt.h"
#include "tools/skein/format/overwritten_fields.h"
#include "tools/skein/format/progress.h"
#include "tools/skein/format/stall.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

constexpr std::int64_t kDefaultMonitor = 5'000'000'000;
constexpr std::chrono::milliseconds kLookEvery{200};
constexpr int kLooksOfRecheck = 15;  // Progress needs 2 s to know that a task is given up

enum class WaitOutput : std::uint8_t { quiet, plain, with_names };

class ServiceWait {
 public:
  // `clock_offset_ns`: from this machine's clock to the cluster's.
  ServiceWait(Session& session, AwaitedService awaited, WaitOutput output, std::optional<std::int64_t> clock_offset_ns)
      : session_{session},
        awaited_{std::move(awaited)},
        is_quiet_{output == WaitOutput::quiet},
        prefix_{output == WaitOutput::with_names ? awaited_.shown + ": " : ""},
        clock_offset_ns_{clock_offset_ns},
        compared_version_{awaited_.index} {}

  const AwaitedService& awaited() const { return awaited_; }
  const std::optional<int>& code() const { return code_; }      // none: it goes on
  const std::optional<Refusal>& lost() const { return lost_; }  // why the daemon has not answered
  const Stall& stall() const { return stall_; }
  std::int64_t up_at_ns() const { return up_at_ns_; }  // of its last task, once it has converged

  void look() {
    const Result<Seen> seen = see();
    if (!seen && seen.refusal().code != Errc::not_found) return void(lost_ = seen.refusal());
    if (!seen) return void(code_ = session_.fail(seen.refusal()));
    const ProgressLine line = judge(*seen);
    if (!is_quiet_ && line.text != std::exchange(last_line_, line.text))
      session_.console.out << prefix_ << line.text << std::endl;
    if (line.failure) return fail(*seen, *line.failure);
    if (line.over) return succeed(*seen);
    if (std::string now = is_quiet_ ? "" : newest_trouble(*seen); now != trouble_) {
      if (!now.empty()) session_.console.out << "  " << now << std::endl;
      trouble_ = std::move(now);
    }
    stall_ = stalls_.look(*seen, session_.console.now());
  }

  void give_up() { code_ = session_.complain("service " + awaited_.shown + " does not come up: " + stall_.why); }

  // Finds a failure since its end. It does not wait for tasks that are being restarted.
  int recheck(const InterruptNoted& interrupt) {
    for (int look = 0; needs_recheck_ && look < kLooksOfRecheck && !interrupt.came(); ++look) {
      const Result<Seen> seen = see();
      if (!seen) return session_.fail(seen.refusal());
      const ProgressLine line = judge(*seen);
      if (line.failure) return session_.complain(*line.failure);
      if (const std::string why = early_failure_since(*seen, up_at_ns_); !why.empty())
        return session_.complain("service " + awaited_.shown + " was up, but has failed since: " + why);
      if (line.over) break;
      session_.console.pause(kLookEvery);
    }
    return kDone;
  }

 private:
  void fail(const Seen& seen, const std::string& why) {
    code_ = is_quiet_ ? session_.complain(why) : kFailed;
    if (const std::string cause = newest_failure(seen, awaited_.index); !why.contains(cause))
      session_.console.err << "  " << cause << '\n';
  }

  void succeed(const Seen& seen) {
    code_ = kDone;
    needs_recheck_ = !service::is_job(seen.service.spec());
    for (const Task& task : seen.tasks.tasks()) up_at_ns_ = std::max(up_at_ns_, task.status().at_ns());
    if (seen.service.spec().has_global() && count_settled(seen).wanted == 0)
      session_.console.err << "WARNING: no available node meets the constraints of service " << awaited_.shown << '\n';
    if (const std::string text = warning_of_paused_nodes(seen); !text.empty())
      session_.console.err << "WARNING: " << text << '\n';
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
    return Seen{answer->services(0), answer->counts(0), *std::move(tasks),
                clock_offset_ns_ ? session_.console.now().ns + *clock_offset_ns_ : 0};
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
  const bool is_quiet_;
  const std::string prefix_;
  const std::optional<std::int64_t> clock_offset_ns_;
  std::uint64_t compared_version_;  // of the spec
  std::optional<int> code_;
  std::optional<Refusal> lost_;
  std::string last_line_, trouble_;
  StallWatch stalls_;
  Stall stall_;
  std::int64_t up_at_ns_ = 0;
  std::optional<Progress> progress_;
  bool needs_recheck_ = false;
};

// A program may fail until another service is up, so only a failure after that counts.
void give_up_stalled(std::vector<ServiceWait>& waits) {
  std::int64_t last_up_ns = 0;
  bool has_failure = false;
  for (const ServiceWait& wait : waits) last_up_ns = std::max(last_up_ns, wait.up_at_ns());
  for (const ServiceWait& wait : waits) {
    const Stall& stall = wait.stall();
    const bool gets_on =
        stall.kind == Stall::Kind::none || (stall.failed_at_ns != 0 && stall.failed_at_ns < last_up_ns);
    if (!wait.code() && gets_on) return;
    has_failure |= wait.code() ? wait.code() != kDone : stall.kind == Stall::Kind::stalled;
  }
  for (ServiceWait& wait : waits)
    if (has_failure && !wait.code()) wait.give_up();
}

// Tasks that run may still answer with errors.
int check_requests(Session& session, const std::vector<AwaitedService>& services) {
  const auto status = session.client->survey(control::SurveyRequest::ROUTES);
  if (!status) return kDone;
  int code = kDone;
  const auto of_route = [&services](const std::string& key) {
    return std::ranges::find(services, key.substr(0, key.find('.')), &AwaitedService::id);
  };
  for (const RouteErrors& errors : status->routes().errors()) {
    const auto service = of_route(errors.key());
    if (service == services.end()) continue;
    const std::string text = fmt::format("service {} runs, but {} of its last {} requests have failed", service->shown,
                                         errors.failed(), errors.requests());
    if (errors.is_outage())
      code = session.complain(text);
    else
      session.console.err << "WARNING: " << text << '\n';
  }
  for (const SlowRoute& slow : status->routes().slow())
    if (const auto service = of_route(slow.key()); service != services.end())
      session.console.err << fmt::format("WARNING: service {} runs, but {} of its last {} requests took over {} ms",
                                         service->shown, slow.slow(), slow.requests(), slow.limit_ms())
                          << '\n';
  return code;
}

}  // namespace

int converge(Session& session, const std::vector<AwaitedService>& services, bool quiet) {
  const InterruptNoted interrupt;  // ends the waiting, not the program
  const auto time = session.client->survey(control::SurveyRequest::TIME);
  const auto offset_ns = time ? std::optional{time->at_ns() - session.console.now().ns} : std::nullopt;
  const WaitOutput output = quiet                 ? WaitOutput::quiet
                            : services.size() > 1 ? WaitOutput::with_names
                                                  : WaitOutput::plain;
  std::vector<ServiceWait> waits;
  waits.reserve(services.size());
  for (const AwaitedService& each : services) waits.emplace_back(session, each, output, offset_ns);
  const auto goes_on = [](const ServiceWait& wait) { return !wait.code(); };
  int code = kDone;
  while (!interrupt.came()) {
    for (ServiceWait& wait : waits)
      if (code == kDone && goes_on(wait)) {
        wait.look();
        if (wait.lost()) code = session.fail(*wait.lost());
      }
    if (code != kDone) break;
    give_up_stalled(waits);
    if (std::ranges::none_of(waits, goes_on)) break;
    session.console.pause(kLookEvery);
  }
  for (const ServiceWait& wait : waits) code = std::max(code, wait.code().value_or(kDone));
  if (const auto left = std::ranges::find_if(waits, goes_on); left != waits.end()) {
    session.console.err << "\nThe operation continues in the background. To check its progress: skein service ps "
                        << left->awaited().shown << '\n';
    return code;
  }
  for (ServiceWait& wait : waits)
    if (waits.size() > 1) code = std::max(code, wait.recheck(interrupt));
  return code != kDone ? code : check_requests(session, services);
}

}  // namespace skein::cli
