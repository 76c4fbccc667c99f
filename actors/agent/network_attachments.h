// NetworkAttachments: the standalone containers of this node that are attached to networks of the swarm, as the node
// reports them to the leader.
//
// Every report is complete, so the leader finds out which containers have gone, whatever was lost on the way. The
// leader assigns the addresses (networks_actor.h). Is not: the kernel's side of an attachment (the mesh). Threads: any
// at once; nothing here blocks.
#pragma once
#include <future>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proto/wire.pb.h"

namespace skein {

class NetworkAttachments {
 public:
  using Networks = std::vector<TaskNetwork>;

  // `standing`: attached in an earlier life of the daemon.
  explicit NetworkAttachments(std::vector<AttachedContainer> standing);

  // What the leader makes of the request: its networks by id, with addresses. It replaces what the container had,
  // unless it is refused. One request a container at a time.
  std::future<Result<Networks>> request(AttachedContainer container);
  // Networks that `container` does not name by their ids get none. False: nothing has changed.
  bool set_aliases(const AttachedContainer& container);
  void withdraw(const std::string& id);  // the request; what was attached before stays
  bool forget(const std::string& id);    // the container is gone. False: it was on no network
  void close();                          // refuses the requests that wait, and all later ones

  std::vector<AttachedContainer> all() const;
  std::vector<Network> node_networks_of(const std::string& id) const;  // of the answer to its last request
  void answered(const wire::AttachAnswer& answer);

 private:
  struct Request {
    AttachedContainer container;
    std::promise<Result<Networks>> answer;
  };
  // Both REQUIRE the mutex.
  bool is_for_earlier_report(const wire::AttachAnswer& answer) const;
  void refuse_all();

  mutable std::mutex mutex_;
  std::map<std::string, AttachedContainer> attached_;  // as answered last
  std::map<std::string, std::vector<Network>> node_networks_;
  std::map<std::string, Request> requests_;
  bool closed_ = false;
};

}  // namespace skein
