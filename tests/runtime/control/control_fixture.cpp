#include "tests/runtime/control/control_fixture.h"

namespace skein {
namespace {

class TellingBuffer final : public std::stringbuf {
 public:
  explicit TellingBuffer(const std::function<void()>& told) : told_{told} {}

 protected:
  int sync() override {
    if (told_) told_();
    return 0;
  }

 private:
  const std::function<void()>& told_;
};

}  // namespace

ControlFixture::ControlFixture() : path_{directory_.file("control.sock")} {
  world_.found_swarm();
  served_ = world_.gateway;
  stream_.add_to(world_.api.router());
  start();
}

ControlFixture::~ControlFixture() { stop(); }

void ControlFixture::start() {
  const std::lock_guard lock{lifecycle_};
  const auto answer = [this, of_api = world_.api.answer()](Request& request) {
    Response response = of_api(request);
    const std::lock_guard answered{answered_};
    return response;
  };
  http_ =
      std::make_unique<HttpServer>(HttpServer::Options{.rules = {.answer = answer, .headers = world_.api.headers()}});
  auto server = ControlServer::start({.path = path_,
                                      .gateway = [this] { return served(); },
                                      .node = world_.node,
                                      .networks = world_.node,
                                      .containers = world_.containers,
                                      .http = *http_,
                                      .rng = rng_});
  ASSERT_TRUE(server) << server.refusal().text;
  server_ = std::move(*server);
}

std::shared_ptr<Gateway> ControlFixture::served() {
  const std::lock_guard lock{gateway_mutex_};
  return served_;
}

void ControlFixture::leave_swarm() {
  const std::lock_guard lock{gateway_mutex_};
  served_ = nullptr;
}

void ControlFixture::stop() {
  const std::lock_guard lock{lifecycle_};
  server_.reset();
  http_.reset();
}

ControlFixture::Ran ControlFixture::skein(std::vector<std::string> arguments, const std::string& input) {
  std::istringstream in{input};
  TellingBuffer printed{on_flush_};
  std::ostream out{&printed};
  out_ = &out;
  std::ostringstream err;
  cli::Terminal console{.in = in,
                        .out = out,
                        .err = err,
                        .terminal = columns_ != 0,
                        .width = columns_,
                        .err_terminal = err_terminal_,
                        .now = [this] { return now_; },
                        .pause =
                            [this](std::chrono::milliseconds time) {
                              now_.ns += std::chrono::nanoseconds{time}.count();
                              if (on_pause_) on_pause_();
                            },
                        .environment = [this](const std::string& name) { return environment_[name]; }};
  arguments.insert(arguments.begin(), {"--host", "unix://" + path_});
  const int code = cli::run(arguments, console);
  out_ = nullptr;
  const std::lock_guard answered{answered_};
  return {code, printed.str(), err.str()};
}

std::unique_ptr<cli::ControlClient> ControlFixture::client() {
  auto made = cli::ControlClient::to("unix://" + path_);
  CHECK(made);
  return std::move(*made);
}

}  // namespace skein
