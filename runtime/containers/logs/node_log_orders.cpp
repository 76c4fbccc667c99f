#include "runtime/containers/logs/node_log_orders.h"

#include <algorithm>
#include <deque>
#include <set>
#include <utility>

#include "runtime/attempts/caught.h"
#include "runtime/containers/logs/scope_logs.h"
#include "runtime/system/queue.h"
#include "runtime/system/watcher.h"

namespace skein {
namespace {

constexpr std::size_t kImageSendersMax = 64;  // further orders wait
constexpr int kOrderTurnBlocks = 16;

LogQuery query_of(const wire::LogOrder& order) {
  LogQuery query;
  query.out = order.out();
  query.err = order.err();
  query.follow = order.follow();
  if (order.has_tail()) query.tail = order.tail();
  query.since = WallTime{order.since_ns()};
  query.until = WallTime{order.until_ns()};
  return query;
}

LogScope scope_of(const wire::LogOrder& order) {
  LogScope scope{order.service_id(), order.task_id()};
  for (const wire::LogSeen& seen : order.seen()) scope.seen[seen.task_id()] = {seen.at_ns(), seen.lines()};
  scope.service_ids = {order.service_ids().begin(), order.service_ids().end()};
  scope.grep = order.grep();
  return scope;
}

// Gathers the lines of one order into messages.
class OrderMessages final : public LogTaker {
 public:
  explicit OrderMessages(std::string order_id) : order_id_{std::move(order_id)} {}

  bool take(const std::string& task_id, const LogLine& line) override {
    wire::TaskLogLine& added = *gathered_.add_lines();
    added.set_task_id(task_id);
    added.set_error_stream(line.error_stream);
    added.set_at_ns(line.at.ns);
    added.set_text(line.text);
    if (const std::optional<TaskSource> first = std::exchange(source_, std::nullopt)) {
      added.set_service_id(first->service_id);
      added.set_slot(first->slot);
    }
    bytes_ += line.text.size() + task_id.size();
    if (bytes_ >= kLogMessageBytes) flush();
    return true;
  }
  void add_image(int asked_at, const Image& image) {  // see LogOrder.images_asked
    wire::TaskLogLine& added = *gathered_.add_lines();
    added.set_task_id(image.id);
    added.set_at_ns(asked_at);
    if (!image.digests.empty()) added.set_text(image.digests.front());
    added.set_own_since_ns(image.own_since.ns);
    added.set_architecture(image.architecture);
    bytes_ += added.ByteSizeLong();
    if (bytes_ >= kLogMessageBytes) flush();
  }
  void trouble(const std::string& why) override {
    if (!gathered_.error().empty()) gathered_.mutable_error()->append(", ");
    gathered_.mutable_error()->append(why);
  }
  void source(const std::string& /*task_id*/, const TaskSource& source) override { source_ = source; }
  void gap(const std::string& id, WallTime until, const std::string& why) override {
    wire::LogGap& added = *gathered_.add_gaps();
    added.set_task_id(id);
    added.set_until_ns(until.ns);
    added.set_why(why);
  }
  // Makes a message of the lines so far, if there are any.
  void flush() {
    if (gathered_.lines().empty() && gathered_.gaps().empty() && !gathered_.end()) return;
    gathered_.set_order_id(order_id_);
    ready_.push_back(std::make_shared<wire::LogLines>(std::exchange(gathered_, {})));
    bytes_ = 0;
  }
  void end() {
    gathered_.set_end(true);
    flush();
  }

  bool has_message() const { return !ready_.empty(); }
  std::shared_ptr<wire::LogLines> pop() {
    auto message = std::move(ready_.front());
    ready_.pop_front();
    return message;
  }

 private:
  const std::string order_id_;
  wire::LogLines gathered_;
  std::optional<TaskSource> source_;  // of the next line
  std::size_t bytes_ = 0;
  std::deque<std::shared_ptr<wire::LogLines>> ready_;
};

}  // namespace

struct NodeLogOrders::LogOrder {
  LogOrder(const ContainerDirectory& containers, const wire::LogOrder& order, Put its_put)
      : logs{containers, scope_of(order), query_of(order)}, messages{order.id()}, put{std::move(its_put)} {}

  // Reads until a message is full, or for one turn.
  void read() {
    const Result<void> done = caught([this]() -> Result<void> {
      progress = LogCursor::Progress::more;
      for (int n = 0; n < kOrderTurnBlocks && progress == LogCursor::Progress::more && !messages.has_message(); ++n)
        progress = logs.read(messages);
      return {};
    });
    if (!done) {
      messages.trouble(done.refusal().text);
      progress = LogCursor::Progress::ended;
    }
    if (progress == LogCursor::Progress::ended) return messages.end();
    if (!messages.has_message()) messages.flush();
  }

  ScopeLogs logs;
  OrderMessages messages;
  const Put put;
  std::int64_t credit = kLogWindow;
  LogCursor::Progress progress = LogCursor::Progress::more;
  bool is_reading = false;  // a job of readers_ has `logs`, `messages` and `progress`
  bool has_turn = false, awaits_lines = false, awaits_timer = false;
  Watcher watcher;
};

// ImageStore::send() pushes its bytes, so the job that calls it waits for credit.
class NodeLogOrders::ImageOrder {
 public:
  ImageOrder(wire::LogOrder order, Put put) : order_{std::move(order)}, put_{std::move(put)}, messages_{order_.id()} {
    add_credit(kLogWindow);
  }

  // Any thread may call these two.
  void add_credit(std::uint32_t messages) {
    while (messages-- > 0 && credit_.try_push(true)) continue;
  }
  void cancel() { credit_.close(); }

  void send(ImageStore& images) {
    if (credit_.is_closed()) return;
    const auto answer = [&] { return order_.image().empty() ? list_images(images) : send_archive(images); };
    if (const Result<void> sent = caught(answer); !sent) messages_.trouble(sent.refusal().text);
    messages_.end();
    (void)send_messages();
  }

 private:
  Result<void> list_images(const ImageStore& images) {
    for (int at = 0; at < order_.images_asked_size(); ++at)
      if (const Result<Image> image = images.find(order_.images_asked(at))) messages_.add_image(at, *image);
    return {};
  }
  Result<void> send_archive(ImageStore& images) {
    const Result<Image> image = images.find(order_.image());
    if (!image) return image.refusal();
    const std::set<std::string> there{order_.layers_there().begin(), order_.layers_there().end()};
    return images.send(order_.image(), there, [&](std::string_view bytes) {
      return messages_.take(image->id, {false, WallTime{}, std::string{bytes}}) && send_messages();
    });
  }
  // Returns false if the reader has left.
  bool send_messages() {
    while (messages_.has_message() && credit_.pop() && !credit_.is_closed()) put_(messages_.pop());
    return !credit_.is_closed();
  }

  const wire::LogOrder order_;
  const Put put_;
  OrderMessages messages_;
  Queue<bool> credit_{kLogWindow};  // one entry for each message that may be sent
};

NodeLogOrders::NodeLogOrders(const ContainerDirectory& containers, ImageStore& images)
    : containers_{containers}, images_{images}, image_senders_{kImageSendersMax} {}

NodeLogOrders::~NodeLogOrders() {
  end_all();
  owner_.close();
  readers_.close();
  image_senders_.close();
}

void NodeLogOrders::read(const wire::LogOrder& order, Put put) {
  owner_.post([this, order, put = std::move(put)] {
    if (log_orders_.contains(order.id()) || image_orders_.contains(order.id())) return;
    if (!order.image().empty() || !order.images_asked().empty()) return begin_image(order, put);
    log_orders_.emplace(order.id(), std::make_shared<LogOrder>(containers_, order, put));
    schedule(order.id());
  });
}

void NodeLogOrders::begin_image(const wire::LogOrder& order, Put put) {
  const auto image = std::make_shared<ImageOrder>(order, std::move(put));
  image_orders_.emplace(order.id(), image);
  image_senders_.post([this, image, id = order.id()] {
    image->send(images_);
    owner_.post([this, id] { image_orders_.erase(id); });
  });
}

void NodeLogOrders::credit(const wire::LogCredit& credit) {
  owner_.post([this, id = credit.order_id(), messages = credit.messages()] {
    if (const auto image = image_orders_.find(id); image != image_orders_.end())
      return messages == 0 ? image->second->cancel() : image->second->add_credit(messages);
    const auto found = log_orders_.find(id);
    if (found == log_orders_.end()) return;
    if (messages == 0) return (void)log_orders_.erase(found);
    const bool was_paused = found->second->credit == 0;
    found->second->credit += messages;
    if (was_paused) schedule(id);
  });
}

void NodeLogOrders::end_all() {
  owner_.post([this] {
    log_orders_.clear();
    for (const auto& [id, image] : image_orders_) image->cancel();
  });
}

void NodeLogOrders::schedule(const std::string& id) {
  const auto found = log_orders_.find(id);
  if (found != log_orders_.end() && !std::exchange(found->second->has_turn, true))
    owner_.post([this, id] { take_turn(id); });
}

void NodeLogOrders::take_turn(const std::string& id) {
  const auto found = log_orders_.find(id);
  if (found == log_orders_.end()) return;
  const std::shared_ptr<LogOrder> order = found->second;
  order->has_turn = false;
  if (order->is_reading) return;
  if (order->credit == 0 || order->messages.has_message()) return send_lines(id);
  order->is_reading = true;
  readers_.post([this, id, order] {  // finding the last lines of a large log takes long
    order->read();
    owner_.post([this, id, order] {
      order->is_reading = false;
      send_lines(id);
    });
  });
}

void NodeLogOrders::send_lines(const std::string& id) {
  const auto found = log_orders_.find(id);
  if (found == log_orders_.end() || found->second->is_reading) return;
  LogOrder& order = *found->second;
  for (; order.credit > 0 && order.messages.has_message(); --order.credit) order.put(order.messages.pop());
  if (order.progress == LogCursor::Progress::ended && !order.messages.has_message())
    return (void)log_orders_.erase(found);
  if (order.credit == 0) return;
  if (order.progress == LogCursor::Progress::more) return schedule(id);
  wait_for_lines(id, order);
}

void NodeLogOrders::wait_for_lines(const std::string& id, LogOrder& order) {
  const auto wake = [this, id](bool LogOrder::*awaits) {
    return [this, id, awaits] {
      owner_.post([this, id, awaits] {
        if (const auto found = log_orders_.find(id); found != log_orders_.end()) (*found->second).*awaits = false;
        schedule(id);
      });
    };
  };
  if (order.logs.fd() >= 0 && !std::exchange(order.awaits_lines, true))
    order.watcher.when_readable(order.logs.fd(), wake(&LogOrder::awaits_lines));
  if (order.logs.needs_polling() && !std::exchange(order.awaits_timer, true))
    order.watcher.after(FolderWatch::kPollMs, wake(&LogOrder::awaits_timer));
}

}  // namespace skein
