// port-forward: makes ports of a container, on any node, reachable on this machine.
#include <fmt/format.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <CLI/CLI.hpp>
#include <cerrno>
#include <charconv>
#include <memory>
#include <optional>
#include <ostream>
#include <system_error>

#include "tools/skein/client/port_forwarder.h"
#include "tools/skein/client/task_containers.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

struct PortForwardFlags {
  std::string container, address = "127.0.0.1";
  std::vector<std::string> ports;
};

struct ForwardedPort {
  std::uint16_t here = 0, there = 0;  // `here` 0: any free one
};

std::optional<std::uint16_t> forwarded_number(std::string_view typed) {
  std::uint16_t port = 0;
  const auto [end, error] = std::from_chars(typed.begin(), typed.end(), port);
  return error == std::errc{} && end == typed.end() ? std::optional{port} : std::nullopt;
}

// "5432", "15432:5432", ":5432"; "/tcp" may follow.
Result<ForwardedPort> parse_forwarded(const std::string& typed) {
  std::string_view rest = typed;
  if (rest.ends_with("/tcp")) rest.remove_suffix(4);
  const std::size_t colon = rest.find(':');
  const auto there = forwarded_number(colon == std::string_view::npos ? rest : rest.substr(colon + 1));
  const auto here = colon == 0 ? std::optional<std::uint16_t>{0} : forwarded_number(rest.substr(0, colon));
  if (here && there && *there != 0) return ForwardedPort{*here, *there};
  return invalid("invalid port \"" + typed + "\": expected a TCP port as PORT, LOCAL_PORT:PORT or :PORT");
}

// Sets `port` to the one that it has got.
Result<UniqueFd> listen_for_forwarding(const std::string& address, std::uint16_t& port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(address.c_str(), std::to_string(port).c_str(), &hints, &found); error != 0)
    return invalid(fmt::format("invalid --address \"{}\": {}", address, ::gai_strerror(error)));
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owned{found, ::freeaddrinfo};
  UniqueFd socket{::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  const int on = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in6 bound{};  // the port has the same place in both families
  socklen_t size = sizeof bound;
  if (::bind(socket.get(), found->ai_addr, found->ai_addrlen) != 0 || ::listen(socket.get(), SOMAXCONN) != 0 ||
      ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&bound), &size) != 0)
    return Refusal{Errc::conflict,
                   fmt::format("cannot listen on port {} of {}: {}; choose another with LOCAL_PORT:PORT", port, address,
                               std::generic_category().message(errno))};
  port = ntohs(bound.sin6_port);
  return socket;
}

// A container that has ended is looked up again, so that a service's name leads to the task that has replaced it.
UniqueFd open_forwarded(Session& session, const std::string& typed, std::string& id, std::uint16_t port,
                        std::string& early) {
  const auto open = [&] {
    return session.engine().upgrade(fmt::format("/skein/v1/containers/{}/ports/{}", id, port), Json::object(), early);
  };
  Result<UniqueFd> connection = open();
  if (!connection)
    if (const Result<std::string> present = container_id_of(session, typed); present && *present != id) {
      id = *present;
      connection = open();
    }
  if (connection) return std::move(*connection);
  session.fail(connection.refusal());
  return {};
}

int forward_ports(Session& session, const PortForwardFlags& flags) {
  std::vector<ForwardedPort> ports;
  for (const std::string& typed : flags.ports) {
    const Result<ForwardedPort> port = parse_forwarded(typed);
    if (!port) return session.misuse(port.refusal().text);
    ports.push_back(*port);
  }
  Result<std::string> id = container_id_of(session, flags.container);
  if (!id) return session.fail(id.refusal());
  PortForwarder forwarder{[&] {
    session.complain("a connection to " + flags.container +
                     " broke off: a daemon on its way has stopped, or the leader has changed");
  }};
  for (ForwardedPort& port : ports) {
    Result<UniqueFd> listener = listen_for_forwarding(flags.address, port.here);
    if (!listener) return session.complain(listener.refusal().text);
    forwarder.add(std::move(*listener), [&, there = port.there](std::string& early) {
      return open_forwarded(session, flags.container, *id, there, early);
    });
  }
  const bool is_ipv6 = flags.address.find(':') != std::string::npos;
  for (const ForwardedPort& port : ports)
    session.console.out << fmt::format("Forwarding {}:{} to port {} of {}",
                                       is_ipv6 ? "[" + flags.address + "]" : flags.address, port.here, port.there,
                                       flags.container)
                        << std::endl;
  while (forwarder.turn()) continue;
  return session.complain("cannot wait for connections: " + std::generic_category().message(errno));
}

}  // namespace

void add_port_forward_command(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("port-forward", "Reach ports of a container that are not published");
  const auto flags = std::make_shared<PortForwardFlags>();
  command->add_option("--address", flags->address, "Address of this machine to listen on")->capture_default_str();
  command->add_option("container", flags->container, "A container, a task (web.1) or a service")->required();
  command->add_option("ports", flags->ports, "PORT, LOCAL_PORT:PORT, or :PORT for any free local port")->required();
  command->callback([=, &session] { session.action = [=, &session] { return forward_ports(session, *flags); }; });
}

}  // namespace skein::cli
