// ControlListener: one listening unix socket, and what each client that comes speaks: HTTP/2 with prior knowledge
// (gRPC) or HTTP/1.
//
// Looks at a client's first bytes without taking them ("PRI " opens HTTP/2, RFC 9113 3.4) and hands the descriptor on.
// A client that sends nothing for ten seconds is closed. At most 512 such clients wait at once; then the oldest is told
// 503 with the reason. The socket's file is made 0600 before anybody can connect; a file left over by a dead daemon
// is replaced, one that somebody listens on is not. Owns the listening descriptor and those it has not handed on.
// Threads: those of runtime/grpc/peeking_listener.h.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "events/base/result.h"
#include "runtime/grpc/peeking_listener.h"

namespace skein {

class ControlListener {
 public:
  struct Options {
    std::string path;
    std::function<void(int fd)> grpc;  // takes the descriptor over
    std::function<void(int fd)> http;
    std::function<void(int fd, const std::string& why)> refuse;
  };
  // fault: "control socket <path>: <why>".
  static Result<std::unique_ptr<ControlListener>> open(Options options);
  ~ControlListener();

  void stop();  // no more clients; removes the file

 private:
  ControlListener(std::string path, std::unique_ptr<PeekingListener> listener)
      : path_{std::move(path)}, listener_{std::move(listener)} {}

  const std::string path_;
  std::unique_ptr<PeekingListener> listener_;  // null: stopped
};

}  // namespace skein
