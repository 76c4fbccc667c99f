#include "tools/skein/rehearsal/rehearsal_socket.h"

#include <algorithm>
#include <array>
#include <future>
#include <utility>

#include "actors/rehearsal/rehearsal.h"
#include "events/views/aggregates.h"
#include "runtime/api/json/json_out.h"
#include "runtime/control/control_server.h"
#include "runtime/event_stream/stream_api.h"
#include "runtime/http/server.h"
#include "runtime/system/system_ports.h"
#include "tools/skein/client/engine_client.h"
#include "tools/skein/rehearsal/real_contents.h"
#include "tools/skein/rehearsal/stub_machine.h"

namespace skein::cli {
namespace {

// Besides the paths of aggregates.
constexpr std::array<std::string_view, 4> kOfTheCluster{"_ping", "swarm", "events", "skein"};

// "/v1.41/services/x" -> "services"
std::string subject_of(const Target& target) {
  const auto& segments = target.segments;
  const bool versioned = segments.size() > 1 && segments[0].starts_with("v1.");
  return segments.empty() ? "" : segments[versioned ? 1 : 0];
}

// "/v1.41/images/json?all=1" -> "/images/json?all=1"
std::string without_version(const std::string& target) {
  return target.starts_with("/v1.") ? target.substr(std::min(target.find('/', 1), target.size())) : target;
}

}  // namespace

class RehearsalSocket::Open {
 public:
  explicit Open(const Options& options) : real_{options.real_daemon}, machine_{options.node_id} {}
  ~Open();
  Result<void> open(const Options& options);

  void begin() {
    if (!std::exchange(has_begun_, true)) begun_.set_value();
  }
  Gateway& gateway() const { return *rehearsal_->gateway(); }

 private:
  Response answer(Request& request);
  Response ask_real(const Request& request) const;

  const std::string real_;
  StubMachine machine_;
  SystemClock clock_;
  SystemRng rng_;
  bool has_begun_ = false;
  std::promise<void> begun_;
  const std::shared_future<void> beginning_{begun_.get_future()};
  std::unique_ptr<Rehearsal> rehearsal_;
  std::unique_ptr<EngineApi> api_;
  std::unique_ptr<StreamApi> stream_;
  std::unique_ptr<HttpServer> http_;
  std::unique_ptr<ControlServer> control_;
};

Result<void> RehearsalSocket::Open::open(const Options& options) {
  auto rehearsal = Rehearsal::start(
      {options.state, options.node_id, &clock_, [] { return std::make_unique<SystemRng>(); }, [](const Refusal&) {}});
  if (!rehearsal) return rehearsal.refusal();
  rehearsal_ = std::move(*rehearsal);
  const auto gateway = [copy = rehearsal_->gateway(), beginning = beginning_] {
    beginning.wait();
    return copy;
  };
  EngineApi::Options engine = machine_.options(gateway, clock_, rng_);
  engine.checks.command = [this, compare = compare_at(real_)](const Caller&, const Command& command, Gateway&) {
    return rehearsal_->learn_contents(command, compare);
  };
  api_ = std::make_unique<EngineApi>(engine);
  stream_ = std::make_unique<StreamApi>(StreamApi::Options{gateway, clock_});
  stream_->add_to(api_->router());
  HttpServer::Options http;
  http.rules.answer = [this](Request& request) { return answer(request); };
  http.rules.headers = api_->headers();
  http_ = std::make_unique<HttpServer>(std::move(http));
  auto control = ControlServer::start({options.path, gateway, machine_.node(), machine_.networks(),
                                       machine_.containers(), *http_, rng_, nullptr, engine.checks});
  if (!control) return control.refusal();
  control_ = std::move(*control);
  return {};
}

RehearsalSocket::Open::~Open() {
  begin();  // for calls that still wait
  if (control_) control_->stop();
  if (http_) http_->stop();
}

Response RehearsalSocket::Open::answer(Request& request) {
  const std::string subject = subject_of(request.target);
  // The other calls for volumes concern this machine's too.
  const bool is_of_aggregate =
      subject == "volumes" ? request.method == "PUT" : aggregate_with_plural(subject) != nullptr;
  if (is_of_aggregate || std::ranges::find(kOfTheCluster, subject) != kOfTheCluster.end())
    return api_->answer()(request);
  if (request.method == "GET" || subject == "auth") return ask_real(request);
  return error_response({Errc::unimplemented, StubMachine::kAbsent});
}

Response RehearsalSocket::Open::ask_real(const Request& request) const {
  EngineClient::Call call{.method = request.method, .path = without_version(request.target.text)};
  call.registry_auth = request.header("X-Registry-Auth");
  if (request.method != "GET") {
    auto body = request.whole_body();
    if (!body) return error_response(body.refusal());
    call.body = std::move(*body);
  }
  const auto told = EngineClient{real_}.ask(call);
  if (!told && told.refusal().code == Errc::unavailable)
    return error_response({Errc::unavailable, "the daemon of this machine does not respond"});
  return told ? json_response(*told) : error_response(told.refusal());
}

RehearsalSocket::RehearsalSocket(std::unique_ptr<Open> open) : open_{std::move(open)} {}
RehearsalSocket::~RehearsalSocket() = default;
void RehearsalSocket::begin() { open_->begin(); }
void RehearsalSocket::read(const std::function<void(const View&)>& reader) const { open_->gateway().read(reader); }

Result<std::unique_ptr<RehearsalSocket>> RehearsalSocket::open(const Options& options) {
  auto open = std::make_unique<Open>(options);
  if (auto opened = open->open(options); !opened) return opened.refusal();
  return std::unique_ptr<RehearsalSocket>{new RehearsalSocket{std::move(open)}};
}

}  // namespace skein::cli
