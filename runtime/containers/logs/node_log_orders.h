// NodeLogOrders: the NodeLogs of this machine: reads its containers' logs for users of other nodes, and images that
// managers ask for.
//
// Four jobs at a time read all orders for logs in turn. Lines gather into messages of kLogMessageBytes; a smaller one
// is sent at the end of a turn. Without credit nothing is read, so a slow reader costs this machine nothing. An order
// for an image has a thread while it is sent. Threads: calls come from the session actor and do not block. The
// destructor ends all orders and waits for their jobs.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "actors/ports/remote_logs.h"
#include "runtime/containers/container_directory.h"
#include "runtime/images/image_store.h"
#include "runtime/system/work_pool.h"

namespace skein {

class NodeLogOrders final : public NodeLogs {
 public:
  NodeLogOrders(const ContainerDirectory& containers, ImageStore& images);
  ~NodeLogOrders() override;

  void read(const wire::LogOrder& order, Put put) override;
  void credit(const wire::LogCredit& credit) override;
  void end_all() override;

 private:
  struct LogOrder;
  class ImageOrder;
  void begin_image(const wire::LogOrder& order, Put put);
  void schedule(const std::string& id);
  void take_turn(const std::string& id);
  void send_lines(const std::string& id);
  void wait_for_lines(const std::string& id, LogOrder& order);

  const ContainerDirectory& containers_;
  ImageStore& images_;
  WorkPool image_senders_;
  WorkPool readers_{4};
  WorkPool owner_{1};  // of the rest
  std::map<std::string, std::shared_ptr<LogOrder>> log_orders_;
  std::map<std::string, std::shared_ptr<ImageOrder>> image_orders_;
};

}  // namespace skein
