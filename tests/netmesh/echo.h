// Echo servers and clients inside the lab's namespaces. A socket belongs to the namespace it was opened in, so only the
// opening happens there; serving and asking happen on ordinary threads.
//
// An answer is "<server's name> <client's address as the server sees it>".
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "tests/netmesh/lab.h"

namespace skein::mesh {

class EchoServer {
 public:
  // Port 0: any free one. On every address of the namespace ("::": of IPv6).
  EchoServer(Lab& lab, const std::string& netns_path, std::string name, std::uint16_t port,
             PortConfig::Protocol protocol = PortConfig::TCP, const std::string& on = "0.0.0.0");
  ~EchoServer();
  EchoServer(const EchoServer&) = delete;
  EchoServer& operator=(const EchoServer&) = delete;
  std::uint16_t port() const { return port_; }

 private:
  void serve();
  void answer(int fd);

  std::string name_;
  std::uint16_t port_ = 0;
  bool connects_;
  int socket_ = -1;
  int stop_ = -1;
  std::vector<int> connections_;
  std::thread thread_;
};

// A client's socket; closes itself. Connecting and asking wait at most two seconds.
class EchoClient {
 public:
  EchoClient(Lab& lab, const std::string& netns_path, const std::string& address, std::uint16_t port,
             PortConfig::Protocol protocol = PortConfig::TCP, std::uint16_t own_port = 0);
  ~EchoClient();
  EchoClient(const EchoClient&) = delete;
  EchoClient& operator=(const EchoClient&) = delete;

  int error() const { return error_; }  // errno of the connect or the last ask, 0: fine
  std::string ask();                    // "" when there is no answer
  bool send();                          // a question, without waiting for the answer

 private:
  int socket_ = -1;
  int error_ = 0;
};

// One connection, one question.
std::string ask_once(Lab& lab, const std::string& netns_path, const std::string& address, std::uint16_t port,
                     PortConfig::Protocol protocol = PortConfig::TCP);

}  // namespace skein::mesh
