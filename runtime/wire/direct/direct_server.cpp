#include "runtime/wire/direct/direct_server.h"

#include <charconv>
#include <optional>

#include "runtime/wire/channel.h"

namespace skein {
namespace {

constexpr std::uint64_t kStreamHasEnded = std::uint64_t{1} << 63;

}  // namespace

void DirectOffer::count_stream_batch() {
  ++stream_batches_;
  stream_batches_.notify_all();
}

void DirectOffer::end_stream() {
  stream_batches_ |= kStreamHasEnded;
  stream_batches_.notify_all();
}

// Keeps the messages in order. False: `batches` is not a count.
bool DirectOffer::wait_for_stream(const std::string& batches) const {
  std::uint32_t sent = 0;
  if (std::from_chars(batches.data(), batches.data() + batches.size(), sent).ec != std::errc{}) return false;
  for (std::uint64_t seen = stream_batches_; seen < sent; seen = stream_batches_) stream_batches_.wait(seen);
  return true;
}

void DirectOffer::serve(UniqueFd socket) {
  DirectConnection connection{std::move(socket), ticket_, DirectConnection::Side::receiver};
  const auto interrupt = [&] {
    connection.abort();
    end_stream();
  };
  const std::stop_callback on_cancel{cancelled_.get_token(), interrupt};
  if (!connection.shake_hands()) return;
  const std::optional<std::string> first = connection.receive(kMessageBytesMax);
  if (!first || !wait_for_stream(*first)) return;
  while (const std::optional<std::string> batch = connection.receive(kMessageBytesMax))
    if (!handlers_.take(*batch)) return;
  if (cancelled_.stop_requested()) handlers_.lost();
}

std::shared_ptr<DirectOffer> DirectServer::offer(DirectOffer::Handlers handlers) {
  auto made = std::make_shared<DirectOffer>(std::move(handlers));
  loop_.post([this, name = made->ticket().name, weak = std::weak_ptr{made}] {
    std::erase_if(unused_, [](const auto& each) { return each.second.expired(); });
    unused_.emplace(name, weak);
  });
  return made;
}

void DirectServer::take(UniqueFd socket, const std::string& server_name) {
  loop_.post([this, server_name, shared = std::make_shared<UniqueFd>(std::move(socket))] {
    const auto found = unused_.extract(server_name);
    if (found.empty()) return;
    readers_.post([this, shared, weak = found.mapped()] {
      const std::shared_ptr<DirectOffer> offered = weak.lock();
      if (!offered) return;
      const std::stop_callback on_stop{stopping_.get_token(), [&offered] { offered->cancel(); }};
      offered->serve(std::move(*shared));
    });
  });
}

void DirectServer::stop() {
  loop_.close();
  stopping_.request_stop();
  readers_.close();
}

}  // namespace skein
