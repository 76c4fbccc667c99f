#include "runtime/http/fd_stream.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/error.hpp>
#include <cerrno>
#include <span>

namespace skein {
namespace {

// The events that are there within `timeout_ms` (-1: no bound); 0 when it passed.
short wait_for(int fd, short events, int timeout_ms) {
  pollfd entry{fd, events, 0};
  int count = 0;
  do count = ::poll(&entry, 1, timeout_ms);
  while (count < 0 && errno == EINTR);
  return count > 0 ? entry.revents : short{0};
}

iovec part_of(std::string_view bytes) { return {const_cast<char*>(bytes.data()), bytes.size()}; }

void skip(std::span<iovec> parts, std::size_t bytes) {
  for (iovec& part : parts) {
    const std::size_t skipped = std::min(bytes, part.iov_len);
    part = {static_cast<char*>(part.iov_base) + skipped, part.iov_len - skipped};
    bytes -= skipped;
  }
}

}  // namespace

FdStream::~FdStream() { ::close(fd_); }

std::size_t FdStream::read(void* into, std::size_t size_max, boost::system::error_code& error) {
  error = {};
  ssize_t count = 0;
  while ((count = ::recv(fd_, into, size_max, MSG_DONTWAIT)) < 0) {
    if (errno == EINTR) continue;
    if (errno != EAGAIN) break;
    if (wait_readable()) continue;
    error = boost::asio::error::timed_out;
    return 0;
  }
  if (count > 0) return static_cast<std::size_t>(count);
  error = count == 0 ? boost::system::error_code{boost::asio::error::eof}
                     : boost::system::error_code{errno, boost::system::system_category()};
  return 0;
}

bool FdStream::write_all(std::string_view first, std::string_view second, std::string_view third) {
  std::array parts{part_of(first), part_of(second), part_of(third)};
  msghdr message{};
  message.msg_iov = parts.data();
  message.msg_iovlen = parts.size();
  for (std::size_t left = first.size() + second.size() + third.size(); left > 0;) {
    const ssize_t count = ::sendmsg(fd_, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (count > 0) {
      skip(parts, static_cast<std::size_t>(count));
      left -= static_cast<std::size_t>(count);
    } else if (errno == EAGAIN) {
      const short events = wait_for(fd_, POLLOUT, static_cast<int>(write_timeout_.count()));
      if (events == 0 || (events & (POLLERR | POLLHUP)) != 0) return false;
    } else if (errno != EINTR) {
      return false;
    }
  }
  return true;
}

bool FdStream::peer_gone() const { return (wait_for(fd_, POLLRDHUP, 0) & (POLLRDHUP | POLLERR | POLLHUP)) != 0; }

void FdStream::wait_for_peer_or(int other, std::chrono::milliseconds at_most) const {
  std::array<pollfd, 2> entries{{{fd_, POLLRDHUP, 0}, {other, POLLIN, 0}}};
  ::poll(entries.data(), entries.size(), static_cast<int>(std::clamp<std::int64_t>(at_most.count(), -1, INT32_MAX)));
}

bool FdStream::wait_readable() const { return wait_for(fd_, POLLIN, static_cast<int>(read_timeout_.count())) != 0; }

void FdStream::shutdown_write() { ::shutdown(fd_, SHUT_WR); }

}  // namespace skein
