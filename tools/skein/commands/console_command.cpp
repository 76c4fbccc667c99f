// console: shows the cluster in a browser, on a port of this machine, until the command ends.
#include <fcntl.h>

#include <CLI/CLI.hpp>
#include <ostream>

#include "events/base/ids.h"
#include "runtime/http/listener.h"
#include "runtime/system/system_ports.h"
#include "tools/skein/client/port_forwarder.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

int open_console(Session& session) {
  const Result<int> listening = listen_loopback("127.0.0.1", 0);
  if (!listening) return session.complain(listening.refusal().text);
  UniqueFd listener{*listening};
  ::fcntl(listener.get(), F_SETFL, O_NONBLOCK);
  const Result<std::uint16_t> port = port_of(listener.get());
  if (!port) return session.complain(port.refusal().text);
  SystemRng rng;
  const std::string key = random_id(rng);
  const Json name{{"Key", key}, {"Port", std::to_string(*port)}};
  const auto open = [&] {
    std::string unused;
    return session.engine().upgrade("/skein/v1/console", name, unused);
  };
  Result<UniqueFd> opened = open();
  if (!opened) return session.fail(opened.refusal());
  PortForwarder forwarder{[] {}};  // the page says so, and asks again
  forwarder.add(std::move(listener), [&](std::string& early) {
    if (!opened) opened = open();
    if (!opened) return UniqueFd{};
    Result<UniqueFd> connection = session.engine().upgrade("/skein/v1/console/connections", name, early);
    if (!connection) session.fail(connection.refusal());
    return connection ? std::move(*connection) : UniqueFd{};
  });
  session.console.out << printable("Open http://127.0.0.1:{}/?key={}\nPress Ctrl-C to close the console.\n", *port, key)
                      << std::flush;
  for (;;) {
    if (forwarder.turn(opened ? opened->get() : -1)) continue;
    if (!opened) return session.fail(opened.refusal());
    opened = Refusal{Errc::unavailable, "the connection to the daemon has ended"};
    session.console.err << opened.refusal().text << "; the page goes on when it is back" << std::endl;
  }
}

}  // namespace

void add_console_command(CLI::App& app, Session& session) {
  CLI::App* command = app.add_subcommand("console", "Show the cluster in a browser, live or at any time in the past");
  command->callback([&session] { session.action = [&session] { return open_console(session); }; });
}

}  // namespace skein::cli
