#include "runtime/catalog/http_loop.h"

#include <fmt/format.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>

#include "runtime/catalog/request_reader.h"
#include "runtime/http/acceptor.h"
#include "runtime/http/response_writer.h"
#include "runtime/input/unauthenticated_list.h"

namespace skein::catalog {
namespace {

constexpr int kSweepsInRequestTime = 6;

std::string bytes_of(const Response& response, bool head_only, bool keep) {
  std::string bytes = response_head(response, {}, fmt::format("Content-Length: {}\r\n", response.body.size()), keep);
  return head_only ? bytes : bytes + response.body;
}

Response refusal_of(int status, const std::string& why) {
  return plain_response(status, why, "text/plain; charset=utf-8");
}

}  // namespace

struct HttpLoop::Client {
  bool is_idle() const { return answered && keep && out.empty() && reader.is_between_requests(); }

  ClientId id = 0;
  int socket = -1;
  std::uint32_t watched = ~0U;  // the events of epoll
  RequestReader reader;
  std::string out;
  std::size_t sent = 0;           // bytes of `out`
  std::size_t request_bytes = 0;  // the memory of the request that is being answered
  bool asked = false;             // a request is being answered
  bool head_only = false;         // it is a HEAD request
  bool keep = true;               // keep the connection open after the answer
  bool answered = false;          // at least once
  bool may_have_request = false;  // among the bytes that were read already
  bool has_turn = false;          // take_turn() is posted
  Clock::time_point since;        // the begin of its request, or the last progress of its answer

  // What account() has entered for it.
  Clock::time_point listed_since;
  std::size_t held_bytes = 0;
};

void HttpLoop::accept_on(int listening_fd) {
  loop_.post([this, listening_fd] {
    HttpAcceptor::start(loop_, listening_fd, [this](int socket) { on_connection(socket); });
  });
}

void HttpLoop::on_connection(int socket) {
  const std::size_t allowed = within_open_files(limits_.connections, 4);
  while (clients_.size() >= allowed && !not_waiting_.empty()) drop(not_waiting_.begin()->second);
  const auto client = std::make_shared<Client>();
  client->id = ++last_;
  client->socket = socket;
  client->since = Clock::now();
  clients_[client->id] = client;
  if (clients_.size() > allowed) refuse(*client, 429, fmt::format("too many connections: at most {} at once", allowed));
  settle(*client);
}

void HttpLoop::drop(ClientId id) {
  const auto entry = clients_.extract(id);
  if (entry.empty()) return;
  const Client& client = *entry.mapped();
  not_waiting_.erase({client.listed_since, id});
  large_.erase({client.listed_since, id});
  held_bytes_ -= client.held_bytes;
  loop_.forget(client.socket);
  if (client.asked) on_gone_(id);
}

void HttpLoop::on_ready(ClientId id, std::uint32_t events) {
  const auto found = clients_.find(id);
  if (found == clients_.end()) return;
  const std::shared_ptr<Client> client = found->second;
  if ((events & (EPOLLERR | EPOLLHUP | EPOLLRDHUP)) != 0 && (events & EPOLLIN) == 0) return drop(id);
  if (!client->out.empty())
    send_rest(*client);
  else if (!client->asked && !client->may_have_request)
    receive(*client);
  settle(*client);
  free_memory(id);
}

void HttpLoop::receive(Client& client) {
  std::array<char, 16384> piece{};
  const ssize_t size = ::recv(client.socket, piece.data(), piece.size(), 0);
  if (size < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (size <= 0) return drop(client.id);
  if (!client.keep) return;  // closing with unread input would reset the connection before the answer is read
  if (client.is_idle()) client.since = Clock::now();
  client.reader.add({piece.data(), static_cast<std::size_t>(size)});
  take_request(client);
}

void HttpLoop::take_request(Client& client) {
  client.may_have_request = false;
  RequestReader::Next next = client.reader.next();
  if (next.found == RequestReader::Found::refusal) return refuse(client, next.status, next.why);
  if (next.found == RequestReader::Found::wish_to_continue) {
    client.out = "HTTP/1.1 100 Continue\r\n\r\n";
    return send_rest(client);
  }
  if (next.found != RequestReader::Found::request) return;
  client.asked = true;
  client.request_bytes = next.request_bytes;
  client.head_only = next.request.method == "HEAD";
  client.keep = next.keep_alive;
  on_request_(client.id, std::move(next.request));
}

void HttpLoop::refuse(Client& client, int status, const std::string& why) {
  client.keep = false;
  client.out = bytes_of(refusal_of(status, why), false, false);
  send_rest(client);
}

void HttpLoop::answer(ClientId id, const Response& response) {
  const auto found = clients_.find(id);
  if (found == clients_.end()) return;
  Client& client = *found->second;
  client.out = bytes_of(response, client.head_only, client.keep);
  client.asked = false;
  client.answered = true;
  client.request_bytes = 0;
  client.may_have_request = client.keep && !client.reader.is_between_requests();
  client.since = Clock::now();
  send_rest(client);
  settle(client);
  free_memory(id);
}

void HttpLoop::send_rest(Client& client) {
  while (client.sent < client.out.size()) {
    const std::string_view rest = std::string_view{client.out}.substr(client.sent);
    const ssize_t size = ::send(client.socket, rest.data(), rest.size(), MSG_NOSIGNAL);
    if (size < 0 && errno == EINTR) continue;
    if (size < 0 && errno == EAGAIN) return;
    if (size < 0) {  // epoll reports it, and on_ready() drops the client
      client.keep = client.may_have_request = false;
      break;
    }
    client.sent += static_cast<std::size_t>(size);
    client.since = Clock::now();
  }
  client.out.clear();
  client.out.shrink_to_fit();
  client.sent = 0;
  if (!client.keep) ::shutdown(client.socket, SHUT_WR);
}

// Arranges the next step of a client after each change.
void HttpLoop::settle(Client& client) {
  const ClientId id = client.id;
  if (!clients_.contains(id)) return;
  account(client);
  std::uint32_t events = client.asked ? EPOLLRDHUP : EPOLLIN;
  if (!client.out.empty()) events = EPOLLOUT;
  if (std::exchange(client.watched, events) != events)
    loop_.watch(client.socket, events, [this, id](std::uint32_t ready) { on_ready(id, ready); });
  if (client.may_have_request && client.out.empty() && !std::exchange(client.has_turn, true))
    loop_.post([this, id] { take_turn(id); });
  if (!client.asked) sweep_later();
}

void HttpLoop::take_turn(ClientId id) {
  const auto found = clients_.find(id);
  if (found == clients_.end()) return;
  const std::shared_ptr<Client> client = found->second;
  client->has_turn = false;
  take_request(*client);
  settle(*client);
  free_memory(id);
}

void HttpLoop::account(Client& client) {
  not_waiting_.erase({client.listed_since, client.id});
  large_.erase({client.listed_since, client.id});
  held_bytes_ -= client.held_bytes;
  client.listed_since = client.since;
  client.held_bytes = client.reader.held_bytes() + client.request_bytes + client.out.capacity();
  held_bytes_ += client.held_bytes;
  if (!client.asked) not_waiting_.emplace(client.since, client.id);
  if (client.held_bytes > limits_.bytes / limits_.connections) large_.emplace(client.since, client.id);
}

// One client is spared, so that an answer that is larger than the limit can be sent.
void HttpLoop::free_memory(ClientId spared) {
  for (auto next = large_.begin(); held_bytes_ > limits_.bytes && next != large_.end();) {
    const ClientId id = (next++)->second;
    if (id == spared) continue;
    if (Client& client = *clients_.at(id); client.out.empty())
      refuse(client, 429, fmt::format("all requests together are too large: the limit is {} bytes", limits_.bytes));
    drop(id);
  }
}

void HttpLoop::sweep_later() {
  if (std::exchange(sweep_armed_, true)) return;
  loop_.after(limits_.request_time / kSweepsInRequestTime, [this] { close_late_clients(); });
}

void HttpLoop::close_late_clients() {
  const Clock::time_point now = Clock::now();
  for (auto next = not_waiting_.begin(); next != not_waiting_.end();) {
    const auto [since, id] = *next++;
    if (now - since >= (clients_.at(id)->is_idle() ? limits_.idle_time : limits_.request_time)) drop(id);
  }
  sweep_armed_ = false;
  if (!not_waiting_.empty()) sweep_later();
}

}  // namespace skein::catalog
