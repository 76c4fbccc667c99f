#include "runtime/api/streams/stream_pump.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <vector>

#include "runtime/api/streams/log_frames.h"

namespace skein {
namespace {

constexpr int kLookMs = 250;  // whether the server stops
constexpr std::size_t kBlockBytes = 32 * 1024;
constexpr int kBlocksMax = 64;  // a turn: who writes without end must not keep the other way waiting
constexpr std::size_t kRestBytesMax = std::size_t{8} << 20;  // more than conmon's socket and two pipes hold
constexpr const char* kDetachKeys = "ctrl-p,ctrl-q";
constexpr char kTaggedOut = 2;  // conmon's attach socket

}  // namespace

Result<std::string> detach_keys(const std::string& typed, bool tty) {
  if (typed.empty() && !tty) return std::string{};
  return parse_detach_keys(typed.empty() ? kDetachKeys : typed);
}

Result<std::string> parse_detach_keys(const std::string& typed) {
  std::string keys;
  for (std::size_t begin = 0; begin < typed.size();) {
    const auto end = std::min(typed.find(',', begin), typed.size());
    const auto key = typed.substr(begin, end - begin);
    begin = end + 1;
    constexpr std::string_view kControl = "@abcdefghijklmnopqrstuvwxyz[\\]^_";
    const auto control = key.size() == 6 && key.starts_with("ctrl-") ? kControl.find(key[5]) : std::string_view::npos;
    if (key.size() == 1)
      keys += key;
    else if (control != std::string_view::npos)
      keys += static_cast<char>(control);
    else
      return Refusal{Errc::invalid, "Unknown character: '" + key + "'"};
  }
  return keys;
}

std::string DetachKeys::pass(std::string_view typed, bool& detached) {
  std::string out;
  for (const char c : typed) {
    if (!keys_.empty() && c == keys_[seen_]) {
      if (++seen_ == keys_.size()) {
        detached = true;
        return out;
      }
      continue;
    }
    out.append(keys_, 0, seen_);
    seen_ = !keys_.empty() && c == keys_.front() ? 1 : 0;
    if (seen_ == 0) out += c;
  }
  return out;
}

Response upgraded(const Request& request, bool raw, std::function<void(Duplex&)> upgrade) {
  Response response;
  response.content_type = log_content_type(request, raw);
  response.upgrade = std::move(upgrade);
  return response;
}

StreamPump::StreamPump(Duplex& client, ProcessStreams streams, Options options)
    : client_{client}, streams_{std::move(streams)}, options_{std::move(options)}, keys_{options_.detach_keys} {}

bool StreamPump::run() {
  while (turn()) {
    if (client_.gone()) return false;
  }
  return ended_;
}

bool StreamPump::turn() {
  const bool wants_typed = client_sends_ && typed_.empty();
  if (wants_typed && client_.early()) return take_from_client();
  std::array<pollfd, 5> fds{{{client_.fd(), static_cast<short>(wants_typed ? POLLIN : 0), 0},
                             {typed_.empty() ? -1 : streams_.input.get(), POLLOUT, 0},
                             {streams_.output.get(), POLLIN, 0},
                             {streams_.error.get(), POLLIN, 0},
                             {streams_.ended.get(), POLLIN, 0}}};
  if (::poll(fds.data(), fds.size(), kLookMs) < 0) return errno == EINTR;
  const auto& [client, input, output, error, process] = fds;
  ended_ = process.revents != 0;  // asked before reading: what it wrote until then is there
  if (output.revents != 0 && !copy(streams_.output, Source::out)) return false;
  if (error.revents != 0 && !copy(streams_.error, Source::err)) return false;
  if (!streams_.output && !streams_.error && !streams_.ended) ended_ = true;
  if (ended_) return false;
  if (input.revents != 0) feed_process();
  if ((client.revents & (POLLHUP | POLLERR)) != 0) return false;
  return client.revents == 0 || take_from_client();
}

bool StreamPump::take_from_client() {
  std::string block(kBlockBytes, '\0');
  const auto count = client_.read(block.data(), block.size());
  if (!count) return false;
  if (*count == 0 && client_.more()) return true;
  if (*count == 0) {
    client_sends_ = false;
    ::shutdown(streams_.input.get(), SHUT_WR);  // a socket may be held by its output, too; of a pipe this is nothing
    streams_.input.reset();
    return true;
  }
  bool detached = false;
  typed_ = keys_.pass(std::string_view{block}.substr(0, *count), detached);
  if (!streams_.input) typed_.clear();
  feed_process();
  return !detached;
}

void StreamPump::feed_process() {
  while (!typed_.empty()) {
    const auto written = ::write(streams_.input.get(), typed_.data(), typed_.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0 && errno == EAGAIN) return;
    if (written <= 0) {  // it does not read any more
      streams_.input.reset();
      typed_.clear();
      return;
    }
    typed_.erase(0, static_cast<std::size_t>(written));
  }
}

bool StreamPump::copy(UniqueFd& from, Source source) {
  std::array<char, kBlockBytes> block;
  for (int blocks = 0; from && blocks < kBlocksMax; ++blocks) {
    const auto count = ::read(from.get(), block.data(), block.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0 && errno == EAGAIN) return true;
    if (count <= 0) {  // closed; a terminal says EIO
      from.reset();
      return true;
    }
    const std::string_view bytes{block.data(), static_cast<std::size_t>(count)};
    if (has_ended_before_client_reads()) return copy_rest(bytes);
    if (!give(source, bytes)) return false;
  }
  return true;
}

// Waits until the client has room for a packet, or the container's first process has ended.
bool StreamPump::has_ended_before_client_reads() {
  if (!streams_.first_process) return false;
  std::array<pollfd, 2> fds{{{client_.fd(), POLLOUT, 0}, {streams_.first_process.get(), POLLIN, 0}}};
  while (::poll(fds.data(), fds.size(), kLookMs) <= 0)
    if (client_.gone()) return false;
  return fds[0].revents == 0;
}

// conmon reports the container's end only after all output was read, so that must not wait for the client.
bool StreamPump::copy_rest(std::string_view first_packet) {
  streams_.first_process.reset();
  std::vector<std::string> packets{std::string{first_packet}};
  std::array<char, kBlockBytes> block;
  for (std::size_t bytes = 0; streams_.output && bytes < kRestBytesMax && !client_.gone();) {
    pollfd output{streams_.output.get(), POLLIN, 0};
    ::poll(&output, 1, kLookMs);
    const auto count = ::read(output.fd, block.data(), block.size());
    if (count > 0)
      bytes += packets.emplace_back(block.data(), static_cast<std::size_t>(count)).size();
    else if (count == 0 || (errno != EINTR && errno != EAGAIN))
      streams_.output.reset();
  }
  return std::ranges::all_of(packets, [this](const std::string& packet) { return give(Source::out, packet); });
}

bool StreamPump::give(Source source, std::string_view bytes) {
  if (streams_.tagged) {
    source = bytes.front() == kTaggedOut ? Source::out : Source::err;
    bytes.remove_prefix(1);
  }
  if (!(source == Source::out ? options_.out : options_.err)) return true;
  return client_.write(options_.tty ? std::string{bytes} : stream_frame(source == Source::err, bytes));
}

}  // namespace skein
