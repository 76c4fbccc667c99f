// ServiceManager: reports the daemon's state to systemd (sd_notify(3)); does nothing without NOTIFY_SOCKET.
//
// Reads the environment variable once, while the process has one thread, and removes it, so that child processes do not
// send messages. Threads: any afterwards. Failed messages are ignored.
#pragma once
#include <string>
#include <string_view>
#include <utility>

namespace skein {

class ServiceManager {
 public:
  static ServiceManager take();
  explicit ServiceManager(std::string socket = {}) : socket_{std::move(socket)} {}
  const std::string& socket() const { return socket_; }

  void ready() const { notify("READY=1"); }
  void reloading() const;  // lasts until ready()
  void stopping() const { notify("STOPPING=1"); }
  void extend_timeout() const { notify("EXTEND_TIMEOUT_USEC=90000000"); }  // the stop may take 90 s from this moment

 private:
  void notify(std::string_view state) const;
  std::string socket_;  // a path, or an abstract name after '@'
};

}  // namespace skein
