#include "runtime/swarm/api_orders.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace skein {
namespace {

std::shared_ptr<wire::LogLines> end_of_connection(const std::string& order_id, const std::string& error) {
  auto message = std::make_shared<wire::LogLines>();
  message->set_order_id(order_id);
  message->set_end(true);
  message->set_error(error);
  return message;
}

}  // namespace

class ApiOrders::Stream {
 public:
  Stream(std::string id, UniqueFd socket, Put put)
      : id_{std::move(id)}, socket_{std::move(socket)}, put_{std::move(put)} {}

  // False: the stream has ended.
  bool take(const wire::LogCredit& credit) {
    credit_ = std::min<std::uint64_t>(credit_ + credit.messages(), kLogWindow);
    input_ += credit.input();
    input_ends_ = input_ends_ || credit.input_ended();
    if (input_.size() <= kInputWindow) return !has_left(credit);
    put_(end_of_connection(id_, "the manager has sent more than it may"));
    return false;
  }
  // False: the stream has ended.
  bool copy() {
    write_input();
    for (bool has_more = true; has_more && credit_ > 0;) {
      std::string block(kLogMessageBytes, '\0');
      const ssize_t count = ::recv(socket_.get(), block.data(), block.size(), MSG_DONTWAIT);
      if (count == 0 || (count < 0 && errno != EAGAIN)) {
        put_(end_of_connection(id_, {}));
        return false;
      }
      has_more = count > 0;
      block.resize(has_more ? static_cast<std::size_t>(count) : 0);
      if (has_more || taken_ > 0) send(std::move(block));
    }
    return true;
  }
  void when_ready(const Watcher::Callback& ready) {
    const auto after = [&ready](bool& awaits) {
      return [&awaits, ready] {
        awaits = false;
        ready();
      };
    };
    if (credit_ > 0 && !std::exchange(awaits_output_, true))
      watcher_.when_readable(socket_.get(), after(awaits_output_));
    if (!input_.empty() && !std::exchange(awaits_room_, true))
      watcher_.when_writable(socket_.get(), after(awaits_room_));
  }

 private:
  // Input that the server does not want any more counts as taken; its answer is still to be read.
  void write_input() {
    if (!input_.empty()) {
      const ssize_t count = ::send(socket_.get(), input_.data(), input_.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
      if (count < 0 && errno == EAGAIN) return;
      const std::size_t done = count < 0 ? input_.size() : static_cast<std::size_t>(count);
      input_.erase(0, done);
      taken_ += done;
    }
    if (input_.empty() && std::exchange(input_ends_, false)) ::shutdown(socket_.get(), SHUT_WR);
  }
  void send(std::string bytes) {
    auto message = std::make_shared<wire::LogLines>();
    message->set_order_id(id_);
    message->set_input_taken(std::exchange(taken_, 0));
    if (!bytes.empty()) message->add_lines()->set_text(std::move(bytes));
    --credit_;
    put_(std::move(message));
  }

  const std::string id_;
  const UniqueFd socket_;
  const Put put_;
  std::string input_;  // not yet written to the socket
  std::uint64_t credit_ = kLogWindow;
  std::uint64_t taken_ = 0;  // bytes of input that were written since the last message
  bool input_ends_ = false, awaits_output_ = false, awaits_room_ = false;
  Watcher watcher_;
};

ApiOrders::ApiOrders(NodeLogs& others, Connect connect) : others_{others}, connect_{std::move(connect)} {}

ApiOrders::~ApiOrders() {
  watcher_.close();
  Watcher::call([this] { streams_.clear(); });
}

void ApiOrders::read(const wire::LogOrder& order, Put put) {
  if (!order.has_connect()) return others_.read(order, std::move(put));
  watcher_.post([this, order, put = std::move(put)] { open(order, put); });
}

void ApiOrders::credit(const wire::LogCredit& credit) {
  if (!is_input(credit)) others_.credit(credit);
  watcher_.post([this, credit] { take(credit); });
}

void ApiOrders::end_all() {
  others_.end_all();
  watcher_.post([this] { streams_.clear(); });
}

void ApiOrders::open(const wire::LogOrder& order, const Put& put) {
  if (streams_.contains(order.id())) return;
  Result<UniqueFd> socket = connect_ ? connect_(order.connect()) : Refusal{Errc::unavailable, "it has no engine API"};
  if (!socket) return put(end_of_connection(order.id(), socket.refusal().text));
  streams_.emplace(order.id(), std::make_unique<Stream>(order.id(), std::move(*socket), put));
}

void ApiOrders::take(const wire::LogCredit& credit) {
  const auto found = streams_.find(credit.order_id());
  if (found == streams_.end()) return;
  if (found->second->take(credit)) return copy(credit.order_id());
  streams_.erase(found);
}

void ApiOrders::copy(const std::string& id) {
  const auto found = streams_.find(id);
  if (found == streams_.end()) return;
  if (found->second->copy()) return found->second->when_ready([this, id] { copy(id); });
  streams_.erase(found);
}

}  // namespace skein
